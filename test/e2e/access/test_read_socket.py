"""The label panal.api=read gives a container a socket that can only read."""

import json
import os

from access.base import spec
from case import OwnClusterCase
from lab import until

SLEEP = {"image": "alpine", "command": ("sleep", "999")}


class ReadSocketTest(OwnClusterCase):
    managers, workers = 1, 1
    images = ("alpine",)

    def request(self, node, container, method, path, socket="/run/docker.sock"):
        """Connects to the socket through the container's root directory. Returns the status and the body."""
        host = self.cluster.host(node)
        pid = host.inspect(container)["State"]["Pid"]
        script = f"cd /proc/{pid}/root && exec curl -s -m 20 -X {method} -w '\\n%{{http_code}}' --unix-socket .{socket} 'http://docker{path}'"
        body, _, status = host.run_in("sh", "-c", script).out.rpartition("\n")
        return int(status), body

    def test_a_task_reads_the_swarm_from_any_node(self):
        options = ("--stop-signal", "KILL", "--label", "panal.api=read")
        self.create("reader", "--mode", "global", "-e", "PASSWORD=private", *options, **SLEEP)
        self.cluster.wait_tasks("reader", 2)
        for node, container in self.cluster.containers("reader"):
            with self.subTest(node=node):
                status, body = self.request(node, container, "GET", "/v1.41/services")
                self.assertEqual((status, json.loads(body)[0]["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"]), (200, ["PASSWORD=<hidden>"]))
                self.assertNotIn("SWMTKN", self.request(node, container, "GET", "/swarm")[1])
                for method, path in (("DELETE", "/services/reader"), ("POST", "/containers/create"), ("GET", "/services/reader/logs?stdout=1"), ("GET", "/swarm/backup"),
                                     ("GET", f"/containers/{container}/export")):
                    self.assertEqual(self.request(node, container, method, path)[0], 403, path)
                self.cluster.host(node).restart()
                until(lambda node=node, container=container: self.request(node, container, "GET", "/nodes")[0] == 200, "the socket works after a restart")
        self.assertFails(self.docker("service", "create", "-d", "--label", "panal.api=write", "alpine"), "panal.api=read")
        self.assertFails(self.docker("service", "create", "-d", "--container-label", "panal.api=read", "alpine"), "must be a service label")

        # A mount of the daemon's own socket becomes the limited one, and a directory that has it is rejected.
        socket = self.cluster.host(1).socket
        self.docker("run", "-d", "--name", "dashboard", *options, "-v", socket + ":/api.sock", "alpine", "sleep", "999").check()
        self.assertEqual([self.request(1, "dashboard", method, "/volumes" + rest, "/api.sock")[0] for method, rest in (("GET", ""), ("POST", "/prune"))], [200, 403])
        self.assertFails(self.docker("create", *options, "-v", os.path.dirname(socket) + ":/host", "alpine"), "contains the socket with full access")

        self.docker("build", "-t", "labelled", "-", input="FROM alpine\nLABEL panal.api=read\n").check()
        self.assertNotEqual(self.docker("run", "--rm", "labelled", "test", "-e", "/var/run/docker.sock").code, 0, "an image cannot ask for the socket")


class ApiLabelTest(OwnClusterCase):
    managers, workers = 1, 0
    images = ("alpine",)

    def test_a_misspelled_label_is_rejected(self):
        host = self.cluster.host(1)

        def container(labels):
            return host.api("POST", "/containers/create", {"Image": "alpine", "Labels": labels, "HostConfig": {"Binds": [host.socket + ":/api.sock"]}})

        for number, label in enumerate(("panal.api.read=true", "panal.apl=read", "panal.aip=true", "panel.api=read", "pnaal.api=read-only", "panal_api=read", "Panal.API=read",
                                        "panal.api: read=", " panal.api=read", "panal.socket=read", "com.panal.api=read")):
            with self.subTest(label):
                labels = dict([label.split("=")])
                self.assertIn("panal.api=read", container(labels).expect(400).message)
                for service in (spec(f"a{number}", labels=labels), spec(f"b{number}", Labels=labels)):
                    self.assertRegex(host.api("POST", "/services/create", service).expect(400).message, "(did you mean|valid one is) panal.api")
        container({"panal.app": "shop", "panel.api": "v2", "access": "read", "panal.backup": "skip"}).expect(201)
