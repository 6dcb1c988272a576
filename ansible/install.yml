# Installs or upgrades corosync-exporter on all nodes. It does not restart Corosync or Pacemaker.
#
#   ansible-playbook --inventory=node1,node2,node3 install.yml \
#     --extra-vars=corosync_exporter_package=/path/to/corosync-exporter.deb
- name: Install corosync-exporter
  hosts: all
  become: true
  roles:
    - corosync_exporter
