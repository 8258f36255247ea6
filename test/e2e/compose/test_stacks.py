"""Stacks as people write and use them, with the stock client: several services, networks, volumes, configs and secrets in one
file, with fragments, variables and deploy sections.
"""

import json
import os
import tempfile
from unittest import mock

from case import SwarmCase
from lab import until

SHOP = """
version: "3.8"

x-logging: &logging
  driver: json-file
  options: {max-size: "1m", max-file: "2"}
x-deploy: &deploy
  restart_policy: {condition: on-failure, delay: 1s, max_attempts: 3}
  update_config: {parallelism: 1, order: start-first, failure_action: rollback}

services:
  web:
    image: ${IMAGE:-hostname}
    ports:
      - "${WEB_PORT:?say which}:3000"
    networks: [front, back]
    logging: *logging
    healthcheck: {disable: true}
    deploy:
      <<: *deploy
      replicas: 2
      labels: {tier: web}
      resources:
        limits: {cpus: "0.50", memory: 64M}
        reservations: {memory: 8M}
  db:
    image: alpine
    hostname: db
    command: ["sh", "-c", "trap 'exit 0' TERM; echo -e \\"HTTP/1.0 200 OK\\\\r\\\\n\\\\r\\\\n$$(cat /run/secrets/password /etc/db.conf) $$GREETING\\" > /data/page; while :; do nc -l -p 5432 < /data/page; done & wait"]
    environment:
      GREETING: ${GREETING-hello}
    env_file: ./db.env
    secrets:
      - password
    configs:
      - {source: settings, target: /etc/db.conf, mode: 0440}
    volumes:
      - data:/data
      - type: tmpfs
        target: /scratch
    networks:
      back:
        aliases: [database]
    logging: *logging
    stop_grace_period: 5s
    ulimits: {nofile: {soft: 1024, hard: 2048}}
    deploy:
      <<: *deploy
      placement:
        constraints: ["node.role == manager"]

networks:
  front:
  back:
    driver: overlay
    attachable: true
    labels: {what: inner}
volumes:
  data: {}
configs:
  settings:
    file: ./settings.conf
secrets:
  password:
    file: ./password.txt
"""

SMALL = """
services:
  one:
    image: hostname
    networks: [default, theirs]
networks:
  theirs:
    external: true
    name: shop_back
"""


