"""The Lima template's provisioning, and a swarm whose manager is reachable only through Lima's kind of port forwarding.

Lima itself does not run. The router of the site "mac" stands for the Mac, and node1 for its virtual machine.
"""

import contextlib
import os
import select
import socket
import threading
import unittest

import lab
import net
import yaml
from case import _Case
from sites import Site
from talk import until

from install import systems


class LoopbackForwarder(threading.Thread):
    """Relays the Mac's ports to the machine's loopback address, which hides the clients' addresses."""

    def __init__(self, cluster, rules):
        super().__init__(daemon=True)
        self.machine, self.is_stopping = cluster.host(1), False
        self.listeners, self.peers, self.udp_flows = [], {}, {}
        for rule in rules:
            listener = net.make_socket(cluster.switch, socket.SOCK_STREAM if rule["proto"] == "tcp" else socket.SOCK_DGRAM, "mac")
            listener.bind((rule["hostIP"], rule["guestPort"]))
            if rule["proto"] == "tcp":
                listener.listen()
            self.listeners.append(listener)

    def connect(self, listener):
        inner = net.make_socket(self.machine, listener.type, "host")
        inner.connect(("127.0.0.1", listener.getsockname()[1]))
        return inner

    def accept(self, listener):
        if listener.type == socket.SOCK_STREAM:
            outer = listener.accept()[0]
            with contextlib.ExitStack() as on_error:
                on_error.enter_context(outer)
                inner = self.connect(listener)
                on_error.pop_all()
            self.peers.update({outer: inner, inner: outer})
            return
        data, client = listener.recvfrom(65536)
        if client not in self.udp_flows:
            self.udp_flows[client] = self.connect(listener)
            self.peers[self.udp_flows[client]] = (listener, client)
        self.udp_flows[client].send(data)

    def relay(self, source):
        target = self.peers[source]
        if source.type == socket.SOCK_DGRAM:
            target[0].sendto(source.recv(65536), target[1])
            return
        with contextlib.suppress(OSError):
            if data := source.recv(65536):
                target.sendall(data)
                return
        for connection in (source, target):
            self.peers.pop(connection).close()

    def run(self):
        while not self.is_stopping:
            for ready in select.select([*self.listeners, *self.peers], [], [], 0.2)[0]:
                with contextlib.suppress(OSError):
                    if ready in self.listeners:
                        self.accept(ready)
                    elif ready in self.peers:
                        self.relay(ready)

    def stop(self):
        self.is_stopping = True
        self.join()
        for connection in [*self.listeners, *self.peers]:
            connection.close()


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no such template")
class LimaTest(_Case):
    long = True
    deadline = 600

    def test_a_mac_manages_a_raspberry_pi_and_a_laptop_behind_nat(self):
        with open(os.path.join(lab.REPO, "packaging", "lima.yaml")) as file:
            template = yaml.safe_load(file)
        cluster = self.enterContext(systems.SiteSystems(3, {"mac": Site(prefix="192.168.5"), "cafe": Site()}, {1: "mac", 3: "cafe"}))
        machine, laptop = cluster.host(1), cluster.host(3)
        cluster.share_ssh_key()
        for system in cluster.hosts:
            system.provide_wireguard()
        cluster.switch.run_in("nft", "flush chain ip router input", netns="mac").check()
        forwarder = LoopbackForwarder(cluster, [rule for rule in template["portForwards"] if "guestPort" in rule])
        forwarder.start()
        self.addCleanup(forwarder.stop)

        def as_user(command):
            return machine.sh("setpriv --reuid me --regid me --init-groups --reset-env sh", input=command, timeout=200).check()

        def provision():
            machine.sh("PARAM_archive=$(ls /downloads/*.tar.gz) sh", input=template["provision"][0]["script"].replace("{{.User}}", "me")).check()

        provision()
        as_user(template["probes"][0]["script"])
        mac = cluster.public_address("mac")
        as_user(f"panal swarm init --transport wireguard --advertise-addr {mac}")
        as_user(f"panal node add root@{cluster.address(2)}")
        laptop.install().check()
        laptop.sh(f"panal swarm join --token {cluster.token('worker')} {mac}:2377").check()

        machine.load("hostname")
        as_user("panal network create -d overlay app && panal service create -q --name web --mode global --network app -p 8080:3000 hostname")

        def assert_all_tasks_respond():
            for number in cluster.numbers:
                seen = set()
                until(lambda: seen.add(cluster.get_when_up(number, 8080)) or len(seen) == 3, f"node{number} reaches all tasks")
            for system in cluster.hosts:
                until(lambda: not system.problems(), f"doctor finds no problem on {system.name}")

        assert_all_tasks_respond()
        # Lima finds a published port by its listening socket, and connects to that address.
        self.assertIn("[::]:8080", machine.sh("ss -Htln").out)
        net.get(machine, "::1", 8080, netns="host")

        version, archive = machine.build_later_archive()
        machine.sh("panal swarm upgrade " + archive, timeout=300).check()
        provision()
        self.assertEqual(as_user("panal node ls --format '{{.EngineVersion}}'").lines, [version] * 3)
        assert_all_tasks_respond()
