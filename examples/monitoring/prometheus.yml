global:
  scrape_interval: 10s
  evaluation_interval: 10s

rule_files: [alerts.yml]

scrape_configs:
  # The local manager serves the metrics of the whole swarm.
  - job_name: panal
    static_configs:
      - targets: ["127.0.0.1:9323"]

# To send notifications, name your Alertmanager:
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ["alertmanager.example.org:9093"]
