# Updates and reboots the nodes of a cluster, one after the other. If a step fails, it stops, and leaves the other nodes alone.
#
#   ansible-playbook --inventory=node1,node2,node3 update-cluster.yml
- hosts: all
  serial: 1
  any_errors_fatal: true
  become: true
  tasks:
    - name: Check that nothing is down
      command: corosync-exporter check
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
      retries: 60
      delay: 10
      changed_when: false

    - name: Move the services of Pacemaker away
      shell: crm_standby --update on && crm_resource --wait --timeout=1800
      args: { removes: /usr/sbin/crm_standby }

    - name: Move the guests of Proxmox VE away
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
      block:
        - apt: { update_cache: true, upgrade: full }
          when: ansible_pkg_mgr == 'apt'
        - package: { name: '*', state: latest }
          when: ansible_pkg_mgr != 'apt'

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

    - name: Wait until the cluster is as well as before
      command: corosync-exporter check
      register: after
      until: after.rc <= before.rc
      failed_when: after.rc > before.rc
      retries: 60
      delay: 10
      changed_when: false
