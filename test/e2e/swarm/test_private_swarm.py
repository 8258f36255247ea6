"""A private swarm has one node, and no port that other hosts can reach until the user adds another."""

import json
import os
import re
import unittest

import lab
import net
from case import OwnClusterCase, _Case
from lab import until
from networking import firewalls
from panal_cli import panal
from proxy_client import Client
from recovery.base import RecoveryCase

PRIVATE_ADDRESS = "127.0.23.77"
SWARM_SOCKETS = {"tcp/2377", "tcp/7946", "udp/7946", "udp/4789"}


def exposed_sockets(host: lab.Host) -> set[str]:
    """Returns the protocols and ports of the host's sockets that are not bound to a loopback address."""
    rows = [line.split() for line in host.run_in("ss", "-Hlntu").check().lines]
    return {f"{row[0]}/{row[4].rpartition(':')[2]}" for row in rows if not row[4].startswith(("127.", "[::1]"))}


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no private swarms")
class PrivateSwarmTest(OwnClusterCase):
    managers, workers = 1, 1
    formed = False

    def check_is_private(self) -> None:
        self.cluster.wait_nodes(1)
        self.cluster.get_when_up(1, 8080)
        self.assertEqual(exposed_sockets(self.cluster.host(1)) - {"tcp/8080"}, set())
        self.assertTrue(self.cluster.is_refused(1, 2377) and self.cluster.is_refused(1, 7946))

    def check_reaches(self, client: str, service: str) -> None:
        until(lambda: self.cluster.exec(client, "timeout", "5", "wget", "-qO-", f"http://{service}:3000").code == 0, f"{client} reaches {service}")

    def test_it_stays_closed_until_a_node_is_added(self) -> None:
        first, second = self.cluster.hosts
        first.run_in("ip", "addr", "add", "10.78.0.1/24", "dev", "eth0").check()
        self.assertIn("This swarm is private", panal(first, "swarm", "init", "--advertise-addr", PRIVATE_ADDRESS).check().out)
        self.docker("network", "create", "-d", "overlay", "app").check()
        self.create("web", "--network", "app", "-p", "8080:3000")
        self.create("near", "--network", "app", "--init", image="alpine", command=("sleep", "900"))
        self.check_is_private()
        first.restart()
        self.check_is_private()
        self.cluster.power_off(1)
        self.cluster.power_on(1)
        self.cluster.switch.run_in("ip", "neigh", "flush", "all").check()  # The host has a new MAC address.
        self.check_is_private()
        until(lambda: self.cluster.containers("near"), "the client runs")
        self.check_reaches("near", "web")
        problems = json.loads(panal(first, "doctor", "--format", "json").out)["Problems"]
        self.assertEqual([problem for problem in problems if problem["Kind"] != "dns"], [])  # The test LAN has no name server.

        # None of these may open it.
        self.assertIn("PRIVATE-SWARM", self.docker("swarm", "join-token", "worker").check().out)
        self.assertIn("This swarm is private", panal(first, "swarm", "join-token", "--rotate", "worker").check().out)
        self.assertFails(panal(first, "swarm", "update", "--transport", "wireguard"), "a private swarm cannot use WireGuard")
        first.run_in("ip", "addr", "add", "10.78.0.1/24", "dev", "eth0").check()
        self.assertFails(panal(first, "swarm", "join-token", "worker"), "multiple addresses", "swarm update --advertise-addr")
        self.check_is_private()

        containers = self.cluster.containers("web") + self.cluster.containers("near")
        first.run_in("ip", "addr", "del", "10.78.0.1/24", "dev", "eth0").check()
        command = panal(first, "swarm", "join-token", "manager").check().out.split("panal ")[1].split()
        self.assertEqual(command[-1], "10.77.0.1:2377")
        panal(second, *command).check()
        self.cluster.wait_nodes(2)
        self.create("far", "--network", "app", "--constraint", "node.hostname==node2")
        self.check_reaches("near", "far")
        self.cluster.get_when_up(2, 8080)
        self.assertEqual(self.cluster.containers("web") + self.cluster.containers("near"), containers)
        self.assertLessEqual(SWARM_SOCKETS, exposed_sockets(first))


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no private swarms")
class PrivateBackupTest(RecoveryCase):
    managers, workers = 1, 1

    def test_it_is_restored_as_a_private_swarm(self) -> None:
        self.panal("swarm", "init", "--advertise-addr", PRIVATE_ADDRESS).check()
        self.panal("config", "create", "kept", "-", stdin="text").check()
        target = self.storage.directory()
        key = self.set_target(target)
        self.cluster.power_off(1)
        self.panal("backup", "restore", target.url, "--key-file", key, node=2).check()
        self.panal("config", "inspect", "kept", node=2).check()
        self.assertEqual(exposed_sockets(self.cluster.host(2)), set())


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no private swarms")
class SingleHostTest(_Case):
    def start(self, host: lab.Host, address: str = PRIVATE_ADDRESS) -> lab.Host:
        self.addCleanup(host.close)
        host.__enter__()
        panal(host, "swarm", "init", "--advertise-addr", address).check()
        return host

    def test_it_needs_no_network_and_a_restored_one_is_private(self) -> None:
        host = self.start(lab.Host(wired=False))
        backup = panal(host, "swarm", "backup", "-").check().out
        panal(host, "swarm", "leave", "--force").check()
        panal(host, "swarm", "restore", "-", input=backup.encode()).check()
        panal(host, "swarm", "init", "--force-new-cluster").check()
        self.assertEqual(host.api("GET", "/info").json["Swarm"]["NodeAddr"], PRIVATE_ADDRESS)
        self.assertEqual(exposed_sockets(host), set())

    def test_a_swarm_on_another_loopback_address_never_opens(self) -> None:
        host = self.start(lab.Host(), address="127.0.0.1")
        self.assertRegex(panal(host, "swarm", "join-token", "worker").check().out, r"SWMTKN-\S+ 127.0.0.1:2377")

    def test_it_serves_routes_and_opens_with_the_default_transport(self) -> None:
        host = self.start(lab.Host(images=("echo",), engine_flags=("--swarm-transport", "wireguard")))
        self.assertEqual(exposed_sockets(host), set())
        host.docker("service", "create", "-d", "--label", "panal.ingress=shop.test", "echo").check()
        Client(host).wait("shop.test")
        panal(host, "swarm", "update", "--advertise-addr", "eth0").check()
        self.assertEqual(host.api("GET", "/info").json["Swarm"]["Transport"], "wireguard")
        self.assertFalse(net.is_refused(host, lab.HOST_ADDRESS, 80))
        self.assertLessEqual({"tcp/2377", "udp/7946"}, exposed_sockets(host))

    @unittest.skipUnless(os.path.isdir(firewalls.PACKAGES), firewalls.NO_PACKAGES)
    def test_the_firewall_opens_only_with_the_swarm(self) -> None:
        host = firewalls.FirewallHost(images=("hostname",))
        host.at_boot = ("enable_ufw",)
        self.start(host)

        def accepted() -> set[str]:
            rules = host.run_in("iptables", "-S", "PANAL-INPUT").out
            return {f"{protocol}/{port}".rstrip("/") for protocol, port in re.findall(r"-p (\w+)(?:.* --dport (\d+))?", rules)}

        host.docker("network", "create", "-d", "overlay", "app").check()
        host.docker("service", "create", "-d", "--network", "app", "-p", "8080:3000", "hostname").check()
        net.get_when_up(host, port=8080)
        self.assertEqual(accepted(), set())
        panal(host, "swarm", "join-token", "worker").check()
        until(lambda: accepted() >= SWARM_SOCKETS, "the firewall accepts the swarm's traffic")
