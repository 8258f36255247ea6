"""A swarm across the internet: NAT, moving nodes and failing paths with the WireGuard transport, always under load.

The tests use the kernel module where it exists, as in test/vm, and wireguard-go otherwise. After each test, the capture of
all segments must contain nothing that a container sent.
"""

import os
import unittest

import lab
import net
from case import _Case
from lab import until
from sites import CLIENT, Site, SiteCluster
from transport import site_load
from transport.site_load import MESH_MARKER, OVERLAY_MARKER, SiteLoad
from transport.test_wireguard_paths import Datagrams

PANAL = os.path.join(lab.BIN, "panal")
MANAGER_NAME = "vps.example.org"  # resolves to the public address of node1
# All sites use the same private range.
SITES = {"home": Site(), "cafe": Site(), "hotel": Site(random_ports=True), "dsl": Site(mtu=1340), "office": Site(udp=False)}
# With this setting, node3 does not compete with node2 for port 7946 of the home's router. See SharedNatTest.
SEPARATE_HOME_PORTS = (("192.168.1.3", 17946),)


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no WireGuard transport")
class InternetCase(_Case):
    """One swarm for the class. Its nodes detect their addresses and use the default heartbeat, as a user's nodes do."""

    deadline = 180
    managers, workers = 1, 0
    places = {}
    transport = "wireguard"
    joins_workers = True

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(SiteCluster(cls.managers, cls.workers, SITES, cls.places, images=["hostname"]))
        cls.capture = cls.enterClassContext(cls.cluster.capture())
        cls.enterClassContext(net.name_server(cls.cluster.switch, {MANAGER_NAME: cls.cluster.public_address(1)}, netns="host", address=CLIENT))
        for host in cls.cluster.hosts:
            with open(host.folder + "/resolv.conf", "a") as file:
                file.write("options timeout:10 attempts:3\n")  # A busy machine must not fail a lookup.
        cls.panal("swarm", "init", "--transport", cls.transport).check()
        for number in cls.cluster.numbers[1:None if cls.joins_workers else cls.managers]:
            cls.join(number).check()
        site_load.deploy(cls.cluster)

    @classmethod
    def join(cls, number):
        token = cls.cluster.token("manager" if number <= cls.managers else "worker")
        return cls.cluster.docker("swarm", "join", "--token", token, f"{MANAGER_NAME}:2377", node=number)

    def tearDown(self):
        if self.transport == "wireguard":
            self.assertEncrypted(self.capture)

    def assertEncrypted(self, capture):
        for marker in (OVERLAY_MARKER, MESH_MARKER):
            self.assertEqual(set(capture.find(marker.encode())), set(), f"packets that contain {marker}")
        self.assertTrue(any(packet.startswith("udp") and packet.endswith(":7946") for packet in capture.find(b"")), "the capture saw the tunnel")

    def load(self, numbers=None):
        return self.enterContext(SiteLoad(self.cluster, numbers or self.cluster.numbers))

    def assertSurvived(self, load):
        """The connections that the load opened at its start still work, and no task was restarted."""
        load.wait_flowing()
        self.assertEqual(load.restarted_tasks(), [])

    @classmethod
    def panal(cls, *arguments, node=1):
        return cls.cluster.host(node).run_in(PANAL, "--host", "unix://" + cls.cluster.host(node).socket, *arguments)

    def path(self, source, target, asked=1):
        """Returns the row of `panal node paths` for the pair, or an empty one."""
        response = self.cluster.host(asked).api("GET", "/panal/paths")
        rows = response.json["Paths"] if response.status == 200 else []
        return next((row for row in rows if (row["From"], row["To"]) == (f"node{source}", f"node{target}")), {})

    def wait_path(self, source, target, asked=1, **expected):
        """Waits until the path has these fields. An Address is compared without its port."""
        def matches():
            row = self.path(source, target, asked)
            row["Address"] = row.get("Address", "").partition(":")[0]
            return all(row.get(key) == value for key, value in expected.items())
        try:
            until(matches, f"the path from node{source} to node{target} has {expected}")
        except AssertionError as error:
            self.fail(f"{error}\n{self.panal('node', 'paths', node=asked)}")

    def wait_pair(self, first, second, **expected):
        self.wait_path(first, second, **expected)
        self.wait_path(second, first, **expected)

    def warnings(self, number):
        return "\n".join(self.cluster.host(number).api("GET", "/info").expect().json["Warnings"] or [])


