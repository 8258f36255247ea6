#!/usr/bin/python3
"""Tests the trial's own instruments: the power cut, the damaged sector and the ledger. Run it as root."""

import itertools
import os
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.realpath(__file__))), "e2e"))
from cluster import Switch  # noqa: E402
from disk import SECTOR_BYTES, Disk  # noqa: E402
from lab import LabError  # noqa: E402
from ledger import Ledger  # noqa: E402


class Ext4DiskTest(unittest.TestCase):
    file_system = "ext4"

    def setUp(self) -> None:
        self.host = self.enterContext(Switch())  # a host without a daemon
        self.disk = Disk(self.host, self.file_system)
        self.disk.mount()

    def shell(self, script: str) -> str:
        return str(self.host.run_in("sh", "-ec", f"cd {self.host.data_root}; {script}").check().line)

    def boot(self) -> None:
        self.host.power_on()
        self.disk.mount()

    def test_a_power_cut_keeps_only_synced_writes(self) -> None:
        self.shell("echo synced > file; sync file .; echo UNSYNCED 1<> file; echo UNSYNCED > new")
        self.assertEqual(self.shell("cat file"), "UNSYNCED")
        self.disk.cut_power()
        self.boot()
        self.assertEqual(self.shell("cat file; cat new 2> /dev/null || true"), "synced")

    def test_a_power_cut_reaches_a_file_system_in_an_image(self) -> None:
        """The volume pool is such an image."""
        self.shell("fallocate -l 320M image; mkfs.xfs -q image; mkdir pool; sync image .; mount -o loop image pool")
        self.shell("cd pool; echo synced > file; sync file .; echo UNSYNCED 1<> file")
        self.disk.cut_power()
        self.boot()
        self.assertEqual(self.shell("mount -o loop image pool; cat pool/file"), "synced")

    def test_damage_changes_one_sector_of_a_file(self) -> None:
        content = "".join(letter * SECTOR_BYTES for letter in "abc")
        self.shell(f"printf {content} > file; sync file .")
        self.disk.cut_power()
        self.assertEqual(self.disk.damage(b"b" * SECTOR_BYTES), 1)
        self.boot()
        self.assertEqual(self.shell("cat file"), content.replace("b", "?"))

    def test_a_power_cut_refuses_another_file_system(self) -> None:
        self.host.run_in("mount", "-t", "tmpfs", "tmpfs", self.host.data_root).check()
        self.assertRaisesRegex(LabError, "is not mounted", self.disk.cut_power)


class XfsDiskTest(Ext4DiskTest):
    file_system = "xfs"


class LedgerTest(unittest.TestCase):
    def test_a_missing_write_is_lost_unless_it_was_saved_or_released(self) -> None:
        clock = itertools.count()
        ledger = Ledger(lambda: next(clock))
        live, saved, lost, released = (ledger.new_write("row") for _ in range(4))
        for write in (live, saved, lost):
            ledger.acknowledge(write)
        replicated_at = next(clock)
        ledger.acknowledge(released)
        self.assertEqual(ledger.release_writes_after(replicated_at), 1)
        ledger.add_copy("diverged", live.marker + saved.marker)
        self.assertEqual(ledger.audit({live}), (1, [lost]))
        self.assertEqual(ledger.audit({lost}), (0, [live]), "a copy that was removed excuses no later loss")


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len(result.failures) + len(result.errors)
    print(f"{result.testsRun - failed} passed, {failed} failed")
    sys.exit(failed > 0)
