"""The WireGuard transport as a swarm setting: keys, joins, role changes, recovery, and switching a running swarm.

test_internet.py covers the paths between sites.
"""

import json
import os
import shutil
import unittest
from concurrent.futures import ThreadPoolExecutor

import lab
from case import _Case
from lab import until
from sites import Site, SiteCluster
from transport import site_load
from transport.site_load import MESH_MARKER, OVERLAY_MARKER, SiteLoad

PANAL = os.path.join(lab.BIN, "panal")
SITES = {"home": Site(), "cafe": Site()}


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no WireGuard transport")
class TransportCase(_Case):
    deadline = 180
    managers, workers = 1, 2
    places = {}
    transport = "wireguard"

    @classmethod
    def form(cls, enter):
        """Creates the swarm with the daemon setting, as a user of the stock client does."""
        cls.cluster = enter(SiteCluster(cls.managers, cls.workers, SITES, cls.places, images=["hostname"],
                                        engine_flags=["--swarm-transport", cls.transport]))
        cls.cluster.form_swarm()
        site_load.deploy(cls.cluster)

    def panal(self, *arguments, node=1, **options):
        host = self.cluster.host(node)
        return host.run_in(PANAL, "--host", "unix://" + host.socket, *arguments, **options)

    def switch(self, transport, node=1):
        return self.panal("swarm", "update", "--transport", transport, node=node)

    def info(self, number):
        return self.cluster.host(number).api("GET", "/info").expect().json["Swarm"]

    def load(self, numbers=None):
        return self.enterContext(SiteLoad(self.cluster, numbers or self.cluster.numbers))

    def assertSurvived(self, load):
        load.wait_flowing()
        self.assertEqual(load.restarted_tasks(), [])

    def assertEncrypted(self, load):
        with self.cluster.capture() as capture:
            self.assertSurvived(load)
        self.assertEqual(capture.find(OVERLAY_MARKER.encode()) + capture.find(MESH_MARKER.encode()), [])
        self.assertTrue(any(packet.endswith(":7946") for packet in capture.find(b"")), "the capture saw the tunnel")

    def swarm_file(self, number, name):
        return os.path.join(self.cluster.host(number).data_root, "swarm", name)

    def known_keys(self, number):
        """Returns the keys that the node has saved, as {host name: (key, next key)}."""
        with open(self.swarm_file(number, "tables.json")) as file:
            nodes = json.load(file)["MeshNodes"]
        return {node.get("Hostname"): (node.get("Transport", {}).get("PublicKey"), node.get("Transport", {}).get("NextPublicKey")) for node in nodes}

    def wait_new_keys(self, before, numbers, asked=1):
        def are_new():
            keys = self.known_keys(asked)
            return all(keys[f"node{n}"][0] != before[f"node{n}"][0] and not keys[f"node{n}"][1] for n in numbers)
        until(are_new, f"the nodes {list(numbers)} use new keys", 90)

    def has_tunnel(self, number):
        """The tunnel's socket stays in the host's namespace. Without it, the port is free or belongs to the daemon."""
        sockets = self.cluster.host(number).run_in("ss", "-Hlunp", "sport = :7946").check().out
        return any('"panald"' not in line for line in sockets.splitlines())

    def hide_wireguard_go(self, number):
        if os.path.exists("/sys/module/wireguard"):
            self.skipTest("the kernel has WireGuard")
        self.cluster.host(number).run_in("mount", "--bind", "/dev/null", shutil.which("wireguard-go")).check()

    def restore_wireguard_go(self, number):
        self.cluster.host(number).run_in("umount", shutil.which("wireguard-go")).check()

    def join(self, number, role="worker", through=1):
        return self.cluster.docker("swarm", "join", "--token", self.cluster.token(role, through), f"{self.cluster.address(through)}:2377", node=number)

    def leave(self, number):
        self.cluster.docker("swarm", "leave", node=number).check()
        self.wait_status(number, "Down")
        self.cluster.docker("node", "rm", f"node{number}").check()

    def wait_status(self, number, status, asked=1):
        until(lambda: self.cluster.nodes(asked)[f"node{number}"]["Status"] == status, f"node{number} is {status}", 60)


