"""`panal lab site` and `panal lab move`. Each lab runs inside a test host, which contains whatever a failure leaves."""

import json
import os
import socket
import unittest

import lab
import net
from case import _Case
from lab import until

PANAL = os.path.join(lab.BIN, "panal")
STATE = "/var/lib/panal-lab"


def lab_host():
    os.makedirs(STATE, exist_ok=True)
    return lab.Host(private=[STATE])


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no lab")
class LabSitesTest(_Case):
    @classmethod
    def setUpClass(cls):
        cls.host = cls.enterClassContext(lab_host())
        cls.lab("up", "--managers", "1", "--workers", "1").check()

    @classmethod
    def lab(cls, *arguments):
        return cls.host.run_in(PANAL, "lab", *arguments)

    def add_site(self, name, *options):
        """Adds a site and moves node2 there, for the duration of the test."""
        self.lab("site", "add", name, *options).check()
        self.addCleanup(lambda: self.lab("site", "rm", name).check())
        self.addCleanup(lambda: self.lab("move", "node2", "lan").check())
        self.lab("move", "node2", name).check()

    def pings(self, source, address, packet_bytes=100):
        return self.lab("exec", source, "busybox", "ping", "-c1", "-W1", "-s", str(packet_bytes - 28), address).code == 0

    def observed_source(self, port):
        """Sends a datagram from port 5000 of node2 to the switch, and returns its source there, or None if it is lost."""
        with net.make_socket(self.host, socket.SOCK_DGRAM, "panal-lab-switch") as receiver, net.make_socket(self.host, socket.SOCK_DGRAM, "panal-lab-node2") as sender:
            receiver.bind(("", port))
            receiver.settimeout(1)
            sender.bind(("", 5000))
            sender.sendto(b"x", ("203.0.113.254", port))
            try:
                return receiver.recvfrom(1)[1]
            except TimeoutError:
                return None

    def test_a_plain_nat_keeps_ports_and_hides_its_nodes(self):
        self.add_site("home")
        self.assertEqual([line.split() for line in self.lab("site", "ls").check().lines[1:]], [
            ["lan", "10.88.0.0/24", "none", "-", "1500", "-", "node1"],
            ["public", "203.0.113.0/24", "none", "-", "1500", "-", "-"],
            ["home", "192.168.1.0/24", "plain", "203.0.113.101", "1500", "-", "node2"]])
        self.assertRegex(self.lab("ls").out, r"node2 +worker +192\.168\.1\.2 .* home\n")
        self.assertEqual({self.observed_source(port) for port in (6001, 6002)}, {("203.0.113.101", 5000)})
        self.assertTrue(self.pings("node2", "10.88.0.1"))
        self.assertTrue(self.pings("home", "192.168.1.2"))
        self.assertFalse(self.pings("node1", "192.168.1.2"))
        self.assertFails(self.lab("site", "rm", "home"), "site home is in use by node2")

    def test_a_random_nat_changes_ports(self):
        self.add_site("hotel", "--nat", "random")
        self.assertGreater(len({self.observed_source(port) for port in (6001, 6002, 6003)}), 1)

    def test_a_site_without_udp(self):
        self.add_site("office", "--no-udp")
        self.assertTrue(self.pings("node2", "203.0.113.254"))
        self.assertIsNone(self.observed_source(6001))

    def test_a_small_mtu_is_reported_to_the_sender(self):
        self.add_site("dsl", "--mtu", "1340")
        until(lambda: self.pings("node2", "10.88.0.1", 1500), "a large packet arrives in fragments")
        with net.make_socket(self.host, socket.SOCK_DGRAM, "panal-lab-node2") as sock:
            sock.connect(("203.0.113.254", 6001))
            sock.send(bytes(1400))  # UDP sets the flag "don't fragment".
        until(lambda: "mtu 1340" in self.lab("exec", "node2", "ip", "route", "get", "203.0.113.254").out, "node2 learns the MTU")

    def test_a_site_without_fragments_drops_large_packets(self):
        self.add_site("vpn", "--mtu", "1340", "--no-fragments")
        self.assertEqual([self.pings("node2", "10.88.0.1", size) for size in (1340, 1341, 3000)], [True, False, False])

    def test_a_site_survives_a_power_cycle_and_a_cut(self):
        self.lab("kill", "node2").check()
        self.assertFalse(self.pings("node1", "10.88.0.2"))
        self.add_site("cabin")
        self.assertFalse(self.pings("cabin", "192.168.1.2"), "a move leaves the node powered off")
        self.lab("heal", "node2").check()
        self.assertFalse(self.pings("cabin", "192.168.1.2"), "heal leaves the node powered off")
        self.lab("start", "node2").check()
        until(lambda: self.pings("cabin", "192.168.1.2"), "node2 is reachable at its new site")
        self.lab("cut", "node2").check()
        self.lab("move", "node2", "public").check()
        self.assertFalse(self.pings("node1", "203.0.113.2"))
        self.lab("heal", "node2").check()
        until(lambda: self.pings("node1", "203.0.113.2"), "node2 is reachable at its public address")

    def test_a_node_is_added_at_a_site(self):
        self.add_site("attic")
        self.assertEqual(self.lab("add", "--alone", "--site", "attic").check().line, "node3")
        self.addCleanup(lambda: self.lab("rm", "node3").check())
        self.assertTrue(self.pings("node3", "192.168.1.2"))

    def test_the_state_of_an_earlier_release_opens(self):
        path = f"{self.host.folder}/private{STATE}/lab/lab.json"
        with open(path) as file:
            nodes = [{key: value for key, value in node.items() if key != "Site"} for node in json.load(file)]
        with open(path, "w") as file:
            json.dump(nodes, file)
        self.lab("exec", "node1", "ip", "route", "del", "203.0.113.0/24").check()
        self.assertRegex(self.lab("ls").check().out, r"SOCKET\n.* 10\.88\.0\.1 .*\n.* 10\.88\.0\.2 ")
        self.add_site("home")
        self.assertTrue(self.pings("node2", "10.88.0.1"))

    def test_invalid_arguments(self):
        for arguments, message in (
                ("site add public", "site public already exists"), ("site add node7", "reserved"), ("site add 7", "reserved"),
                ("site add switch", "reserved"), ("site add a/b", "invalid site name"), ("site add a --nat full", 'must be "plain" or "random"'),
                ("site add a --mtu 100", "must be from 576 to 1500"), ("site rm lan", "built in"), ("site rm a", "no such site: a"),
                ("move node2 a", "no such site: a"), ("move node9 lan", "no such node: node9"), ("add --site a", "no such site: a"),
                ("--name b up --site home", "must be SITE=NODE"), ("--name b up --site home=node9", "no such node: node9"),
                ("--name b up --site a=2 --site b=node2", "more than once"),
                ("--name b up --managers 1 --workers 1 --site home=node1", "behind the NAT of the site home")):
            with self.subTest(arguments):
                self.assertFails(self.lab(*arguments.split()), message)
        for arguments in ("site", "site add", "site rm", "move node2"):
            self.assertCode(self.lab(*arguments.split()), 125)
        self.assertEqual(self.host.run_in("ls", "-A", STATE).check().lines, [".lab", "lab"])

    def test_completion(self):
        def complete(*words):
            return self.host.run_in(PANAL, "__complete", "lab", *words).lines

        self.assertEqual(complete("si"), ["site"])
        self.assertEqual(complete("site", ""), ["add", "ls", "rm"])
        self.assertEqual(complete("site", "add", "a", "--no"), ["--no-fragments", "--no-udp"])
        self.assertEqual(complete("move", "node2", ""), ["lan", "public"])
