# Deploy on a manager:  panal deploy --swarm
services:
  prometheus:
    build: .
    image: swarm-prometheus:1
    # Prometheus has no authentication, so it listens on the loopback address unless you set LISTEN.
    command: ["--web.listen-address=${LISTEN:-127.0.0.1:9090}", "--storage.tsdb.retention.size=1GB"]
    networks: [host]
    volumes: [data:/data]
    configs:
      - {source: prometheus, target: /etc/monitoring/prometheus.yml}
      - {source: alerts, target: /etc/monitoring/alerts.yml}
    # Each manager runs its own copy, so the alerts outlive any single node.
    deploy:
      mode: global
      labels: {panal.api: read} # a socket that can only read, to find tasks
      placement: {constraints: [node.role == manager]}

networks:
  host: {external: true}

volumes:
  data:

configs:
  prometheus: {file: prometheus.yml}
  alerts: {file: alerts.yml}
