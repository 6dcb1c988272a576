# Alerts for Corosync. They work with scrape intervals of up to one minute.
# The job has to be called corosync. Targets from /http_sd carry the labels cluster and instance; set them yourself in a
# static configuration, as prometheus.yml beside this file shows.
groups:
  - name: corosync
    rules:
      # Critical: somebody has to act now.
      - alert: CorosyncQuorumLost
        expr: min by (cluster) (corosync_quorum_lost_seconds) > 20
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: quorum lost'
          description: No node has quorum. Services that need it are blocked in the whole cluster.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncquorumlost

      - alert: CorosyncSilent
        expr: max by (cluster) (corosync_up or 0 * up{job="corosync"}) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: no node answers'
          description: No node reports a working Corosync. Assume that quorum is lost until you have checked.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncsilent

      - alert: CorosyncNodeWithoutQuorum
        expr: |
          (corosync_quorum_lost_seconds > 10)
          and on (cluster) (min by (cluster) (corosync_quorum_lost_seconds) == 0)
        # When quorum returns, Prometheus hears of it from one node after the other.
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: no quorum on this node'
          description: The node is cut off from a cluster that has quorum. Its services are blocked, and it might be fenced.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncnodewithoutquorum

      - alert: CorosyncSplitBrain
        expr: |
          count by (cluster) (count_values by (cluster) ("side",
            corosync_membership_representative_node_id and on (cluster, instance) (corosync_quorum_quorate == 1)
          )) > 1
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: split brain'
          description: '{{ $value }} partitions have quorum at the same time. Both can write to the same data.'
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncsplitbrain

      - alert: CorosyncDown
        expr: corosync_down_seconds > 20
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: Corosync does not answer'
          description: Corosync is stopped or frozen on this node, or refuses the exporter. Run corosync-exporter doctor there.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncdown

      - alert: CorosyncSyncStuck
        expr: corosync_sync_in_progress == 1
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: membership change is stuck'
          description: Corosync has been agreeing on a new membership for over 90 seconds. Its clients are blocked meanwhile.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncsyncstuck

      # Warnings: they can wait until morning.
      - alert: CorosyncNodeMissing
        expr: |
          max by (cluster, node_id, node) (
            corosync_membership_member and on (cluster, instance) (corosync_quorum_quorate == 1)
          ) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}: {{ $labels.node }} is missing'
          description: The node is in corosync.conf, but not in the cluster.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncnodemissing

      - alert: CorosyncOneVoteFromQuorumLoss
        expr: |
          min by (cluster) (corosync_votequorum_total_votes - corosync_votequorum_quorum_votes
            and on (cluster, instance) (corosync_quorum_quorate == 1)) < 1
          and max by (cluster) (corosync_votequorum_expected_votes - corosync_votequorum_quorum_votes) >= 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}: one vote away from quorum loss'
          description: If one more node or the quorum device fails, the whole cluster loses quorum.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosynconevotefromquorumloss

      - alert: CorosyncQdeviceNotVoting
        expr: corosync_qdevice_cast_vote == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: no vote from the quorum device'
          description: A quorum device is configured, but does not vote for this node.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncqdevicenotvoting

      - alert: CorosyncLinkDown
        expr: corosync_link_connected == 0 and on (cluster, instance, node_id) (corosync_membership_member == 1)
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}: link {{ $labels.link }} {{ $labels.instance }}-{{ $labels.node }} down'
          description: The two nodes still reach each other over another link.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosynclinkdown

      - alert: CorosyncNetworkTrouble
        expr: |
          (increase(corosync_totem_token_losses_total[2m]) > 0
            or increase(corosync_totem_retransmits_total[2m]) > 100
            or corosync_totem_firewall_or_nic_failure == 1)
          unless on (cluster, instance) sum by (cluster, instance) (
            increase(corosync_membership_node_leaves_total[10m]) + increase(corosync_membership_node_joins_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: network loses packets'
          description: Corosync loses its token or sends messages again, although no node has joined or left.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncnetworktrouble

      - alert: CorosyncStarved
        expr: increase(corosync_scheduling_pauses_total[2m]) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: Corosync gets no CPU time'
          description: Corosync had to wait for the CPU almost as long as the token timeout. A longer wait takes the node out of the cluster.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncstarved

      - alert: CorosyncCpgGroupIncomplete
        expr: |
          max by (cluster, group, node_id, node) (corosync_cpg_group_members{group!~"corosync-exporter|dlm:.*"}) == 0
          and on (cluster, group) max by (cluster, group) (corosync_cpg_group_members) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.node }}: daemon {{ $labels.group }} is missing'
          description: The daemon runs on other nodes of the cluster, but not on this one.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosynccpggroupincomplete

      - alert: CorosyncConfigDiffers
        expr: count by (cluster) (count_values by (cluster) ("hash", corosync_config_hash)) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}: corosync.conf differs'
          description: The nodes do not have the same configuration. A node with an older one can fail to start.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncconfigdiffers

      - alert: CorosyncConfigReloadFailed
        expr: corosync_config_reload_failed == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: reload of corosync.conf failed'
          description: Corosync runs with its old configuration, and might not start with the new one.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncconfigreloadfailed

      - alert: CorosyncExporterDown
        expr: up{job="corosync"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: exporter does not answer'
          description: Prometheus cannot scrape the node. It is down, unreachable, or the exporter does not run.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncexporterdown
