"""A node that cannot run a pinned service keeps its replica, and a failover to it says what it costs."""

import os
import shlex

import lab
from cluster import PATIENCE
from lab import until
from talk import Terminal
from volumes.test_commands import panal
from volumes.test_replication import ReplicationCase

LOSS = r"volume db continues on node1 without the writes since \d{4}-"


class SpareNodeTest(ReplicationCase):
    def test_the_data_survives_the_only_node_of_its_service(self):
        manager = self.cluster.host(1)
        self.create_writer("--constraint", "node.hostname==node2", node=2)
        until(lambda: "node1 cannot run its services" in self.status()["Message"], "the status names the obstacle", PATIENCE)
        status = self.volume("status", "--check")
        self.assertEqual((status.code, self.volume("status").code), (1, 0))
        panal(manager, *shlex.split(status.err.splitlines()[-1])[1:]).check()
        self.shell(2, "echo kept > /data/row")
        self.wait_replicated(1)
        until(lambda: self.volume("status", "--check").code == 0, "the printed command has fixed the problem", PATIENCE)

        self.cluster.power_off(2)
        until(lambda: self.cluster.nodes()["node2"]["Status"] == "Down", "node2 is down", PATIENCE)
        terminal = Terminal([os.path.join(lab.BIN, "panal"), "volume", "failover", "db"], manager.environment())
        self.addCleanup(terminal.stop)
        self.assertRegex(terminal.read_until("[y/N]"), LOSS)
        terminal.send("n\n")
        terminal.read_until("cancelled")
        self.assertEqual(self.status()["Primary"], "node2")

        self.assertRegex(panal(manager, "node", "rm", "--force", "node2").check().err, LOSS)
        self.cluster.wait_task_error("db", "constraints not satisfied")
        self.assertEqual(self.docker("run", "--rm", "-v", "db:/data", "alpine", "cat", "/data/row").check().line, "kept")
