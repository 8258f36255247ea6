"""Another program, such as NetworkManager, removes the addresses of the daemon's interfaces."""

import net
from case import OwnHostCase
from lab import HOST_ADDRESS, until


class RemovedAddressesTest(OwnHostCase):
    images = ("hostname",)

    def addresses(self, interface):
        return self.host.run_in("ip", "-brief", "address", "show", "dev", interface, "scope", "global").check().out.split()[2:]

    def assertRestored(self, interface, command):
        before = self.addresses(interface)
        self.assertTrue(before)
        self.host.run_in("sh", "-ec", command).check()
        until(lambda: self.addresses(interface) == before, f"{interface} has its addresses again")

    def test_the_default_bridge(self):
        self.docker("run", "-d", "-p", "8080:3000", "hostname").check()
        self.host.restart()
        self.assertRestored("panal0", "ip link set panal0 down; ip address flush dev panal0")
        net.get_when_up(self.host, port=8080)

    def test_a_network_with_ipv6(self):
        network = self.docker("network", "create", "--ipv6", "--subnet", "fd00:0:0:1::/64", "own").check().line
        bridge = "br-" + network[:12]
        self.assertRestored(bridge, f"ip -6 address flush dev {bridge}")
        self.docker("network", "rm", "own").check()
        self.assertNotIn(bridge, net.links(self.host))

    def test_the_routing_mesh(self):
        self.docker("swarm", "init", "--advertise-addr", HOST_ADDRESS).check()
        self.docker("service", "create", "--detach", "--no-resolve-image", "-p", "8080:3000", "hostname").check()
        net.get_when_up(self.host, port=8080)
        self.assertRestored("panal-gw", "ip -4 address flush dev panal-gw")
        self.assertRestored("docker_gwbridge", "ip address flush dev docker_gwbridge")
        net.get_when_up(self.host, port=8080)
