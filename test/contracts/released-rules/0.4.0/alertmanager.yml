# One incident, one message: a configuration for Alertmanager. Fill in the receiver. If you have a configuration already, add the
# route and the inhibit_rules to yours.
route:
  receiver: operators
  group_by: [cluster]
  group_wait: 10s
  group_interval: 1m
  repeat_interval: 4h
  routes:
    # These alerts end about three minutes after their cause, so send them at once.
    - matchers: [alertname=~"CorosyncStarved|CorosyncNetworkTrouble"]
    # Warnings wait for others of the same incident, and for alerts that mute them.
    - matchers: [alertname=~"(Corosync|Pacemaker|Proxmox).*", severity="warning"]
      group_wait: 2m

receivers:
  - name: operators
    # How they get the message, for example:
    # webhook_configs: [{ url: 'https://chat.example.org/hooks/operators' }]
    # email_configs: [{ to: operators@example.org, from: alertmanager@example.org, smarthost: 'mail.example.org:25' }]

inhibit_rules:
  # While the whole cluster is down, mute alerts about single nodes.
  - source_matchers: [alertname=~"CorosyncQuorumLost|CorosyncSilent"]
    target_matchers: [alertname=~"(Corosync|Pacemaker|Proxmox).*", alertname!~"CorosyncQuorumLost|CorosyncSilent"]
    equal: [cluster]
  # During a critical incident, warnings about the same cluster wait.
  - source_matchers: [alertname=~"(Corosync|Pacemaker|Proxmox).*", severity="critical"]
    target_matchers: [alertname=~"(Corosync|Pacemaker|Proxmox).*", severity="warning"]
    equal: [cluster]
  # Pacemaker blocks a resource because it runs on several nodes.
  - source_matchers: [alertname="PacemakerResourceDuplicate"]
    target_matchers: [alertname="PacemakerResourceDown"]
    equal: [cluster, resource]
  # Pacemaker's daemons are missing because Pacemaker is down.
  - source_matchers: [alertname="PacemakerDown"]
    target_matchers: [alertname="CorosyncCpgGroupIncomplete"]
    equal: [cluster, node]