class LaptopCase(InternetCase):
    """node1 is a public manager, node2 and node3 are at home, and node4 is a laptop."""

    workers = 3
    places = {2: "home", 3: "home", 4: "cafe"}


class PathsTest(LaptopCase):
    def test_nodes_behind_one_nat_use_their_private_addresses(self):
        load = self.load()
        self.wait_path(2, 3, Kind="direct", Address=self.cluster.address(3))
        self.wait_path(3, 2, Kind="direct", Address=self.cluster.address(2))
        self.assertSurvived(load)

    def test_a_direct_path_crosses_two_nats(self):
        load = self.load()
        self.cluster.move(4, "cafe")
        self.cluster.configure("home", fixed_ports=SEPARATE_HOME_PORTS)
        for site in ("cafe", "home"):  # No NAT mapping remains, and no earlier report has these addresses.
            self.cluster.change_public_address(site)
        for number in (2, 3):
            self.wait_path(number, 4, Kind="direct", Address=self.cluster.public_address("cafe"))
            self.wait_path(4, number, Kind="direct", Address=self.cluster.public_address("home"))
        self.addCleanup(self.cluster.heal, 1)
        self.cluster.cut(1)  # Without the relay, only direct paths can carry the traffic.
        load.wait_streams([(2, 4), (4, 2), (3, 4), (4, 3), (2, 3), (3, 2)])
        self.cluster.heal(1)
        self.assertSurvived(load)

    def test_random_ports_keep_nodes_with_the_same_private_address_on_the_relay(self):
        load = self.load()
        self.assertEqual(self.cluster.move(4, "hotel", last_byte=2), self.cluster.address(2))
        self.wait_pair(2, 4, Kind="relay", Relay="node1")
        self.assertSurvived(load)
        self.assertEqual([self.path(2, 4)["Kind"], self.path(4, 2)["Kind"], self.path(4, 1)["Kind"]], ["relay", "relay", "direct"])


class SharedNatTest(LaptopCase):
    """For each destination, a Linux router gives port 7946 to the first node that sends there, and a random port to the next."""

    long = True

    def renew_mappings_in_opposite_order(self):
        """Makes node2 the first at home to send to the manager, and node3 the first to send to the laptop."""
        self.addCleanup(self.cluster.unblock)
        self.cluster.block(2, 4)
        self.cluster.block(3, 1)
        self.cluster.change_public_address("home")
        until(lambda: self.cluster.public_tunnel_port(2, 1) and self.cluster.public_tunnel_port(3, 4), "both nodes have a mapping")
        self.cluster.unblock()
        until(lambda: self.cluster.public_tunnel_port(2, 4), "node2 has sent to the laptop")
        self.wait_path(4, 3, Kind="direct", Address=self.cluster.public_address("home"))

    def test_a_node_whose_public_port_is_taken_uses_the_relay(self):
        load = self.load()
        self.cluster.configure("home", fixed_ports=())
        self.renew_mappings_in_opposite_order()
        # The port at which the manager sees node2 leads from the laptop to node3.
        self.assertEqual([self.cluster.public_tunnel_port(2, 1), self.cluster.public_tunnel_port(3, 4)], [7946, 7946])
        self.wait_pair(2, 4, Kind="relay", Relay="node1")
        self.assertSurvived(load)

    def test_nodes_with_separate_public_ports_both_get_direct_paths(self):
        load = self.load()
        self.cluster.configure("home", fixed_ports=SEPARATE_HOME_PORTS)
        self.renew_mappings_in_opposite_order()
        self.wait_path(4, 2, Kind="direct", Address=self.cluster.public_address("home"))
        self.assertSurvived(load)


class RelayToDirectTest(InternetCase):
    """TCP hides lost packets, so this test also counts datagrams."""

    long = True
    workers = 2
    places = {2: "home", 3: "cafe"}

    def test_the_search_for_a_direct_path_does_not_disturb_relayed_traffic(self):
        load = self.load()
        self.cluster.block(2, 3)
        self.wait_pair(2, 3, Kind="relay")
        load.wait_streams()
        flows = [self.enterContext(Datagrams(self.cluster, *pair)) for pair in ((2, 3), (3, 2))]
        self.assertEqual([flow.lost_after(60) for flow in flows], [[], []])
        self.cluster.unblock()
        self.wait_pair(2, 3, Kind="direct")
        for flow in flows:
            # WireGuard drops what arrives between the switches of the two ends. A lag of one second would lose 20 datagrams.
            self.assertLess(len(flow.lost_after(20)), 20)
        self.assertSurvived(load)