class SharedSwarmCase(TransportCase):
    @classmethod
    def setUpClass(cls):
        cls.form(cls.enterClassContext)


class OwnSwarmCase(TransportCase):
    long = True

    def setUp(self):
        self.form(self.enterContext)


class WireGuardSwarmTest(SharedSwarmCase):
    workers = 1
    places = {2: "home"}

    def test_clients_show_the_transport_and_outer_addresses(self):
        for number in self.cluster.numbers:
            self.assertIn("Swarm Transport: wireguard", self.cluster.docker("info", node=number).check().out)
            self.assertIn("  Transport: wireguard\n", self.panal("info", node=number).check().out)
            node = self.cluster.host(1).inspect(f"node{number}", "node")
            self.assertEqual(node["Status"]["Addr"], self.cluster.address(number))
        manager = f"{self.cluster.address(1)}:2377"
        self.assertEqual(self.cluster.host(1).inspect("node1", "node")["ManagerStatus"]["Addr"], manager)
        self.assertIn(manager, self.cluster.docker("swarm", "join-token", "worker").check().out)
        self.assertEqual(self.info(1)["TransportStatus"], {"Phase": "wireguard", "Relay": self.info(1)["NodeID"]})

    def test_other_updates_keep_the_transport(self):
        self.cluster.docker("swarm", "update", "--task-history-limit", "3").check()
        self.panal("swarm", "join-token", "--rotate", "worker").check()
        self.switch("wireguard").check()
        self.assertFails(self.switch("ipsec"), 'invalid transport "ipsec": it must be plain or wireguard')
        self.assertFails(self.panal("swarm", "init", "--force-new-cluster", "--transport", "plain"), "keeps the swarm's transport")
        self.assertEqual(self.cluster.host(1).api("GET", "/swarm").expect().json["Spec"]["Transport"], "wireguard")

    def test_requests_between_nodes_stay_in_the_tunnel(self):
        with self.cluster.capture() as capture:
            self.cluster.docker("logs", "web.node2").check()
            self.cluster.docker("service", "logs", "web").check()
            report = self.panal("doctor")
        self.assertNotIn("not reachable", report.out)
        self.assertNotIn("does not respond to this manager", report.out)
        ports = {packet.rpartition(":")[2] for packet in capture.find(b"") if packet.startswith("tcp")}
        self.assertNotIn("7946", ports)

    def test_a_new_certificate_brings_a_new_key_without_losing_paths(self):
        load = self.load()
        before = self.known_keys(1)
        self.cluster.docker("swarm", "ca", "--rotate", "--detach").check()
        self.wait_new_keys(before, self.cluster.numbers)
        self.assertEncrypted(load)
        with open(self.swarm_file(2, "tunnel.key")) as file:
            self.assertTrue(file.read().startswith("-----BEGIN SEALED PRIVATE KEY-----"))


class SwitchTest(SharedSwarmCase):
    workers = 1
    transport = "plain"

    def test_connections_survive_a_switch_in_both_directions(self):
        load = self.load()
        self.switch("wireguard").check()
        self.assertEncrypted(load)
        self.assertEqual([self.info(number)["Transport"] for number in self.cluster.numbers], ["wireguard"] * 2)

        self.switch("plain").check()
        self.assertSurvived(load)
        for number in self.cluster.numbers:
            until(lambda n=number: not self.has_tunnel(n) and not os.path.exists(self.swarm_file(n, "tunnel.key")), f"node{number} has no tunnel")

    def test_a_node_without_wireguard_fails_the_switch(self):
        self.hide_wireguard_go(2)
        self.addCleanup(self.restore_wireguard_go, 2)
        self.assertFails(self.switch("wireguard"), "node2 cannot use WireGuard", "install the package wireguard-go")
        self.assertEqual(self.info(1)["Transport"], "plain")
        until(lambda: not self.has_tunnel(1), "node1 has no tunnel")


