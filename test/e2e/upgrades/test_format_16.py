"""Opens the sample of storage format 16. test_formats_1_to_5.py describes the samples."""

from case import _ClusterCase
from lab import until
from panal_cli import panal
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-05 00:00:00"


class FormatSixteenTest(_ClusterCase):
    """node1 leads a swarm with the worker node2.

    The service site needs /srv/site. Its slot has failed on both nodes, and an earlier power cut has left the Compose service blog/web down.
    The network mail has an IPv6 subnet, although IPv6 is off.
    """

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-16.tar.zst", DAY, managers=1, workers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.cluster.wait_manager(1)
        cls.host = cls.cluster.host(1)

    def test_the_unused_subnet_is_kept(self):
        network = self.host.inspect("mail", "network")
        self.assertEqual([pool["Subnet"] for pool in network["IPAM"]["Config"]], ["172.22.1.0/24", "fd00:233::/64"])
        self.assertFalse(network["EnableIPv6"])

    def test_the_power_cut_is_still_the_cause(self):
        until(lambda: "a power cut or a restart of the host" in panal(self.host, "doctor").out, "doctor names the cause")

    def test_the_failing_service_finds_the_node_with_its_directory(self):
        self.host.run_in("mkdir", "/srv/site").check()
        self.assertEqual(self.cluster.wait_tasks("site", 1)[0]["Node"], "node1")
