# Alerts for Pacemaker, to load beside alerts.yml. They work with scrape intervals of up to one minute.
# Each node reports the whole cluster. Nodes without quorum are ignored, because they see only their own part of it.
groups:
  - name: pacemaker
    rules:
      # Critical: somebody has to act now.
      - alert: PacemakerResourceDown
        # Pacemaker does not manage a resource that it has blocked. Otherwise, unmanaged means that somebody works on it.
        expr: |
          max by (cluster, resource) (
            (
              pacemaker_resource_condition{condition="down"} == 1
              unless on (cluster, instance, resource) pacemaker_resource_condition{condition="unmanaged"} == 1
              or pacemaker_resource_condition{condition="blocked"} == 1
            )
            and on (cluster, instance) corosync_quorum_quorate == 1
          )
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: {{ $labels.resource }} is down or blocked'
          description: Pacemaker should run this resource, but it is stopped or blocked.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakerresourcedown

      - alert: PacemakerNodeUnclean
        expr: |
          max by (cluster, node) (
            pacemaker_node_condition{condition=~"unclean|joining"} == 1
            and on (cluster, instance) corosync_quorum_quorate == 1
          )
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: {{ $labels.node }} is unclean or pending'
          description: Fencing fails, or the node does not finish joining. Pacemaker does not recover what might still run there.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakernodeunclean

      # Warnings: they can wait until morning.
      - record: cluster:pacemaker_node_condition:available
        expr: |
          max by (cluster, node) (
            pacemaker_node_condition{condition="online"} == 1
            unless on (cluster, instance, node) pacemaker_node_condition{condition=~"standby|maintenance|pending|remote"} == 1
          )

      - alert: PacemakerFailoverNotReady
        # Silent while another node is missing or in standby, which has its own alert. After three days, that counts as normal.
        # Pacemaker needs a moment for a new prediction, so the last one counts for three minutes.
        # A resource is meant to run on one node only? See "Exceptions" in the runbooks.
        expr: |
          min by (cluster, node) (
            last_over_time(pacemaker_failover_ready[3m]) and on (cluster, instance) corosync_quorum_quorate == 1
          ) == 0
          unless on (cluster) pacemaker_maintenance_mode == 1
          unless on (cluster) (
            max_over_time(cluster:pacemaker_node_condition:available[3d]) unless cluster:pacemaker_node_condition:available
            and on (cluster, node) pacemaker_node_condition
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.node }}: failover would not work'
          description: >-
            If this node fails, Pacemaker will not start these resources elsewhere:
            {{- range query (printf "last_over_time(pacemaker_failover_ready{cluster=%q, node=%q}[3m]) == 0" $labels.cluster $labels.node) | sortByLabel "resource" }}
            {{ .Labels.resource }}
            {{- end }}
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakerfailovernotready

      - alert: PacemakerResourceFailing
        # There is no fail count for a node on which the resource neither runs nor failed.
        expr: |
          max by (cluster, resource, node) (
            pacemaker_resource_fail_count - min_over_time(pacemaker_resource_fail_count[1h]) >= 2
            or pacemaker_resource_fail_count >= 2 unless pacemaker_resource_fail_count offset 1h
              and on (cluster, instance) pacemaker_up offset 1h == 1
          )
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.node }}: {{ $labels.resource }} keeps failing'
          description: The resource failed at least twice within an hour, or could not start. Pacemaker might give up on this node.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakerresourcefailing

      - alert: PacemakerUnattended
        expr: |
          max by (cluster, node, resource) (
            pacemaker_maintenance_mode == 1
            or pacemaker_node_condition{condition=~"standby|maintenance"} == 1
              unless on (cluster, instance, node) pacemaker_node_condition{condition="pending"} == 1
            or pacemaker_resource_condition{condition="unmanaged"} == 1
              unless on (cluster) (
                pacemaker_maintenance_mode == 1 or pacemaker_node_condition{condition="maintenance"} == 1
              )
          )
        for: 4h
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}: {{ or $labels.node $labels.resource "cluster" }} left in standby or maintenance'
          description: It has been in standby, in maintenance or unmanaged for 4 hours. Did somebody forget to end that?
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakerunattended

      - alert: PacemakerFencingDisabled
        expr: min by (cluster) (pacemaker_fencing_enabled) == 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}: fencing is disabled'
          description: After a failure, two nodes can run the same resource and write to the same data.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakerfencingdisabled

      - alert: PacemakerDown
        # Without an answer from Corosync there is no corosync_node_info: CorosyncDown reports that.
        expr: |
          pacemaker_up * on (cluster, instance) group_left (node) corosync_node_info{local="true"} == 0
          and on (cluster, instance) max_over_time(pacemaker_up[7d]) == 1
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: Pacemaker does not answer'
          description: Corosync runs on this node, but Pacemaker is stopped or frozen.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakerdown
