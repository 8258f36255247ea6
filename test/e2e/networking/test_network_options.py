"""Interface names, address announcements, gateway modes and direct routing on local networks."""

import socket
from concurrent.futures import ThreadPoolExecutor

import net
from lab import HOST_ADDRESS, until
from networking.test_macvlan_ipvlan import ON_THE_WIRE, ParentCase, need
from test_ipv6 import HOST6

BRIDGE = "com.docker.network.bridge."
IFNAME = "com.docker.network.endpoint.ifname="
ROUTED = (BRIDGE + "gateway_mode_ipv4=routed", BRIDGE + "gateway_mode_ipv6=routed")


class OptionsCase(ParentCase):
    def create(self, name, number, *options):
        """Creates a network with the subnets 10.NUMBER.0.0/24 and fd00:NUMBER::/64, and routes them from the client."""
        subnets = {f"10.{number}.0.0/24": HOST_ADDRESS, f"fd00:{number}::/64": HOST6}
        self.docker("network", "create", "--ipv6", *(f"--subnet={subnet}" for subnet in subnets), *(f"--opt={option}" for option in options), name).check()
        for subnet, gateway in subnets.items():
            self.host.run_in("ip", "route", "replace", subnet, "via", gateway, netns="client").check()

    def addresses(self, name, network):
        endpoint = self.endpoint(name, network)
        return endpoint["IPAddress"], endpoint["GlobalIPv6Address"]

    def namespace(self, name):
        return f"/proc/{self.host.inspect(name)['State']['Pid']}/ns/net"

    def assertOpen(self, addresses, port=3000, netns="client"):
        for address in addresses:
            self.assertIn("Saludos", net.get_when_up(self.host, address, port, netns=netns))

    def assertClosed(self, *probes):
        """Each probe is a list of addresses at which port 3000 is served, and the namespace of a client."""
        pairs = [(address, netns) for addresses, netns in probes for address in addresses]
        self.assertOpen([address for address, _ in pairs], netns="host")
        with ThreadPoolExecutor(len(pairs)) as pool:
            refused = pool.map(lambda pair: net.is_refused(self.host, pair[0], 3000, netns=pair[1]), pairs)
        self.assertEqual([pair for pair, is_refused in zip(pairs, refused, strict=True) if not is_refused], [])


