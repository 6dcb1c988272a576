# Updates and reboots the nodes of a cluster, one after the other. If a step fails, it stops, and leaves the other nodes alone.
#
#   ansible-playbook --inventory=node1,node2,node3 update-cluster.yml
- name: Find out what could fail, before any node is touched
  hosts: all
  any_errors_fatal: true
  become: true
  gather_facts: false
  tasks:
    - name: Check that the cluster starts when a node boots
      shell: for unit in corosync pacemaker; do ! systemctl --quiet is-active $unit || systemctl is-enabled $unit || exit 1; done
      changed_when: false

    # Somebody had a reason for that, and the update would put the node back into service.
    - name: Check that no node is out of service
      shell: crm_standby --query --quiet | grep -Eix 'on|true|yes|y|1' || ha-manager status | grep "^lrm $(hostname) (maintenance"
      register: out
      failed_when: false
      changed_when: false
    - assert:
        that: out.rc != 0
        fail_msg: '{{ inventory_hostname }} is in standby or in maintenance. Put it back into service first.'

    - name: Download the packages
      tags: packages
      shell: |
        if command -v apt-get; then apt-get update && apt-get --yes --download-only dist-upgrade
        elif command -v dnf; then dnf --assumeyes --downloadonly upgrade
        else zypper --non-interactive refresh && zypper --non-interactive update --download-only; fi

- name: Update one node after the other
  hosts: all
  serial: 1
  any_errors_fatal: true
  become: true
  gather_facts: false
  tasks:
    - name: Check that nothing is down
      command: corosync-exporter check --now
      register: before
      until: before.rc <= 1
      failed_when: before.rc > 1
      retries: 6
      delay: 10
      changed_when: false

    - name: Wait until the other nodes can do without this one
      command: corosync-exporter may-reboot
      register: answer
      until: answer.rc == 0
      failed_when: false
      retries: 60
      delay: 10
      changed_when: false
    - assert: { that: answer.rc == 0, fail_msg: '{{ answer.stdout }}' }

    - name: Move the services of Pacemaker away
      shell: crm_standby --update on && crm_resource --wait --timeout=1800
      args: { removes: /usr/sbin/crm_standby }

    # Maintenance would wait for them for ever.
    - name: Stop the guests of Proxmox VE that may run on this node only
      shell: '{{ item }}'
      loop: "{{ answer.stdout_lines | select('match', 'ha-manager') | list }}"

    - name: Move the other guests of Proxmox VE away
      shell: ha-manager crm-command node-maintenance enable $(hostname)
      args: { removes: /usr/sbin/ha-manager }

    - name: Wait until they have moved
      shell: status=$(ha-manager status) && ! echo "$status" | grep -E "\($(hostname), (start|migrate|relocate|request)"
      args: { removes: /usr/sbin/ha-manager }
      register: guests
      until: guests.rc == 0
      retries: 180
      delay: 10
      changed_when: false

    - name: Update the packages
      tags: packages
      shell: |
        if command -v apt-get; then apt-get --yes --option=Dpkg::Options::=--force-confold dist-upgrade
        elif command -v dnf; then dnf --assumeyes upgrade
        else zypper --non-interactive update; fi
      environment: { DEBIAN_FRONTEND: noninteractive }

    # That took a while. The yes ends after ten minutes, and Pacemaker would wait for a service that it cannot stop.
    - name: Ask again whether the other nodes can do without this one
      command: corosync-exporter may-reboot
      register: again
      until: again.rc == 0
      failed_when: false
      retries: 60
      delay: 10
      changed_when: false
    - assert: { that: again.rc == 0, fail_msg: '{{ again.stdout }}' }

    - name: Reboot
      reboot: { reboot_timeout: 1800 }

    # What a node changes before it has joined the others can get lost.
    - name: Let Pacemaker use the node again
      shell: crm_node --quorum | grep 1 && crm_standby --delete && sleep 10 && crm_standby --query --quiet | grep off
      args: { removes: /usr/sbin/crm_standby }
      register: back
      until: back.rc == 0
      retries: 30
      delay: 10

    - name: Let Proxmox VE use the node again
      shell: ha-manager crm-command node-maintenance disable $(hostname)
      args: { removes: /usr/sbin/ha-manager }
      register: back
      until: back.rc == 0
      retries: 30
      delay: 10

    - name: Start the guests that were stopped
      shell: "{{ item | replace('--state stopped', '--state started') }}"
      loop: "{{ answer.stdout_lines | select('match', 'ha-manager') | list }}"

    - name: Wait until the cluster is as well as before
      command: corosync-exporter check --now
      register: after
      until: after.rc <= before.rc
      failed_when: after.rc > before.rc
      retries: 60
      delay: 10
      changed_when: false
