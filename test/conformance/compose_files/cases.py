"""The files of the fixed cases. Tuples are a file and its override."""

MINIMAL = "services: {web: {image: alpine}}\n"
VARIABLES = 'services: {web: {image: alpine, env_file: first.env, labels: {b: "$B", color: "$COLOR"}}}\n'

RARE_FIELDS = """
services:
  db:
    image: alpine
    network_mode: bridge
    profiles: ["${P:-}"]
    deploy:
  linked:
    image: alpine
    network_mode: bridge
    links: ["db:database"]
    external_links: [legacy]
    env_file: [tricky.env, {path: missing.env, required: false}]
  gpu:
    image: alpine
    devices: [example.org/gpu=all]
    deploy: {resources: {reservations: {devices: [{capabilities: [gpu]}]}}}
    security_opt: [seccomp=./profile.json, systempaths=unconfined]
  x-ui:
    image: alpine
    network_mode: "${M:-}"
    networks: {back: {interface_name: lan0}}
    environment: [A=1]
    labels: {s: _1, d: _2024_01}
    ports: ["8080:80", "9098-9101:98-101"]
    volumes: ["/srv/data/:/data", "data:/more:z", {type: bind, source: /srv, target: /srv, bind: {create_host_path: false}}]
networks: {back: }
volumes: {data: }
"""

OVERRIDES = ("""
services:
  web: {image: alpine, command: serve, ports: ["80:80"], environment: [A=1], mem_limit: "${LIMIT:-}", restart: always}
  db: {image: alpine}
networks: {default: {ipam: {config: [{subnet: 10.5.0.0/24}]}}}
""", """
services:
  web:
    command: null
    ports:
    environment:
    mem_limit: 64m
    deploy: {restart_policy: {condition: on-failure, max_attempts: 2}}
  db:
networks: {default: {ipam: {config: [{subnet: 10.6.0.0/24}]}}}
""")

# The fields of a service, and those that a later file merges into them.
REPEATED_ITEMS = {
    "env file": ("env_file: [./a.env, b.env]", "env_file: ./a.env"),
    "respelled env file": ("env_file: [./a.env, b.env]", "env_file: a.env"),
    "env file format": ("env_file: [{path: a.env, format: raw}]", "env_file: [a.env, {path: a.env, format: raw, required: true}]"),
    "label file": ("label_file: ./app.labels", "label_file: [./app.labels]"),
    "group": ("group_add: [1001]", "group_add: ['1001']"),
    "hook": ("post_start: [{command: a}, {command: a}]", "post_start: [{command: a}, {command: [a]}, {command: b}, {command: b}]"),
    "device": ("devices: ['/dev/null:/dev/a']", "devices: ['/dev/zero:/dev/a', {source: /dev/null, target: /dev/a, permissions: rwm}]"),
    "device request": ("gpus: all", "gpus: [{count: all}, {count: 1}]"),
    "tmpfs": ("tmpfs: ['/tmp:size=1m']", "tmpfs: ['/tmp:size=2m', '/tmp:size=1m']"),
    "watch rule": ("develop: {watch: [{path: ./sub, action: restart, ignore: a}]}",
                   "develop: {watch: [{path: ./sub, action: restart, ignore: [a]}, {path: sub, action: restart, ignore: a}]}"),
}

COMPOSE_DIFFERENCES = {
    "read-only volumes_from": ('services: {db: {image: alpine}, web: {image: alpine, volumes_from: ["db:ro"]}}',),
    "one-letter volume": ('services: {web: {image: alpine, volumes: ["v:/data"]}}\nvolumes: {v: }',),
    "x- label": ("services: {web: {image: alpine, labels: {x-team: a}}}",),
    "relative device": ('services: {web: {image: alpine, volumes: ["data:/data"]}}\nvolumes: {data: {driver_opts: {type: none, o: bind, device: ./sub}}}',),
    "repeated item": ('services: {web: {image: alpine, extra_hosts: ["db:10.0.0.2"]}}', 'services: {web: {extra_hosts: ["db=10.0.0.2"]}}'),
    "use_api_socket": ("services: {web: {image: alpine, use_api_socket: true}}",),
}

STACK_DIALECT = """
version: "3.13"
services:
  values:
    image: alpine
    env_file: tricky.env
    environment: {PASSWORD: "${PASSWORD:-pa$word}", INHERITED: ""}
    command: serve --url /x?a=1&b=2 --tls; --rule=Host(a)
    secrets: [user, pass, vault]
    networks: {front: {aliases: [zulu]}, back: }
    deploy:
  host:
    image: alpine
    networks: [h]
  ignored:
    image: alpine
    build: ./missing
    container_name: own
    restart: "no"
    network_mode: host
    ports: ["8080:80"]
    privileged: true
    devices: [/dev/null]
    security_opt: ["no-new-privileges:true"]
    cgroupns_mode: host
    depends_on: [ignored, elsewhere]
    links: [elsewhere]
    deploy: {replicas: 2}
networks:
  h: {external: true, name: host}
  front:
  back:
secrets: {user: {file: one.txt}, pass: {file: one.txt}, unused: {file: one.txt}, vault: {driver: vault, driver_opts: {a: b}}}
"""

STACK_OVERRIDES = ("""
services:
  web: {image: alpine, environment: [A=first], ports: ["8080:80"], volumes: ["/srv:/z", "/srv:/a"], tty: true}
networks: {default: {internal: true}}
""", """
services:
  web: {env_file: plain.env, ports: ["8080:81"], tty: false}
networks: {default: {attachable: true}}
""")

STACK_DIFFERENCES = {
    "lossy merge": ('services: {web: {image: alpine, ports: ["53:53", "53:53/udp"], healthcheck: {test: a}, logging: {driver: local}}}',
                    "services: {web: {healthcheck: {test: b}, logging: {options: {max-size: 1m}}}}"),
    "loopback port": ('services: {web: {image: alpine, ports: ["127.0.0.1:8080:80"]}}',),
    "nested default": ('services: {web: {image: alpine, hostname: "${NONE:-${WORD}}"}}',),
    "credential_spec": ("services: {web: {image: alpine, credential_spec: {file: spec.json}}}",),
}
