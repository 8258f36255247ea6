"""The kernel side of the WireGuard transport: the sandbox, the device's life cycle, and the filter for encrypted networks."""

import json
import os
import socket
import unittest

import lab
import net
from case import _Case
from lab import until
from sites import SiteCluster
from transport import site_load
from transport.site_load import MESH_MARKER, OVERLAY_MARKER, SiteLoad


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no WireGuard transport")
class SandboxCase(_Case):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(SiteCluster(1, 1, images=["hostname"], engine_flags=["--swarm-transport", "wireguard"]))
        cls.cluster.form_swarm()
        site_load.deploy(cls.cluster)
        cls.worker = cls.cluster.host(2)
        cls.sandbox = cls.worker.exec_root + "/netns/wire"

    def in_sandbox(self, *command):
        return self.worker.run_in("nsenter", "--net=" + self.sandbox, *command)

    def links(self, namespace):
        shown = self.worker.run_in("nsenter", "--net=" + namespace, "ip", "-json", "-details", "link").check()
        return {link["ifname"]: link for link in json.loads(shown.out)}

    def firewall_state(self):
        with open(self.worker.exec_root + "/firewall.json") as file:
            return json.load(file)

    def wireguard_go_pids(self):
        return self.worker.run_in("pgrep", "--exact", "--runstates", "D,R,S", "wireguard-go").out.split()

    def assertNoPlainText(self, capture):
        self.assertEqual(capture.find(OVERLAY_MARKER.encode()) + capture.find(MESH_MARKER.encode()), [])
        self.assertTrue(any(packet.endswith(":7946") for packet in capture.find(b"")), "the capture saw the tunnel")


class TunnelSandboxTest(SandboxCase):
    def test_the_host_has_only_the_udp_socket(self):
        self.assertEqual(self.links(self.sandbox)["wg0"]["mtu"], 1420)
        self.assertEqual(self.in_sandbox("ip", "route", "show", "default").check().out, "")
        self.assertIn(":4789", self.in_sandbox("ss", "-Hlun").check().out)
        self.assertIn(":7946", self.worker.run_in("ss", "-Hlun").check().out)
        self.assertNotIn("240.8", self.worker.run_in("sh", "-c", "ip address; ip route show table all").check().out)
        self.assertEqual(self.in_sandbox("sysctl", "-n", "net.ipv4.ip_forward").line, "0", "a worker never relays")
        ports = self.firewall_state()
        self.assertEqual((ports["TunnelPort"], ports["VXLANPort"]), (7946, 0))
        task = site_load.task_container(self.cluster, 2)
        mtus = [link["mtu"] for link in self.links(f"/proc/{task['State']['Pid']}/ns/net").values()]
        self.assertEqual(mtus.count(1370), 2, f"the overlay and the mesh, among {mtus}")

    def test_no_plain_text_leaves_while_the_device_is_missing(self):
        with self.cluster.capture() as capture, SiteLoad(self.cluster, [1, 2]) as load:
            self.worker.stop()
            self.in_sandbox("ip", "link", "delete", "wg0").check()
            with net.make_socket(self.worker, socket.SOCK_DGRAM, f"/proc/{load.containers[2]['State']['Pid']}/ns/net") as sock:
                sock.sendto(OVERLAY_MARKER.encode(), (load.streams[2, 1].address, 9))
            self.worker.start()
            load.wait_streams()
        self.assertNoPlainText(capture)

    def test_wireguard_go_survives_the_daemon_and_is_restarted(self):
        if os.path.exists("/sys/module/wireguard"):
            self.skipTest("the kernel has WireGuard")
        with SiteLoad(self.cluster, [1, 2]) as load:
            (pid,) = self.wireguard_go_pids()
            self.worker.kill9()
            load.wait_streams()
            self.worker.start()
            until(lambda: self.worker.api("GET", "/info").json["Swarm"]["LocalNodeState"] == "active", "the node is active")
            self.assertEqual(self.wireguard_go_pids(), [pid])
            self.worker.run_in("kill", "-KILL", pid).check()
            until(lambda: self.wireguard_go_pids() not in ([], [pid]), "another wireguard-go runs")
            load.wait_streams()


class TunnelRepairTest(SandboxCase):
    long = True

    def test_a_device_that_is_removed_or_set_down_is_restored(self):
        with self.cluster.capture() as capture, SiteLoad(self.cluster, [1, 2]) as load:
            for damage in (["delete", "wg0"], ["set", "wg0", "down"]):
                self.in_sandbox("ip", "link", *damage).check()
                load.wait_flowing()
        self.assertNoPlainText(capture)

    def test_an_encrypted_network_needs_no_ipsec(self):
        self.cluster.docker("network", "create", "--driver", "overlay", "--opt", "encrypted", "secure").check()
        self.cluster.docker("service", "create", "--detach", "--name", "db", "--mode", "global", "--network", "secure", "hostname").check()
        self.addCleanup(self.cluster.docker, "service", "rm", "db")
        self.cluster.wait_tasks("db", 2)
        tasks = {number: self.cluster.host(number).inspect(self.cluster.docker("ps", "-qf", "label=com.docker.swarm.service.name=db", node=number).line) for number in (1, 2)}

        def connects():
            with net.make_socket(self.worker, netns=f"/proc/{tasks[2]['State']['Pid']}/ns/net") as sock:
                sock.settimeout(1)
                return sock.connect_ex((tasks[1]["NetworkSettings"]["Networks"]["secure"]["IPAddress"], site_load.TASK_PORT)) == 0

        def is_filtered():
            return "24790 . 240.80." in self.in_sandbox("nft", "list", "table", "inet", "tunnel").out
        until(connects, "the tasks reach each other")
        self.assertTrue(is_filtered())
        self.assertEqual(self.worker.run_in("ip", "xfrm", "policy").out, "")
        self.in_sandbox("nft", "flush", "ruleset").check()
        until(is_filtered, "the filter is restored")
        until(connects, "the tasks still reach each other")


class TunnelLeaveTest(SandboxCase):
    long = True

    def test_leaving_removes_the_sandbox_and_ends_wireguard_go(self):
        self.cluster.docker("swarm", "leave", node=2).check()
        until(lambda: not os.path.exists(self.sandbox), "the sandbox is removed")
        self.assertEqual(self.wireguard_go_pids(), [])
        self.assertNotIn(":7946", self.worker.run_in("ss", "-Hlun").check().out)
        until(lambda: self.firewall_state()["TunnelPort"] == 0, "the firewall closes the port")
