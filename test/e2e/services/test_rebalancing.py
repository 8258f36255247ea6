"""The label panal.rebalance and `service update --rebalance` spread tasks over a node that has returned."""


from case import SwarmCase
from lab import until
from load import Load
from panal_cli import panal


class RebalancingTest(SwarmCase):
    long = True

    def places(self, name):
        return sorted(row["Node"] for row in self.cluster.tasks(name))

    def test_tasks_spread_again(self):
        """By the label, and by hand without it. No request fails."""
        self.docker("node", "update", "--availability", "drain", "node5").check()
        on_workers = ("--replicas", "4", "--constraint", "node.role==worker", "--update-monitor", "1s")
        self.create("web", "--label", "panal.rebalance=yes after=1s", *on_workers, "-p", "8080:3000")
        self.create("api", *on_workers)
        self.create("db", "--constraint", "node.role==worker", "--mount", "type=volume,source=data,target=/data")
        for name, count in (("web", 4), ("api", 4), ("db", 1)):
            self.cluster.wait_tasks(name, count, where=lambda row: row["Node"] == "node4")
        self.cluster.get_when_up(4, 8080)
        with Load(self.cluster, 8080) as load:
            self.docker("node", "update", "--availability", "active", "node5").check()
            until(lambda: self.places("web") == ["node4", "node4", "node5", "node5"], "two tasks have moved")
        self.assertEqual(load.failures, [])
        self.assertEqual(self.places("api"), ["node4"] * 4)
        update = panal(self.cluster.host(1), "service", "update", "--rebalance", "--wait", "api").check()
        self.assertEqual(self.places("api"), ["node4", "node4", "node5", "node5"], update)
        self.assertFails(panal(self.cluster.host(1), "service", "update", "--rebalance", "db"), "the only task of service db is not moved, because it mounts files on its node")