class BlockedPairTest(InternetCase):
    workers = 2
    places = {2: "home", 3: "home"}

    def test_nodes_without_any_path_report_it_and_avoid_each_other(self):
        load = self.load()
        self.cluster.block(2, 3)
        self.wait_pair(2, 3, Kind="relay")
        self.assertSurvived(load)

        relay = self.cluster.host(1)
        stop_forwarding = "add table inet test; add chain inet test forward { type filter hook forward priority 0; policy drop; }"
        relay.run_in("nsenter", f"--net={relay.exec_root}/netns/wire", "nft", stop_forwarding).check()
        self.wait_pair(2, 3, Kind="none")
        for number, other in ((2, 3), (3, 2)):
            until(lambda: f"node{other}" in self.warnings(number), f"docker info on node{number} names node{other}")
        load.wait_mesh({1: [1, 2, 3], 2: [1, 2], 3: [1, 3]})
        self.assertLessEqual(set(load.next_mesh_results(2, 25)), {1, 2})
        self.assertLessEqual(set(load.next_mesh_results(3, 25)), {1, 3})

        self.cluster.unblock()
        self.wait_pair(2, 3, Kind="direct")
        self.assertSurvived(load)
        until(lambda: "node3" not in self.warnings(2), "the warning is gone")


class RoamingTest(LaptopCase):
    def test_a_laptop_changes_networks(self):
        load = self.load()
        for place in ("home", "cafe"):
            self.cluster.move(4, place)
            self.wait_path(1, 4, Kind="direct", Address=self.cluster.public_address(place))
            self.assertSurvived(load)

    def test_the_public_address_of_a_home_changes(self):
        self.cluster.change_public_address("home")  # No container sends anything yet, so only keepalives can reveal it.
        for number in (2, 3):
            self.wait_path(1, number, Kind="direct", Address=self.cluster.public_address("home"))
        load = self.load()
        self.cluster.change_public_address("home")
        self.assertSurvived(load)

    def test_transfers_resume_on_a_path_that_drops_large_packets(self):
        load = self.load()
        self.addCleanup(self.cluster.move, 4, "cafe")
        self.cluster.move(4, "dsl")
        self.wait_pair(1, 4, MTU=1280)  # WireGuard adds 60 bytes, and VXLAN 50.
        self.assertSurvived(load)
        self.assertEqual([load.streams[pair].path_mtu() for pair in ((1, 4), (4, 1))], [1230, 1230])


class RestartTest(InternetCase):
    workers = 2
    places = {2: "home", 3: "hotel"}

    def test_relayed_traffic_continues_while_no_daemon_runs(self):
        self.cluster.move(3, "hotel")
        load = self.load()
        self.wait_pair(2, 3, Kind="relay")
        self.cluster.host(1).stop()
        self.cluster.host(2).stop()
        self.cluster.host(3).kill9()
        try:
            load.wait_flowing()
        finally:
            for host in self.cluster.hosts:
                host.start()
        self.cluster.wait_manager(1)
        self.cluster.wait_nodes(3)
        self.assertSurvived(load)

    def test_a_laptop_boots_at_another_site(self):
        load = self.load()
        load.remove(3)
        self.cluster.power_off(3)
        self.cluster.move(3, "cafe")
        self.cluster.power_on(3)
        self.wait_path(1, 3, Kind="direct", Address=self.cluster.public_address("cafe"))
        self.load()
        load.wait_streams()

    def test_all_nodes_reboot(self):
        for number in self.cluster.numbers:
            self.cluster.power_off(number)
        self.cluster.change_public_address("home")
        for number in reversed(self.cluster.numbers):
            self.cluster.power_on(number)
        self.cluster.wait_manager(1)
        self.load()


class RelayTest(InternetCase):
    managers, workers = 3, 2
    places = {4: "home", 5: "hotel"}

    def test_another_manager_replaces_a_failed_relay(self):
        load = self.load()
        self.wait_pair(4, 5, Kind="relay")
        relay = int(self.path(4, 5)["Relay"].removeprefix("node"))
        survivors = [number for number in (1, 2, 3) if number != relay]
        for number in survivors:
            self.wait_pair(number, 4, Kind="direct")
        load.remove(relay)
        self.addCleanup(self.cluster.power_on, relay)
        self.cluster.power_off(relay)
        load.wait_streams([(number, 4) for number in survivors])
        until(lambda: self.path(4, 5, asked=survivors[0]).get("Relay") in [f"node{number}" for number in survivors], "another manager relays")
        self.assertSurvived(load)


