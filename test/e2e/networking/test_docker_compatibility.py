"""One engine's networks, as Docker behaves: requested networks, name files, upstream DNS servers, ports and the name docker0."""

import os
import socket
import time
import unittest

import lab
import net
from case import OwnHostCase
from lab import CLIENT_ADDRESS, HOST_ADDRESS, until
from test_names import AAAA, A, NamesCase, question, records, resolver

PEER = os.path.join(lab.REPO, "build", "peer", "usr")
ANSWERS = {("here.example", A): [bytes([1, 2, 3, 4])]}


class RequestTest(NamesCase):
    def create(self, name, **fields):
        self.host.api("POST", f"/containers/create?name={name}", {"Image": "hostname", **fields}).expect(201)

    def test_only_the_listed_networks(self):
        self.docker("network", "create", "--internal", "inner").check()
        for name, host in (("absent", {}), ("default", {"NetworkMode": "default"}), ("other", {"NetworkMode": "mine"})):
            self.create(name, HostConfig=host, NetworkingConfig={"EndpointsConfig": {"inner": {}}})
            self.docker("start", name).check()
            self.assertEqual(list(self.host.inspect(name)["NetworkSettings"]["Networks"]), ["inner"])
            self.assertNotIn("default", self.host.exec(name, "ip", "route").out)

    def test_connect_is_repeatable_until_the_container_runs(self):
        self.docker("create", "--name", "box", "--network", "mine", "--network-alias", "first", "--mac-address", "02:00:00:00:00:09", "hostname").check()
        self.docker("network", "connect", "mine", "box").check()
        self.assertEqual(self.host.inspect("box")["Config"]["MacAddress"], "02:00:00:00:00:09")
        self.docker("start", "box").check()
        self.assertEqual(self.host.inspect("box")["NetworkSettings"]["Networks"]["mine"]["Aliases"], ["first"])
        self.assertFails(self.docker("network", "connect", "mine", "box"), "already exists")

    def test_host_and_none_have_members_and_events(self):
        for network in ("host", "none"):
            self.box("on-" + network, network=network)
            container = self.host.inspect("on-" + network)
            self.assertEqual(list(self.host.inspect(network, "network")["Containers"]), [container["Id"]])
            self.docker("rm", "-f", container["Id"]).check()
            self.assertEqual(self.host.inspect(network, "network")["Containers"], {})
            events = self.docker("events", "--since", container["Created"], "--until", f"{time.time():.6f}", "-f", "type=network", "--format", "{{.Action}}")
            self.assertEqual(events.lines, ["connect", "disconnect"])

    def test_gateway_keeps_its_mac_address(self):
        def addresses():
            return [line.split()[2] for line in self.host.run_in("ip", "-br", "link", "show", "type", "bridge").lines]
        before = addresses()
        self.box(network="bridge")
        self.docker("network", "connect", "mine", "box").check()
        self.assertEqual(addresses(), before)
        self.docker("network", "disconnect", "mine", "box").check()
        self.assertEqual(addresses(), before)

    def test_link_to_a_link_name(self):
        self.docker("create", "--name", "web", "--network", "mine", "--link", "web/db:db", "hostname").check()
        self.assertEqual(self.host.api("GET", "/containers/web/db/json").status, 404)

    def test_rename_with_links_to_a_missing_container(self):
        self.docker("create", "--name", "web", "--network", "mine", "--link", "missing:db", "--link", "absent", "hostname").check()
        links = self.host.api("GET", "/containers/web/json").json["HostConfig"]["Links"]
        self.docker("rename", "web", "site").check()
        self.assertEqual(self.host.api("GET", "/containers/site/json").json["HostConfig"]["Links"], links)

    def test_unsupported_requests_are_rejected_by_name(self):
        self.host.api("POST", "/networks/create", {"Name": "other", "Driver": "overlay"}).expect(403)
        self.assertFails(self.docker("network", "create", "-d", "weave", "other"), "weave")
        self.assertFails(self.docker("network", "create", "--ipam-driver", "dhcp", "other"), "dhcp")
        self.assertFails(self.docker("network", "create", "-d", "macvlan", "-o", "ipvlan_mode=l3", "other"), "ipvlan_mode")
        self.docker("network", "create", "--ipv4=false", "--ipv6", "six").check()
        self.assertFails(self.docker("run", "--network", "six", "-p", "127.0.0.1:8080:80", "alpine", "true"), "without IPv4", code=125)

    def test_forwarding_is_left_to_the_firewall_of_the_host(self):
        """Panal's own table has no say in other traffic, so an accept rule in iptables can allow it."""
        self.assertEqual(self.host.run_in("cat", "/proc/sys/net/ipv4/ip_forward").line, "1")
        self.assertIn("hook forward priority filter; policy accept;", self.host.run_in("nft", "list", "chain", "inet", "engine", "forward").out)

    def test_enable_ipv4_needs_api_1_48(self):
        for version, enabled in (("1.47", True), ("1.48", False)):
            self.host.api("POST", f"/v{version}/networks/create", {"Name": "v" + version, "EnableIPv4": False, "EnableIPv6": True}).expect(201)
            self.assertEqual(self.host.inspect("v" + version, "network")["EnableIPv4"], enabled)

    def test_source_address_of_outgoing_traffic(self):
        self.host.run_in("ip", "address", "add", "192.0.2.9/32", "dev", "lo").check()
        self.addCleanup(self.host.run_in, "ip", "address", "del", "192.0.2.9/32", "dev", "lo")
        self.docker("network", "create", "-o", "com.docker.network.host_ipv4=192.0.2.9", "fixed").check()
        self.assertFails(self.docker("network", "create", "-o", "com.docker.network.host_ipv4=::1", "bad"), "failed to parse")
        with net.make_socket(self.host) as server:
            server.bind((CLIENT_ADDRESS, 0))
            server.listen()
            for network, source in (("fixed", "192.0.2.9"), ("mine", HOST_ADDRESS)):
                self.box("on-" + network, network=network)
                with net.connect(self.host, *server.getsockname(), netns=self.inside("on-" + network)):
                    connection, peer = server.accept()
                    connection.close()
                self.assertEqual(peer[0], source)

    def test_protocol_in_upper_case(self):
        self.create("box", ExposedPorts={"3000/UDP": {}}, HostConfig={"PortBindings": {"3000/UDP": [{"HostPort": "5300"}]}})
        self.docker("start", "box").check()
        self.assertEqual(set(self.host.inspect("box")["NetworkSettings"]["Ports"]), {"3000/tcp", "3000/udp"})
        self.assertIn("hello", net.ask_udp(self.host, HOST_ADDRESS, 5300, "hello"))

    def test_many_udp_ports_reach_a_client_that_was_already_sending(self):
        with net.make_socket(self.host, socket.SOCK_DGRAM) as client:
            client.settimeout(0.2)
            client.sendto(b"early", (HOST_ADDRESS, 3000))
            self.docker("run", "-d", "-p", "2001-3000:2001-3000/udp", "hostname").check()

            def ask():
                client.sendto(b"hello", (HOST_ADDRESS, 3000))
                try:
                    return client.recv(512)
                except OSError:
                    return None
            self.assertIn(b"hello", until(ask, "the container responds", 20))
        self.assertLess(len(self.host.run_in("ls", f"/proc/{self.host.engine_pid}/fd").lines), 1800, "large ranges need one socket per port")
        self.assertFails(self.docker("run", "-p", "2999:80/udp", "hostname"), "already allocated", code=125)
        with net.make_socket(self.host, socket.SOCK_DGRAM, "host") as rival:
            self.assertRaises(OSError, rival.bind, ("0.0.0.0", 2999))


