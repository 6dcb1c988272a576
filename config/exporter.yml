# Settings of corosync-exporter. The values are the defaults, except where a comment says "Example".
# To change a setting, remove the # from its line and from its section, such as "dispatch:". Then run:
# corosync-exporter --config.check && systemctl restart corosync-exporter

# With true, the exporter joins no CPG group, writes no file, and serves no status page, JSON API or reboot lock.
#metrics-only: false

# With true, the exporter also serves the ha_cluster_* metrics of ha_cluster_exporter, including all node attributes.
#ha-cluster-metrics: false

# Example: nodes that are switched off most of the time, such as a cold spare, by their names in corosync.conf.
# Their absence raises no alert and blocks no reboot. Use the same line on all nodes.
#usually-off: [node3]

#web:
#  listen-address: :15405
#  telemetry-path: /metrics
# Example: a file with TLS settings and passwords. See "Security" in the documentation.
#  config.file: /etc/corosync-exporter/web.yml
# With true, a POST to /api/v1/may-reboot can acquire the reboot lock. The command may-reboot always can.
#  reboot-lock: false

#dispatch:
# Pause after each batch of Corosync events, to limit CPU usage.
#  interval: 1s

#cpg:
# Exchange reports with the other exporters, so that each status page shows the whole cluster.
#  join: true

#collector:
# With false, the component has no metrics and no checks, and needs no helper. Use the same values on all nodes.
#  pacemaker: true
#  proxmox: true
#  drbd: true
# Example: also expose the matching keys of Corosync's stats map. "corosync-cmapctl -m stats" lists the keys.
#  stats: ^stats.srp

#pacemaker:
# Example: also expose the matching node attributes. "crm_mon --one-shot --show-node-attributes" lists them.
#  attributes: ^hana_.*_sync_state
# With true, a failure has the resource agent's message, also in the metrics and alerts. Some agents print passwords.
#  exit-reasons: false

#log:
# debug, info, warn or error
#  level: info
# logfmt or json
#  format: logfmt

#checks:
# Examples: how long a check must fail before its alert fires. "never" mutes the alert.
# A key is a check ID, as printed by "corosync-exporter check", optionally followed by one node or resource.
# Use the same lines on all nodes. "corosync-exporter doctor" reports names that match nothing.
#  PacemakerFailoverNotReady: 1h
#  PacemakerResourceStarting db: 20m
#  PacemakerUnattended node3: never
