"""Opens the sample of storage format 22. test_formats_1_to_5.py describes the samples."""

from case import _ClusterCase
from lab import until
from panal_cli import panal
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-09 16:00:00"


class FormatTwentyTwoTest(_ClusterCase):
    """The swarm of format 21, in which the removed service notes had the bind mount /srv/notes on node2."""

    def test_a_service_returns_to_its_bind_mount(self):
        cluster = self.enterContext(OldCluster("format-22.tar.zst", DAY, managers=1, workers=1))
        manager = cluster.host(1)
        cluster.wait_manager(1)
        cluster.wait_nodes(2)
        for host in cluster.hosts:
            host.run_in("mkdir", "/srv/notes").check()

        panal(manager, "node", "update", "--availability", "pause", "node2").check()
        panal(manager, "service", "create", "-d", "--name", "notes", "--mount", "type=bind,src=/srv/notes,dst=/data", "app", "/app").check()
        until(lambda: "waiting for node2" in panal(manager, "service", "ps", "--no-trunc", "notes").out, "the task waits for its data")
        panal(manager, "node", "update", "--availability", "active", "node2").check()
        cluster.wait_tasks("notes", 1)
        self.assertEqual([node for node, _ in cluster.containers("notes")], [2])
