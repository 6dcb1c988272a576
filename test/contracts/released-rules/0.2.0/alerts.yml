# Alerts for Corosync. They work with scrape intervals of up to one minute.
# The job has to be called corosync. Targets from /http_sd carry the labels cluster and instance; set them yourself in a
# static configuration, as prometheus.yml beside this file shows.
groups:
  - name: corosync
    rules:
      # Critical: somebody has to act now.
      - alert: CorosyncQuorumLost
        # After a restart, Prometheus shows old values of a dead node for up to five minutes. Its "up" is already 0.
        expr: min by (cluster) (corosync_quorum_lost_seconds unless on (cluster, instance) up{job="corosync"} == 0) > 20
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: quorum lost'
          description: No node has quorum. Services that need it are blocked in the whole cluster.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncquorumlost

      - alert: CorosyncSilent
        # After a restart, Prometheus might not know all nodes, and then "up" is old, too. So values count for 120 seconds only.
        expr: |
          max by (cluster) (
            corosync_up and timestamp(corosync_up) > time() - 120 or 0 * up{job="corosync"}
          ) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: no node answers'
          description: No node reports a working Corosync. Assume that quorum is lost until you have checked.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncsilent

      - alert: CorosyncNoTargets
        expr: absent_over_time(up{job="corosync"}[2m])
        # A Prometheus that has just started needs up to a minute for its first scrape.
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: Prometheus has no targets for Corosync
          description: All nodes were down when Prometheus started, or its configuration is wrong. Assume that quorum is lost until you have checked.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncnotargets

      - alert: CorosyncNodeWithoutQuorum
        expr: |
          corosync_quorum_lost_seconds > 10
          and on (cluster) (corosync_quorum_lost_seconds == 0 unless on (cluster, instance) up{job="corosync"} == 0)
        # When quorum returns, Prometheus hears of it from one node after the other.
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: no quorum on this node'
          description: The node is cut off from a cluster that has quorum. Its services are blocked, and it might be fenced.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncnodewithoutquorum

      - alert: CorosyncSplitBrain
        # A node with quorum misses another node that has quorum, too.
        expr: |
          count by (cluster) (
            corosync_membership_member == 0
            and on (cluster, instance) corosync_quorum_quorate == 1
            and on (cluster, node_id, node) (
              corosync_node_info{local="true"} and on (cluster, instance) corosync_quorum_quorate == 1
              unless on (cluster, instance) up{job="corosync"} == 0
            )
          )
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.cluster }}: split brain'
          description: Two partitions have quorum at the same time. Both can write to the same data.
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

      - alert: CorosyncRingFaulty
        expr: corosync_ring_faulty == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: ring {{ $labels.ring }} is out of service'
          description: Corosync 2 does not use this ring any more. The nodes still reach each other over another one.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncringfaulty

      - alert: CorosyncNetworkTrouble
        # A node that restarts also costs tokens and messages, so these do not count near a membership change. Its links go down
        # only once or twice.
        expr: |
          (
            (increase(corosync_totem_token_losses_total[2m]) > 0
              or increase(corosync_totem_retransmits_total[2m]) > 100
              or corosync_totem_firewall_or_nic_failure == 1)
            unless on (cluster, instance) sum by (cluster, instance) (
              increase(corosync_membership_node_leaves_total[10m]) + increase(corosync_membership_node_joins_total[10m])) > 0
          )
          or max without (node_id, node, link) (increase(corosync_link_downs_total[2m])) > 3
        # Corosync loses the token a few seconds before it reports that the node has left.
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: network loses packets'
          description: Corosync loses a link again and again, or it loses tokens and messages although no node has joined or left.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncnetworktrouble

      - alert: CorosyncStarved
        expr: increase(corosync_scheduling_pauses_total[2m]) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: Corosync gets no CPU time'
          description: Corosync had to wait for the CPU almost as long as the token timeout. A longer wait takes the node out of the cluster.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncstarved

      - record: cluster:corosync_cpg_group_members:max
        expr: max by (cluster, group, node_id, node) (corosync_cpg_group_members{group!~"corosync-exporter|dlm:.*"})

      - alert: CorosyncCpgGroupIncomplete
        # Exporters forget a missing daemon when they restart; Prometheus knows it for three days.
        # There is no series for a node on which the daemon never ran.
        expr: |
          max_over_time(cluster:corosync_cpg_group_members:max[3d]) > 0
          unless cluster:corosync_cpg_group_members:max > 0
          and on (cluster, group) cluster:corosync_cpg_group_members:max > 0
          and on (cluster, node_id, node) corosync_membership_member == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.node }}: daemon {{ $labels.group }} is missing'
          description: The daemon runs on other nodes of the cluster, but no longer on this one.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosynccpggroupincomplete

      - alert: CorosyncConfigDiffers
        # Compares the nodes that list the same node. Other clusters with the same name list others.
        expr: |
          max by (cluster) (count by (cluster, node_id, node) (count_values by (cluster, node_id, node) ("hash",
            corosync_node_info * on (cluster, instance) group_left () corosync_config_hash
          ))) > 1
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
