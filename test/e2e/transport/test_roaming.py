"""Nodes that must find their manager again: after either has moved, and after the swarm has been restored."""

import os
import select
import socket
import subprocess
import unittest

import lab
import net
from case import _Case
from cluster import PATIENCE
from lab import until
from sites import Site, SiteCluster
from talk import Stream

PANAL = os.path.join(lab.BIN, "panal")
SITES = {"home": Site(), "cafe": Site(), "hotel": Site(random_ports=True)}


@unittest.skipIf(lab.IS_DOCKERD, "Docker's nodes do not follow address changes")
class RoamingCase(_Case):
    deadline = 180

    def start(self, transport, nodes=2, places=None, images=()):
        """Makes node1 a manager that detects its address. The other nodes have not joined yet."""
        self.cluster = self.enterContext(SiteCluster(1, nodes - 1, SITES, places, images=images))
        self.panal("swarm", "init", "--transport", transport, "--dispatcher-heartbeat", "2s").check()

    def join(self, number, address=None, role="worker"):
        remote = f"{address or self.cluster.address(1)}:2377"
        self.cluster.docker("swarm", "join", "--token", self.cluster.token(role), remote, node=number).check()
        self.wait_ready(number)

    def panal(self, *arguments, node=1):
        host = self.cluster.host(node)
        return host.run_in(PANAL, "--host", "unix://" + host.socket, *arguments)

    def info(self, number):
        return self.cluster.host(number).api("GET", "/info").expect().json["Swarm"]

    def wait_error(self, number, text):
        until(lambda: text in self.info(number)["Error"], f"the error of node{number} says {text!r}", PATIENCE)

    def wait_ready(self, number):
        """Waits until the node has a session with the current manager, from its current address."""
        def is_ready():
            own, manager = self.info(number), self.info(1)["NodeID"]
            status = self.cluster.host(1).api("GET", "/nodes/" + own["NodeID"]).expect().json["Status"]
            return (status["State"], status["Addr"], own["Error"]) == ("ready", self.cluster.address(number), "") and any(
                row["NodeID"] == manager for row in own["RemoteManagers"])
        until(is_ready, f"node{number} is ready", PATIENCE)

    def boot_at(self, number, place):
        self.cluster.power_off(number)
        self.cluster.move(number, place)
        self.cluster.power_on(number)


class ManagerAtHomeTest(RoamingCase):
    def test_laptops_that_have_been_home_reconnect_from_outside(self):
        self.start("wireguard", nodes=3, places={1: "home", 2: "cafe", 3: "home"})
        self.cluster.forward_port(1, 2377, "tcp")
        self.cluster.forward_port(1, 7946, "udp")
        router = self.cluster.public_address("home")
        self.join(3)
        self.join(2, router)
        for place in ("home", "hotel"):
            self.boot_at(2, place)
            self.wait_ready(2)

        host = self.cluster.host(3)
        until(lambda: router in host.run_in("cat", host.data_root + "/swarm/transport.json").out, "node3 has saved the public address")
        self.boot_at(3, "hotel")
        self.wait_ready(3)


class ManagerMovesTest(RoamingCase):
    def supply_address(self):
        node_id = self.info(2)["NodeID"]
        self.wait_error(2, "panal swarm update --manager-addr HOST")
        result = self.panal("swarm", "update", "--manager-addr", self.cluster.address(1), node=2).check()
        self.assertEqual(result.err, "")
        self.cluster.wait_manager(1)
        self.wait_ready(2)
        self.assertEqual(self.info(2)["NodeID"], node_id)

    def test_a_worker_behind_nat_is_given_the_new_address(self):
        self.start("plain", places={2: "home"})
        self.assertFails(self.panal("swarm", "update", "--manager-addr", self.cluster.address(1), node=2), "not part of a swarm")
        self.join(2)
        self.assertFails(self.panal("swarm", "update", "--manager-addr", "no host", node=2), "invalid manager address")
        closed_port = self.cluster.address(1) + ":2378"
        self.assertIn("No manager of this swarm has responded", self.panal("swarm", "update", "--manager-addr", closed_port, node=2).check().err)
        self.cluster.move(1)
        self.supply_address()

    def test_a_manager_without_a_quorum_is_given_the_new_address(self):
        self.start("wireguard", places={2: "home"})
        self.join(2, role="manager")
        self.cluster.move(1)
        self.wait_error(2, "does not have a leader")
        self.supply_address()

    def test_managers_that_have_all_moved_need_one_address(self):
        self.start("plain")
        self.join(2, role="manager")
        for number in (1, 2):
            self.cluster.power_off(number)
            self.cluster.move(number)
        self.cluster.block(1, 2, "ip protocol udp")  # They cannot find each other on the LAN.
        for number in (1, 2):
            self.cluster.power_on(number)
        self.supply_address()


