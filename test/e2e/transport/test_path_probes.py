"""Nodes probe their paths: an unreachable node gets no connections, users see which pair fails, and packets fit the path's MTU."""

import re
import struct
import time

import net
import sites
from case import OwnClusterCase, SwarmCase, _Case
from lab import until
from labs import test_sites
from path_checks import (BYTES, FILE_SERVER, container_namespace, filter_input, json_lines, panal, paths, problems, remove_filter, send_datagram,
                         transfer, vpn, wait_mtu, warnings)

BLOCKED = "node2 gets no packets on 4789/udp from node1"
BLOCK_NODE1 = "ip saddr 10.77.0.1 udp dport 4789 drop"
DROP_LARGE = "ip protocol udp meta length > 1400 drop"
MTU_OPTION = "com.docker.network.driver.mtu"


class PathHelpers:
    def serve_everywhere(self, name, *options):
        self.create(name, "--mode", "global", "--hostname", "{{.Node.Hostname}}", *options)
        self.cluster.wait_tasks(name, len(self.cluster.hosts))

    def run_on(self, number, name, *options, command=("sleep", "1000")):
        """Returns the ID of the service's only container."""
        self.create(name, "--constraint", f"node.hostname==node{number}", "--stop-signal", "KILL", *options, image="alpine", command=command)
        self.cluster.wait_tasks(name, 1)
        return self.cluster.containers(name)[0][1]

    def served_by(self, host, address, port, netns, count=40):
        """Returns the nodes that serve new connections. A connection whose first packet is lost fails the test."""
        nodes = set()
        for _ in range(count):
            with net.connect(host, address, port, netns) as sock:
                total_retransmissions = struct.unpack_from("I", sock.getsockopt(6, 11, 104), 100)[0]  # TCP_INFO
                self.assertEqual(total_retransmissions, 0, "a connection went to an unreachable node first")
                sock.sendall(b"GET / HTTP/1.0\r\nConnection: close\r\n\r\n")
                nodes.add(re.search(r"Saludos desde (\w+)", sock.makefile().read())[1])
        return nodes

    def served_by_mesh(self, number):
        self.cluster.get_when_up(number, 8080)
        return self.served_by(self.cluster.switch, self.cluster.address(number), 8080, "host")

    def resolve(self, container, name):
        lines = self.cluster.host(1).exec(container, "nslookup", "-type=a", name + ".").lines
        return [line.split()[-1] for line in lines if line.startswith("Address") and "127.0.0.11" not in line]

    def assert_names_skip_node2(self):
        self.serve_everywhere("vip", "--network", "hive")
        self.serve_everywhere("ring", "--network", "hive", "--endpoint-mode", "dnsrr")
        box = self.run_on(1, "box", "--network", "hive")
        host = self.cluster.host(1)
        self.assertEqual(self.served_by(host, self.resolve(box, "vip")[0], 3000, container_namespace(host, box)), {"node1", "node3"})
        self.assertEqual(len(self.resolve(box, "ring")), 2)

    def segment_packets(self):
        """Makes packets cross the switch in their real size instead of as offloaded batches."""
        for host in self.cluster.hosts:
            host.run_in("ip", "link", "set", "eth0", "gso_max_segs", "1").check()


