"""Networks whose containers share an interface of the host: macvlan and ipvlan; configuration networks, which they are often made from.

The test host's eth0 is the parent, and its client (192.0.2.100) is another machine on the same wire: it reaches such containers at
their own addresses, without the host.
"""


import net
from case import OwnHostCase
from lab import CLIENT_ADDRESS, HOST_ADDRESS
from test_ipv6 import CLIENT6
from test_network import NetworkCase

PROBES = {"macvlan": "link add link eth0 name probe0 type macvlan", "ipvlan": "link add link eth0 name probe0 type ipvlan",
          "VLANs": "link add link eth0 name probe0 type vlan id 9", "dummy interfaces": "link add probe0 type dummy"}
ON_THE_WIRE = ("--subnet", "192.0.2.0/24", "--ip-range", "192.0.2.128/26", "--gateway", CLIENT_ADDRESS, "-o", "parent=eth0")


def need(test, *kinds):
    """Skips the test where the kernel cannot make such interfaces."""
    for kind in kinds:
        if test.host.run_in("ip", *PROBES[kind].split()).code != 0:
            test.skipTest(f"this kernel has no {kind}")
        test.host.run_in("ip", "link", "del", "probe0").check()


class ParentCase(NetworkCase):
    def endpoint(self, name, network="lan"):
        return self.host.inspect(name)["NetworkSettings"]["Networks"][network]

    def box(self, name, *options, network="lan"):
        self.docker("run", "-d", "--name", name, "--network", network, *options, "alpine", "sleep", "1000").check()

    def reaches(self, name, target):
        return self.docker("exec", name, "ping", "-c", "1", "-W", "2", target).code == 0


