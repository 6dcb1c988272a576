# One incident, one message: a configuration for Alertmanager. Fill in the receiver. If you have a configuration already, append the
# inhibit_rules to yours, and make the route the first entry of your routes, with matchers: [alertname=~"Corosync.*|Test"].
route:
  receiver: operators
  group_by: [cluster]
  group_wait: 10s
  group_interval: 1m
  repeat_interval: 4h
  routes:
    # These alerts end some minutes after their cause, so send them at once.
    - matchers: [alertname="CorosyncProblem", problem=~"loses packets|had no CPU time for Corosync"]
    # Warnings wait for others of the same incident, and for alerts that mute them.
    - matchers: [alertname=~"Corosync.*", severity!="critical"]
      group_wait: 2m

receivers:
  - name: operators
    # How they get the message, for example:
    # webhook_configs: [{ url: 'https://chat.example.org/hooks/operators' }]
    # email_configs: [{ to: operators@example.org, from: alertmanager@example.org, smarthost: 'mail.example.org:25' }]
    # If the mail server has no TLS, add: require_tls: false

inhibit_rules:
  # While the whole cluster is down, mute alerts about single nodes.
  - source_matchers: [alertname="CorosyncSilent"]
    target_matchers: [alertname=~"Corosync.*", alertname!="CorosyncSilent"]
    equal: [cluster]
  # During a critical incident, warnings about the same cluster wait.
  - source_matchers: [alertname=~"Corosync.*", severity="critical"]
    target_matchers: [alertname=~"Corosync.*", severity!="critical"]
    equal: [cluster]