class PathTest(PathHelpers, SwarmCase):
    managers, workers = 1, 2

    def tearDown(self):
        for host in self.cluster.hosts:
            remove_filter(host)
        until(lambda: not problems(self.cluster.host(1)), "all paths work again")

    def test_a_blocked_port_is_reported_and_gets_no_connections(self):
        manager = self.cluster.host(1)
        until(lambda: [(path["Kind"], path["MTU"]) for path in paths(manager).values()] == [("direct", 1500)] * 6, "all paths are measured")
        table = panal(manager, "node", "paths", "node3").check()
        self.assertTable(table, "FROM", "TO", "PATH", "ADDRESS", "RTT", "MTU", "MESSAGE")
        self.assertRegex(table.lines[1], r"^node1 +node3 +direct +10\.77\.0\.3 +[\d.]+ms +1500")
        self.assertEqual((len(table.lines), table.err), (5, ""))
        self.assertFails(panal(manager, "node", "paths", "nobody"), "nobody")

        filter_input(self.cluster.host(2), BLOCK_NODE1)
        for number in (1, 2):
            until(lambda: BLOCKED in warnings(self.cluster.host(number)), f"docker info on node{number} names the pair")
        until(lambda: [path["Message"] for path in paths(manager).values() if path["Kind"] == "none"] == [BLOCKED] * 2, "both nodes report it")
        self.assertNotIn("4789", warnings(self.cluster.host(3)))
        for listing in (self.docker("node", "ls"), panal(manager, "node", "ls")):
            self.assertRegex(listing.check().out, rf"node2 +Ready +Active +[\d.]+ \({BLOCKED}\)")
        self.assertEqual(self.inspect("node1", "node")["Status"], {"State": "ready", "Addr": "10.77.0.1", "Message": BLOCKED})
        self.assertNotIn("(", str([node["Description"]["Engine"]["EngineVersion"] for node in manager.api("GET", "/nodes").json]))
        self.assertIn(BLOCKED, panal(manager, "top").check().out)
        rows = json_lines(panal(self.cluster.host(2), "node", "paths", "--format", "json"))
        self.assertEqual([(row["From"], row["To"], row["Path"]) for row in rows], [("node2", "node1", "none"), ("node2", "node3", "direct")])

        self.docker("network", "create", "-d", "overlay", "hive").check()
        self.serve_everywhere("web", "-p", "8080:3000")
        self.assert_names_skip_node2()
        self.assertEqual(self.served_by_mesh(1), {"node1", "node3"})
        self.assertEqual(self.served_by_mesh(2), {"node2", "node3"})
        remove_filter(self.cluster.host(2))
        until(lambda: "node2" in self.served_by_mesh(1), "node2 gets connections again")


class MtuTest(PathHelpers, OwnClusterCase):
    managers, workers = 1, 1
    images = ("alpine",)

    def start_containers(self, *network_options):
        self.segment_packets()
        self.docker("network", "create", "-d", "overlay", *network_options, "hive").check()
        self.files = self.run_on(2, "files", "--network", "hive", "-p", "8080:80", command=FILE_SERVER)
        self.box = self.run_on(1, "box", "--network", "hive")
        self.cluster.get_when_up(2, 8080, "/big")

    def assert_large_packets_arrive(self):
        first, second = self.cluster.hosts
        client, server = (first, container_namespace(first, self.box)), (second, container_namespace(second, self.files))
        address_of = lambda host, container: host.inspect(container)["NetworkSettings"]["Networks"]["hive"]["IPAddress"]
        self.assertEqual(transfer(self.cluster.switch, self.cluster.address(1), 8080, "host"), (BYTES, BYTES), "through the routing mesh")
        self.assertEqual(transfer(first, address_of(second, self.files), 80, client[1]), (BYTES, BYTES), "over the overlay network")
        for size in (1400, 8000):
            self.assertEqual(send_datagram(client, server, address_of(second, self.files), size), size)
            self.assertEqual(send_datagram(server, client, address_of(first, self.box), size), size)

    def link_mtus(self, number, container):
        return sorted(int(line) for line in self.cluster.host(number).exec(container, "sh", "-c", "cat /sys/class/net/eth*/mtu").check().lines)

    def test_a_path_starts_to_drop_large_packets(self):
        self.start_containers()
        wait_mtu(self.cluster.host(1), "node1", "node2", 1500)
        routes = [host.run_in("ip", "-4", "route", "show", "table", "all").out for host in self.cluster.hosts]
        for host in self.cluster.hosts:
            filter_input(host, DROP_LARGE)
        self.assertEqual(transfer(self.cluster.switch, self.cluster.address(1), 8080, "host"), (BYTES, BYTES), "a transfer that hangs resumes")
        wait_mtu(self.cluster.host(1), "node1", "node2", 1400)
        wait_mtu(self.cluster.host(1), "node2", "node1", 1400)
        self.assert_large_packets_arrive()
        self.assertEqual(self.cluster.containers("files"), [(2, self.files)])
        self.assertEqual([host.run_in("ip", "-4", "route", "show", "table", "all").out for host in self.cluster.hosts], routes)


