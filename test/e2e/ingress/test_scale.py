"""Changes of many routes at once, and the limit on their number."""

import signal

from ingress.test_routes import RoutesCase, labels
from lab import until
from proxy_client import proxy_pid, worker_pids


class ManyRoutesTest(RoutesCase):
    def test_a_large_change_is_a_reload_and_nodes_count_only_applied_routes(self):
        node = self.cluster.host(2)
        many = {f".r{number}": f"site{number}.test port=3000 tls=off" for number in range(100)}
        self.echo("shop", *labels({"": "shop.test port=3000 tls=off", **many}, "panal.ingress")).check()
        self.client.wait("shop.test")
        until(lambda: self.routes()["shop.test"]["Nodes"] == "2/2", "both nodes serve")

        workers = worker_pids(node)
        self.docker("service", "update", "-d", *(f"--label-rm=panal.ingress{name}" for name in many), "shop").check()
        self.client.wait("site99.test", 404)
        self.assertNotEqual(worker_pids(node), workers)
        self.client.wait("shop.test")

        # A stopped master process accepts no commands, while its worker keeps serving.
        master = str(proxy_pid(node))
        node.run_in("kill", f"-{signal.SIGSTOP.value}", master).check()
        try:
            self.docker("service", "update", "-d", "--label-add", "panal.ingress.new=new.test port=3000 tls=off", "shop").check()
            until(lambda: self.routes()["new.test"]["Nodes"] != "0/2", "node1 has applied the route")
            self.assertEqual({route: row["Nodes"] for route, row in self.routes().items()}, {"shop.test": "2/2", "new.test": "1/2"})
        finally:
            node.run_in("kill", f"-{signal.SIGCONT.value}", master).check()
        until(lambda: self.routes()["new.test"]["Nodes"] == "2/2", "node2 has applied the route")
        self.assertEqual(self.client.get("new.test").status, 200)

    def test_too_many_hosts_are_rejected(self):
        hosts = {f".r{label}": ",".join(f"h{label}-{number}.test" for number in range(2501)) + " port=3000 tls=off" for label in range(2)}
        self.assertFails(self.echo("big", *labels(hosts, "panal.ingress")), "5002 hosts and paths", "is 5000")
        self.assertFails(self.docker("create", *labels(hosts, "panal.ingress"), "echo"), "5002 hosts and paths")
