"""Opens the sample of storage format 12. test_formats_1_to_5.py describes the samples and tests the earlier ones."""

import json

from case import _ClusterCase
from panal_cli import PANAL, panal
from upgrades.test_format_9 import TARGET, mount_target
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-03 00:00:00"


class FormatTwelveTest(_ClusterCase):
    """node1 is a swarm with the user ci, one backup and an alert channel. node2 is in no swarm, and has the user ana and an alert channel."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-12.tar.zst", DAY, managers=1, workers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.cluster.wait_manager(1)
        mount_target(cls.cluster)

    def panal(self, node, *arguments):
        return panal(self.cluster.host(node), *arguments).check()

    def test_the_users_are_kept(self):
        for node, name in ((1, "ci"), (2, "ana")):
            user = json.loads(self.panal(node, "user", "inspect", name).out)[0]
            self.assertEqual((user["Role"], user["Stacks"]), ("deploy", ["shop"]))
        host = self.cluster.host(1)
        tls = [f"--{flag}={host.folder}/stored/context/{name}.pem" for flag, name in (("tlscacert", "ca"), ("tlscert", "cert"), ("tlskey", "key"))]
        # The client must also live on that day, because the manager's certificate is new.
        clock = ("env", f"LD_PRELOAD={host.engine}.so", f"THAT_DAY={self.cluster.seconds_off}")
        host.run_in(*clock, PANAL, "-H", "tcp://127.0.0.1:2376", "--tlsverify", *tls, "service", "ls").check()

    def test_the_backups_are_kept(self):
        status = self.cluster.host(1).api("GET", "/panal/backups").expect().json
        self.assertEqual((status["Target"], status["Keep"]), (TARGET, "daily:3"))
        self.assertIn(status["State"]["Last"]["ID"], self.panal(1, "backup", "ls").out)
        self.assertIn("LastCompleteAt", status["State"])

    def test_the_alerts_are_kept(self):
        for node in (1, 2):
            self.assertRegex(self.panal(node, "alerts", "ls").out, "webhook +http://10.88.0.100:8088")