class VpnTest(TransportCase):
    def test_wireguard_on_top_of_a_vpn_gets_a_note(self):
        self.cluster = self.enterContext(SiteCluster(1, 0))
        commands = "tuntap add tailscale0 mode tun\naddr add 100.64.0.1/32 dev tailscale0\nlink set tailscale0 up\n"
        self.cluster.host(1).run_in("ip", "-batch", "-", input=commands).check()
        result = self.panal("swarm", "init", "--transport", "wireguard", "--advertise-addr", "100.64.0.1").check()
        self.assertIn("VPN device tailscale0, so its traffic is encrypted twice", result.err)


class MembershipTest(OwnSwarmCase):
    places = {2: "home", 3: "cafe"}

    def test_leaving_and_joining_again(self):
        self.assertTrue(self.has_tunnel(3))
        self.leave(3)
        self.assertFalse(self.has_tunnel(3))
        until(lambda: "node3" not in self.known_keys(2), "node2 has forgotten node3")

        self.hide_wireguard_go(3)
        self.assertFails(self.join(3), "install the package wireguard-go")
        self.restore_wireguard_go(3)
        self.assertEqual(self.info(3)["LocalNodeState"], "inactive")
        self.assertEqual(len(self.cluster.host(1).api("GET", "/nodes").expect().json), 2)

        self.join(3).check()
        self.cluster.wait_tasks("web", 3)
        self.assertEncrypted(self.load())

    def test_a_removed_node_is_cut_off(self):
        self.cluster.docker("node", "rm", "--force", "node3").check()
        until(lambda: "is not part of this swarm" in self.info(3)["Error"], "node3 knows that it has been removed", 60)
        self.assertEncrypted(self.load([1, 2]))

    def test_promotion_and_demotion_behind_nat(self):
        load = self.load()
        self.cluster.docker("node", "promote", "node2", "node3").check()
        for number in (2, 3):
            until(lambda n=number: self.cluster.nodes()[f"node{n}"]["ManagerStatus"] == "Reachable", f"node{number} is a manager")
            self.cluster.wait_manager(number)
        self.cluster.docker("config", "create", "written", "-", input="through a follower", node=3).check()
        self.cluster.docker("node", "demote", "node2", "node3").check()
        until(lambda: not any(self.info(number)["ControlAvailable"] for number in (2, 3)), "both are workers")
        self.assertEncrypted(load)

    def test_a_node_returns_after_the_keys_have_changed(self):
        before = self.known_keys(1)
        self.cluster.power_off(3)
        self.cluster.docker("swarm", "update", "--autolock").check()  # A manager then renews its certificate.
        self.wait_new_keys(before, [1])
        self.cluster.power_on(3)
        self.wait_status(3, "Ready")
        self.cluster.wait_tasks("web", 3)
        self.assertEncrypted(self.load())

    def test_autolock(self):
        before = self.known_keys(1)
        self.cluster.docker("swarm", "update", "--autolock").check()
        self.wait_new_keys(before, [1])
        key = self.cluster.docker("swarm", "unlock-key", "--rotate", "-q").check().out
        load = self.load()
        self.cluster.host(1).restart()
        self.assertEqual(self.info(1)["LocalNodeState"], "locked")
        load.wait_streams()  # The device keeps working, although the daemon cannot read its key.

        self.cluster.power_off(1)
        self.cluster.power_on(1)
        self.assertFalse(self.has_tunnel(1))
        self.cluster.docker("swarm", "unlock", input=key).check()
        self.cluster.wait_manager(1)
        self.cluster.wait_tasks("web", 3)
        self.assertEncrypted(self.load())

    def test_a_backup_is_restored_at_the_same_address(self):
        file = os.path.join(self.cluster.host(1).scratch, "swarm.backup")
        self.panal("swarm", "backup", file).check()
        self.cluster.docker("swarm", "leave", "--force").check()
        self.panal("swarm", "restore", "--advertise-addr", self.cluster.address(1), file).check()
        self.assertEqual(self.info(1)["Transport"], "wireguard")
        for number in (2, 3):
            until(lambda n=number: [row["NodeID"] for row in self.info(n)["RemoteManagers"]] == [self.info(1)["NodeID"]], f"node{number} is back", 60)
        self.assertEncrypted(self.load())


