# Alerts for DRBD, to load beside alerts.yml. They work with scrape intervals of up to one minute.
# Each node reports its own copies, and those of others that are old.
groups:
  - name: drbd
    interval: 1m
    rules:
      # Critical: somebody has to act now.
      - alert: DrbdNoCompleteCopy
        # Each copy is called old by some node. After a split brain, each side says that of the other one.
        expr: max by (cluster, resource, volume) (min by (cluster, resource, volume, node) (drbd_copy_up_to_date)) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: no node has all data of {{ $labels.resource }}'
          description: >-
            Either two nodes have written to volume {{ $labels.volume }} without each other, which is called a split brain,
            or the node with the data is gone.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#drbdnocompletecopy

      - alert: DrbdBlocked
        expr: max by (cluster, resource) (drbd_resource_usable) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: DRBD blocks {{ $labels.resource }}'
          description: DRBD has no quorum or no data on the node that uses this resource, so its service hangs or fails.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#drbdblocked

      # Warnings: they can wait until morning.
      - alert: DrbdCopyOld
        # Silent while DRBD copies the rest, and while the node is missing, which has its own alert.
        expr: |
          min by (cluster, resource, volume, node) (drbd_copy_up_to_date) == 0
          unless on (cluster, resource, volume, node) (drbd_copy_synced_ratio and changes(drbd_copy_synced_ratio[1h]) > 0)
          unless on (cluster, node) (corosync_membership_member == 0 and on (cluster, instance) corosync_quorum_quorate == 1)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.node }}: the copy of {{ $labels.resource }} is old'
          description: >-
            This node lacks data of volume {{ $labels.volume }}, and DRBD does not copy it. After a failover, the service could
            not start there, or would have old data.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#drbdcopyold

      - alert: DrbdDown
        expr: drbd_up == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: DRBD does not answer'
          description: Nobody knows whether the copies on this node are up to date.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#drbddown
