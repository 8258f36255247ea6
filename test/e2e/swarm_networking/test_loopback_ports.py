"""A service's port with the host address 127.0.0.1 or ::1 is reachable only from the nodes themselves."""

import socket

import net
from case import OwnClusterCase
from lab import until
from panal_cli import panal
from users import User

STACK_FILE = """
services:
  web:
    image: hostname
    ports: [{ports}]
    deploy: {{placement: {{constraints: [node.role == {role}]}}, update_config: {{monitor: 1ms}}}}
"""
PORTS = """
      "8080:3000", "127.0.0.1:8081-8082:3000", "[::1]:8083:3000", "127.0.0.1:8081:3000/udp", "127.0.0.1::3000",
      {host_ip: 127.0.0.1, published: 8084, target: 3000},
      {host_ip: 127.0.0.1, published: 9090, target: 3000, mode: host}, {host_ip: "::1", published: 9091, target: 3000, mode: host}"""


class LoopbackCase(OwnClusterCase):
    managers, images = 1, ("hostname",)

    def panal(self, *words, input=""):
        return panal(self.cluster.host(1), *words, input=input.encode())

    def stack_file(self, ports):
        return STACK_FILE.format(ports=ports, role="worker" if self.workers else "manager")

    def deploy(self, ports, *flags):
        return self.panal("stack", "deploy", "--detach", "-c", "-", *flags, "shop", input=self.stack_file(ports))

    def listed_ports(self):
        return self.panal("service", "ls", "--format", "{{.Ports}}").check().line

    def assert_private(self, node, port, address="127.0.0.1"):
        host = self.cluster.host(node)
        net.get_when_up(host, address, port, netns="host")
        self.assertTrue(self.cluster.is_refused(node, port), f"port {port} of node{node} is open to the LAN")
        listeners = {line.split()[3] for line in host.run_in("ss", "-Hltn", f"sport = {port}").check().lines}
        self.assertLessEqual(listeners, {f"[::1]:{port}"})


class LoopbackPortsTest(LoopbackCase):
    workers = 1

    def assert_all_private(self):
        for node in (1, 2):
            self.cluster.get_when_up(node, 8080)
            for port in (8081, 8082, 8084, 30000):
                self.assert_private(node, port)
            self.assert_private(node, 8083, "::1")
            self.assertIn("hello", net.ask_udp(self.cluster.host(node), "127.0.0.1", 8081, "hello", netns="host"))
            with net.make_socket(self.cluster.switch, socket.SOCK_DGRAM, "host") as client, self.assertRaises(OSError):
                client.settimeout(2)
                client.connect((self.cluster.address(node), 8081))
                client.send(b"hello")
                client.recv(100)
        self.assert_private(2, 9090)
        self.assert_private(2, 9091, "::1")

    def test_the_ports_stay_private_through_updates_an_export_and_a_restart(self):
        self.deploy(PORTS).check()
        self.assert_all_private()
        self.assertEqual(self.listed_ports(), "*:8080->3000/tcp, 127.0.0.1:8081->3000/tcp, 127.0.0.1:8082->3000/tcp, [::1]:8083->3000/tcp, "
                                              "127.0.0.1:8084->3000/tcp, 127.0.0.1:30000->3000/tcp, 127.0.0.1:8081->3000/udp")
        self.assertEqual(self.panal("service", "ps", "--format", "{{.Ports}}", "shop_web").check().line, "127.0.0.1:9090->3000/tcp,[::1]:9091->3000/tcp")

        before = self.inspect("shop_web")["Spec"]["EndpointSpec"]
        self.panal("stack", "deploy", "--detach", "-c", "-", "shop", input=self.panal("stack", "export", "shop").check().out).check()
        self.assertEqual(self.inspect("shop_web")["Spec"]["EndpointSpec"], before)

        self.docker("service", "scale", "-d", "shop_web=1").check()
        self.docker("service", "update", "-d", "--publish-add", "8090:3000", "shop_web").check()
        self.cluster.get_when_up(2, 8090)
        self.cluster.host(2).restart()
        self.assert_all_private()


class LoopbackChangesTest(LoopbackCase):
    workers = 0

    def wait_until_private(self, port):
        until(lambda: self.cluster.is_refused(1, port), f"port {port} is closed to the LAN")
        self.assert_private(1, port)
        self.assert_private(1, port, "::1")

    def test_a_port_moves_to_loopback_and_back(self):
        self.deploy('"8080:3000"').check()
        self.cluster.get_when_up(1, 8080)
        private = '"127.0.0.1:8080:3000"'
        self.assertIn("[127.0.0.1:8080:3000]", self.deploy(private, "--dry-run").out)
        user = User(self.cluster, "ci", "--role", "deploy", "--stack", "shop", "--port", "8080")
        user.write("compose.yaml", self.stack_file(private))
        user.panal("compose", "-p", "shop", "up", "--swarm", "-d").check()
        self.wait_until_private(8080)

        self.assertIn("publishes loopback ports of shop_web on all addresses: 3000/tcp", self.deploy('"8080:3000"').check().err)
        self.cluster.get_when_up(1, 8080)
        net.get_when_up(self.cluster.host(1), "::1", 8080, netns="host")
        self.panal("stack", "rollback", "--detach", "shop").check()
        self.wait_until_private(8080)

        self.panal("service", "update", "-d", "--publish-add", "127.0.0.1:8081:3000", "--publish-add", "[::1]:8081:3000", "shop_web").check()
        self.assert_private(1, 8081)
        self.assertEqual(self.listed_ports(), "127.0.0.1:8080->3000/tcp, 127.0.0.1:8081->3000/tcp, [::1]:8081->3000/tcp")

    def test_an_address_that_cannot_be_bound_is_rejected(self):
        for flags in ((), ("--dry-run",)):
            self.assertFails(self.deploy('"10.77.0.1:8080:3000"', *flags), "services.web.ports", "not to 10.77.0.1")
            self.assertFails(self.deploy("{host_ip: 127.0.0.2, target: 3000, mode: host}", *flags), "not to 127.0.0.2")
        self.assertIn("not supported for 10.77.0.1", self.panal("service", "create", "-d", "-p", "10.77.0.1:8080:3000", "hostname").err)
        for address, networks in (("10.77.0.1", []), ("127.0.0.1", [{"Target": "host"}])):
            spec = {"Name": "web", "TaskTemplate": {"ContainerSpec": {"Image": "hostname"}, "Networks": networks},
                    "EndpointSpec": {"Ports": [{"Name": f"panal.host-ip={address}", "TargetPort": 3000, "PublishMode": "host"}]}}
            self.assertIn(f"cannot publish port 3000 on {address}", self.cluster.host(1).api("POST", "/services/create", spec).expect(400).json["message"])
        self.assertEqual(self.docker("service", "ls", "-q").check().out, "")
