# Alerts for Corosync and all that runs on it. They work with scrape intervals of up to one minute.
# The job has to be called corosync. Targets from /http_sd carry the labels cluster and instance; set them yourself in a
# static configuration, as prometheus.yml beside this file shows.
groups:
  - name: corosync
    rules:
      - alert: CorosyncProblem
        # The exporters judge, and know how long each problem may last. The severity is theirs, too.
        expr: max by (cluster, about, problem, severity) (corosync_exporter_alert)
        annotations:
          summary: '{{ $labels.cluster }}: {{ $labels.about }} {{ $labels.problem }}'
          description: >-
            "corosync-exporter check" says why, and what to type. Run it on
            {{- range query (printf "corosync_exporter_alert{cluster=%q, about=%q, problem=%q}" $labels.cluster $labels.about $labels.problem) | sortByLabel "instance" }}
            {{ .Labels.instance }}
            {{- end }}
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/problems.md#{{ $labels.problem | toLower | reReplaceAll "[^a-z0-9_ -]" "" | reReplaceAll " " "-" }}

      # What no exporter can know.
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

  - name: corosync-exporter
    interval: 1m
    rules:
      - alert: CorosyncExporterDown
        expr: up{job="corosync"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: exporter does not answer'
          description: Prometheus cannot scrape the node. It is down, unreachable, or the exporter does not run.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncexporterdown

      - alert: CorosyncExporterOld
        # It does not know corosync_exporter_alert.
        expr: corosync_exporter_build_info{version=~"0[.][1-5][.].*"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.cluster }}/{{ $labels.instance }}: exporter too old for alerts'
          description: These alerts need version 0.6.0 on the nodes, and {{ $labels.version }} runs there. Nobody is called if quorum is lost.
          runbook_url: https://example.org/corosync-exporter/blob/main/docs/runbooks.md#corosyncexporterold