class InterfaceTest(OptionsCase):
    def interfaces(self):
        """Returns the second byte of each interface's IPv4 address, which is the number of its network."""
        lines = self.host.exec("box", "ip", "-4", "-o", "addr").check().lines
        return {line.split()[1]: int(line.split()[3].split(".")[1]) for line in lines if line.split()[1] != "lo"}

    def test_generated_names_avoid_chosen_ones(self):
        for name, number in (("a", 61), ("b", 62), ("c", 63), ("d", 64)):
            self.create(name, number)
        self.box("box", "--network", "b", network=f"name=a,driver-opt={IFNAME}eth1")
        self.docker("network", "connect", "c", "box").check()
        self.assertEqual(self.interfaces(), {"eth0": 62, "eth1": 61, "eth2": 63})
        self.assertFails(self.docker("network", "connect", "--driver-opt", IFNAME + "eth0", "d", "box"), "eth0", "network b")
        self.docker("network", "disconnect", "b", "box").check()
        self.docker("network", "connect", "--driver-opt", IFNAME + "eth0", "d", "box").check()
        self.docker("restart", "-t", "0", "box").check()
        self.assertEqual(self.interfaces(), {"eth0": 64, "eth1": 61, "eth2": 63})
        own_lines = [line for line in self.host.exec("box", "cat", "/etc/hosts").lines if line.startswith("10.")]
        self.assertRegex(own_lines[0], r"^10\.61\.")

    def assertAnnounced(self, network, netns, *addresses):
        """A neighbor's entries follow a new owner of the addresses, although the neighbor sends nothing."""
        for address in addresses:
            self.host.run_in("ip", "neigh", "replace", address, "lladdr", "02:00:00:00:00:11", "nud", "stale", "dev", "lan0" if netns else "br-lan",
                             netns=netns).check()
        self.box("box", "--ip", addresses[0], "--ip6", addresses[1], "--mac-address", "02:00:00:00:00:22", network=network)
        for address in addresses:
            until(lambda address=address: "02:00:00:00:00:22" in self.host.run_in("ip", "neigh", "show", address, netns=netns).out,
                  f"{address} is announced", 5)

    def test_addresses_are_announced_on_a_bridge(self):
        self.create("lan", 61, BRIDGE + "name=br-lan")
        self.box("keeps-the-carrier")
        self.assertAnnounced("lan", None, "10.61.0.9", "fd00:61::9")

    def test_addresses_are_announced_on_macvlan(self):
        need(self, "macvlan")
        self.docker("network", "create", "-d", "macvlan", *ON_THE_WIRE, "--ipv6", "--subnet", "2001:db8::/64", "lan").check()
        self.assertAnnounced("lan", "client", "192.0.2.140", "2001:db8::140")

    def test_number_of_announcements(self):
        self.create("lan", 61, BRIDGE + "name=br-lan", "com.docker.network.advertise_addr_nmsgs=0")
        self.create("eager", 62, BRIDGE + "name=br-eager", "com.docker.network.advertise_addr_ms=100")

        def count(frames, address):
            return sum(frame[12:14] == b"\x08\x06" and frame[28:32] == frame[38:42] == socket.inet_aton(address) for frame in frames)
        with net.sniffed(self.host, "br-lan") as silent, net.sniffed(self.host, "br-eager") as eager:
            self.box("box", "--network", "eager")
            until(lambda: count(eager(), "10.62.0.2") >= 2, "the announcement is repeated", 5)
            self.assertEqual(count(silent(), "10.61.0.2"), 0)

    def test_auxiliary_address_as_the_gateway(self):
        self.docker("network", "create", "--subnet", "10.61.0.0/24", "--aux-address", "DefaultGatewayIPv4=10.61.0.254", "lan").check()
        self.assertIn("default via 10.61.0.254 ", self.docker("run", "--rm", "--network", "lan", "alpine", "ip", "route").check().out)

    def test_serial_allocation_is_ignored(self):
        self.docker("network", "create", "--subnet", "10.61.0.0/24", "--ipam-opt", "com.docker.network.ipam.serial=true", "lan").check()
        for _ in range(2):
            self.box("box")
            self.assertEqual(self.endpoint("box")["IPAddress"], "10.61.0.2")
            self.docker("rm", "-f", "box").check()

    def test_a_subnet_without_an_address_requests_a_prefix_length(self):
        self.docker("swarm", "init", "--advertise-addr", HOST_ADDRESS).check()
        self.addCleanup(self.docker, "swarm", "leave", "--force")
        for driver, start in (("bridge", "172"), ("overlay", "10")):
            self.docker("network", "create", "-d", driver, "--ipv6", "--subnet", "0.0.0.0/27", "--subnet", "::/64", "sized-" + driver).check()
            subnets = sorted(pool["Subnet"] for pool in self.host.inspect("sized-" + driver, "network")["IPAM"]["Config"])
            self.assertRegex(" ".join(subnets), rf"^{start}\.[\d.]+/27 fd[\w:]+/64$")


class RelayTest(OptionsCase):
    def test_link_local_client(self):
        self.create("lan", 61)
        self.web("server", "--network", "lan", "-p", "8080:3000")
        self.assertOpen([HOST6], 8080)
        self.host.run_in("ip", "addr", "replace", "fe80::77/64", "dev", "eth0", "nodad").check()
        self.host.run_in("ip", "addr", "replace", "fe80::78/64", "dev", "lan0", "nodad", netns="client").check()
        for netns, device in ((None, "eth0"), ("client", "lan0")):
            response = self.host.run_in("curl", "-sS", "--noproxy", "*", "-m", "10", f"http://[fe80::77%25{device}]:8080/", netns=netns)
            self.assertIn("Saludos", response.check().out)

    def test_server_without_ipv6(self):
        self.create("lan", 61, BRIDGE + "host_binding_ipv4=::1")
        self.docker("run", "-d", "--name", "server", "-h", "four", "--network", "lan", "-p", "8080:80", "alpine",
                    "httpd", "-f", "-p", "0.0.0.0:80", "-h", "/etc").check()
        self.assertEqual(self.docker("port", "server").lines, ["80/tcp -> [::1]:8080"])
        self.assertEqual(net.get_when_up(self.host, "::1", 8080, "/hostname", netns="host"), "four\n")


