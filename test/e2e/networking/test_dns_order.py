"""Which address a name resolves to when two containers share several networks."""

from case import EngineCase


class DnsOrderTest(EngineCase):
    def test_priority_comes_first_then_external_networks_then_the_name(self):
        self.docker("network", "create", "--internal", "a").check()
        for name in "bcde":
            self.docker("network", "create", name).check()
        self.docker("run", "-d", "--name", "app", "--network", "a", "alpine", "sleep", "600").check()
        for network, options, expected in (("d", (), "d"), ("b", (), "b"), ("c", (), "b"), ("e", ("--gw-priority", "1"), "e")):
            self.docker("network", "connect", *options, network, "app").check()
            address = self.host.inspect("app")["NetworkSettings"]["Networks"][expected]["IPAddress"]
            self.assertIn(f"Address: {address}\n", self.host.exec("app", "nslookup", "-type=A", "app.").out)
