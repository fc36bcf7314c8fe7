- name: nothing of the cluster runs here
  command: pcs node standby {{ inventory_hostname }} --wait=120
- command: pcs cluster stop {{ inventory_hostname }}
- name: updates
  shell: apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get -qy upgrade
- name: a reboot is due
  stat: {path: /run/reboot-required}
  register: due
- reboot: {reboot_timeout: "{{ boots_within | default(600) }}"}
  when: due.stat.exists
- wait_for: {port: 2224}
- name: the cluster again
  command: pcs cluster start {{ inventory_hostname }} --wait=120
- command: pcs node unstandby {{ inventory_hostname }} --wait=120
