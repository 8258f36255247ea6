"""Names on a host whose own resolver listens on its loopback, as dnsmasq, unbound and systemd-resolved do."""

import lab
import net
from case import EngineCase

RECORDS = {"registry.example": "192.0.2.77"}


class SystemdResolvedTest(EngineCase):
    """Only the stub knows the names of a VPN. As in Docker, only the default bridge bypasses it."""

    images = ("alpine",)

    @classmethod
    def setUpClass(cls):
        cls.host = lab.Host(cls.images, cls.engine_flags, name_server="127.0.0.53")
        cls.addClassCleanup(cls.host.close)
        cls.host.__enter__()
        cls.host.run_in("sh", "-ec", f"mkdir -p /run/systemd/resolve; echo nameserver {lab.CLIENT_ADDRESS} > /run/systemd/resolve/resolv.conf").check()
        if lab.IS_DOCKERD:
            cls.host.restart()  # it looks for the stub only once

    def test_which_server_each_network_uses(self):
        self.docker("network", "create", "own").check()
        self.enterContext(net.name_server(self.host, {"db.corp.test": "192.0.2.77"}, netns="host", address="127.0.0.53"))
        self.enterContext(net.name_server(self.host, {"db.corp.test": "192.0.2.88"}))
        for network, address in ("own", "192.0.2.77"), ("host", "192.0.2.77"), ("bridge", "192.0.2.88"):
            with self.subTest(network):
                self.assertIn(address, self.docker("run", "--rm", "--network", network, "alpine", "nslookup", "db.corp.test").out)


class LocalResolverTest(EngineCase):
    images = ("alpine",)

    @classmethod
    def setUpClass(cls):
        cls.host = lab.Host(cls.images, cls.engine_flags, name_server="127.0.0.1")
        cls.addClassCleanup(cls.host.close)
        cls.host.__enter__()

    def setUp(self):
        super().setUp()
        server = net.name_server(self.host, RECORDS, netns="host", address="127.0.0.1")
        server.__enter__()
        self.addCleanup(server.__exit__, None, None, None)

    def lookup(self, *command):
        return self.docker(*command, "nslookup", "registry.example").out

    def test_containers_find_names(self):
        for network in ("bridge", "host"):
            with self.subTest(network):
                self.assertIn("192.0.2.77", self.lookup("run", "--rm", "--network", network, "alpine"))
        self.assertEqual(self.docker("run", "--rm", "--dns", "192.0.2.53", "alpine", "cat", "/etc/resolv.conf").check().lines[0], "nameserver 192.0.2.53")

    def test_steps_of_a_build_do(self):
        dockerfile = "FROM alpine\nRUN nslookup registry.example > /answer; grep 192.0.2.77 /answer\n"
        self.addCleanup(self.docker, "rmi", "-f", "built")
        self.docker("build", "--no-cache", "-t", "built", "-", input=dockerfile).check()

    def test_they_do_after_the_engine_was_away(self):
        self.docker("run", "-d", "--name", "box", "alpine", "sleep", "1000").check()
        self.host.restart()
        self.assertIn("192.0.2.77", self.lookup("exec", "box"))
