# One incident, one message: what to add to the configuration of Alertmanager.
route:
  receiver: operators
  group_by: [cluster]
  group_wait: 10s
  group_interval: 1m
  repeat_interval: 4h

receivers:
  - name: operators
    # webhook_configs, email_configs, pagerduty_configs ...

inhibit_rules:
  # While the whole cluster is down, mute alerts about single nodes.
  - source_matchers: [alertname=~"CorosyncQuorumLost|CorosyncSilent"]
    target_matchers: [alertname=~"Corosync.*", alertname!~"CorosyncQuorumLost|CorosyncSilent"]
    equal: [cluster]
  # During a critical incident, warnings about the same cluster wait.
  - source_matchers: [alertname=~"Corosync.*", severity="critical"]
    target_matchers: [alertname=~"Corosync.*", severity="warning"]
    equal: [cluster]
