# On one machine:  panal compose up -d --build
# On a swarm:      panal deploy --swarm
services:
  redis:
    image: redis:7-alpine
    command: redis-server --appendonly yes
    volumes: [redis_data:/data]
    healthcheck: {test: ["CMD", "redis-cli", "ping"], interval: 10s, start_period: 30s, start_interval: 250ms}
    # Keep the queue and its replica on the long-lived manager nodes.
    deploy: {placement: {constraints: [node.role == manager]}}

  worker:
    build: .
    image: image-worker:1
    environment:
      NODE: "{{.Node.Hostname}}" # the swarm expands this template
      PAUSE_MS: # delay after each picture; empty means no delay
    depends_on: {redis: {condition: service_healthy}}
    restart: unless-stopped
    stop_grace_period: 5s
    deploy: {replicas: 3, restart_policy: {delay: 1s}}

  # panal compose run --rm demo send | monitor | test
  demo:
    image: image-worker:1
    profiles: [demo]
    healthcheck: {disable: true} # the image's check passes only for a worker
    user: root # ./output may be owned by any user
    volumes: [./images:/app/images:ro, ./output:/app/output]
    depends_on: [redis]

  # The same worker in Python with Pillow: panal compose --profile python up -d --build
  python:
    build: python
    image: image-worker-python:1
    profiles: [python]
    environment: {REDIS_HOST: redis}
    depends_on: {redis: {condition: service_healthy}}
    restart: unless-stopped
    deploy: {replicas: 3}

volumes:
  # On a swarm, the queue follows Redis to another node. A node failure loses its last few seconds.
  redis_data:
    driver: panal
    driver_opts: {interval: 10s, failover: auto}

# The network is attachable so that `panal run --network` can join it on a swarm.
networks:
  default: {attachable: true}
