# The path of the .deb or .rpm on the control node. Required.
corosync_exporter_package: ''

# The content of /etc/corosync-exporter/exporter.yml. With null, the role leaves that file alone. Example:
#   corosync_exporter_settings:
#     checks:
#       PacemakerFailoverNotReady: 1h
corosync_exporter_settings: null