class RestoreTest(RoamingCase):
    def back_up_around_a_rotation(self, transport):
        self.start(transport, places={2: "home"})
        self.join(2)
        self.old, self.new = (os.path.join(self.cluster.host(1).scratch, name) for name in ("old", "new"))
        self.panal("swarm", "backup", self.old).check()
        self.assertIn('Run "panal swarm backup"', self.panal("swarm", "ca", "--rotate").check().err)
        until(self.warns_of_backup, "docker info asks for a new backup", PATIENCE)
        self.panal("swarm", "backup", self.new).check()
        until(lambda: not self.warns_of_backup(), "the warning is gone", PATIENCE)
        ca = self.cluster.host(2).data_root + "/swarm/ca.pem"
        until(lambda: self.cluster.host(2).run_in("cat", ca).out.count("BEGIN") == 1, "node2 has dropped the old CA")

    def warns_of_backup(self):
        return any("swarm backup" in warning for warning in self.cluster.host(1).api("GET", "/info").expect().json["Warnings"] or [])

    def restore(self, file):
        self.panal("swarm", "leave", "--force").check()
        return self.panal("swarm", "restore", file).check().out

    def names(self):
        return sorted(self.cluster.docker("node", "ls", "--format", "{{.Hostname}}").check().lines)

    def test_a_node_that_meets_an_older_ca_joins_again(self):
        self.back_up_around_a_rotation("wireguard")
        old_entry = self.info(2)["NodeID"]
        self.restore(self.old)
        self.assertEqual(self.names(), ["node1", "node2"])
        self.wait_error(2, "has an older CA than this node")
        self.assertIn('"panal swarm leave --force"', self.info(2)["Error"])
        self.panal("swarm", "leave", "--force", node=2).check()
        self.join(2)

        command = [PANAL, "--host", "unix://" + self.cluster.host(1).socket, "swarm", "ca", "--rotate"]
        rotation = Stream(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE), "swarm ca --rotate")
        self.cluster.host(1).streams.append(rotation)
        rotation.read_until(old_entry + "  node2", "err")
        self.panal("node", "rm", "--force", old_entry).check()
        self.assertIn("BEGIN CERTIFICATE", rotation.finish().check().out)

    def test_a_newer_backup_brings_the_node_back_even_at_a_new_address(self):
        self.back_up_around_a_rotation("plain")
        old_manager, node_id = self.info(1)["NodeID"], self.info(2)["NodeID"]
        self.restore(self.old)
        self.wait_error(2, "Restore a newer backup")

        self.cluster.move(1)
        self.assertIn(old_manager + "  node1", self.restore(self.new))
        self.panal("swarm", "update", "--manager-addr", self.cluster.address(1), node=2).check()
        self.wait_ready(2)
        self.assertEqual(self.info(2)["NodeID"], node_id)
        self.panal("node", "rm", old_manager).check()
        self.assertEqual(self.names(), ["node1", "node2"])

    def test_an_entry_with_labels_stays_and_a_tunnel_follows_the_restored_manager(self):
        self.start("wireguard", places={2: "home"})
        self.join(2)
        old_manager, file = self.info(1)["NodeID"], os.path.join(self.cluster.host(1).scratch, "backup")
        self.panal("node", "update", "--label-add", "disk=ssd", "node1").check()
        self.panal("swarm", "backup", file).check()
        self.assertIn(old_manager + "  node1", self.restore(file))
        self.wait_ready(2)

        self.cluster.move(1)
        self.restore(file)
        self.panal("swarm", "update", "--manager-addr", self.cluster.address(1), node=2).check()
        self.wait_ready(2)


class MeshDeviceTest(RoamingCase):
    def test_a_new_connection_waits_while_the_device_is_replaced(self):
        """A node replaces the device when it moves or switches its transport. A stopped daemon holds that moment."""
        self.start("plain", images=["hostname"])
        self.join(2)
        self.cluster.docker("service", "create", "-d", "--name", "web", "-p", "8080:3000", "--constraint", "node.hostname==node2", "hostname").check()
        self.cluster.get_when_up(1, 8080)
        host = self.cluster.host(1)
        host.stop()
        host.run_in("nsenter", f"--net={host.exec_root}/netns/ingress", "ip", "link", "del", "mesh0").check()

        with net.make_socket(self.cluster.switch, netns="host") as client:
            client.setblocking(False)
            client.connect_ex((self.cluster.address(1), 8080))
            host.start()
            until(lambda: select.select([], [client], [], 0)[1], "the attempt to connect has ended", PATIENCE)
            self.assertEqual(os.strerror(client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)), os.strerror(0))
