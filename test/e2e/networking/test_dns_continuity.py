"""Name resolution continues when the daemon restarts, the host changes its resolver, or the swarm is restored."""

import os
import socket
import struct

import net
from case import OwnClusterCase
from lab import CLIENT_ADDRESS, OTHER_CLIENT_ADDRESS, until
from proxy_client import panal
from test_names import A, NamesCase, question, records, resolver


class DaemonRestartTest(OwnClusterCase):
    managers, workers = 1, 0

    def test_queries_wait_for_the_next_daemon(self):
        host = self.cluster.host(1)
        self.docker("network", "create", "local").check()
        self.docker("network", "create", "-d", "overlay", "--attachable", "back").check()
        self.create("web", "--network", "back")
        self.cluster.wait_tasks("web", 1)
        self.docker("run", "-d", "--name", "box", "--network", "local", "--cap-add", "NET_ADMIN", "hostname").check()
        self.docker("run", "-d", "--name", "client", "--network", "back", "hostname").check()
        box = host.inspect("box")["NetworkSettings"]["Networks"]["local"]["IPAddress"]
        vip = self.inspect("web")["Endpoint"]["VirtualIPs"][0]["Addr"].split("/")[0]
        # Port 61053 is the target of the iptables rules in a container that may change its firewall.
        cases = [(f"/proc/{host.inspect(client)['State']['Pid']}/ns/net", port, question(name), [socket.inet_aton(address)])
                 for client, port, name, address in (("box", 53, "box", box), ("box", 61053, "box", box), ("client", 53, "web", vip))]

        for _ in range(2):  # The second daemon passes on sockets that it has not opened.
            host.stop()
            waiting = []
            for netns, port, query, expected in cases:
                udp = self.enterContext(net.make_socket(host, socket.SOCK_DGRAM, netns))
                udp.connect(("127.0.0.11", port))
                udp.send(query)
                tcp = self.enterContext(net.connect(host, "127.0.0.11", port, netns))
                tcp.sendall(struct.pack(">H", len(query)) + query)
                waiting.append((udp, tcp, expected))
            host.start()
            for udp, tcp, expected in waiting:
                self.assertEqual(records(udp.recv(4096)), expected)
                self.assertEqual(records(tcp.recv(4096)[2:]), expected)
            until(lambda: "sleep 60" not in net.pid_namespace_processes(host).values(), "the holder of the sockets has exited")


class HostResolverTest(NamesCase):
    def set_host_servers(self, address):
        with open(self.host.folder + "/resolv.conf", "w") as file:
            file.write(f"nameserver {address}\n")

    def resolv_conf(self, container):
        return self.host.exec(container, "cat", "/etc/resolv.conf").check().out

    def test_running_containers_follow_the_host(self):
        self.addCleanup(self.set_host_servers, CLIENT_ADDRESS)
        self.box("edited", network="bridge")
        self.host.exec("edited", "sh", "-c", "echo nameserver 192.0.2.53 > /etc/resolv.conf").check()
        self.box("chosen", "--dns", "192.0.2.54", network="bridge")
        self.box("plain", network="bridge")
        self.box("hostnet", network="host")

        self.set_host_servers(OTHER_CLIENT_ADDRESS)
        until(lambda: {self.resolv_conf(name) for name in ("plain", "hostnet")} == {f"nameserver {OTHER_CLIENT_ADDRESS}\n"}, "they have the new server")
        self.set_host_servers("127.0.0.1")
        until(lambda: self.resolv_conf("plain") == "nameserver 127.0.0.11\n", "the daemon forwards to the server on loopback")
        with resolver(self.host, {("here.example", A): [bytes([1, 2, 3, 4])]}, address="127.0.0.1", netns="host"):
            self.assertEqual(records(self.ask(question("here.example"), "plain")), [bytes([1, 2, 3, 4])])
        self.assertEqual(self.resolv_conf("edited"), "nameserver 192.0.2.53\n")
        self.assertEqual(self.resolv_conf("chosen"), "nameserver 192.0.2.54\n")


class RestoredAttachmentTest(OwnClusterCase):
    long = True
    managers, workers = 1, 1

    def test_a_container_that_is_newer_than_the_backup_keeps_its_address_and_name(self):
        manager, worker = self.cluster.hosts
        worker.load("hostname")
        self.docker("network", "create", "-d", "overlay", "--attachable", "--subnet", "10.9.0.0/24", "back").check()
        backup = os.path.join(manager.scratch, "backup")
        panal(manager, "swarm", "backup", backup)
        worker.docker("run", "-d", "--name", "box", "--hostname", "box", "--network", "back", "hostname").check()
        endpoint = worker.inspect("box")["NetworkSettings"]["Networks"]["back"]

        self.docker("swarm", "leave", "--force").check()
        panal(manager, "swarm", "restore", backup)
        self.docker("run", "-d", "--name", "client", "--network", "back", "--ip", "10.9.0.200", "hostname").check()
        until(lambda: "desde box" in manager.exec("client", "wget", "-qO-", "http://box:3000/").out, "another node reaches the container by its name")
        self.assertEqual(worker.inspect("box")["NetworkSettings"]["Networks"]["back"], endpoint)
