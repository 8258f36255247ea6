global:
  scrape_interval: 10s
  evaluation_interval: 10s

rule_files: [alerts.yml]

scrape_configs:
  # The local manager serves the metrics of the whole swarm.
  - job_name: panal
    static_configs:
      - targets: ["127.0.0.1:9323"]

  # Services with the label prometheus.port, which they publish with mode=host.
  - job_name: tasks
    dockerswarm_sd_configs:
      - {host: "unix:///var/run/docker.sock", role: tasks, refresh_interval: 10s}
    relabel_configs:
      - {source_labels: [__meta_dockerswarm_task_desired_state], regex: running, action: keep}
      - {source_labels: [__meta_dockerswarm_service_label_prometheus_port], regex: .+, action: keep}
      - {source_labels: [__meta_dockerswarm_node_address, __meta_dockerswarm_service_label_prometheus_port], separator: ":", target_label: __address__}
      - {source_labels: [__meta_dockerswarm_service_name], target_label: service}

# To send notifications, name your Alertmanager:
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ["alertmanager.example.org:9093"]
