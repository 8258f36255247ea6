"""Panal behind iptables: its traffic passes, the host does not become a router, and other software keeps its settings."""

import os
import socket
import struct
import unittest

import cluster
import lab
import net
from case import EngineCase, OwnHostCase, SwarmCase
from lab import CLIENT_ADDRESS, HOST_ADDRESS, until
from networking import firewalls
from networking.firewalls import FAR_ADDRESS6, connects, iptables, routes

needs_iptables = unittest.skipUnless(os.path.exists(firewalls.PEER), firewalls.NO_PEER)


def run_web(host, name, *options):
    host.docker("run", "-d", "--name", name, "-h", name, *options, "hostname").check()
    return next(iter(host.inspect(name)["NetworkSettings"]["Networks"].values()))["IPAddress"]


def namespace_of(host, name):
    return f"/proc/{host.inspect(name)['State']['Pid']}/ns/net"


def sysctl(host, key):
    return host.run_in("cat", "/proc/sys/net/" + key).check().line


def set_sysctl(host, key, value):
    host.run_in("sh", "-c", f"echo {value} > /proc/sys/net/{key}").check()


def warnings(host):
    return host.api("GET", "/info").json["Warnings"] or []


@needs_iptables
class ForwardPolicyTest(EngineCase):
    images = ("hostname",)

    def setUp(self):
        super().setUp()
        self.address = run_web(self.host, "web", "-p", "8080:3000")
        self.inside = namespace_of(self.host, "web")
        self.iptables("-P", "FORWARD", "DROP")

    def iptables(self, *arguments):
        return iptables(self.host, *arguments).check().lines

    def assert_traffic_passes(self):
        self.assertEqual(net.get_when_up(self.host, HOST_ADDRESS, 8080), "Saludos desde web!")
        with net.make_socket(self.host) as server:
            server.bind((CLIENT_ADDRESS, 0))
            server.listen()
            self.assertTrue(connects(self.host, *server.getsockname(), netns=self.inside, timeout=10))

    def test_traffic_passes_after_a_flush_and_without_the_daemon(self):
        self.assert_traffic_passes()
        self.assertEqual(warnings(self.host), [])
        self.iptables("-F")
        self.assert_traffic_passes()
        rules = self.iptables("-S")
        self.host.kill9()
        self.assert_traffic_passes()
        self.host.start()
        self.assertEqual(self.iptables("-S"), rules)
        self.host.run_in("ip", "route", "replace", self.address, "via", HOST_ADDRESS, netns="client").check()
        self.assertFalse(connects(self.host, self.address, 3000), "only the published port is open")

    def test_docker_user_comes_first(self):
        self.assert_traffic_passes()
        self.addCleanup(self.iptables, "-F", "DOCKER-USER")
        self.iptables("-I", "DOCKER-USER", "-s", lab.OTHER_CLIENT_ADDRESS, "-p", "tcp", "-m", "conntrack", "--ctorigdstport", "8080", "-j", "REJECT")
        self.host.restart()
        self.assertRaises(ConnectionRefusedError, net.get, self.host, HOST_ADDRESS, 8080, source=lab.OTHER_CLIENT_ADDRESS)
        self.assertEqual(net.get(self.host, HOST_ADDRESS, 8080, source=CLIENT_ADDRESS), "Saludos desde web!")
        iptables(self.host, "-S", "DOCKER-USER", command="ip6tables-nft").check()

    def test_a_rule_that_blocks_everything_is_reported(self):
        self.iptables("-I", "FORWARD", "-j", "DROP")
        command = until(lambda: warnings(self.host), "a warning")[0].partition("let it pass: ")[2].split()
        self.assertFalse(connects(self.host, HOST_ADDRESS, 8080))
        iptables(self.host, *command[1:], command=command[0]).check()
        until(lambda: not warnings(self.host), "the warning is gone")
        self.assert_traffic_passes()

    def test_rules_follow_networks(self):
        before = self.iptables("-S")
        self.docker("network", "create", "-o", 'com.docker.network.bridge.name=e"+', "odd").check()
        run_web(self.host, "odd", "--network", "odd", "-p", "8081:3000")
        net.get_when_up(self.host, HOST_ADDRESS, 8081)
        self.host.remove_everything()
        self.assertEqual(self.iptables("-S"), before)


