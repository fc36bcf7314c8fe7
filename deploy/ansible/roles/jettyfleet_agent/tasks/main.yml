---
# A second run changes nothing; a new package, or a new file of `jettyfleet pki hosts` or `pki renew`, is taken.
- name: Create the setup directory
  ansible.builtin.file:
    path: /var/lib/jettyfleet-setup
    state: directory
    owner: root
    group: root
    mode: "0700"

# After an upgrade an older one may lie beside it, and none would leave a host with what it was given last time.
- name: Check that there is exactly one agent package
  ansible.builtin.assert:
    that: jettyfleet_package | length == 1
    quiet: true
    fail_msg: >-
      {{ jettyfleet_packages }}: expected exactly one jettyfleet-agent_*.deb
      (found: {{ jettyfleet_package | map('basename') | sort | join(', ') | default('none', true) }});
      put the one that is to be installed there, and no other
  vars: &package
    jettyfleet_package: "{{ query('ansible.builtin.fileglob', jettyfleet_packages ~ '/jettyfleet-agent_*.deb') }}"

- name: Copy the agent package
  ansible.builtin.copy:
    src: "{{ jettyfleet_package | first }}"
    dest: /var/lib/jettyfleet-setup/jettyfleet-agent.deb
    mode: "0600"
  vars: *package

# Not the module apt, which wants python3-apt on each host.
- name: Install the agent
  ansible.builtin.command:
    argv: [apt-get, install, --yes, /var/lib/jettyfleet-setup/jettyfleet-agent.deb]
  environment:
    DEBIAN_FRONTEND: noninteractive
    NEEDRESTART_SUSPEND: "1"
    LC_ALL: C
  register: installed
  changed_when: "'Setting up jettyfleet-agent' in installed.stdout"

# Its file holds this host's private key, so it stays no longer than it is read.
- name: Add this host to the fleet
  block:
    - name: Copy the host file
      ansible.builtin.copy:
        src: "{{ jettyfleet_hosts }}/{{ inventory_hostname }}.host"
        dest: /var/lib/jettyfleet-setup/host
        mode: "0600"
      changed_when: false

    - name: Join the fleet
      ansible.builtin.command:
        argv: [jettyfleet-agent, join, /var/lib/jettyfleet-setup/host]
      register: joined
      changed_when: "'certificate put' in joined.stdout or 'written' in joined.stdout"
  always:
    - name: Remove the host file
      ansible.builtin.file:
        path: /var/lib/jettyfleet-setup/host
        state: absent
      changed_when: false