class LongMtuTest(MtuTest):
    long = True
    test_a_path_starts_to_drop_large_packets = None

    def test_one_direction_is_narrow_and_the_client_gets_no_icmp(self):
        filter_input(self.cluster.host(2), "ip protocol udp meta length > 1300 drop")
        filter_input(self.cluster.switch, "icmp type destination-unreachable drop")
        self.start_containers("--ipv6")
        wait_mtu(self.cluster.host(1), "node1", "node2", 1300)
        wait_mtu(self.cluster.host(1), "node2", "node1", 1300)
        self.assert_large_packets_arrive()
        self.assertIn("mtu 1280", self.routes_of_box())

        for host in self.cluster.hosts:
            host.restart()
        self.assert_large_packets_arrive()
        remove_filter(self.cluster.host(2))
        self.cluster.host(1).restart()
        until(lambda: "mtu" not in self.routes_of_box(), "the limit is lifted")

    def routes_of_box(self):
        host = self.cluster.host(1)
        return host.run_in("nsenter", "--net=" + container_namespace(host, self.box), "ip", "route", "show", "table", "all").check().out

    def test_overlays_follow_the_device(self):
        self.start_containers()
        self.assertIn(1450, self.link_mtus(1, self.box))
        for mtu in (1280, 1500):
            for host in self.cluster.hosts:
                host.run_in("ip", "link", "set", "eth0", "mtu", str(mtu)).check()
            for number, container in ((1, self.box), (2, self.files)):
                until(lambda: mtu - 50 in self.link_mtus(number, container), "the running container follows")
            wait_mtu(self.cluster.host(1), "node1", "node2", mtu)
            self.assert_large_packets_arrive()
            self.assertIn(mtu - 50, self.link_mtus(1, self.run_on(1, f"new{mtu}", "--network", "hive")))

    def test_the_ingress_network_has_an_mtu(self):
        self.docker("network", "rm", "ingress", input="y\n").check()
        self.docker("network", "create", "-d", "overlay", "--ingress", "--opt", MTU_OPTION + "=1400", "narrow").check()
        self.start_containers()
        self.assertEqual(self.link_mtus(2, self.files)[:2], [1350, 1450])
        with net.sniffed(self.cluster.switch, "n2") as frames:
            self.assertEqual(transfer(self.cluster.switch, self.cluster.address(1), 8080, "host"), (BYTES, BYTES))
            sizes = [len(frame) - 14 for frame in frames() if frame[36:38] == struct.pack(">H", 4789) and frame[62:64] == b"\x08\x00"]
        self.assertEqual(max(sizes), 1400)


