- name: this node's instance
  command: pcs resource restart jetty-clone {{ inventory_hostname }} --wait=120
