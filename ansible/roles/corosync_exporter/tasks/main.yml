- name: Check that a package was named
  ansible.builtin.assert:
    that: corosync_exporter_package is search('[.](deb|rpm)$')
    fail_msg: Set corosync_exporter_package to the path of the .deb or .rpm.
    quiet: true

# The copy is kept, so that the next run changes nothing.
- name: Copy the package
  ansible.builtin.copy:
    src: '{{ corosync_exporter_package }}'
    dest: /var/cache/corosync-exporter.{{ corosync_exporter_package[-3:] }}
    mode: '0644'
  register: corosync_exporter_copy

# In check mode, a new package has not been copied, so the remaining tasks would fail.
- name: Install the package and configure the service
  ansible.builtin.include_tasks: install.yml
  when: not (ansible_check_mode and corosync_exporter_copy is changed)
