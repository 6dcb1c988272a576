# Alerts for Pacemaker, to load beside alerts.yml. They work with scrape intervals of up to one minute.
# Each node reports the whole cluster. Nodes without quorum are ignored, because they see only their own part of it.
groups:
  # Critical: somebody has to act now.
  - name: pacemaker
    rules:
      - alert: PacemakerResourceDown
        # Pacemaker does not manage a resource that it has blocked. Otherwise, unmanaged means that somebody works on it.
        expr: |
          max by (cluster, resource) (
            (
              pacemaker_resource_condition{condition=~"down|failed"} == 1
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
          description: >-
            Pacemaker should run this resource, but it is stopped, blocked, or fails and is not stopped.
            {{- range query (printf "topk(1, last_over_time(pacemaker_resource_last_failure_timestamp_seconds{cluster=%q, resource=%q}[3m]))" $labels.cluster $labels.resource) }}
            Its last failure: {{ .Labels.reason }}
            {{- end }}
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

      - alert: PacemakerResourceDuplicate
        expr: |
          max by (cluster, resource) (
            pacemaker_resource_condition{condition="duplicate"} == 1
            and on (cluster, instance) corosync_quorum_quorate == 1
          )
        # Pacemaker mostly corrects this by itself, within seconds.
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: {{ $labels.resource }} runs on several nodes'
          description: >-
            Only one node may run it, or be its primary. All of these can write to the same data:
            {{- range query (printf "max by (node) (pacemaker_resource_running{cluster=%q, resource=%q, role!=\"unpromoted\"})" $labels.cluster $labels.resource) | sortByLabel "node" }}
            {{ .Labels.node }}
            {{- end }}
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakerresourceduplicate

      - alert: PacemakerResourceStarting
        expr: |
          max by (cluster, resource) (
            pacemaker_resource_condition{condition="starting"} == 1
            and on (cluster, instance) corosync_quorum_quorate == 1
          )
        # Large databases can need several minutes.
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: {{ $labels.resource }} does not finish starting'
          description: The resource has been starting for 15 minutes, or waits for one that is. It does not work until then.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakerresourcestarting

      - alert: PacemakerSbdDown
        # alerts.yml records these series. It knows for three days where sbd ran.
        expr: |
          cluster:corosync_cpg_group_members:last_seen{group="sbd:cluster"}
          unless cluster:corosync_cpg_group_members:max{group="sbd:cluster"} > 0
          and on (cluster, node_id, node) cluster:corosync_cpg_group_members:max{group="crmd"} > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.node }}: ignores fencing, no sbd'
          description: Pacemaker runs on this node without sbd. Fencing it would seem to succeed, and its services could run twice.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakersbddown

      - alert: PacemakerSbdCannotFence
        # A message has to reach more than half of the devices.
        expr: avg by (cluster, instance) (sbd_device_up) <= 0.5
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: cannot fence, SBD devices lost'
          description: Half of the SBD devices or more are lost or hang on this node. It can fence no other node.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakersbdcannotfence

  # Warnings: they can wait until morning, and cost most.
  - name: pacemaker-warnings
    interval: 1m
    rules:
      - record: cluster:pacemaker_node_condition:available
        expr: |
          max by (cluster, node) (
            pacemaker_node_condition{condition="online"} == 1
            unless on (cluster, instance, node) pacemaker_node_condition{condition=~"standby|maintenance|pending|remote"} == 1
          )

      - record: cluster:pacemaker_node_condition:last_available
        expr: |
          timestamp(cluster:pacemaker_node_condition:available > 0)
          or last_over_time(cluster:pacemaker_node_condition:last_available[1h]) > time() - 3 * 86400

      - alert: PacemakerFailoverNotReady
        # Silent while another node is missing or in standby, which has its own alert. After three days, that counts as normal.
        # Pacemaker needs a moment for a new prediction, so the last one counts for three minutes.
        # A resource is meant to run on one node only? See "Exceptions" in the runbooks.
        expr: |
          min by (cluster, node) (
            last_over_time(pacemaker_failover_ready[3m]) == 0 and on (cluster, instance) corosync_quorum_quorate == 1
          )
          unless on (cluster) pacemaker_maintenance_mode == 1
          unless on (cluster) (
            cluster:pacemaker_node_condition:last_available unless cluster:pacemaker_node_condition:available
            and on (cluster, node) pacemaker_node_condition{condition="online"}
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
            (pacemaker_resource_fail_count >= 2) - min_over_time(pacemaker_resource_fail_count[1h]) >= 2
            or pacemaker_resource_fail_count >= 2 unless pacemaker_resource_fail_count offset 1h
              and on (cluster, instance) pacemaker_up offset 1h == 1
          )
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.node }}: {{ $labels.resource }} keeps failing'
          description: >-
            The resource failed at least twice within an hour, or could not start. Pacemaker might give up on this node.
            {{- range query (printf "topk(1, last_over_time(pacemaker_resource_last_failure_timestamp_seconds{cluster=%q, resource=%q, node=%q}[3m]))" $labels.cluster $labels.resource $labels.node) }}
            The last failure: {{ .Labels.reason }}
            {{- end }}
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

      - alert: PacemakerSbdMissing
        expr: |
          cluster:corosync_cpg_group_members:max{group="crmd"} > 0
          unless on (cluster, node_id, node) cluster:corosync_cpg_group_members:last_seen{group="sbd:cluster"}
          and on (cluster) cluster:corosync_cpg_group_members:max{group="sbd:cluster"} > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.node }}: sbd runs only elsewhere'
          description: Other nodes of the cluster run sbd, and this one does not. If it is fenced through SBD, it ignores that.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakersbdmissing

      - alert: PacemakerSbdDeviceDown
        expr: sbd_device_up == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: SBD device lost'
          description: '{{ $labels.device }} is lost or hangs on this node. Fencing might wait until it is back.'
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakersbddevicedown

      - record: instance:pacemaker_up:last_seen
        expr: timestamp(pacemaker_up == 1) or last_over_time(instance:pacemaker_up:last_seen[1h]) > time() - 7 * 86400

      - alert: PacemakerDown
        # Without an answer from Corosync there is no corosync_node_info: CorosyncDown reports that.
        expr: |
          (pacemaker_up == 0) * on (cluster, instance) group_left (node) corosync_node_info{local="true"}
          and on (cluster, instance) instance:pacemaker_up:last_seen
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: Pacemaker does not answer'
          description: Corosync runs on this node, but Pacemaker is stopped or frozen.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#pacemakerdown
