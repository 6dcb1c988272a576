# A scrape configuration for VictoriaMetrics or vmagent: -promscrape.config=victoriametrics.yml
#
# Do not use prometheus.yml there. It names each node more than once, and only Prometheus merges such targets.
scrape_configs:
  - job_name: corosync # under this name, a target that has never answered raises an alert too
    scrape_interval: 15s # whatever global says: slower scrapes delay the quorum alerts
    honor_labels: true # a target label such as "node" must not replace the exporter's
    # List every node once, with its name in corosync.conf as "instance". Give each cluster a unique name.
    static_configs:
      - { targets: ['node1:15405'], labels: { cluster: production, instance: node1 } }
      - { targets: ['node2:15405'], labels: { cluster: production, instance: node2 } }
      - { targets: ['node3:15405'], labels: { cluster: production, instance: node3 } }
