"""New connections do not wait for what the managers think of a node: they go to tasks that answer, by the mesh and by name."""


from case import OwnClusterCase
from lab import until
from load import Load

ASK = "for i in $(seq 30); do timeout 5 wget -q -O - http://{}:3000/ || exit 1; done"


class UnresponsiveNodeTest(OwnClusterCase):
    managers, workers = 1, 3

    def setUp(self):
        super().setUp()
        self.docker("swarm", "update", "--dispatcher-heartbeat", "2m").check()  # nobody is given up within a test
        self.docker("network", "create", "-d", "overlay", "hive").check()

    def serve(self, name, *options, replicas=4):
        self.create(name, "--network", "hive", "--replicas", str(replicas), *options)
        self.cluster.wait_tasks(name, replicas)

    def answers(self, number):
        """Thirty new connections, one after the other; a quarter of them would go to each task."""
        try:
            return all("Saludos" in self.cluster.get(number, 8080) for _ in range(30))
        except OSError:
            return False

    def test_a_node_without_power_and_back(self):
        self.serve("web", "-p", "8080:3000", "--replicas-max-per-node", "1")
        self.serve("ring", "--endpoint-mode", "dnsrr", "--replicas-max-per-node", "1")
        self.create("box", "--network", "hive", "--constraint", "node.hostname==node1", image="alpine", command=["sleep", "1000"])
        self.cluster.wait_tasks("box", 1)
        for number in (1, 2):
            until(lambda: self.answers(number), f"node{number} serves")
        by_name = lambda name: self.cluster.exec("box", "sh", "-c", ASK.format(name), number=1).code == 0
        until(lambda: by_name("web") and by_name("ring"), "both are reached by their names")
        with Load(self.cluster, 8080, [1, 2], slow_every=0) as load:
            until(lambda: len(load.answered) > 60, "requests")
            self.cluster.cut(4)
            for number in (1, 2):
                until(lambda: self.answers(number), f"node{number} leads past the dead one")
            until(lambda: by_name("web") and by_name("ring"), "so do the names")
        self.assertLess(len(load.failures), 5, "hardly anybody noticed")
        self.assertEqual(self.cluster.nodes()["node4"]["Status"], "Ready", "the managers have not given it up")
        self.cluster.heal(4)
        seen = set()
        until(lambda: len(seen) == 4 or seen.update(self.cluster.get(1, 8080) for _ in range(10)), "it is used again")

    def test_tasks_that_have_ended_and_nodes_that_leave(self):
        """Where no daemon runs, the kernel passes over tasks that refuse. Whoever leaves is left alone first."""
        self.serve("web", "-p", "8080:3000", replicas=8)
        for number in (1, 2):
            until(lambda: self.answers(number), f"node{number} serves")
        self.cluster.host(2).kill9()
        self.docker("service", "scale", "-d", "web=3").check()
        until(lambda: len(self.cluster.tasks("web")) == 3, "five have ended")
        until(lambda: self.answers(2), "node2 knows nothing of it, and leads to the three")
        self.cluster.host(2).start()
        self.docker("service", "scale", "-d", "web=8").check()
        self.cluster.wait_tasks("web", 8)
        with Load(self.cluster, 8080, [1, 3], slow_every=0) as load:
            until(lambda: len(load.answered) > 100, "requests")
            self.docker("swarm", "leave", node=4).check()
            until(lambda: self.answers(1), "the others serve")
        self.assertEqual(load.failures, [])