class MacvlanTest(ParentCase):
    def setUp(self):
        super().setUp()
        need(self, "macvlan")

    def test_a_machine_of_its_own_on_the_wire(self):
        self.docker("network", "create", "-d", "macvlan", *ON_THE_WIRE, "--aux-address", "printer=192.0.2.128", "--ipv6",
                    "--subnet", "2001:db8::/64", "--ip-range", "2001:db8::80/121", "--gateway", CLIENT6, "lan").check()
        self.assertEqual(self.web("server", "--network", "lan", "-p", "8080:3000"), "192.0.2.129")
        for _ in range(2):
            self.assertEqual(net.get_when_up(self.host, "192.0.2.129", 3000, "/client").split()[0], CLIENT_ADDRESS)
            self.docker("restart", "-t", "0", "server").check()
        self.assertEqual(self.docker("port", "server").out, "", "it needs no port of the host")
        self.box("box")
        self.assertTrue(self.reaches("box", "server"))
        self.assertTrue(self.reaches("box", CLIENT6))
        e = self.endpoint("box")
        self.assertEqual((e["IPAddress"], e["Gateway"], e["IPv6Gateway"]), ("192.0.2.130", CLIENT_ADDRESS, CLIENT6))
        inside = self.docker("exec", "box", "sh", "-c", "ip route; cat /sys/class/net/eth0/address").out
        self.assertIn(f"default via {CLIENT_ADDRESS} dev eth0", inside)
        self.assertIn(e["MacAddress"], inside)
        self.assertFails(self.docker("run", "--rm", "--network", "lan", "--ip", "192.0.2.129", "alpine"), "Address already in use", code=125)
        self.assertFails(self.docker("network", "rm", "lan"), "has active endpoints")
        self.docker("rm", "-f", "server", "box").check()
        self.docker("network", "rm", "lan").check()
        self.assertIn("eth0", net.links(self.host))

    def test_while_it_runs(self):
        self.docker("network", "create", "-d", "macvlan", *ON_THE_WIRE, "lan").check()
        self.docker("run", "-d", "--name", "box", "alpine", "sleep", "1000").check()
        self.docker("run", "-d", "--network", "container:box", "hostname").check()
        for _ in range(2):
            self.docker("network", "connect", "--ip", "192.0.2.200", "lan", "box").check()
            self.assertEqual(net.get_when_up(self.host, "192.0.2.200", 3000, "/client").split()[0], CLIENT_ADDRESS)
            self.docker("network", "disconnect", "lan", "box").check()
            self.assertEqual(self.docker("exec", "box", "ls", "/sys/class/net").lines, ["eth0", "lo"])

    def test_private(self):
        """macvlan_mode=private: members are apart, others on the wire are not."""
        self.docker("network", "create", "-d", "macvlan", "-o", "macvlan_mode=private", *ON_THE_WIRE, "lan").check()
        self.box("one")
        self.box("two")
        self.assertTrue(self.reaches("one", CLIENT_ADDRESS))
        self.assertFalse(self.reaches("one", "two"))

    def test_several_networks_and_subnets(self):
        self.docker("network", "create", "-d", "macvlan", "-o", "parent=eth0", "--subnet", "10.81.0.0/24", "--subnet", "10.82.0.0/24", "--gateway", "10.82.0.254", "lan").check()
        self.docker("network", "create", "-d", "macvlan", "-o", "parent=eth0", "other").check()
        self.assertFails(self.docker("network", "create", "-d", "macvlan", "-o", "parent=eth0", "-o", "macvlan_mode=passthru", "all"), "cannot use mode passthru, macvlan network")
        self.box("first")
        self.box("second", "--ip", "10.82.0.7")
        # The Docker CLI sends the subnets in random order, and the daemon allocates from the first one that it receives.
        first = {"10.81.0.0/24": ("10.81.0.2", "10.81.0.1"), "10.82.0.0/24": ("10.82.0.1", "10.82.0.254")}
        self.assertEqual([(self.endpoint(name)["IPAddress"], self.endpoint(name)["Gateway"]) for name in ("first", "second")],
                         [first[self.host.inspect("lan", "network")["IPAM"]["Config"][0]["Subnet"]], ("10.82.0.7", "10.82.0.254")])

    def test_subnets_are_used_in_the_order_of_the_request(self):
        for subnets, address in ((["10.81.0.0/24", "10.82.0.0/24"], "10.81.0.2"), (["10.82.0.0/24", "10.81.0.0/24"], "10.82.0.2")):
            with self.subTest(subnets):
                self.host.api("POST", "/networks/create", {"Name": "lan", "Driver": "macvlan", "Options": {"parent": "eth0"},
                                                           "IPAM": {"Config": [{"Subnet": subnet} for subnet in subnets]}}).expect(201)
                self.box("box")
                self.assertEqual(self.endpoint("box")["IPAddress"], address)
                self.docker("rm", "-f", "box").check()
                self.docker("network", "rm", "lan").check()

    def test_passthru(self):
        """The parent is the container's alone, with the container's address of Ethernet until it goes."""
        self.docker("network", "create", "-d", "macvlan", "-o", "macvlan_mode=passthru", *ON_THE_WIRE, "lan").check()
        before = self.host.run_in("cat", "/sys/class/net/eth0/address").out
        self.box("box")
        self.assertTrue(self.reaches("box", CLIENT_ADDRESS))
        self.assertFails(self.docker("run", "--rm", "--network", "lan", "alpine", "true"), "macvlan port on", code=125)
        self.docker("rm", "-f", "box").check()
        self.assertEqual(self.host.run_in("cat", "/sys/class/net/eth0/address").out, before)
        self.docker("run", "--rm", "--network", "host", "alpine", "ping", "-c", "1", "-W", "5", CLIENT_ADDRESS).check()

    def test_wrong_ones(self):
        for options, said in ((("-o", "macvlan_mode=l2"), "requested macvlan mode 'l2' is not valid"), (("-o", "parent=lo"), "loopback interface is not a valid macvlan parent link"),
                              (("-o", "parent=nosuch0"), "invalid subinterface vlan name nosuch0"), (("-o", "parent=nosuch0.5"), "parent interface was not found on the host: nosuch0"),
                              (("-o", "parent=eth0.5000"), "vlan id must be between 1-4094")):
            with self.subTest(options):
                self.assertFails(self.docker("network", "create", "-d", "macvlan", *options, "wrong"), said)


