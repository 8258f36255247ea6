"""Opens the sample of storage format 15. test_formats_1_to_5.py describes the samples."""

import sys

import net
from case import _ClusterCase
from ingress.dns_servers import ADDRESS
from lab import until
from panal_cli import panal
from proxy_client import Client
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-03 00:00:00"


def start_lan_server(cluster):
    """Starts a web server on port 8188 of the switch, which lists a directory."""
    cluster.switch.run_in("ip", "address", "replace", f"{ADDRESS}/32", "dev", "lan0").check()
    cluster.host(1).run_in("ip", "route", "replace", ADDRESS, "dev", "eth0").check()
    argv = [sys.executable, "-m", "http.server", "--bind", ADDRESS, "--directory", cluster.switch.scratch, "8188"]
    cluster.switch._ask({"op": "spawn", "argv": argv, "env": {}, "log": f"{cluster.switch.scratch}/web.log"})


class FormatFifteenTest(_ClusterCase):
    """node1 is a swarm that has imported a Traefik with port 80 on IPv4 only, port 2222 and the default rule NAME.lan.

    In its file, a TCP router on port 2222 and the site nas.lan lead to the switch's web server. That site has a custom header for WebSockets, and so
    needs import:version.
    """

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-15.tar.zst", DAY, managers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        start_lan_server(cls.cluster)
        cls.cluster.wait_manager(1)
        cls.client = Client.of_node(cls.cluster, 1)

    def test_the_site_is_served_only_over_ipv4(self):
        self.assertIn("web.log", self.client.wait("nas.lan").text)
        self.assertTrue(net.is_refused(self.cluster.host(1), "::1", 80, netns="host"))

    def test_the_tcp_router_has_its_port(self):
        url = f"http://{self.cluster.address(1)}:2222/"
        until(lambda: "web.log" in self.cluster.switch.run_in("curl", "-s", "-m", "5", "--noproxy", "*", url).out, "the server responds", 60)

    def test_the_default_rule_applies_to_this_engine(self):
        self.cluster.host(1).load("echo")
        panal(self.cluster.host(1), "run", "-d", "--name", "shop", "--hostname", "shop", "echo").check()
        self.assertEqual(self.client.wait("shop.lan").container, "shop")
