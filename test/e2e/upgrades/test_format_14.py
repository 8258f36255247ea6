"""Opens the samples of storage format 14. test_formats_1_to_5.py describes the samples and tests the earlier ones."""

import sys

from case import _ClusterCase
from ingress.dns_servers import ADDRESS, DnsServers
from panal_cli import panal
from proxy_client import Client
from upgrades.test_format_9 import TARGET, mount_target
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-02 02:55:00"
SWARM_DAY, FLOATING_ADDRESS = "2027-01-03 00:00:00", "10.88.0.240"


class FormatFourteenTest(_ClusterCase):
    """node1 is in no swarm, and its backups are paused. The container app has the network back and the volume kept.

    1. Release 0.11.0 has backed up the volumes kept, pruned and forgotten. The file `row` in each reads "old".
    2. Release 0.15.0 has backed up kept with "new", after a prune of the other two. `backup forget forgotten` has followed.
    """

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-14.tar.zst", DAY, managers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        mount_target(cls.cluster)

    def panal(self, *arguments, **options):
        return panal(self.cluster.host(1), *arguments, **options).check()

    def test_1_the_backups_continue(self):
        first, _ = self.panal("backup", "ls", "-q").lines
        self.assertEqual(self.panal("backup", "restore", "--volume", "kept", "--path", "row", "--at", first).out, "old\n")
        self.panal("backup", "resume")
        self.panal("backup", "now")
        self.assertEqual(self.panal("backup", "show", "--format", "{{.Name}}={{.Vanished}}").lines, ["app:1=", "kept=", "pruned=removed"])

    def test_2_the_container_returns(self):
        second, key = self.panal("backup", "ls", "-q").lines[1], self.panal("backup", "key").out
        for command in ("backup target --rm", "rm -f app", "network rm back", "volume rm kept", "rmi app:1"):
            self.panal(*command.split())
        self.panal("backup", "restore", TARGET, "--at", second, input=key.encode())
        self.assertEqual(self.panal("exec", "app", "/app", "cat", "/data/row").out, "new\n")
        self.assertEqual(list(self.cluster.host(1).inspect("app")["NetworkSettings"]["Networks"]), ["back"])


def start_lan_servers(cluster):
    """Starts BIND, and a web server on port 8188 that lists BIND's files, on the switch."""
    cluster.switch.run_in("ip", "address", "replace", f"{ADDRESS}/32", "dev", "lan0").check()
    cluster.host(1).run_in("ip", "route", "replace", ADDRESS, "dev", "eth0").check()
    dns = DnsServers(cluster.switch).start()
    argv = [sys.executable, "-m", "http.server", "--bind", ADDRESS, "--directory", dns.folder, "8188"]
    cluster.switch._ask({"op": "spawn", "argv": argv, "env": {}, "log": dns.path("web.log")})


class FormatFourteenSwarmTest(_ClusterCase):
    """node1 is a swarm with a floating address, and with the DNS provider rfc2136 and the key of dns_servers.py.

    Its Traefik options route nas.lan to http://storage:8188, and have the switch's address for that name.
    """

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-14-swarm.tar.zst", SWARM_DAY, managers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        start_lan_servers(cls.cluster)
        cls.cluster.wait_manager(1)

    def test_the_dns_credentials_work(self):
        self.assertIn("with the provider rfc2136", panal(self.cluster.host(1), "ingress", "acme", "--dns-test", "example.org").check().out)

    def test_the_floating_address_serves_the_site_of_a_file(self):
        self.assertIn("named.conf", Client(self.cluster.switch, FLOATING_ADDRESS, "host").wait("nas.lan").text)
