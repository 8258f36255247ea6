"""/var/run/docker.sock on the nodes of a lab."""

import os
import unittest

import lab
from case import _Case
from cli.test_completion import panal
from lab import until


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own command")
class DockerSocketTest(_Case):
    def test_a_service_has_the_docker_socket_of_its_node(self):
        name = f"e2e{os.getpid()}"
        machine = os.path.lexists("/run/docker.sock")
        self.addCleanup(panal, "lab", "--name", name, "down")
        up = panal("lab", "--name", name, "up", "--managers", "1", "--workers", "1")
        self.assertEqual(up.returncode, 0, up.stdout)
        self.assertEqual(os.path.lexists("/run/docker.sock"), machine)

        def docker(*words, node="node1"):
            environment = ["env", "-u", "DOCKER_HOST"]  # as somebody who has never heard of it
            result = panal("lab", "--name", name, "exec", node, *environment, lab.DOCKER, *words)
            self.assertEqual(result.returncode, 0, result.stdout)
            return result.stdout.strip()
        self.assertEqual([docker("info", "-f", "{{.Name}}", node=node) for node in ("node1", "node2")], ["node1", "node2"])
        docker("load", "-i", lab.image_archive("alpine"))
        docker("service", "create", "--name", "viz", "--constraint=node.role==manager",
               "--mount=type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock", "alpine", "sh", "-c", "stat -c %d:%i /var/run/docker.sock; sleep 99")
        socket = panal("lab", "--name", name, "exec", "node1", "stat", "-L", "-c", "%d:%i", "/var/run/docker.sock").stdout
        until(lambda: socket.strip() in docker("service", "logs", "viz"), "the task has the socket of its node's daemon")