class CreatedParentTest(ParentCase):
    def test_without_a_parent(self):
        """Members reach each other and nobody else."""
        need(self, "macvlan", "dummy interfaces")
        self.docker("network", "create", "-d", "macvlan", "--subnet", "10.83.0.0/24", "alone").check()
        network = self.host.inspect("alone", "network")
        self.assertNotIn("Gateway", network["IPAM"]["Config"][0])
        self.assertIn("dm-" + network["Id"][:12], net.links(self.host))
        self.box("one", network="alone")
        self.box("two", network="alone")
        self.assertTrue(self.reaches("one", "two"))
        self.assertNotIn("default", self.docker("exec", "one", "ip", "route").out)
        self.docker("rm", "-f", "one", "two").check()
        self.docker("network", "rm", "alone").check()
        self.assertNotIn("dm-" + network["Id"][:12], net.links(self.host))

    def test_vlan(self):
        """Made with the first network that wants it, gone with the last."""
        need(self, "macvlan", "VLANs")
        for name in ("first", "second"):
            self.docker("network", "create", "-d", "macvlan", "-o", "parent=eth0.50", name).check()
            self.assertIn("eth0.50", net.links(self.host))
        self.box("one", network="first")
        self.box("two", network="first")
        self.assertTrue(self.reaches("one", "two"))
        self.docker("rm", "-f", "one", "two").check()
        self.docker("network", "rm", "first").check()
        self.assertIn("eth0.50", net.links(self.host))
        self.docker("network", "rm", "second").check()
        self.assertNotIn("eth0.50", net.links(self.host))


class IpvlanTest(ParentCase):
    def setUp(self):
        super().setUp()
        need(self, "ipvlan")

    def test_l2(self):
        self.docker("network", "create", "-d", "ipvlan", *ON_THE_WIRE, "lan").check()
        self.assertFails(self.docker("network", "create", "-d", "ipvlan", "-o", "parent=eth0", "second"), "is already using parent interface eth0")
        address = self.web("server", "--network", "lan")
        for _ in range(2):
            self.assertEqual(net.get_when_up(self.host, address, 3000, "/client").split()[0], CLIENT_ADDRESS)
            self.docker("restart", "-t", "0", "server").check()
        self.box("box")
        self.assertTrue(self.reaches("box", "server"))
        self.assertIn(f"default via {CLIENT_ADDRESS} dev eth0", self.docker("exec", "box", "ip", "route").out)
        self.assertFails(self.docker("run", "--rm", "--network", "lan", "--mac-address", "02:42:00:00:00:09", "alpine"), "do not support custom mac address", code=125)

    def test_l3(self):
        for mode in ("l3", "l3s"):
            with self.subTest(mode):
                self.docker("network", "create", "-d", "ipvlan", "-o", "parent=eth0", "-o", f"ipvlan_mode={mode}", "--subnet", "10.84.0.0/24", "--subnet", "10.85.0.0/24", "lan").check()
                self.host.run_in("ip", "route", "replace", "10.84.0.0/15", "via", HOST_ADDRESS, netns="client").check()
                self.box("one")
                self.box("two", "--ip", "10.85.0.9")
                self.assertEqual(self.endpoint("one")["Gateway"], "")
                self.assertIn("default dev eth0", self.docker("exec", "one", "ip", "route").out)
                self.assertTrue(self.reaches("one", "two"))
                self.assertTrue(self.reaches("two", CLIENT_ADDRESS))
                self.docker("rm", "-f", "one", "two").check()
                self.docker("network", "rm", "lan").check()


