"""Opens the sample of storage format 6. test_formats_1_to_5.py describes the samples and tests the earlier ones."""

import json
import os

from case import _ClusterCase
from images.test_multi_platform import stored_architectures
from lab import until
from upgrades.test_formats_1_to_5 import OldCluster


class FormatSixTest(_ClusterCase):
    """Two managers and a worker on the WireGuard transport, after a power loss. Both services run a multi-platform image that node1 built."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-6.tar.zst", "2026-12-26 18:00:00", managers=2, workers=1, engine_flags=("--service-device", "/dev/full"))
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.cluster.wait_manager(1)

    def wait_container(self, service):
        """The managers may still list the task from before the power loss, so this asks the nodes."""
        until(lambda: self.cluster.containers(service), f"a container of {service} runs", 60)

    def test_1_the_tunnel_carries_the_routing_mesh_and_the_overlay_network(self):
        for number in self.cluster.numbers:
            self.assertEqual(self.cluster.host(number).api("GET", "/info").expect().json["Swarm"]["Transport"], "wireguard")
            self.assertEqual(self.cluster.get_when_up(number, 8094, "/platform"), "linux/amd64\n")
        self.wait_container("device")
        until(lambda: self.cluster.exec("device", "timeout", "5", "wget", "-qO-", "http://web/platform").out == "linux/amd64\n", "node2 reaches the task on node3", 60)

    def test_2_the_image_keeps_its_variants(self):
        builder, worker = self.cluster.host(1), self.cluster.host(3)
        image_id = builder.inspect("app", "image")["Id"]
        self.assertEqual(stored_architectures(builder, "app"), ["amd64", "arm64"])
        self.assertEqual((worker.inspect("app", "image")["Id"], stored_architectures(worker, "app")), (image_id, ["amd64"]))
        self.assertEqual(builder.inspect("web", "service")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"], "app:latest@" + image_id)
        self.assertEqual(builder.inspect("foreign")["Image"], image_id)
        self.assertIn(b"linux/arm64\n", builder.api("GET", "/containers/foreign/archive?path=/www/platform").expect().body)

    def test_3_only_one_task_gets_the_device(self):
        self.wait_container("device")
        self.cluster.exec("device", "test", "-c", "/dev/counted").check()
        self.cluster.wait_task_error("device", "in use")
        self.assertEqual(len(self.cluster.containers("device")), 1)

    def test_4_the_worker_follows_the_address_of_its_interface(self):
        worker, new_address = self.cluster.host(3), self.cluster.address(33)
        worker.run_in("ip", "-batch", "-", input=f"addr del {self.cluster.address(3)}/24 dev eth0\naddr add {new_address}/24 dev eth0\n").check()
        until(lambda: self.cluster.host(1).inspect("node3", "node")["Status"]["Addr"] == new_address, "the manager has the new address", 60)
        self.assertEqual(self.cluster.get_when_up(1, 8094, "/platform"), "linux/amd64\n")
        with open(os.path.join(worker.folder, "stored/data/swarm/identity.json")) as file:
            self.assertEqual(json.load(file)["AddressSource"], {"Kind": "interface", "Name": "eth0"})