@needs_iptables
class ForwardingTest(OwnHostCase):
    images = ()

    def setUp(self):
        super().setUp()
        firewalls.add_far_network(self.host)

    def wait_routes(self, *address):
        until(lambda: routes(self.host, *address), "the host routes")

    def wait_drop_rule(self):
        until(lambda: "-A FORWARD -j PANAL-DROP" in iptables(self.host, "-S").lines, "the drop rule is back")

    def test_the_host_does_not_become_a_router(self):
        self.docker("network", "create", "--ipv6", "six").check()
        until(lambda: sysctl(self.host, "ipv6/conf/all/forwarding") == "1", "IPv6 forwarding is on")
        self.assertEqual(sysctl(self.host, "ipv4/ip_forward"), "1")
        self.host.kill9()
        self.host.start()
        self.host.run_in("nft", "flush", "ruleset").check()
        self.wait_drop_rule()
        self.assertFalse(routes(self.host))
        self.assertFalse(routes(self.host, FAR_ADDRESS6))

        iptables(self.host, "-A", "FORWARD", "-p", "tcp", "-j", "ACCEPT").check()
        self.wait_routes()
        set_sysctl(self.host, "ipv6/conf/all/forwarding", 1)  # as a VPN server does when it starts
        self.wait_routes(FAR_ADDRESS6)

    def test_a_router_stays_a_router(self):
        firewalls.remove_rules(self.host)
        self.assertEqual(sysctl(self.host, "ipv4/ip_forward"), "0")
        self.assertEqual(iptables(self.host, command="iptables-nft-save").check().out, "")
        set_sysctl(self.host, "ipv4/ip_forward", 1)
        self.host.start()
        self.assertTrue(routes(self.host, timeout=10))
        firewalls.remove_rules(self.host)
        self.assertTrue(routes(self.host, timeout=10))

    def test_frames_within_another_bridge_pass(self):
        self.host.run_in("ip", "-batch", "-", input="link add lan type bridge\nlink set eth0 master lan\nlink set eth1 master lan\nlink set lan up\n").check()
        self.host.run_in("ip", "address", "add", "192.0.2.7/24", "dev", "eth0", netns="far").check()
        self.wait_routes("192.0.2.7")

    def test_settings(self):
        def restart_with(*flags):
            self.host.engine_flags = list(flags)
            self.host.restart()

        restart_with("--ip-forward-no-drop")
        self.assertTrue(routes(self.host, timeout=10))
        restart_with()
        self.assertFalse(routes(self.host))
        restart_with("--iptables=false")
        self.assertNotIn("PANAL", iptables(self.host, "-S").check().out)
        self.assertIn("PANAL", iptables(self.host, "-S", command="ip6tables-nft").check().out)
        iptables(self.host, "-P", "FORWARD", "DROP").check()
        until(lambda: any("iptables -I FORWARD -m devgroup" in text for text in warnings(self.host)), "a warning")
        set_sysctl(self.host, "ipv4/ip_forward", 0)
        restart_with("--ip-forward=false")
        self.assertEqual(sysctl(self.host, "ipv4/ip_forward"), "0")


@unittest.skipUnless(os.path.exists("/proc/sys/net/bridge"), "br_netfilter is not loaded")
class BridgeNetfilterTest(EngineCase):
    images = ("hostname",)

    def test_both_values_give_the_same_result(self):
        self.docker("network", "create", "-o", "com.docker.network.bridge.enable_icc=false", "isolated").check()
        open_address = run_web(self.host, "web", "-p", "8080:3000")
        run_web(self.host, "client")
        isolated_address = run_web(self.host, "web2", "--network", "isolated", "-p", "8081:3000")
        run_web(self.host, "client2", "--network", "isolated")
        for value in ("1", "0"):
            set_sysctl(self.host, "bridge/bridge-nf-call-iptables", value)
            self.host.stop()
            self.host.run_in("nft", "flush", "ruleset").check()
            self.host.start()
            self.assertEqual(sysctl(self.host, "bridge/bridge-nf-call-iptables"), value)
            for client, port, server in (("web", 8080, "web"), ("client", 8080, "web"), ("web2", 8081, "web2"), ("client2", 8081, "web2"), ("client", 8081, "web2")):
                with self.subTest(value=value, client=client, server=server):
                    self.assertEqual(net.get_when_up(self.host, HOST_ADDRESS, port, netns=namespace_of(self.host, client)), f"Saludos desde {server}!")
            self.assertTrue(connects(self.host, open_address, 3000, namespace_of(self.host, "client"), timeout=10))
            self.assertFalse(connects(self.host, isolated_address, 3000, namespace_of(self.host, "client2")))


class VxlanTest(SwarmCase):
    managers, workers = 1, 1

    def test_only_nodes_reach_an_overlay_network(self):
        self.docker("network", "create", "-d", "overlay", "--attachable", "private").check()
        first = self.cluster.host(1)
        run_web(first, "web", "--network", "private")
        run_web(first, "outsider")
        endpoint = first.inspect("web")["NetworkSettings"]["Networks"]["private"]
        sandbox = f"--net={first.exec_root}/netns/" + next(name for name in first.run_in("ls", first.exec_root + "/netns").lines if endpoint["NetworkID"][:10] in name)
        vni = int(first.run_in("nsenter", sandbox, "ip", "-d", "link", "show", "vxlan0").check().out.partition("vxlan id ")[2].split()[0])

        def send(host, netns, text, source=None, node=1):
            frame = bytes.fromhex(endpoint["MacAddress"].replace(":", "")) + b"\2\0\0\0\0\1\x88\xb5" + text.ljust(46)
            with net.make_socket(host, socket.SOCK_DGRAM, netns) as sender:
                sender.bind((source or "0.0.0.0", 0))
                sender.sendto(struct.pack(">II", 0x08000000, vni << 8) + frame, (self.cluster.address(node), 4789))

        with net.make_socket(first, socket.SOCK_RAW, namespace_of(first, "web"), socket.AF_PACKET) as receiver:
            receiver.bind(("eth0", 0x88B5))
            send(self.cluster.switch, "host", b"stranger", cluster.CLIENT)
            send(first, namespace_of(first, "outsider"), b"container")
            send(self.cluster.host(2), "host", b"node")
            self.assertEqual(receiver.recv(100)[14:].strip(), b"node")

        with net.sniffed(self.cluster.host(2), "eth0") as frames:
            send(first, namespace_of(first, "outsider"), b"masqueraded", node=2)
            send(first, "host", b"from the node", node=2)
            until(lambda: any(b"from the node" in frame for frame in frames()), "the node's datagram arrives")
            self.assertFalse(any(b"masqueraded" in frame for frame in frames()))
