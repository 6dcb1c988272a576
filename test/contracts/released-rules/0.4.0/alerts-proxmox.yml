# Alerts for the HA manager of Proxmox VE, to load beside alerts.yml. They work with scrape intervals of up to one minute.
# Each node reports its own guests, and those that are down anywhere. Nodes without quorum report nothing.
groups:
  - name: proxmox
    # All of them wait for some minutes.
    interval: 1m
    rules:
      # Critical: somebody has to act now.
      - alert: ProxmoxGuestDown
        expr: max by (cluster, guest) (proxmox_ha_guest_running) == 0
        # After a node has crashed, its guests are away for up to four minutes.
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: {{ $labels.guest }} is down'
          description: The HA manager should run this guest, but it has given up, finds no node for it, or cannot start it.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#proxmoxguestdown

      # Warnings: they can wait until morning.
      - alert: ProxmoxFailoverNotReady
        # Silent while another node is missing or in maintenance, or HA does not work, which has its own alert.
        expr: |
          min by (cluster, node) (proxmox_ha_failover_ready == 0)
          unless on (cluster) (proxmox_ha_maintenance == 1 or proxmox_ha_armed == 0)
          unless on (cluster) (corosync_membership_member == 0 and on (cluster, instance) corosync_quorum_quorate == 1)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.node }}: failover would not work'
          description: >-
            If this node fails, these guests will not run again:
            {{- range query (printf "proxmox_ha_failover_ready{cluster=%q, node=%q} == 0" $labels.cluster $labels.node) | sortByLabel "guest" }}
            {{ .Labels.guest }}
            {{- end }}
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#proxmoxfailovernotready

      - alert: ProxmoxHaDown
        expr: |
          min by (cluster, instance) (proxmox_ha_up == 0 or proxmox_ha_lrm_up == 0)
          or max by (cluster) (proxmox_ha_armed) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}{{ with $labels.instance }}/{{ . }}{{ end }}: the HA manager does not work'
          description: HA would not recover guests after a failure, or could not start them on this node.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#proxmoxhadown

      - alert: ProxmoxMaintenance
        expr: proxmox_ha_maintenance == 1
        for: 4h
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: left in maintenance'
          description: The node has been in maintenance for 4 hours, and takes no guests. Did somebody forget to end that?
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#proxmoxmaintenance
