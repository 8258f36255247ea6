"""Panal with Debian's ufw, firewalld, legacy iptables and dockerd on the same host."""

import copy
import os
import unittest

import cluster
import lab
import net
from case import OwnClusterCase, OwnHostCase
from lab import HOST_ADDRESS, until
from networking import firewalls
from networking.firewalls import FirewallHost, connects, iptables, routes
from networking.test_host_firewall import namespace_of, run_web, sysctl, warnings

needs_packages = unittest.skipUnless(os.path.exists(firewalls.PACKAGES), firewalls.NO_PACKAGES)


class SwarmBehindFirewall:
    """The firewall is active on both nodes before the engine starts."""
    long = True
    managers, workers = 1, 1
    images = ("hostname",)
    backend = "nft"
    at_boot = ()
    reload = ()
    listing = ("iptables-save",)

    @classmethod
    def make_cluster(cls):
        made = cluster.Cluster(cls.managers, cls.workers, cls.images)
        made.hosts = [FirewallHost(engine_flags=host.engine_flags, name=host.name, wired=False) for host in made.hosts]
        for host in made.hosts:
            host.backend, host.at_boot = cls.backend, cls.at_boot
        return made

    def assert_traffic_passes(self):
        self.cluster.wait_tasks("web", 2)
        for node in (1, 2):
            seen = set()
            until(lambda: seen.add(self.cluster.get_when_up(node, 8080)) or len(seen) == 2, f"both tasks respond through node{node}", 60)
        self.assertEqual(self.cluster.get_when_up(1, 8090), "Saludos desde plain!")
        first = self.cluster.host(1)
        task = namespace_of(first, next(identity for node, identity in self.cluster.containers("web") if node == 1))
        remote = self.cluster.host(2).inspect(next(identity for node, identity in self.cluster.containers("web") if node == 2))
        net.get_when_up(first, remote["NetworkSettings"]["Networks"]["back"]["IPAddress"], 3000, netns=task)
        with net.make_socket(self.cluster.switch, netns="host") as server:
            server.bind((cluster.CLIENT, 0))
            server.listen()
            for netns in (task, namespace_of(first, "plain")):
                until(lambda: connects(first, *server.getsockname(), netns=netns), "a container reaches the outside")
        until(lambda: connects(self.cluster.switch, self.cluster.address(2), 7946, "host"), "the worker's port is open")
        until(lambda: not warnings(first), "there is no warning")

    def assert_host_port_is_closed(self):
        with net.make_socket(self.cluster.host(1), netns="host") as server:
            server.bind(("0.0.0.0", 9999))
            server.listen()
            self.assertFalse(connects(self.cluster.switch, self.cluster.address(1), 9999, "host"))

    def test_swarm(self):
        first = self.cluster.host(1)
        self.docker("network", "create", "-d", "overlay", "back").check()
        self.create("web", "--mode", "global", "--network", "back", "-p", "8080:3000")
        run_web(first, "plain", "--restart", "always", "-p", "8090:3000")
        self.assert_traffic_passes()
        self.assert_host_port_is_closed()

        for host in self.cluster.hosts:
            host.run_in(*self.reload).check()
        self.assert_traffic_passes()
        self.cluster.power_off(1)
        self.cluster.power_on(1)
        self.cluster.wait_manager(1)
        until(lambda: len(self.cluster.containers("web")) == 2, "both tasks run again", 60)
        self.assert_traffic_passes()
        self.assert_host_port_is_closed()

        second = self.cluster.host(2)
        self.assertIn("7946", second.run_in(*self.listing).check().out)
        second.docker("swarm", "leave").check()
        until(lambda: not any(port in second.run_in(*self.listing).check().out for port in ("dport 7946", "dport 4789")), "the swarm's ports are closed")
        firewalls.remove_rules(first)
        self.assertNotIn("panal", first.run_in(*self.listing).check().out.lower())
        self.assertEqual(first.run_in("grep", "-rl", "panal", "/etc/firewalld").out, "")


@needs_packages
class UfwTest(SwarmBehindFirewall, OwnClusterCase):
    at_boot = ("boot_ufw", "enable_ufw")
    reload = ("ufw", "reload")


@needs_packages
class UfwLegacyTest(UfwTest):
    backend = "legacy"
    reload = ("sh", "-c", "/lib/ufw/ufw-init flush-all && /lib/ufw/ufw-init start")


@needs_packages
class FirewalldTest(SwarmBehindFirewall, OwnClusterCase):
    at_boot = ("start_firewalld",)
    reload = ("firewall-cmd", "--reload")
    listing = ("nft", "list", "table", "inet", "firewalld")


@needs_packages
class FirewalldIptablesTest(SwarmBehindFirewall, OwnClusterCase):
    at_boot = ("use_firewalld_iptables_backend", "start_firewalld")
    reload = ("firewall-cmd", "--reload")


