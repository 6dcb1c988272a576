# An Alertmanager configuration that sends one notification per incident. Fill in the receiver.
# To extend an existing configuration, append the templates and inhibit_rules to yours, and make the route the first entry
# of your routes, with matchers: [alertname=~"(Corosync|Pacemaker|Proxmox|Drbd).*|Test"].
templates: [corosync.tmpl] # copy it into the directory of this file

route:
  receiver: operators
  group_by: [cluster]
  # No group_wait is a multiple of 15s. A group would then be sent in the middle of a rule evaluation,
  # when an inhibiting alert has resolved, and the alerts that it inhibits have not yet.
  group_wait: 10s
  group_interval: 1m
  repeat_interval: 4h
  routes:
    # These alerts resolve about three minutes after their cause, so they are sent at once.
    - matchers: [problem=~"loses packets|had no CPU time for Corosync"]
    # A failed node waits only for the critical alert that the same failure can raise.
    - matchers: [alertname=~"CorosyncNodeVanished|CorosyncNodeMissing"]
      group_wait: 50s
    # Other warnings wait for the rest of the incident, and for alerts that inhibit them.
    - matchers: [alertname=~"(Corosync|Pacemaker|Proxmox|Drbd).*", severity!="critical"]
      group_wait: 2m5s

receivers:
  - name: operators
    # Uncomment and complete the ones that you use.
    # slack_configs:
    #   - api_url: https://hooks.slack.com/services/YOUR/WEBHOOK
    #     send_resolved: true
    #     title: '{{ template "corosync.slack.title" . }}'
    #     text: '{{ template "corosync.slack.body" . }}'
    #     fallback: '{{ template "corosync.slack.text" . }}'
    #     mrkdwn_in: [pretext] # not the text, whose commands contain * and _
    # telegram_configs:
    #   - bot_token: YOUR_TOKEN
    #     chat_id: 123456789
    #     api_url: https://api.telegram.org
    #     parse_mode: '' # plain text
    #     message: '{{ template "corosync.text" . }}'
    # email_configs:
    #   - to: operators@example.org
    #     from: alertmanager@example.org
    #     smarthost: mail.example.org:25 # if it has no TLS, add: require_tls: false
    #     send_resolved: true
    #     headers: { Subject: '{{ template "corosync.title" . }}' }
    #     text: '{{ template "corosync.text" . }}'
    #     html: '{{ template "corosync.html" . }}'
    # webhook_configs:
    #   - url: https://chat.example.org/hooks/operators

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
  # An offline node is reported once, without its consequences.
  - source_matchers: [alertname="CorosyncNodeMissing"]
    target_matchers:
      - alertname=~"CorosyncNodeVanished|CorosyncExporterDown|PacemakerCloneDegraded"
    equal: [cluster, node]
  - source_matchers: [alertname="CorosyncNodeMissing"]
    target_matchers: [alertname=~"CorosyncOneVoteFromQuorumLoss|ProxmoxNoQuorumMargin"]
    equal: [cluster]
  # Pacemaker's process groups are incomplete because Pacemaker is down.
  - source_matchers: [alertname="PacemakerDown"]
    target_matchers: [alertname="CorosyncCpgGroupIncomplete"]
    equal: [cluster, node]
