# Without a subscription, the enterprise repository of Proxmox VE fails. The other lists are still updated.
- name: Update the package lists, for the dependencies of a new package
  ansible.builtin.apt: { update_cache: true, update_cache_retries: 1 }
  failed_when: false
  when: ansible_facts.pkg_mgr == 'apt' and corosync_exporter_copy is changed

- name: Install the package with apt
  ansible.builtin.apt: { deb: /var/cache/corosync-exporter.deb }
  when: ansible_facts.pkg_mgr == 'apt'

# The package is not signed. SUSE needs the collection community.general.
- name: Install the package with dnf or zypper
  ansible.builtin.package: { name: /var/cache/corosync-exporter.rpm, state: present, disable_gpg_check: true }
  when: ansible_facts.pkg_mgr != 'apt'

- name: Write the settings
  ansible.builtin.copy:
    content: "# Managed by Ansible.\n{{ corosync_exporter_settings | to_nice_yaml(indent=2) }}"
    dest: /etc/corosync-exporter/exporter.yml
    mode: '0644'
    validate: corosync-exporter --config.check --config.file=%s
  when: corosync_exporter_settings is not none
  notify: Restart corosync-exporter

- name: Start the service
  ansible.builtin.service: { name: corosync-exporter, state: started, enabled: true }

- name: Apply changed settings
  ansible.builtin.meta: flush_handlers

- name: Check the installation
  ansible.builtin.command: corosync-exporter doctor
  register: corosync_exporter_doctor
  until: corosync_exporter_doctor.rc == 0
  retries: 6
  delay: 5
  changed_when: false