class UnreachableNodeTest(PathHelpers, OwnClusterCase):
    long = True
    managers, workers = 1, 2

    def setUp(self):
        super().setUp()
        self.docker("swarm", "update", "--dispatcher-heartbeat", "2m").check()  # No node is marked down within a test.

    def test_a_restart_opens_no_window(self):
        self.serve_everywhere("web", "-p", "8080:3000")
        filter_input(self.cluster.host(2), BLOCK_NODE1)
        until(lambda: problems(self.cluster.host(1)) == [BLOCKED], "the pair is reported")
        self.cluster.host(1).restart()
        while problems(self.cluster.host(1)) != [BLOCKED]:
            self.assertLessEqual(self.served_by_mesh(1), {"node1", "node3"})

    def test_a_node_fails_right_after_a_restart_without_a_manager(self):
        self.serve_everywhere("web", "-p", "8080:3000")
        until(lambda: len(self.served_by_mesh(2)) == 3, "node2 uses all tasks")
        self.cluster.host(2).stop()
        self.cluster.cut(1)
        self.cluster.host(2).start()
        until(lambda: "node2 gets no packets on 4789/udp from node1" in warnings(self.cluster.host(2)), "node2 notices")
        self.assertEqual(self.served_by_mesh(2), {"node2", "node3"})

    def test_a_dead_node_gets_no_connection_after_five_seconds(self):
        self.serve_everywhere("web", "-p", "8080:3000")
        until(lambda: len(self.served_by_mesh(1)) == 3, "node1 uses all tasks")
        self.cluster.power_off(3)
        until(lambda: paths(self.cluster.host(1))["node1", "node3"]["Kind"] == "none", "node1 has rerouted")
        end = time.monotonic() + 8
        while time.monotonic() < end:
            self.assertEqual(self.served_by_mesh(1), {"node1", "node2"})

    def test_without_an_ingress_network(self):
        self.docker("network", "rm", "ingress", input="y\n").check()
        self.docker("network", "create", "-d", "overlay", "hive").check()
        filter_input(self.cluster.host(2), BLOCK_NODE1)
        until(lambda: problems(self.cluster.host(1)) == [BLOCKED], "the pair is reported")
        wait_mtu(self.cluster.host(1), "node1", "node3", 1500)
        self.assert_names_skip_node2()
        self.docker("swarm", "leave", node=3).check()
        self.assertNotIn("paths", self.cluster.host(3).run_in("nft", "list", "tables").out)
        self.assertNotIn("4789", self.cluster.host(3).run_in("ss", "-lun").out)


class LabPowerLossTest(PathHelpers, _Case):
    long = True

    def test_a_killed_node_gets_no_connection_after_five_seconds(self):
        host = self.enterContext(test_sites.lab_host())
        run = lambda *words: host.run_in(test_sites.PANAL, "lab", *words).check()
        run("up", "--managers", "1", "--workers", "1")
        run("exec", "node1", "panal", "service", "create", "--name", "web", "--mode", "global", "--hostname", "{{.Node.Hostname}}", "-p", "8080:3000", "saludos:1")
        served = lambda: self.served_by(host, "10.88.0.1", 8080, "panal-lab-switch")
        until(lambda: served() == {"node1", "node2"}, "node1 uses both tasks")
        run("kill", "node2")
        until(lambda: "direct" not in run("exec", "node1", "panal", "node", "paths").out, "node1 notices")
        end = time.monotonic() + 6  # A task that has refused a connection is tried again after five seconds.
        while time.monotonic() < end:
            self.assertEqual(served(), {"node1"})
        run("start", "node2")
        until(lambda: "direct" in run("exec", "node1", "panal", "node", "paths").out, "node2 has its link again")


class ManagerPathTest(OwnClusterCase):
    long = True
    managers, workers = 3, 0
    images = ()

    def test_every_manager_knows_the_problems_after_a_leader_change(self):
        filter_input(self.cluster.host(3), "ip saddr 10.77.0.2 udp dport 4789 drop")
        expected = ["node3 gets no packets on 4789/udp from node2"]
        for host in self.cluster.hosts:
            until(lambda: problems(host) == expected, f"{host.name} knows the problem")
        self.cluster.host(1).stop()
        self.cluster.leader(asked=[2, 3])
        self.cluster.host(1).start()
        until(lambda: expected[0] in warnings(self.cluster.host(1)), "the former leader knows it from the new one")


