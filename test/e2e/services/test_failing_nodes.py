"""A service leaves a node on which it cannot run."""

import unittest

import lab
from case import OwnClusterCase
from daemon.test_disk_space import fill, use_small_disk
from lab import until


@unittest.skipIf(lab.IS_DOCKERD, "Docker ignores the disks when it schedules")
class FailingNodeTest(OwnClusterCase):
    managers, workers, formed = 1, 1, False
    images = ("alpine",)

    def run_service(self, name, *options):
        """Returns the node on which it runs."""
        self.create(name, "--restart-delay", "100ms", "--stop-signal", "KILL", *options, image="alpine", command=("sleep", "1000"))
        return self.cluster.wait_tasks(name, 1)[0]["Node"]

    def test_the_busier_node_gets_what_the_other_cannot_run(self):
        use_small_disk(self.cluster.host(2), 60)
        self.cluster.form_swarm()
        self.run_service("ballast", "--constraint", "node.hostname==node1")

        self.cluster.host(1).run_in("mkdir", "-p", "/srv/only-here").check()
        self.assertEqual(self.run_service("site", "--mount", "type=bind,src=/srv/only-here,dst=/site"), "node1")

        def avoids_the_worker():
            node = self.run_service("web")
            self.docker("service", "rm", "web").check()
            until(lambda: not self.cluster.containers("web", all=True), "the task is gone")
            return node == "node1"
        self.assertFalse(avoids_the_worker())
        fill(self.cluster.host(2), leave_bytes=2 << 20)
        until(avoids_the_worker, "a new task avoids the full disk")
