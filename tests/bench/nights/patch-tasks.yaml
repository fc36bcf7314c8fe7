- name: nothing of the cluster runs here
  command: pcs node standby {{ inventory_hostname }} --wait=120
- command: pcs cluster stop
- block:
    - name: updates
      shell: apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get -qy upgrade
    - name: a reboot is due
      stat: {path: /run/reboot-required}
      register: due
    - reboot: {reboot_timeout: "{{ boots_within | default(600) }}", connect_timeout: 5}
      when: due.stat.exists
  rescue:
    - name: the night ends with this node
      set_fact: {failure: "{{ ansible_failed_task.name }}"}
    - name: no package stays half configured
      command: dpkg --configure -a
- name: the cluster again
  command: pcs cluster start --wait=120
- command: pcs node unstandby {{ inventory_hostname }} --wait=120
