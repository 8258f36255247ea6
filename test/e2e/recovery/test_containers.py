"""Standalone containers, their networks and their images return in a restore."""

import json
import os
import shutil
import subprocess

from cluster import CLIENT
from compose.comparison import CLIENTS
from proxy_client import HTTP1, Client
from recovery.base import RecoveryCase
from registry import Registry
from talk import Result

# The database is healthy only after it has started, and `app` exits unless it can reach it.
PROJECT = """
services:
  app:
    build: .
    command: sh -ec 'nc db 5432 < /dev/null | grep ready; exec sleep 1000'
    depends_on: {db: {condition: service_healthy}}
    volumes: [{type: bind, source: ./uploads, target: /uploads}]
    networks: [back]
  db:
    image: 10.77.0.100:5000/db:1
    command: sh -c 'sleep 0.5; exec nc -ll -p 5432 -e echo ready'
    healthcheck: {test: "netstat -ltn | grep 5432", interval: 200ms, retries: 1000}
    volumes: ["db:/data"]
    networks: {back: {ipv4_address: 10.99.0.7}}
volumes: {db: {}}
networks:
  back: {ipam: {config: [{subnet: 10.99.0.0/24}]}}
"""


class ContainerCase(RecoveryCase):
    def states(self, node):
        return dict(line.split() for line in self.panal("ps", "-a", "--format", "{{.Names}} {{.State}}", node=node).check().lines)

    def run_container(self, name, *arguments, node=1):
        self.panal("run", "-d", "--name", name, "--stop-timeout", "0", *arguments, "sleep", "1000", node=node).check()

    def push(self, tag, text):
        self.build_image(tag, text)
        self.panal("push", tag).check()


class LostHostTest(ContainerCase):
    managers, workers = 1, 1
    images = ("alpine", "echo")
    engine_flags = ("--insecure-registry", CLIENT + ":5000")

    def compose_up(self, project, client, node):
        command = [*CLIENTS[client], "up", "-d"]
        done = subprocess.run(command, cwd=project, env=self.cluster.host(node).environment(), capture_output=True, text=True, timeout=120)
        Result(command, done.returncode, done.stdout, done.stderr).check()

    def test_a_compose_project_returns_with_one_command(self):
        old, new = self.cluster.hosts
        Registry(self.cluster.switch, CLIENT).start()
        self.push("10.77.0.100:5000/db:1", "version 1")
        project = self.storage.directory("shop").directory
        self.storage.write("shop/compose.yaml", PROJECT)
        self.storage.write("shop/Dockerfile", "FROM alpine\nCOPY Dockerfile /built\n")
        os.mkdir(project + "/uploads")
        self.compose_up(project, "panal", 1)
        old.exec("shop-db-1", "sh", "-c", "echo apples > /data/orders").check()
        old.exec("shop-app-1", "sh", "-c", "echo photo > /uploads/1").check()
        self.panal("ingress", "trust", "192.0.2.0/24").check()
        self.panal("run", "-d", "--name", "site", "-l", "panal.ingress=site.test port=3000 tls=internal", "echo").check()
        Client.of_node(self.cluster, 1).wait("site.test", tls=HTTP1)
        self.push("10.77.0.100:5000/db:1", "version 2")

        def identities(node):
            host = self.cluster.host(node)
            return [host.inspect("shop-app-1")["Id"], host.inspect("shop-db-1")["Id"], host.inspect("shop_back", "network")["Id"],
                    host.api("GET", "/panal/ingress/settings").expect().json, self.panal("ingress", "ca", node=node).check().out]
        before = identities(1)
        target = self.storage.directory()
        key = self.set_target(target, "--bind-mounts", "all")
        self.cluster.power_off(1)
        shutil.rmtree(project + "/uploads")

        self.panal("backup", "restore", target.url, "--key-file", key, node=2).check()
        new.wait_logs("shop-app-1", "ready")
        self.assertEqual(new.exec("shop-db-1", "cat", "/built", "/data/orders").check().lines, ["version 1", "apples"])
        self.assertEqual(new.exec("shop-app-1", "cat", "/uploads/1").check().line, "photo")
        Client.of_node(self.cluster, 2).wait("site.test", tls=HTTP1)
        for client in CLIENTS:
            self.compose_up(project, client, 2)
            self.assertEqual(identities(2), before, client)

    def test_a_container_waits_for_its_inline_config(self):
        old, new = self.cluster.hosts
        service = "image: alpine, network_mode: none, stop_grace_period: 0s, command: sh -c 'date > /pid; exec sleep 1000'"
        text = f"services: {{app: {{{service}, configs: [site]}}, plain: {{{service}}}}}\nconfigs: {{site: {{content: closed}}}}"
        projects = {client: self.storage.directory(client).directory for client in CLIENTS}
        for client, project in projects.items():
            self.storage.write(client + "/compose.yaml", text)
            self.compose_up(project, client, 1)
            self.panal("restart", client + "-app-1", client + "-plain-1").check()
            # Docker and the releases before 0.15.0 leave no such marker.
            os.unlink(os.path.dirname(old.inspect(client + "-app-1")["LogPath"]) + "/has-setup-files")
        target = self.storage.directory()
        key = self.set_target(target)
        self.cluster.power_off(1)

        self.assertIn("compose up", self.panal("backup", "restore", target.url, "--key-file", key, node=2).out)
        for client, project in projects.items():
            self.assertEqual([self.states(2)[f"{client}-{name}-1"] for name in ("app", "plain")], ["created", "running"])
            self.compose_up(project, client, 2)
            self.assertEqual(new.exec(client + "-app-1", "cat", "/site").check().line, "closed")

    def test_a_container_waits_for_its_data_and_its_image(self):
        old, new = self.cluster.hosts
        registry = Registry(self.cluster.switch, CLIENT).start()
        self.push("10.77.0.100:5000/late:1", "version 1")
        self.run_container("late", "10.77.0.100:5000/late:1")
        self.run_container("sidecar", "--network", "container:late", "alpine")
        registry.stop()
        Registry(old).start()
        self.push("127.0.0.1:5000/own:1", "version 2")
        self.run_container("outdated", "127.0.0.1:5000/own:1")
        self.push("127.0.0.1:5000/own:1", "version 3")
        self.panal("volume", "create", "--label", "panal.backup=skip", "scratch").check()
        settings = self.storage.write("settings", "text")
        for name, mount in (("anonymous", "/etc"), ("skipped", "scratch:/etc"), ("bound", settings + ":/settings"), ("empty", "/tmp")):
            self.run_container(name, "--restart", "always", "--network", "none", "-v", mount, "alpine")
        self.run_container("temporary", "--rm", "alpine")
        self.run_container("reader", "-l", "panal.api=read", "alpine")
        self.panal("run", "--name", "ended", "alpine", "true").check()
        self.panal("network", "create", "--subnet", "10.98.0.0/24", "own").check()
        self.panal("network", "create", "--subnet", "10.98.0.0/24", "other", node=2).check()
        self.run_container("moved", "--network", "own", "alpine")
        target = self.storage.directory()
        key = self.set_target(target, "--bind-mounts", "labeled")
        self.cluster.power_off(1)
        os.unlink(settings)

        first = self.panal("backup", "restore", target.url, "--key-file", key, node=2).check(1)
        self.assertIn("panal pull 10.77.0.100:5000/late@sha256:", first.out + first.err)
        expected = {**dict.fromkeys(("anonymous", "skipped", "bound", "sidecar"), "created"), **dict.fromkeys(("empty", "reader", "moved", "outdated"), "running"), "ended": "exited"}
        self.assertEqual(self.states(2), expected)
        self.assertEqual(new.exec("empty", "stat", "-c", "%a", "/tmp").line, "1777")

        new.kill9()
        registry.start()
        new.start()
        self.wait(lambda: "panal start bound" in self.panal("backup", "status", node=2).out, "the restore ends")
        self.assertEqual(self.states(2), {**expected, "late": "running", "sidecar": "running"})
        status = self.panal("backup", "status", node=2).out
        for text in ("the anonymous volume at /etc", "the volume scratch", "the bind mount " + settings):
            self.assertIn(f"the data of {text} is not back", status)
        self.panal("start", "anonymous", node=2).check()
        new.exec("anonymous", "test", "-f", "/etc/passwd").check()