class NameFilesTest(NamesCase):
    def read(self, path, container="box"):
        return self.host.exec(container, "cat", path).out

    def test_edits_of_the_container_survive(self):
        self.box(network="bridge")
        self.docker("network", "connect", "mine", "box").check()
        self.assertIn("nameserver 127.0.0.11", self.read("/etc/resolv.conf"), "an unmodified file follows the networks")
        self.docker("network", "disconnect", "mine", "box").check()
        self.host.exec("box", "sh", "-c", "printf '192.0.2.1 licence' >>/etc/hosts; echo nameserver 192.0.2.53 >/etc/resolv.conf")
        before = self.read("/etc/hosts") + "\n"
        self.docker("network", "connect", "mine", "box").check()
        self.assertEqual(self.read("/etc/hosts"), f"{before}{self.address('box')}\t{self.host.inspect('box')['Id'][:12]}\n")
        self.docker("network", "disconnect", "mine", "box").check()
        self.assertEqual((self.read("/etc/hosts"), self.read("/etc/resolv.conf")), (before, "nameserver 192.0.2.53\n"))
        self.docker("restart", "-t", "0", "box").check()
        self.assertNotIn("licence", self.read("/etc/hosts"))

    def test_primary_network_comes_first(self):
        self.docker("network", "create", "another").check()
        self.box("box", "--network", "another")
        self.assertEqual(self.host.exec("box", "hostname", "-i").out.split()[0], self.address("box"))

    def test_ipv6_disabled(self):
        self.docker("network", "create", "--ipv6", "dual").check()
        self.box("box", network="dual")
        self.box("four", "--sysctl", "net.ipv6.conf.all.disable_ipv6=1", network="dual")
        self.assertEqual([len(records(self.ask(question(name, AAAA)))) for name in ("box", "four")], [1, 0])
        self.assertEqual(self.host.inspect("four")["NetworkSettings"]["Networks"]["dual"]["GlobalIPv6Address"], "")
        self.assertNotIn(":", self.read("/etc/hosts", "four"))