class SleepingManagersTest(InternetCase):
    """node1 is a Pi with a public address, and the other managers are laptops."""

    managers = 3
    places = {2: "home", 3: "home"}

    def test_two_of_three_managers_sleep_and_wake_elsewhere(self):
        load = self.load()
        for number in (2, 3):
            self.cluster.cut(number)
        load.wait_mesh({1: [1]})
        until(lambda: self.cluster.docker("node", "ls").code != 0, "the swarm has no quorum")
        self.assertFails(self.cluster.docker("config", "create", "asleep", "-", input="x"), "leader")
        self.cluster.move(2, "cafe")
        self.cluster.move(3, "hotel")
        self.cluster.wait_manager(1)
        self.cluster.wait_nodes(3)
        until(lambda: self.cluster.docker("config", "create", "awake", "-", input="x").code == 0, "the swarm accepts changes")
        load.wait_streams()

    def test_promoting_a_node_with_a_battery_warns(self):
        laptop = self.cluster.host(3)
        self.cluster.docker("node", "demote", "node3").check()
        until(lambda: self.cluster.nodes()["node3"]["ManagerStatus"] == "", "node3 is a worker")
        self.cluster.docker("node", "update", "--label-add", "panal.publish=yes", "node3").check()
        load = self.load()
        laptop.run_in("sh", "-ec", "cd /sys/class; mount -t tmpfs supplies power_supply; mkdir power_supply/BAT0; echo Battery > power_supply/BAT0/type").check()
        laptop.restart()
        until(lambda: self.cluster.host(1).inspect("node3", "node")["Description"].get("HasBattery"), "node3 reports its battery")
        self.assertIn("node3 has a battery", self.panal("node", "promote", "node3").check().err)
        until(lambda: self.cluster.nodes()["node3"]["ManagerStatus"] == "Reachable", "node3 is a manager")
        self.assertIn("node3 has a battery", self.warnings(1))
        self.assertSurvived(load)


class ManagerBehindNatTest(InternetCase):
    """The only manager is at home, and node2 joins through the public address of its router."""

    workers = 2
    places = {1: "home", 2: "cafe", 3: "office"}
    joins_workers = False
    JOIN_PORT, TUNNEL_PORT = ("tcp", 2377, "192.168.1.1"), ("udp", 7946, "192.168.1.1")

    def setUp(self):
        self.cluster.configure("home", forwards=(self.JOIN_PORT, self.TUNNEL_PORT))
        if "node2" not in self.cluster.nodes():
            self.join(2).check()

    def test_a_join_fails_where_udp_is_blocked(self):
        load = self.load([1, 2])
        self.assertFails(self.join(3), "no response from", "on 7946/udp")
        self.assertEqual(self.cluster.host(3).api("GET", "/info").json["Swarm"]["LocalNodeState"], "inactive")
        until(lambda: "node3" not in self.cluster.nodes(), "the swarm has no trace of node3")
        self.assertEqual(self.cluster.host(3).containers(), [])
        self.assertSurvived(load)

    def test_a_node_is_down_until_the_port_is_forwarded(self):
        load = self.load([1, 2])
        self.cluster.configure("home", forwards=(self.JOIN_PORT,))
        self.cluster.move(2, "hotel")
        until(lambda: self.cluster.nodes()["node2"]["Status"] == "Down", "node2 is down")
        self.assertRegex(self.cluster.host(1).inspect("node2", "node")["Status"]["Message"], "forward 7946/udp")
        until(lambda: "forward 7946/udp" in self.cluster.docker("info", node=2).out, "docker info on node2 names the remedy")
        load.wait_mesh({1: [1]})

        self.cluster.configure("home", forwards=(self.JOIN_PORT, self.TUNNEL_PORT))
        self.cluster.wait_nodes(2)
        self.cluster.wait_tasks("web", 2)
        self.load([1, 2])


class PlainTransportTest(InternetCase):
    workers = 1
    transport = "plain"

    def test_the_capture_finds_the_markers_until_the_swarm_switches(self):
        load = self.load()
        for marker in (OVERLAY_MARKER, MESH_MARKER):
            self.assertTrue(any(packet.endswith(":4789") for packet in self.capture.find(marker.encode())), marker)
        self.panal("swarm", "update", "--transport", "wireguard").check()
        with self.cluster.capture() as capture:
            self.assertSurvived(load)
        self.assertEncrypted(capture)
