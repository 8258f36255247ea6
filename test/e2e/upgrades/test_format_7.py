"""Opens the sample of storage format 7. test_formats_1_to_5.py describes the samples and tests the earlier ones."""

import os
import ssl
import subprocess

import lab
from case import _ClusterCase
from cluster import PATIENCE
from lab import until
from proxy_client import Client
from upgrades.test_formats_1_to_5 import OldCluster
from volumes.test_commands import panal

DAY = "2026-12-27 05:21:00"
NO_CHECK_TIME = 0x200000  # X509_V_FLAG_NO_CHECK_TIME: the certificates of the sample have expired for everyone but the daemons.


class FormatSevenTest(_ClusterCase):
    """A manager and a worker, and node3 outside the swarm, after a power loss. Each site serves the files of its volume."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-7.tar.zst", DAY, managers=1, workers=2)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.cluster.wait_manager(1)
        cls.manager = cls.cluster.host(1)

    def stored_file(self, name):
        return os.path.join(self.manager.folder, "stored", name)

    def wait_row(self, node, host, root, expected):
        context = ssl.create_default_context(cadata=root)
        context.verify_flags |= NO_CHECK_TIME
        client = Client.of_node(self.cluster, node)
        until(lambda: client.try_get(host, "/row", context) == (200, expected), f"node{node} serves {expected!r} for {host}", PATIENCE)

    def wait_shop(self, expected):
        with open(self.stored_file("acme-root.crt"), encoding="ascii") as root:
            self.wait_row(1, "shop.example.org", root.read(), expected)

    def test_1_the_swarm_keeps_its_ingress_settings_and_certificates(self):
        self.wait_shop("first\nsecond\n")
        self.wait_row(2, "cache.example.org", panal(self.manager, "ingress", "ca").check().out, "cached\n")
        self.assertIn("https://10.88.0.100:14443/dir", panal(self.manager, "ingress", "acme").check().out)
        self.assertEqual(panal(self.manager, "ingress", "trust").check().lines, ["192.0.2.0/24"])

    def test_2_a_node_outside_a_swarm_keeps_its_volume_and_its_ca(self):
        self.wait_row(3, "site.example.org", panal(self.cluster.host(3), "ingress", "ca").check().out, "alone\n")

    def test_3_a_drain_moves_the_cluster_volume_and_keeps_the_pinned_service_waiting(self):
        self.cluster.docker("node", "update", "--availability", "drain", "node2").check()
        self.cluster.wait_task_error("cache", "waiting for node2, which has volume cache")
        self.cluster.wait_tasks("shop", 1, where=lambda row: row["Node"] == "node1")
        self.wait_shop("first\nsecond\n")
        self.assertEqual(self.cluster.exec("shop", "stat", "-c", "%u:%g %h", "/data/row").check().line, "12:34 2")

    def test_4_the_snapshot_and_the_backup_can_be_restored(self):
        panal(self.manager, "volume", "restore", "shop", "first").check()
        self.wait_shop("first\n")
        with open(self.stored_file("shop-backup.tar.zst"), "rb") as backup:
            subprocess.run([os.path.join(lab.BIN, "panal"), "volume", "restore", "shop"], stdin=backup, env=self.manager.environment(),
                           capture_output=True, check=True, timeout=PATIENCE)
        self.wait_shop("first\nsecond\n")