class StackTest(SwarmCase):
    managers, workers = 1, 1

    def setUp(self):
        super().setUp()
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.write("shop.yml", SHOP)
        self.write("small.yml", SMALL)
        self.write("db.env", "FROM_FILE=yes\n")
        self.write("settings.conf", "port 5432")
        self.write("password.txt", "honey ")

    def write(self, name, text):
        with open(os.path.join(self.folder, name), "w") as file:
            file.write(text)

    def deploy(self, stack, file=None, *options, **variables):
        with mock.patch.dict(os.environ, {"WEB_PORT": "8080", **variables}):
            return self.docker("stack", "deploy", "--detach=true", *options, "-c", os.path.join(self.folder, file or stack + ".yml"), stack)

    def tasks_of(self, stack, *options):
        return sorted(self.docker("stack", "ps", "--format", "{{.ID}} {{.Name}}", *options, stack).check().lines)

    def networks(self):
        return {line for line in self.docker("network", "ls", "--filter", "scope=swarm", "--format", "{{.Name}}").check().lines}

    def wait_shop(self):
        self.cluster.wait_tasks("shop_web", 2)
        self.cluster.wait_tasks("shop_db", 1)

    def test_life_of_a_stack(self):
        self.deploy("shop").check()
        self.wait_shop()
        self.deploy("small").check()
        self.cluster.wait_tasks("small_one", 1)
        self.assertEqual(sorted(self.docker("stack", "ls", "--format", "{{.Name}} {{.Services}}").check().lines), ["shop 2", "small 1"])
        services = self.docker("stack", "services", "--format", "{{.Name}} {{.Replicas}}", "shop").check().lines
        self.assertEqual(sorted(services), ["shop_db 1/1", "shop_web 2/2"])
        for node in (1, 2):
            self.assertIn("Saludos", self.cluster.get_when_up(node, 8080))
        answer = self.docker("run", "--rm", "--network", "shop_back", "alpine", "wget", "-qO-", "http://database:5432/").check().out
        self.assertEqual(answer.strip(), "honey port 5432 hello")
        environment = self.cluster.exec("shop_db", "env").check().lines
        self.assertIn("FROM_FILE=yes", environment)
        # Lists show the stack that is asked for, and nothing else.
        before = self.tasks_of("shop")
        self.assertEqual({line.split()[1].split(".")[0] for line in before}, {"shop_web", "shop_db"})
        self.assertEqual(len(self.tasks_of("small")), 1)
        self.assertEqual(len(self.docker("node", "ps", "--filter", "label=com.docker.stack.namespace=small", "--format", "{{.ID}}", "node1", "node2").check().lines), 1)
        # Deployed again without a change nothing is replaced; a changed variable replaces one service.
        self.deploy("shop").check()
        self.deploy("shop", None, "--resolve-image", "changed").check()
        self.assertEqual(self.tasks_of("shop"), before)
        self.deploy("shop", GREETING="hola").check()
        until(lambda: "GREETING=hola" in self.cluster.exec("shop_db", "env").lines, "the new greeting is there")
        self.assertEqual([line for line in self.tasks_of("shop") if "_web." in line], [line for line in before if "_web." in line])
        # All of it goes at once, and comes again at once.
        self.docker("stack", "rm", "small").check()
        self.docker("stack", "rm", "shop").check()
        self.assertEqual(self.networks(), {"ingress"})
        self.assertEqual(self.docker("service", "ls", "-q").check().out, "")
        self.deploy("shop").check()
        self.wait_shop()
        self.assertIn("Saludos", self.cluster.get_when_up(2, 8080))
        self.docker("stack", "rm", "shop").check()

    def test_what_the_client_refuses(self):
        with mock.patch.dict(os.environ):
            os.environ.pop("WEB_PORT", None)
            result = self.docker("stack", "deploy", "-c", os.path.join(self.folder, "shop.yml"), "shop")
        self.assertFails(result, "say which")
        self.assertFails(self.deploy("small"), 'network "shop_back" is declared as external, but could not be found')

    def test_networks_of_a_stack_change_by_name(self):
        self.docker("network", "create", "-d", "overlay", "other").check()
        self.deploy("shop").check()
        self.wait_shop()
        ids = {row["Name"]: row["Id"] for row in map(lambda name: json.loads(self.docker("network", "inspect", name).check().out)[0], ("shop_front", "shop_back", "other"))}
        targets = lambda: {entry["Target"] for entry in self.inspect("shop_web")["Spec"]["TaskTemplate"]["Networks"]}
        self.assertEqual(targets(), {ids["shop_front"], ids["shop_back"]})
        self.docker("service", "update", "-d", "--network-rm", "shop_front", "--network-add", "other", "shop_web").check()
        self.assertEqual(targets(), {ids["shop_back"], ids["other"]})
        self.docker("stack", "rm", "shop").check()

    def test_network_serves_who_is_leaving(self):
        """It is gone for clients at once; programs that take their time to stop go on with it."""
        self.docker("network", "create", "-d", "overlay", "hive").check()
        place = lambda node: ["--network", "hive", "--constraint", f"node.hostname==node{node}", "--stop-grace-period", "8s"]
        self.create("peer", *place(2), image="alpine", command=["sh", "-c", "trap '' TERM; while :; do echo still here | nc -l -p 80; done"])
        self.cluster.wait_tasks("peer", 1)
        address = self.cluster.host(2).inspect(self.cluster.containers("peer")[0][1])["NetworkSettings"]["Networks"]["hive"]["IPAddress"]
        self.create("late", *place(1), "--mount", "source=told,target=/told", image="alpine", command=[
            "sh", "-c", f"trap 'sleep 2; nc -w 3 {address} 80 </dev/null >/told/answer; exit 0' TERM; while :; do sleep .1; done"])
        self.cluster.wait_tasks("late", 1)
        self.docker("service", "rm", "late", "peer").check()
        self.docker("network", "rm", "hive").check()
        self.assertEqual(self.networks(), {"ingress"})
        self.docker("network", "create", "-d", "overlay", "hive").check()
        until(lambda: not self.cluster.containers("late"), "it has stopped")
        self.assertEqual(self.docker("run", "--rm", "-v", "told:/told", "alpine", "cat", "/told/answer").out, "still here\n")
        self.docker("network", "rm", "hive").check()

    def test_prune_takes_idle_overlays(self):
        for name in ("idle", "held", "kept"):
            self.docker("network", "create", "-d", "overlay", "--attachable", *(["--label", "keep"] if name == "kept" else []), name).check()
        self.cluster.host(2).load("alpine")
        self.docker("run", "-d", "--network", "held", "alpine", "sleep", "100", node=2).check()
        pruned = self.docker("network", "prune", "-f", "--filter", "label!=keep").check().lines
        self.assertEqual([line for line in pruned if line in ("idle", "held", "kept")], ["idle"])
        self.assertEqual(self.networks(), {"ingress", "held", "kept"})

    def test_one_name_for_one_network(self):
        self.docker("network", "create", "-d", "overlay", "hive").check()
        self.assertFails(self.docker("network", "create", "hive"), "network with name hive already exists")
        self.docker("network", "rm", "hive").check()
        self.docker("network", "create", "hive").check()
        self.assertFails(self.docker("network", "create", "-d", "overlay", "hive"), "network with name hive already exists")
