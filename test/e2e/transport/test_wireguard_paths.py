"""The paths of the WireGuard transport, tested with datagrams between the nodes' tunnel addresses.

These tests repeat on real devices what the path simulator checks on its model: paths depend neither on a running daemon nor on a
leader.
"""

import socket
import threading
import time
import unittest

import lab
import net
from case import _Case
from lab import until
from sites import Site, SiteCluster


class Datagrams:
    """Sends numbered datagrams from one node's tunnel to another's, 20 each second, while the `with` block runs."""

    def __init__(self, cluster, source, target):
        self.sender, self.receiver = (self._socket(cluster.host(number)) for number in (source, target))
        self.receiver.bind((self._tunnel_address(cluster.host(target)), 0))
        self.receiver.setblocking(False)
        self.sent, self.received = 0, set()
        self._stopping, self._thread = threading.Event(), threading.Thread(target=self._send, daemon=True)

    @staticmethod
    def _socket(host):
        return net.make_socket(host, socket.SOCK_DGRAM, f"{host.exec_root}/netns/wire")

    def _tunnel_address(self, host):
        with self._socket(host) as sock:
            sock.connect(("240.80.255.1", 9))  # This only selects the source address.
            return sock.getsockname()[0]

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._stopping.set()
        self._thread.join()
        self.sender.close()
        self.receiver.close()

    def _send(self):
        while not self._stopping.wait(0.05):
            self.sender.sendto(str(self.sent).encode(), self.receiver.getsockname())
            self.sent += 1
            try:
                while True:
                    self.received.add(int(self.receiver.recv(100)))
            except BlockingIOError:
                pass

    def lost_after(self, count):
        """Waits until `count` more datagrams have been sent and the last has arrived. Returns the numbers of all that have not."""
        last = self.sent + count
        until(lambda: max(self.received.copy(), default=0) >= last, "the datagrams arrive")
        return sorted(set(range(last)) - self.received)


def path_kinds(cluster):
    """Returns the kind of each path that `panal node paths` shows, by pair of node numbers."""
    response = cluster.host(1).api("GET", "/panal/paths")
    rows = response.json["Paths"] if response.status == 200 else []
    return {(int(row["From"].removeprefix("node")), int(row["To"].removeprefix("node"))): row["Kind"] for row in rows}


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no WireGuard transport")
class PathsWithoutControlPlaneTest(_Case):
    """node1 is the only public node. The other two managers are behind different NATs, and the worker's NAT randomizes ports."""

    long = True
    deadline = 180
    PAST_TIMEOUT = 120  # datagrams; they take twice as long as a node needs to declare a path down

    @classmethod
    def setUpClass(cls):
        sites = {"home": Site(), "cafe": Site(), "hotel": Site(random_ports=True)}
        cls.cluster = cls.enterClassContext(SiteCluster(3, 1, sites, {2: "home", 3: "cafe", 4: "hotel"}, engine_flags=["--swarm-transport", "wireguard"]))
        cls.cluster.form_swarm()

    def setUp(self):
        for number in self.cluster.numbers:
            if not self.cluster.is_on(number):
                self.cluster.power_on(number)
        self.cluster.wait_manager(1)
        self.cluster.wait_nodes(4)
        expected = {(2, 3): "direct", (3, 2): "direct", (2, 4): "relay", (4, 2): "relay", (4, 1): "direct"}
        until(lambda: expected.items() <= path_kinds(self.cluster).items(), f"the paths are {expected}")

    def wait_writable(self, number):
        until(lambda: self.cluster.docker("config", "create", f"config-{time.monotonic_ns()}", "-", input="x", node=number).code == 0,
              f"node{number} has a leader")

    def test_restarts_of_the_daemons_lose_no_packet(self):
        flows = [self.enterContext(Datagrams(self.cluster, *pair)) for pair in ((2, 3), (3, 2), (2, 4), (4, 2), (4, 1))]
        for number in self.cluster.numbers:
            host = self.cluster.host(number)
            (host.kill9 if number % 2 else host.stop)()
            flows[0].lost_after(self.PAST_TIMEOUT if number == 2 else 5)
            host.start()
        flows[0].lost_after(self.PAST_TIMEOUT)
        self.assertEqual([flow.lost_after(1) for flow in flows], [[]] * len(flows))

    def test_managers_behind_nat_have_a_leader_after_the_relay_fails(self):
        flow = self.enterContext(Datagrams(self.cluster, 2, 3))
        self.cluster.power_off(1)
        self.wait_writable(2)
        self.assertEqual(flow.lost_after(self.PAST_TIMEOUT), [])

    def test_managers_behind_nat_find_each_other_after_a_reboot_without_the_relay(self):
        for number in (1, 2, 3):
            self.cluster.power_off(number)
        for number in (2, 3):
            self.cluster.power_on(number)
        self.wait_writable(3)


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no WireGuard transport")
class LargeSwarmTest(_Case):
    """With more than 16 nodes, a worker has no WireGuard peer for the workers that it sends nothing to."""

    long = True
    deadline = 240

    def peer_count(self, host):
        return len(host.run_in("nsenter", f"--net={host.exec_root}/netns/wire", "wg", "show", "all", "peers").check().lines)

    def test_workers_start_on_the_relay_and_get_a_direct_path_for_their_traffic(self):
        cluster = self.enterContext(SiteCluster(1, 17, {"home": Site(), "cafe": Site()}, {17: "home", 18: "cafe"}, images=["hostname"],
                                                engine_flags=["--swarm-transport", "wireguard"]))
        cluster.host(1).api("POST", "/swarm/init", {"ListenAddr": "0.0.0.0:2377", "AdvertiseAddr": cluster.address(1)}).expect()
        for number in cluster.numbers[1:]:
            cluster.join(number, "worker")
        cluster.wait_nodes(18)
        with Datagrams(cluster, 18, 17) as flow:
            flow.lost_after(5)
        self.assertEqual([self.peer_count(cluster.host(number)) for number in (1, 17, 18)], [17, 1, 1])

        cluster.docker("service", "create", "--detach", "--name", "web", "--constraint", "node.hostname==node17", "--publish", "8080:3000",
                       "hostname").check()
        cluster.wait_tasks("web", 1)
        cluster.get_when_up(18, 8080)
        until(lambda: path_kinds(cluster).get((18, 17)) == "direct", "the path is direct")
        self.assertEqual(self.peer_count(cluster.host(18)), 2)
        cluster.power_off(1)
        cluster.get_when_up(18, 8080)
