# A rolling restart as a careful operator writes it: one node at a time, and only while all others serve.
- hosts: nodes
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  vars:
    socket: /run/haproxy/admin.sock
    me: "jetty/{{ inventory_hostname }}"
  tasks:
    - name: every node has clients
      shell: echo "show stat" | socat - {{ socket }} | awk -F, '$1=="jetty" && $2!="BACKEND" && $18!="UP"'
      delegate_to: "{{ item }}"
      loop: "{{ groups.load_balancers }}"
      register: away
      failed_when: away.stdout != ""
      changed_when: false
    - name: no new clients
      shell: echo "set server {{ me }} state drain" | socat - {{ socket }}
      delegate_to: "{{ item }}"
      loop: "{{ groups.load_balancers }}"
    - name: requests under way end
      shell: echo "show stat" | socat - {{ socket }} | awk -F, '$1=="jetty" && $2=="{{ inventory_hostname }}" {print $5}'
      delegate_to: "{{ item }}"
      loop: "{{ groups.load_balancers }}"
      register: open
      until: open.stdout == "0"
      retries: 30
      delay: 1
      changed_when: false
    - name: nobody at all
      shell: echo "set server {{ me }} state maint" | socat - {{ socket }}
      delegate_to: "{{ item }}"
      loop: "{{ groups.load_balancers }}"
    - import_tasks: "{{ work | default('restart') }}-tasks.yaml"
    - name: the application answers
      uri: {url: "http://127.0.0.1:8080/counter/health.jsp"}
      register: answer
      until: answer.status == 200
      retries: 120
      delay: 1
    - name: clients again
      shell: echo "set server {{ me }} state ready" | socat - {{ socket }}
      delegate_to: "{{ item }}"
      loop: "{{ groups.load_balancers }}"
    - name: HAProxy has checked it
      shell: echo "show stat" | socat - {{ socket }} | awk -F, '$1=="jetty" && $2=="{{ inventory_hostname }}" {print $18}'
      delegate_to: "{{ item }}"
      loop: "{{ groups.load_balancers }}"
      register: up
      until: up.stdout == "UP"
      retries: 30
      delay: 1
      changed_when: false
    - name: no other node is touched after a failure
      fail: {msg: "{{ failure }} failed; the node serves again"}
      when: failure is defined
