# On one machine:  panal compose up -d --build
# On a swarm:      panal deploy --swarm -p hello
services:
  hostname:
    build: .
    image: swarm-hostname:1
    environment:
      GREETING: ${GREETING-Saludos desde}
    # On one machine, each replica gets one of these ports. On a swarm, every port balances across all replicas.
    ports: ["3000-3002:3000"]
    # Serves http://hostname.localhost and its HTTPS. Only `stack deploy` needs the copy of this label under deploy.
    labels: {panal.ingress: hostname.localhost tls=internal}
    healthcheck:
      test: ["CMD", "python", "-c", "import urllib.request; urllib.request.urlopen('http://localhost:3000')"]
      interval: 10s
      start_period: 10s
      start_interval: 200ms # check more often until the first success
    deploy:
      replicas: 3
      labels: {panal.ingress: hostname.localhost tls=internal}
      update_config: {order: start-first, failure_action: rollback, monitor: "${MONITOR:-3s}"}

  pinger:
    image: alpine
    command: ping ${PING:-hostname}
    init: true # ping ignores SIGTERM when it runs as PID 1
    depends_on: {hostname: {condition: service_healthy}}
    deploy:
      update_config: {order: start-first, failure_action: rollback, monitor: "${MONITOR:-3s}"}