class ExposureTest(OwnClusterCase):
    long = True
    formed = False

    @classmethod
    def make_cluster(cls):
        return sites.SiteCluster(1, 2, sites={"home": sites.Site()}, places={3: "home"})

    def join(self, number, address):
        return panal(self.cluster.host(number), "swarm", "join", "--token", self.cluster.token("worker"), address).check()

    def test_public_addresses_and_nat_cause_warnings(self):
        manager = self.cluster.host(1)
        self.docker("swarm", "init").check()
        self.assertNotIn("wireguard", warnings(manager))
        joined = self.join(2, self.cluster.address(1))
        self.assertEqual(joined.out, "This node joined a swarm as a worker.\n")
        self.assertRegex(joined.err, r"node1 \(203\.0\.113\.1\), node2 \(203\.0\.113\.2\) have public addresses.*panal swarm update --transport wireguard")
        behind_nat = f"node3 (seen as {self.cluster.public_address(3)}) is behind NAT"
        self.assertIn(behind_nat, self.join(3, self.cluster.address(1)).err)
        self.assertIn(behind_nat, self.docker("info", node=3).err)
        until(lambda: behind_nat in warnings(manager), "the manager knows about the NAT")
        self.assertIn(behind_nat, panal(manager, "node", "paths").check().err)
        until(lambda: "node1 gets no packets on 4789/udp from node3" in problems(manager), "the path through the NAT fails")

    def test_a_vpn_causes_no_warning_and_is_the_only_way_in(self):
        first, second = self.cluster.hosts[:2]
        self.enterContext(vpn(first, second))
        self.docker("swarm", "init", "--advertise-addr", "tun0").check()
        self.assertEqual(self.join(2, "198.51.100.1").err, "")
        wait_mtu(first, "node2", "node1", 1280)
        self.assertNotIn("wireguard", warnings(first) + warnings(second))

        second.run_in("ip", "-batch", "-", input="route add 198.51.100.1 via 203.0.113.1 table 7\nrule add ipproto udp table 7\n").check()
        first.run_in("sh", "-c", "for f in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 > $f; done").check()
        until(lambda: problems(first) == ["node1 gets no packets on 4789/udp from node2"], "VXLAN outside the VPN is dropped")


class WireGuardPathTest(PathHelpers, OwnClusterCase):
    long = True

    @classmethod
    def make_cluster(cls):
        places = {"dsl": sites.Site(mtu=1340), "cafe": sites.Site(random_ports=True)}
        return sites.SiteCluster(1, 2, sites=places, places={2: "dsl", 3: "cafe"}, images=("alpine",), engine_flags=("--swarm-transport", "wireguard"))

    def test_a_narrow_path_and_a_relay(self):
        manager = self.cluster.host(1)
        for pair in (("node1", "node2"), ("node2", "node1"), ("node3", "node2")):
            wait_mtu(manager, *pair, 1280)  # WireGuard over IPv4 takes 60 bytes.
        wait_mtu(manager, "node1", "node3", 1420)
        table = panal(manager, "node", "paths").check()
        self.assertRegex(table.out, rf"node1 +node2 +direct +{self.cluster.public_address(2)}:\d+ +[\d.]+ms +1280")
        self.assertRegex(table.out, r"node3 +node2 +relay via node1 +[\d.]+ms +1280")
        self.assertEqual(table.err, "")

        self.docker("network", "create", "-d", "overlay", "hive").check()
        files = self.run_on(2, "files", "--network", "hive", "-p", "8080:80", command=FILE_SERVER)
        box = self.run_on(3, "box", "--network", "hive")
        client, server = self.cluster.host(3), self.cluster.host(2)
        address = server.inspect(files)["NetworkSettings"]["Networks"]["hive"]["IPAddress"]
        self.assertEqual(client.exec(box, "cat", "/sys/class/net/eth0/mtu").check().line, "1370")
        self.cluster.get_when_up(2, 8080, "/big")
        self.assertEqual(transfer(self.cluster.switch, self.cluster.address(1), 8080, "host"), (BYTES, BYTES))
        self.assertEqual(transfer(client, address, 80, container_namespace(client, box)), (BYTES, BYTES))
        self.assertEqual(send_datagram((client, container_namespace(client, box)), (server, container_namespace(server, files)), address, 1300), 1300)
        self.assertRegex(manager.run_in("nsenter", f"--net={manager.exec_root}/netns/wire", "ip", "route").check().out, r"mtu (lock )?1280")

        manager.run_in("nsenter", f"--net={manager.exec_root}/netns/wire", "nft", "-f", "-",
                       input="table inet test { chain forward { type filter hook forward priority -5; policy drop; }; }").check()
        blocked = "node2 gets no packets on 7946/udp from node3"
        until(lambda: blocked in warnings(server) and blocked in warnings(manager), "the pair is reported")
        self.assertIn(blocked, panal(manager, "doctor").out)