class LostNodesTest(ContainerCase):
    managers, workers = 1, 2

    def test_images_of_the_own_registry_start_while_it_is_empty(self):
        cluster = self.cluster
        self.form_swarm()
        registry = Registry(cluster.host(1)).start()
        names = ("pushed", "pulled", "indexed")
        for name in names:
            self.push(f"127.0.0.1:5000/{name}:1", name)
        _, headers, body = registry.request("GET", "/v2/indexed/manifests/1", headers=[
            "Accept: application/vnd.oci.image.manifest.v1+json, application/vnd.docker.distribution.manifest.v2+json"])
        platform = {"os": "linux", "architecture": cluster.host(1).inspect("alpine", "image")["Architecture"]}
        registry.put_index("indexed", "1", [{"mediaType": json.loads(body)["mediaType"], "digest": headers["docker-content-digest"], "size": len(body), "platform": platform}])
        self.panal("rmi", "127.0.0.1:5000/pulled:1", "127.0.0.1:5000/indexed:1").check()
        for name in names:
            self.panal("service", "create", "-d", "--name", name, "--mode", "global", f"127.0.0.1:5000/{name}:1", "sleep", "1000").check()
            self.assertIn(":1@sha256:", cluster.wait_tasks(name, 1)[0]["Image"])
        target = self.storage.directory()
        key = self.set_target(target)
        cluster.power_off(1)

        Registry(cluster.host(2)).start()
        self.panal("backup", "restore", target.url, "--key-file", key, "--advertise-addr", cluster.address(2), node=2).check()
        cluster.join(3, "worker", through=2)
        for name in names:
            cluster.wait_tasks(name, 2, node=2)
            self.assertEqual(cluster.exec(name, "cat", "/built", number=3).line, name)

    def test_a_workers_container_returns_on_its_successor(self):
        cluster = self.cluster
        self.form_swarm(2)
        cluster.host(2).load("alpine")
        self.panal("network", "create", "-d", "overlay", "--attachable", "shared").check()
        self.panal("build", "-q", "-t", "tool", "-", node=2, stdin="FROM alpine\nRUN echo 1 > /built").check()
        self.run_container("tool", "--network", "shared", "-v", "notes:/notes", "tool", node=2)
        self.panal("build", "-q", "-t", "tool", "-", node=2, stdin="FROM alpine\nRUN echo 2 > /built").check()
        self.shell("notes", "echo hello > note", node=2)
        self.set_target(self.storage.directory())
        cluster.power_off(2)
        cluster.join(3, "worker")
        self.wait(lambda: [cluster.nodes().get(name, {}).get("Status") for name in ("node2", "node3")] == ["Down", "Ready"], "node3 can replace node2")

        self.panal("backup", "restore", "--node", "node2", "--to-node", "node3").check()
        self.assertEqual(cluster.host(3).exec("tool", "cat", "/built", "/notes/note").check().lines, ["1", "hello"])
        self.assertEqual(list(cluster.host(3).inspect("tool")["NetworkSettings"]["Networks"]), ["shared"])
