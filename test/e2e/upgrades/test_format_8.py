"""Opens the sample of storage format 8. test_formats_1_to_5.py describes the samples and tests the earlier ones."""

import os

from case import _ClusterCase
from cluster import PATIENCE
from databases import data_directory, volume_status
from lab import until
from upgrades.test_formats_1_to_5 import OldCluster
from volumes.test_checksums import damage_sector, read_from_disk
from volumes.test_commands import panal

DAY = "2026-12-30 06:50:00"
ROWS_ID = "mdefhe15bnf6cq3g5nvh59y3l"
LEDGER = (b"ledger\n" * 50_000)[:300_000]


class FormatEightTest(_ClusterCase):
    """A manager and a worker after a power loss. The service db uses the volumes rows and log, and the volume gone was removed."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-8.tar.zst", DAY, managers=1, workers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.cluster.wait_manager(1)
        cls.manager = cls.cluster.host(1)

    def volume(self, *arguments, **options):
        return panal(self.manager, "volume", *arguments, **options).check()

    def wait_healthy(self, *names):
        until(lambda: all(volume_status(self.cluster, name)["State"] == "healthy" for name in names), f"{names} are healthy", PATIENCE)

    def wait_rows(self, in_rows, in_log):
        def has_rows():
            return any(self.cluster.host(node).exec(container, "cat", "/rows/row", "/log/row").out == in_rows + in_log
                       for node, container in self.cluster.containers("db"))
        until(has_rows, f"the task has {in_rows!r} and {in_log!r}", PATIENCE)
        self.wait_healthy("rows", "log")

    def test_1_the_replicas_continue_their_lineage(self):
        self.wait_rows("first\nsecond\n", "first\nsecond\n")
        for name in ("rows", "log"):
            self.assertEqual(self.volume("verify", name).line, "node2: identical")
            self.assertEqual(volume_status(self.cluster, name)["Diverged"], [])

    def test_2_the_checksums_of_both_nodes_repair_a_sector(self):
        for node in (1, 2):
            path = data_directory(self.cluster, "rows", primary=1, node=node) + "/ledger"
            damage_sector(self.cluster, node, path, node * 131_072)
            self.assertIn("repaired", self.volume("verify", "rows").out)
            self.assertTrue(read_from_disk(path) == LEDGER)

    def test_3_the_backups_keep_their_identity(self):
        self.assertRegex(self.volume("backups", "rows").out, rf"rows-daily-20261230-0000.tar.zst .* {ROWS_ID} +on schedule")

    def test_4_the_group_snapshot_and_the_backup_can_be_restored(self):
        self.volume("restore", "--group", "rows", "first")
        self.wait_rows("first\n", "first\n")
        self.volume("restore", "rows", "-i", os.path.join(self.manager.folder, "stored", "rows-backup.tar.zst"))
        self.wait_rows("first\nsecond\n", "first\n")

    def test_5_the_removed_volume_comes_back(self):
        self.volume("undelete", "gone")
        self.wait_healthy("gone")
        self.assertEqual(self.cluster.docker("run", "--rm", "-v", "gone:/data", "alpine", "cat", "/data/row").check().out, "removed\n")
