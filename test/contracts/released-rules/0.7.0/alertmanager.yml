# An Alertmanager configuration that sends one notification per incident. Fill in the receiver.
# To extend an existing configuration, append the inhibit_rules to yours, and make the route the first entry of your routes,
# with matchers: [alertname=~"(Corosync|Pacemaker|Proxmox|Drbd).*|Test"].
route:
  receiver: operators
  group_by: [cluster]
  group_wait: 10s
  group_interval: 1m
  repeat_interval: 4h
  routes:
    # These alerts resolve about three minutes after their cause, so they are sent at once.
    - matchers: [problem=~"loses packets|had no CPU time for Corosync"]
    # Other warnings wait for the rest of the incident, and for alerts that inhibit them.
    - matchers: [alertname=~"(Corosync|Pacemaker|Proxmox|Drbd).*", severity!="critical"]
      group_wait: 2m

receivers:
  - name: operators
    # For example:
    # webhook_configs: [{ url: 'https://chat.example.org/hooks/operators' }]
    # email_configs: [{ to: operators@example.org, from: alertmanager@example.org, smarthost: 'mail.example.org:25' }]
    # If the mail server has no TLS, add: require_tls: false

# DRBD does not depend on Corosync, so no rule inhibits a DRBD alert.
inhibit_rules:
  # While the whole cluster is down, alerts about single nodes and services add nothing.
  - source_matchers: [alertname=~"CorosyncQuorumLost|CorosyncSilent"]
    target_matchers:
      - alertname=~"(Corosync|Pacemaker|Proxmox).*"
      - alertname!~"CorosyncQuorumLost|CorosyncSilent"
      # An exporter before 0.7.0 reports these DRBD faults as CorosyncProblem.
      - problem!~"might have a split brain|cannot be used"
    equal: [cluster]
  # During a critical incident, warnings about the same cluster wait.
  - source_matchers: [alertname=~"(Corosync|Pacemaker|Proxmox).*", severity="critical"]
    target_matchers: [alertname=~"(Corosync|Pacemaker|Proxmox).*", severity!="critical"]
    equal: [cluster]
  # Pacemaker's process groups are incomplete because Pacemaker is down.
  - source_matchers: [alertname="PacemakerDown"]
    target_matchers: [alertname="CorosyncCpgGroupIncomplete"]
    equal: [cluster, node]
