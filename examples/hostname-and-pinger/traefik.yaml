# To deploy behind Traefik on a swarm:  panal deploy --swarm -p hello -f compose.yaml -f traefik.yaml
# With the label panal.api, Traefik gets a socket that can only read, and may run on any node.
services:
  hostname:
    ports: !reset []
    labels: !reset {}
    deploy:
      labels: !override
        traefik.enable: "true"
        traefik.http.routers.hostname.rule: Host(`hostname.local`)
        traefik.http.services.hostname.loadbalancer.server.port: "3000"

  traefik:
    image: traefik:v2.9
    command:
      - --providers.docker.swarmMode=true
      - --providers.docker.exposedByDefault=false
      - --providers.docker.network=traefik-public
      - --api.insecure=true # serve the dashboard without authentication
    ports: ["80:80", "8080:8080"]
    deploy: {labels: {panal.api: read}}

networks:
  default: {name: traefik-public}