@needs_packages
class FirewallStartsLaterTest(OwnHostCase):
    long = True

    def setUp(self):
        self.host = FirewallHost(["hostname"])
        self.addCleanup(self.host.close)
        self.host.__enter__()
        firewalls.add_far_network(self.host)
        self.host.docker("swarm", "init", "--advertise-addr", HOST_ADDRESS).check()
        self.address = run_web(self.host, "web", "-p", "8080:3000")

    def assert_only_panal_is_open(self):
        net.get_when_up(self.host, HOST_ADDRESS, 8080)
        until(lambda: connects(self.host, HOST_ADDRESS, 2377), "the manager's port is open")
        self.assertFalse(connects(self.host, self.address, 3000))
        self.assertFalse(routes(self.host))
        inside = namespace_of(self.host, "web")
        ping = ("/usr/bin/python3", "-c", "import socket; s = socket.socket(type=socket.SOCK_RAW, proto=1); s.settimeout(0.5);"
                f"s.sendto(bytes.fromhex('0800f7ff00000000'), ('{firewalls.FAR_ADDRESS}', 0)); assert s.recv(99)[20] == 0, 'rejected'")
        until(lambda: self.host.run_in("nsenter", "--net=" + inside, *ping).code == 0, "the container pings the far network")
        self.assertRegex(self.host.run_in(*ping, netns="client").err, "timed out|rejected")

    def test_ufw(self):
        self.host.enable_ufw()
        self.assert_only_panal_is_open()
        self.host.run_in("ufw", "allow", "from", lab.OTHER_CLIENT_ADDRESS, "to", "any", "port", "2377", "proto", "tcp").check()
        self.host.run_in("ufw", "deny", "7946/tcp").check()
        until(lambda: not connects(self.host, HOST_ADDRESS, 2377), "the administrator's rule decides who reaches the port")
        net.connect(self.host, HOST_ADDRESS, 2377, source=lab.OTHER_CLIENT_ADDRESS).close()
        self.assertFalse(connects(self.host, HOST_ADDRESS, 7946))
        self.host.run_in("ufw", "disable").check()
        self.assert_only_panal_is_open()

    def test_firewalld(self):
        self.host.start_firewalld()
        self.assert_only_panal_is_open()

    def test_firewalld_closes_ports_that_a_failed_command_opened(self):
        def open_ports():
            return self.host.run_in("firewall-cmd", "--policy=panal-swarm", "--list-ports").out.split()

        self.host.start_firewalld()
        until(open_ports, "the swarm's ports are open", 60)
        self.host.docker("swarm", "leave", "--force").check()
        until(lambda: not open_ports(), "the swarm's ports are closed", 60)

        wrapper = '#!/bin/sh\nfirewall-cmd.real "$@" || exit\ncase "$*" in *--add-port*) echo "lost the connection" >&2; exit 1 ;; esac\n'
        self.host.run_in("sh", "-c", "cd /usr/bin && mv firewall-cmd firewall-cmd.real && cat > firewall-cmd && chmod +x firewall-cmd", input=wrapper).check()
        self.host.docker("swarm", "init", "--advertise-addr", HOST_ADDRESS).check()
        until(lambda: "2377/tcp" in open_ports() and "lost the connection" in str(warnings(self.host)), "the command has failed", 60)
        self.host.docker("swarm", "leave", "--force").check()
        until(lambda: not open_ports(), "the swarm's ports are closed again", 60)

    def test_legacy_policy(self):
        for chain in ("FORWARD", "INPUT"):
            self.host.run_in("iptables-legacy", "-P", chain, "DROP").check()
        self.assert_only_panal_is_open()
        # Like ufw's script, this one fails if Panal adds a rule between the flush and the deletion.
        script = "iptables-legacy -F; for step in $(seq 15); do iptables-legacy -N step$step; sleep 0.1; done; iptables-legacy -X"
        self.host.run_in("sh", "-ec", script).check()
        self.assert_only_panal_is_open()


@unittest.skipUnless(os.path.exists(lab.DOCKERD), firewalls.NO_PEER)
class BesideDockerTest(OwnHostCase):
    long = True
    deadline = 180

    def setUp(self):
        self.host = lab.Host(["hostname"], private=lab.DOCKERD_WRITES)
        self.addCleanup(self.host.close)
        self.host.__enter__()
        firewalls.add_far_network(self.host)

    def start_docker(self):
        docker = copy.copy(self.host)
        docker.engine, docker.engine_flags = lab.DOCKERD, ["--pidfile", "/run/docker.pid"]
        for name in ("socket", "data_root", "exec_root", "log"):
            setattr(docker, name, getattr(self.host, name) + "2")
        docker.start()
        docker.load("hostname")
        docker.docker("network", "create", "--subnet", "10.200.0.0/24", "-o", "com.docker.network.bridge.enable_icc=false", "isolated").check()
        self.isolated_address = run_web(docker, "theirs", "--network", "isolated", "-p", "8081:3000")
        run_web(docker, "neighbor", "--network", "isolated")
        return docker

    def assert_both_work(self, docker):
        address = run_web(self.host, "ours", "-p", "8080:3000")
        ours, theirs = namespace_of(self.host, "ours"), namespace_of(docker, "theirs")
        for port, name, netns in ((8080, "ours", "client"), (8081, "theirs", "client"), (8080, "ours", theirs), (8081, "theirs", ours)):
            self.assertEqual(net.get_when_up(self.host, HOST_ADDRESS, port, netns=netns), f"Saludos desde {name}!")
        for netns in (namespace_of(docker, "neighbor"), ours, "client"):
            self.assertFalse(connects(self.host, self.isolated_address, 3000, netns), netns)
        self.assertFalse(connects(self.host, address, 3000, theirs))
        self.assertFalse(routes(self.host))
        self.assertEqual(warnings(self.host), [])

        firewalls.remove_rules(self.host)
        self.assertEqual(sysctl(self.host, "ipv4/ip_forward"), "1")
        self.assertEqual(net.get(self.host, HOST_ADDRESS, 8081), "Saludos desde theirs!")
        self.assertFalse(routes(self.host))
        self.assertIn("-A FORWARD -j DOCKER-USER", iptables(self.host, "-S").check().lines)

    def test_docker_starts_later(self):
        self.assert_both_work(self.start_docker())

    def test_docker_starts_first(self):
        firewalls.remove_rules(self.host)
        docker = self.start_docker()
        self.host.start()
        self.assert_both_work(docker)
