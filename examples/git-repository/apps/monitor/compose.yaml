services:
  check:
    image: alpine
    command: sh -c 'while true; do wget -qO- "$$URL"; sleep 5; done'
    environment:
      URL: http://web
    init: true
    restart: unless-stopped

networks:
  default:
    name: site_default
    external: true