class RoutedTest(OptionsCase):
    def test_icmp_and_the_list_of_ports(self):
        self.create("routed", 61, *ROUTED)
        self.create("lan", 62)
        self.web("server", "--network", "routed", "-p", "3000")
        self.box("box")
        for address in self.addresses("server", "routed"):
            self.host.exec("box", "ping", "-c", "1", "-W", "10", address).check()
        self.assertEqual(self.host.inspect("server")["NetworkSettings"]["Ports"]["3000/tcp"],
                         [{"HostIp": "0.0.0.0", "HostPort": ""}, {"HostIp": "::", "HostPort": ""}])
        self.box("routed-box", network="routed")
        self.assertNotEqual(self.host.exec("routed-box", "ping", "-c", "1", "-W", "1", self.endpoint("box")["IPAddress"]).code, 0)

    def test_the_binding_with_a_host_port_comes_first(self):
        self.create("mixed", 61, BRIDGE + "gateway_mode_ipv6=routed")
        self.web("server", "--network", "mixed", "-p", "8080:3000")
        self.assertEqual(self.host.inspect("server")["NetworkSettings"]["Ports"]["3000/tcp"],
                         [{"HostIp": "0.0.0.0", "HostPort": "8080"}, {"HostIp": "::", "HostPort": ""}])

    def test_ports_are_open_without_the_default_route(self):
        self.create("routed", 61, *ROUTED)
        self.create("lan", 62)
        self.web("server", "--network", "lan", "-p", "8080:3000")
        self.web("private", "--network", "lan", "--network", "routed", "-p", "127.0.0.1:8081:3000")
        self.docker("network", "connect", "routed", "server").check()
        routed = self.addresses("server", "routed")
        self.assertOpen(routed)
        self.assertOpen([HOST_ADDRESS, HOST6], 8080)

        self.docker("network", "disconnect", "lan", "server").check()
        self.assertEqual(self.docker("port", "server").lines, ["3000/tcp -> 0.0.0.0:", "3000/tcp -> [::]:"])
        self.docker("network", "connect", "--gw-priority", "1", "lan", "server").check()
        self.assertOpen([HOST_ADDRESS, HOST6], 8080)

        self.docker("network", "disconnect", "routed", "server").check()
        self.web("next", "--network", "routed", "--ip", routed[0], "--ip6", routed[1])
        self.assertClosed((routed, "client"), (self.addresses("private", "routed"), "client"), (self.addresses("server", "lan"), "client"))


class DirectRoutingTest(OptionsCase):
    def test_trusted_interfaces(self):
        self.create("trusting", 61, BRIDGE + "trusted_host_interfaces=wg0:eth0", BRIDGE + "name=br-trusting")
        self.create("unprotected", 62, BRIDGE + "trusted_host_interfaces=br-lan", BRIDGE + "gateway_mode_ipv4=nat-unprotected",
                    BRIDGE + "gateway_mode_ipv6=nat-unprotected")
        self.create("lan", 63, BRIDGE + "name=br-lan")
        self.box("box")
        self.web("server", "--network", "trusting", "-p", "8080:3000")
        self.web("private", "--network", "trusting", "-p", "127.0.0.1:8081:3000", "-p", "[::1]:8081:3000", "-p", "8082:80")
        self.web("exposed", "--network", "unprotected")
        server = self.addresses("server", "trusting")
        self.assertOpen(server)
        self.assertOpen(self.addresses("exposed", "unprotected"), netns=self.namespace("box"))
        self.assertClosed((self.addresses("private", "trusting"), "client"), (server, self.namespace("box")),
                          (self.addresses("exposed", "unprotected"), self.namespace("server")))
        self.docker("rm", "-f", "server", "private").check()
        self.docker("network", "rm", "trusting").check()
        self.assertNotIn("br-trusting", self.host.run_in("nft", "list", "table", "inet", "engine").check().out)

    def test_the_daemon_setting_can_be_turned_on_and_off(self):
        self.create("lan", 61)
        self.web("server", "--network", "lan", "-p", "8080:3000")
        self.web("unpublished", "--network", "lan")
        self.host.engine_flags.append("--allow-direct-routing")
        try:
            self.host.restart()
            self.assertOpen(self.addresses("server", "lan"))
            self.assertClosed((self.addresses("unpublished", "lan"), "client"))
        finally:
            self.host.engine_flags.pop()
            self.host.restart()
        self.assertClosed((self.addresses("server", "lan"), "client"))
