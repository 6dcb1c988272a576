- name: Restart corosync-exporter
  ansible.builtin.service: { name: corosync-exporter, state: restarted }
