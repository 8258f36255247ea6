# On one machine:  panal compose up -d --build
# On a swarm:      panal deploy
x-answers: &answers
  test: ["CMD", "python", "-c", "import socket; socket.create_connection(('127.0.0.1', 8000), 1)"]
  start_period: 30s
  start_interval: 250ms

services:
  site:
    build: {context: ., target: site}
    image: scrapper-site:1
    healthcheck: *answers

  server:
    build: {context: ., target: server}
    image: scrapper-server:1
    environment:
      START: ${START:-http://site:8000/}
    ports: ["8000:8000"]
    healthcheck: *answers

  client:
    build: {context: ., target: client}
    image: scrapper-client:1
    environment:
      SERVER: http://server:8000
    depends_on: {server: {condition: service_healthy}, site: {condition: service_healthy}}
    deploy: {replicas: 3}
