"""How tasks with published ports reach their host and its LAN, and addresses that a node cannot advertise."""

import os
import socket

import lab
import net
from case import OwnClusterCase, SwarmCase
from cluster import CLIENT
from diagnostics.test_doctor import PANAL, DoctorAssertions
from lab import until


def namespace_of(cluster, service):
    node, container = cluster.containers(service)[0]
    return f"/proc/{cluster.host(node).inspect(container)['State']['Pid']}/ns/net"


class TaskGatewayTest(SwarmCase):
    managers, workers = 1, 1

    def test_a_published_port_does_not_change_the_way_to_the_host(self):
        host = self.cluster.host(1)
        self.docker("network", "create", "-d", "overlay", "back").check()
        udp_ports = ("-p", "8081-8082:2999-3000/udp", "-p", "8083:65535/udp", "-p", "mode=host,published=8084,target=3000,protocol=udp")
        services = {"plain": ("--network", "back"), "tcp": ("-p", "8080:3000"), "udp": ("--network", "back", *udp_ports)}
        for name, options in services.items():
            self.create(name, "--constraint", "node.hostname==node1", *options)
        gateway = self.inspect("docker_gwbridge", "network")["IPAM"]["Config"][0]["Gateway"]
        server = self.enterContext(net.make_socket(host, netns="host"))
        server.bind(("0.0.0.0", 0))
        server.listen()
        for name in services:
            self.cluster.wait_tasks(name, 1)
            self.assertEqual(self.cluster.exec(name, "sh", "-c", "ip route | awk '/default/ {print $3}'").check().lines, [gateway], name)
            for address in (gateway, self.cluster.address(1)):
                with net.connect(host, address, server.getsockname()[1], namespace_of(self.cluster, name)):
                    connection, peer = server.accept()
                    connection.close()
                    self.assertEqual(peer[0].rpartition(".")[0], gateway.rpartition(".")[0], name)

        # A connected socket accepts only a response from the address to which it has sent.
        def ask(client, netns, address, port):
            with net.make_socket(client, socket.SOCK_DGRAM, netns, socket.AF_INET6 if ":" in address else socket.AF_INET) as sock:
                sock.settimeout(0.5)
                sock.connect((address, port))
                try:
                    sock.send(b"hello")
                    return sock.recv(512).decode()
                except OSError:
                    return None
        plain = namespace_of(self.cluster, "plain")
        for number in (1, 2):
            self.assertIn(CLIENT, until(lambda: ask(self.cluster.switch, "host", self.cluster.address(number), 8082), "the mesh returns the response"))
        self.assertIn(CLIENT, until(lambda: ask(self.cluster.switch, "host", self.cluster.address(1), 8084), "the host's port returns the response"))
        for netns, address, port in (("host", gateway, 8084), ("host", self.cluster.address(1), 8084), ("host", gateway, 8082), (plain, gateway, 8082), (plain, self.vip("udp", "back"), 3000)):
            until(lambda: ask(host, netns, address, port), f"a response from {address}:{port} reaches {netns}")

    def vip(self, service, network):
        network_id = self.inspect(network, "network")["Id"]
        return next(vip["Addr"].split("/")[0] for vip in self.inspect(service)["Endpoint"]["VirtualIPs"] if vip["NetworkID"] == network_id)


class IngressOverlapTest(DoctorAssertions, OwnClusterCase):
    long = True
    managers, workers = 1, 1

    def test_doctor_moves_the_ingress_network(self):
        manager, worker = self.cluster.hosts
        self.enterContext(net.name_server(self.cluster.switch, {}, netns="host", address=CLIENT))
        worker.load("hostname")
        self.create("web", "--mode", "global", "-p", "8080:3000", "-p", "3000/udp", "-p", "mode=host,target=3000,published=8090")
        self.cluster.wait_tasks("web", 2)
        ports = sorted(map(str, self.inspect("web")["Endpoint"]["Ports"]))
        worker.run_in("ip", "address", "add", "10.0.0.50/16", "dev", "eth0").check()
        self.cluster.switch.run_in("ip", "address", "add", "10.0.0.60/16", "dev", "lan0").check()

        problem = self.assertNamed(manager, "subnets", "10.0.0.0/24 of the network ingress overlaps", node="node2")
        self.assertEqual(problem["RunOn"], "")
        self.run_fix(manager, problem)
        until(lambda: self.inspect("web")["UpdateStatus"]["State"] == "completed", "the service has its ports again", 120)
        self.assertEqual(sorted(map(str, self.inspect("web")["Endpoint"]["Ports"])), ports)
        self.cluster.get_when_up(2, 8080)
        until(lambda: not self.problems(manager), "the problem is gone")
        self.cluster.exec("web", "ping", "-c", "1", "-W", "10", "10.0.0.60", number=2).check()


class AdvertisedBridgeTest(DoctorAssertions, OwnClusterCase):
    managers, workers = 1, 1
    formed = False
    images = ()

    def test_an_address_of_the_default_bridge_is_replaced_or_reported(self):
        manager, worker = self.cluster.hosts
        self.enterContext(net.name_server(self.cluster.switch, {}, netns="host", address=CLIENT))
        manager.run_in("sh", "-ec", f"ip address add 198.51.100.1/24 dev eth0; ip route add default via {CLIENT}").check()
        created = manager.run_in(PANAL, "-H", "unix://" + manager.socket, "swarm", "init", "--advertise-addr", "172.17.0.1").check()
        self.assertIn(self.cluster.address(1) + ":2377", created.out)
        self.assertIn(f"This node advertises {self.cluster.address(1)} instead", created.err)

        link = os.path.join(worker.scratch, "docker")
        os.symlink(os.path.join(lab.BIN, "panal"), link)
        joined = worker.run_in(link, "-H", "unix://" + worker.socket, "swarm", "join", "--advertise-addr", "172.17.0.1",
                               "--token", self.cluster.token("worker"), self.cluster.address(1)).check()
        self.assertEqual((joined.out, joined.err), ("This node joined a swarm as a worker.\n", ""))
        self.cluster.wait_nodes(2)
        self.assertEqual(self.inspect("node2", "node")["Status"]["Addr"], self.cluster.address(2))

        manager.run_in("ip", "address", "del", "198.51.100.1/24", "dev", "eth0").check()
        manager.api("POST", "/swarm/addresses", {"AdvertiseAddr": "172.17.0.1"}).expect()

        def reported():
            return [problem for problem in self.problems(manager) if problem["Kind"] == "address-on-bridge"]
        self.run_fix(manager, until(reported, "doctor reports the address")[0])
        until(lambda: not self.problems(manager), "the swarm is healthy again")
