# One incident, one message: what to add to the configuration of Alertmanager.
route:
  receiver: operators
  group_by: [cluster]
  group_wait: 10s
  group_interval: 1m
  repeat_interval: 4h
  routes:
    # These alerts end about two minutes after their cause, so send them at once.
    - matchers: [alertname=~"CorosyncStarved|CorosyncNetworkTrouble"]
    # Warnings wait for others of the same incident, and for alerts that mute them.
    - matchers: [alertname=~"(Corosync|Pacemaker).*", severity="warning"]
      group_wait: 2m

receivers:
  - name: operators
    # webhook_configs, email_configs, pagerduty_configs ...

inhibit_rules:
  # While the whole cluster is down, mute alerts about single nodes.
  - source_matchers: [alertname=~"CorosyncQuorumLost|CorosyncSilent"]
    target_matchers: [alertname=~"(Corosync|Pacemaker).*", alertname!~"CorosyncQuorumLost|CorosyncSilent"]
    equal: [cluster]
  # During a critical incident, warnings about the same cluster wait.
  - source_matchers: [alertname=~"(Corosync|Pacemaker).*", severity="critical"]
    target_matchers: [alertname=~"(Corosync|Pacemaker).*", severity="warning"]
    equal: [cluster]
  # Pacemaker's daemons are missing because Pacemaker is down.
  - source_matchers: [alertname="PacemakerDown"]
    target_matchers: [alertname="CorosyncCpgGroupIncomplete"]
    equal: [cluster, node]