class UpstreamTest(NamesCase):
    def test_server_in_the_container_itself(self):
        self.box("box", "--dns", "127.0.0.11", "--dns", "127.0.0.1")
        with resolver(self.host, ANSWERS, address="127.0.0.1", netns=self.inside()):
            for ask in (self.ask, self.ask_tcp):
                self.assertEqual(records(ask(question("here.example"))), [bytes([1, 2, 3, 4])])

    def test_server_on_an_internal_network(self):
        self.docker("network", "create", "--internal", "inner").check()
        self.box("server", network="inner")
        self.box("box", "--dns", self.address("server", "inner"), network="inner")
        with resolver(self.host, ANSWERS, address=self.address("server", "inner"), netns=self.inside("server")):
            self.assertEqual(records(self.ask(question("here.example"))), [bytes([1, 2, 3, 4])])

    def test_firewall_of_the_container_applies(self):
        self.box("box", "--dns", CLIENT_ADDRESS)
        rules = 'table ip vpn { chain out { type filter hook output priority 0; oifname != "lo" drop; }; }'
        self.host.run_in("nsenter", "--net=" + self.inside(), "nft", rules).check()
        with resolver(self.host, ANSWERS) as asked:
            self.assertEqual(records(self.ask(question("here.example"))), [])
        self.assertEqual(asked, [])


class DaemonTest(OwnHostCase):
    def index(self, name):
        return self.host.run_in("ip", "-o", "link", "show", name).out.partition(":")[0]

    @unittest.skipUnless(os.path.exists(PEER), "bench/peer unpacks iptables")
    def test_resolver_moved_with_iptables(self):
        """The steps of kind's entrypoint."""
        self.docker("network", "create", "kind").check()
        self.docker("run", "-d", "--name", "node", "--privileged", "--network", "kind", "alpine", "sleep", "1000").check()
        node = self.host.inspect("node")
        endpoint = node["NetworkSettings"]["Networks"]["kind"]
        libraries = PEER + "/lib/" + os.uname().machine + "-linux-gnu"
        iptables = ("nsenter", f"--net=/proc/{node['State']['Pid']}/ns/net", "env", "LD_LIBRARY_PATH=" + libraries,
                    f"XTABLES_LIBDIR={libraries}/xtables", PEER + "/sbin/xtables-nft-multi")
        rules = self.host.run_in(*iptables, "iptables-save").check().out
        self.assertIn("-A OUTPUT -d 127.0.0.11/32 -j DOCKER_OUTPUT\n", rules)
        self.host.run_in(*iptables, "iptables-restore", input=rules.replace("-d 127.0.0.11", "-d " + endpoint["Gateway"])).check()
        for restart in (False, True):
            if restart:
                self.host.restart()
            for server in (endpoint["Gateway"], "127.0.0.11"):
                until(lambda: endpoint["IPAddress"] + "\n" in self.host.exec("node", "nslookup", "-type=a", "node", server).out, f"{server} responds")

    def test_fixed_cidr_gives_the_default_bridge_its_subnet(self):
        self.host.engine_flags = ["--fixed-cidr", "192.168.50.0/24"]
        for _ in range(2):
            self.host.restart()
            self.assertEqual(self.docker("run", "--rm", "alpine", "hostname", "-i").check().line, "192.168.50.2")

    def test_docker0(self):
        self.host.stop()
        self.assertEqual(self.index("docker0"), "", "a stopped daemon cannot give the name up, so it does not keep it")
        self.host.run_in("mount", "-t", "tmpfs", "none", "/usr/local/sbin").check()
        self.host.start()
        if self.host.run_in("which", "dockerd").code == 0:
            self.assertEqual(self.index("docker0"), "", "Docker is installed on this machine")
            return
        self.assertEqual(self.index("docker0"), self.index("panal0"))

        self.docker("network", "create", "-o", "com.docker.network.bridge.name=docker0", "own").check()
        self.host.restart()
        self.assertNotIn(self.index("docker0"), ("", self.index("panal0")))
        self.docker("network", "rm", "own").check()
        self.assertEqual(self.index("docker0"), self.index("panal0"))

        self.host.run_in("touch", "/usr/local/sbin/dockerd").check()
        until(lambda: not self.index("docker0"), "the name is free for Docker")
        self.host.restart()
        self.assertEqual(self.index("docker0"), "")
