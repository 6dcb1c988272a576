# An Alertmanager configuration for the alerts in alerts.yml. Fill in the receiver.
# To extend an existing configuration, append the templates and inhibit_rules to yours, and make the route the first entry
# of your routes, with matchers: [alertname=~"(Corosync|Pacemaker|Proxmox|Drbd).*|Test"].
templates: [corosync.tmpl] # copy it into the directory of this file

route:
  receiver: operators
  # Keep all alerts of a cluster in one group. A group of its own for a severity or an alert name is sent as
  # resolved when its last alert ends, even if another alert has taken over.
  group_by: [cluster]
  # With these values, a group is sent between two rule evaluations, and not in the middle of one.
  group_wait: 10s
  group_interval: 15s # also the longest time that a critical alert waits after a warning
  repeat_interval: 4h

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
  - source_matchers:
      - alertname=~"(Corosync|Pacemaker|Proxmox).*"
      - alertname!="CorosyncClusterLabelAmbiguous"
      - severity="critical"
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
  - source_matchers: [alertname="CorosyncExporterDown"]
    target_matchers: [alertname="CorosyncAlertUnconfirmed"]
    equal: [cluster, instance]
  # Pacemaker's process groups are incomplete because Pacemaker is down.
  - source_matchers: [alertname="PacemakerDown"]
    target_matchers: [alertname="CorosyncCpgGroupIncomplete"]
    equal: [cluster, node]
