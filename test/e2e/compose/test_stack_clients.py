"""Stacks through both clients: changed secrets, switching clients, and waits that must end."""

import os
import subprocess

import lab
from case import SwarmCase
from lab import until

PANAL = os.path.join(lab.BIN, "panal")
STACK_DEPLOY = ("stack", "deploy", "--wait", "-c", "compose.yaml", "shop")
COMPOSE_UP = ("compose", "up", "--swarm", "--wait")

VERSIONED = """
services:
  web:
    image: alpine
    command: sh -c 'grep -qv bad /run/secrets/pw && exec sleep 999'
    stop_signal: KILL
    secrets: [pw]
    configs: [motd]
    deploy:
      update_config: {monitor: 1s, failure_action: rollback}
      rollback_config: {monitor: 1s}
      restart_policy: {delay: 100ms}
secrets: {pw: {file: ./value, labels: {panal.versions: "5"}}}
configs: {motd: {file: ./motd, labels: {panal.versions: "5"}}}
"""
NOTATIONS = """
version: "3.8"
services:
  web:
    image: alpine
    command: sleep 999
    stop_signal: KILL
    env_file: value
    cap_add: [sys_time, NET_ADMIN]
    secrets: [user, pass]
    configs: [motd]
    extra_hosts: ["z:10.0.0.1", "a:10.0.0.2"]
    networks: {front: {aliases: [zulu]}, back: }
    ports: ["8081:81", {target: 80, published: 8080}]
    volumes: ["/tmp/:/host/"]
  agent:
    image: alpine
    command: sleep 999
    stop_signal: KILL
    networks: [h]
networks: {front: , back: , h: {external: true, name: host}}
secrets: {user: {file: ./value}, pass: {file: ./value}}
configs: {motd: {file: ./value}}
"""
FINISHED = """
services:
  nightly:
    image: alpine
    command: "true"
    deploy: {mode: replicated-job, labels: {panal.schedule: "0 3 29 2 *"}}
  once:
    image: alpine
    command: "%s"
    deploy: {restart_policy: {condition: %s}}
"""


class StackClientsTest(SwarmCase):
    managers, workers = 1, 0
    images = ("alpine",)

    def write(self, text, value="", motd=""):
        self.directory = os.path.join(self.cluster.host(1).scratch, "shop")
        os.makedirs(self.directory, exist_ok=True)
        for name, content in (("compose.yaml", text), ("value", value), ("motd", motd)):
            with open(os.path.join(self.directory, name), "w") as file:
                file.write(content)

    def panal(self, *arguments):
        command = [PANAL, *arguments]
        done = subprocess.run(command, cwd=self.directory, env=self.cluster.host(1).environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60 * lab.SLOW)
        return lab.Result(command, done.returncode, done.stdout, done.stderr)

    def contents(self):
        return self.cluster.exec("shop_web", "cat", "/run/secrets/pw", "/motd").lines

    def test_tasks_get_the_current_content_of_a_versioned_secret_and_config(self):
        for value, command in (("one", STACK_DEPLOY), ("two", STACK_DEPLOY), ("three", COMPOSE_UP)):
            self.write(VERSIONED, value + "\n", motd=value + "\n")
            self.panal(*command).check()
            self.assertEqual(self.contents(), [value, value])
        self.write(VERSIONED, "bad\n", motd="four\n")
        self.assertCode(self.panal(*STACK_DEPLOY), 2)
        self.write(VERSIONED, "good\n", motd="five\n")
        self.panal(*STACK_DEPLOY).check()
        self.assertEqual(self.contents(), ["good", "five"])

    def test_switching_between_the_clients_replaces_no_task(self):
        def deploy_with_docker():
            self.docker("stack", "deploy", "-d", "-c", os.path.join(self.directory, "compose.yaml"), "shop").check()

        def deploy_with_panal():
            self.panal("stack", "deploy", "-c", "compose.yaml", "shop").check()

        def templates():
            specs = [self.inspect(name)["Spec"] for name in ("shop_web", "shop_agent")]
            for container in (spec["TaskTemplate"]["ContainerSpec"] for spec in specs):
                container["Privileges"] = {key: value for key, value in container["Privileges"].items() if value}  # Only Docker's client sends empty fields.
            return [spec[part] for spec in specs for part in ("TaskTemplate", "EndpointSpec")]

        def task_ids():
            return {task["ID"] for task in self.cluster.tasks("shop_web", running=False)}

        self.write(NOTATIONS, 'P=pa$word\nQ="q"\n')
        deploy_with_panal()
        until(lambda: self.cluster.tasks("shop_web") and self.cluster.tasks("shop_agent"), "both services have a running task")
        self.assertEqual(self.cluster.exec("shop_web", "sh", "-c", "echo $P $Q").line, 'pa$word "q"')
        first, first_tasks = templates(), task_ids()
        for deploy in (deploy_with_docker, deploy_with_panal):
            deploy()
            self.assertEqual(templates(), first, deploy.__name__)
        self.assertEqual(task_ids(), first_tasks)
        self.assertNotIn("UpdateStatus", self.inspect("shop_web"))

    def test_a_wait_ends_when_no_task_will_run_again(self):
        for command in (COMPOSE_UP, ("stack", "deploy", "--detach=false", "-c", "compose.yaml", "shop")):
            with self.subTest(command[0]):
                self.write(FINISHED % ("true", "on-failure"))
                self.panal(*command).check()
        self.docker("service", "rm", "shop_once").check()
        self.write(FINISHED % ("false", "none"))
        self.assertFails(self.panal(*COMPOSE_UP), "shop_once", "will not be restarted")