class ConfigurationTest(ParentCase):
    def test_a_network_from_another_ones_settings(self):
        need(self, "macvlan")
        self.docker("network", "create", "--config-only", *ON_THE_WIRE, "--label", "of=wire", "settings").check()
        shown = self.host.inspect("settings", "network")
        self.assertEqual((shown["Driver"], shown["Scope"], shown["ConfigOnly"], shown["Options"]), ("null", "local", True, {"parent": "eth0"}))
        self.docker("network", "create", "-d", "macvlan", "--config-from", "settings", "lan").check()
        made = self.host.inspect("lan", "network")
        self.assertEqual([made[key] for key in ("ConfigFrom", "ConfigOnly", "Labels", "Options")], [{"Network": "settings"}, False, {"of": "wire"}, {"parent": "eth0"}])
        self.assertEqual(made["IPAM"]["Config"], [{"Subnet": "192.0.2.0/24", "IPRange": "192.0.2.128/26", "Gateway": CLIENT_ADDRESS}])
        self.box("box")
        self.assertTrue(self.reaches("box", CLIENT_ADDRESS))
        self.assertFails(self.docker("network", "rm", "settings"), 'configuration network "settings" is in use')
        self.docker("rm", "-f", "box").check()
        self.docker("network", "rm", "lan").check()
        self.assertNotIn("settings", self.docker("network", "prune", "-f").check().out)
        self.docker("network", "rm", "settings").check()

    def test_refused(self):
        self.docker("network", "create", "--config-only", "--subnet", "10.86.0.0/24", "settings").check()
        for options, said in ((("--config-only", "--internal"), "Network operator fields"), (("--config-only", "--config-from", "settings"), "cannot depend on another configuration network"),
                              (("--config-from", "settings", "--subnet", "10.87.0.0/24"), "user specified configurations are not supported"),
                              (("--config-from", "settings", "-o", "a=b"), "network driver options are not supported"), (("--config-from", "nosuch",), 'configuration network "nosuch" does not exist')):
            with self.subTest(options):
                self.assertFails(self.docker("network", "create", *options, "wrong"), said)
        self.assertFails(self.docker("run", "--rm", "--network", "settings", "alpine"), "configuration-only network", code=125)
        self.docker("run", "-d", "--name", "box", "alpine", "sleep", "1000").check()
        self.assertFails(self.docker("network", "connect", "settings", "box"), "cannot be connected to network settings")


class RebootTest(OwnHostCase):
    images = ("alpine", "hostname")

    def test_the_engine_dies_and_the_machine_boots(self):
        need(self, "macvlan")
        vlan = self.host.run_in("ip", *PROBES["VLANs"].split()).code == 0
        self.docker("network", "create", "-d", "macvlan", *ON_THE_WIRE, "lan").check()
        if vlan:
            self.host.run_in("ip", "link", "del", "probe0").check()
            self.docker("network", "create", "-d", "macvlan", "-o", "parent=eth0.50", "tagged").check()
        self.docker("run", "-d", "--name", "box", "--restart", "always", "--network", "lan", "hostname").check()
        self.host.run_in("ip", "link", "add", "br7", "type", "bridge").check()
        self.docker("network", "create", "--subnet", "10.88.0.0/24", "-o", "com.docker.network.bridge.name=br7", "lent").check()

        def answers():
            net.get_when_up(self.host, "192.0.2.128", 3000)
            self.assertEqual(self.host.inspect("box")["NetworkSettings"]["Networks"]["lan"]["IPAddress"], "192.0.2.128")
        answers()
        self.host.kill9()
        net.get(self.host, "192.0.2.128", 3000)
        self.host.start()
        answers()
        self.assertFails(self.docker("run", "--rm", "--network", "lan", "--ip", "192.0.2.128", "alpine"), "Address already in use", code=125)
        self.host.power_off()
        self.host.power_on()
        self.host.start()
        answers()
        self.assertIn("10.88.0.1/24", self.host.run_in("ip", "addr", "show", "dev", "br7").check().out)
        if vlan:
            self.assertIn("eth0.50", net.links(self.host))