class ManagersTest(OwnSwarmCase):
    managers, workers = 3, 1
    places = {4: "home"}

    def test_force_new_cluster(self):
        self.cluster.power_off(1)
        self.cluster.power_off(2)
        self.cluster.docker("swarm", "init", "--force-new-cluster", node=3).check()
        until(lambda: self.info(4).get("TransportStatus", {}).get("Relay") == self.info(3)["NodeID"], "node3 is the relay of node4", 60)
        self.wait_status(1, "Down", asked=3)
        self.assertEncrypted(self.load([3, 4]))

    def test_managers_with_outdated_keys_elect_a_leader(self):
        before = self.known_keys(1)
        self.cluster.power_off(3)
        self.cluster.docker("swarm", "update", "--autolock").check()
        self.wait_new_keys(before, [1, 2])
        self.cluster.power_off(1)
        self.cluster.power_on(3)
        self.cluster.wait_manager(3)
        self.cluster.docker("config", "create", "written", "-", input="with a quorum of two", node=3).check()


class SwitchFailuresTest(OwnSwarmCase):
    managers, workers = 3, 1
    transport = "plain"

    def test_a_pair_without_a_path_fails_the_switch(self):
        load = self.load()
        for manager in (1, 2, 3):
            self.cluster.block(manager, 4, "udp dport 7946")
        self.assertFails(self.switch("wireguard"), "has no path to", "node4", "on 7946/udp")
        self.assertSurvived(load)

        self.cluster.unblock()
        self.switch("wireguard").check()
        self.cluster.move(4, "home")
        self.assertFails(self.switch("plain"), "has no path to", "node4", "without NAT")
        self.assertEncrypted(load)

    def test_a_blocked_vxlan_port_fails_the_switch_to_plain(self):
        self.switch("wireguard").check()
        self.cluster.block(3, 4, "udp dport 4789")
        self.assertFails(self.switch("plain"), "has no path to", "node3", "node4", "4789/udp")
        self.assertEqual(self.info(1)["Transport"], "wireguard")

        self.cluster.unblock()
        self.switch("plain").check()
        self.assertSurvived(self.load())

    def test_a_node_that_is_off_catches_up(self):
        for transport in ("wireguard", "plain"):
            self.cluster.power_off(4)
            result = self.switch(transport).check()
            self.assertEqual("node4 was down during the switch" in result.err, transport == "wireguard")
            self.cluster.power_on(4)
            self.wait_status(4, "Ready")
            self.assertEqual(self.info(4)["Transport"], transport)
            self.cluster.wait_tasks("web", 4)
            with SiteLoad(self.cluster, self.cluster.numbers) as load:
                (self.assertEncrypted if transport == "wireguard" else self.assertSurvived)(load)

    def test_the_leader_fails_during_the_switch(self):
        load = self.load()
        load.remove(1)
        self.cluster.host(4).stop()  # The first phase waits for it.
        with ThreadPoolExecutor(1) as pool:
            switch = pool.submit(self.switch, "wireguard", node=2)
            until(lambda: self.info(2).get("TransportStatus", {}).get("Phase") == "opening-tunnel", "the switch has begun")
            self.cluster.power_off(1)
            self.cluster.host(4).start()
            switch.result().check()
        self.assertEncrypted(load)
