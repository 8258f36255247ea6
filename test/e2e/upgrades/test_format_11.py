"""Opens the sample of storage format 11. test_formats_1_to_5.py describes the samples and tests the earlier ones."""

import json

import net
from case import _ClusterCase
from panal_cli import panal
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-02 00:00:00"


class FormatElevenTest(_ClusterCase):
    """node1 is a swarm with two revisions of the stack shop. The second has pruned a service, and has replaced the options with which
    the volume was created."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-11.tar.zst", DAY, managers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.cluster.wait_manager(1)
        cls.host = cls.cluster.host(1)

    def test_the_port_stays_on_loopback(self):
        net.get_when_up(self.host, "127.0.0.1", 8080, netns="host")
        self.assertTrue(self.cluster.is_refused(1, 8080))

    def test_the_grant_stays_read_only(self):
        self.assertEqual(json.loads(panal(self.host, "user", "inspect", "ci").check().out)[0]["Binds"], ["/srv/shop:ro"])

    def test_a_rollback_restores_the_replaced_options(self):
        self.assertEqual(self.host.api("GET", "/panal/stacks/shop/revisions").json["Atomic"]["Prune"], ["ox72yj480coj1o9gs6b7njct9"])
        panal(self.host, "stack", "rollback", "--detach", "shop").check()
        self.assertEqual(self.host.inspect("shop_data", "volume")["Options"], {"interval": "2m", "replicas": "1"})
