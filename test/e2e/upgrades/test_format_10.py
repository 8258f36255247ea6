"""Opens the sample of storage format 10. test_formats_1_to_5.py describes the samples and tests the earlier ones."""

import json

from case import _ClusterCase
from lab import until
from panal_cli import PANAL, panal
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-02 00:00:00"


class FormatTenTest(_ClusterCase):
    """node1 is a swarm whose user ci has deployed two revisions of the stack shop, with another password each. The service reader has
    panal.api=read. node2 is in no swarm, and has the user ana."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-10.tar.zst", DAY, managers=1, workers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.cluster.wait_manager(1)

    def panal(self, node, *arguments):
        return panal(self.cluster.host(node), *arguments).check()

    def test_the_users_and_the_audit_log_are_kept(self):
        user = json.loads(self.panal(1, "user", "inspect", "ci").out)[0]
        self.assertEqual((user["Role"], user["Stacks"], user["Ports"]), ("deploy", ["shop"], ["8000-8009"]))
        self.assertRegex(self.panal(1, "audit").out, "ci +service update +shop_web +ok")
        self.assertEqual(self.panal(2, "user", "ls", "-q").line, "ana")
        host = self.cluster.host(1)
        tls = [f"--{flag}={host.folder}/stored/context/{name}.pem" for flag, name in (("tlscacert", "ca"), ("tlscert", "cert"), ("tlskey", "key"))]
        # The client must also live on that day, because the manager's certificate is new.
        clock = ("env", f"LD_PRELOAD={host.engine}.so", f"THAT_DAY={self.cluster.seconds_off}")
        listed = host.run_in(*clock, PANAL, "-H", "tcp://127.0.0.1:2376", "--tlsverify", *tls, "service", "ls", "--format", "{{.Name}}")
        self.assertEqual(listed.check().lines, ["shop_web"])

    def test_the_history_rolls_back(self):
        self.assertEqual(self.panal(1, "stack", "history", "--format", "{{.Revision}} {{.User}}", "shop").lines, ["1 ci", "2 ci"])
        self.panal(1, "stack", "rollback", "shop")
        self.assertEqual(self.cluster.exec("shop_web", "cat", "/run/secrets/password", "/data/row").check().out, "firstkept\n")

    def test_a_task_still_gets_the_limited_socket(self):
        until(lambda: self.cluster.containers("reader"), "a new task runs")
        self.cluster.exec("reader", "test", "-S", "/var/run/docker.sock").check()
