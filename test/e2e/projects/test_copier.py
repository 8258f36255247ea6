"""The copy of a checkpoint equals its source, and is on the disk. The tests run the copier alone, on a file system of its own."""

import json
import os
import random
import stat
import struct
import subprocess
import time
from pathlib import Path

import lab
from case import OwnHostCase
from disk import Disk
from recovery.file_changes import ChangingTree, describe_tree
from talk import until

MIB = 1 << 20
UNPACK = os.path.join(lab.BIN, "panal-unpack")
# The owner, user 7, the group, the mask and others.
ACL = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", tag, 6, 7 if tag == 2 else -1) for tag in (1, 2, 4, 16, 32))


class HostWithoutEngine(lab.Host):
    def start(self):
        pass


class CopierCase(OwnHostCase):
    file_system = "ext4"

    def setUp(self):
        self.host = self.enterContext(HostWithoutEngine(wired=False))
        self.disk = Disk(self.host, self.file_system)
        self.disk.mount()
        self.path("copy").mkdir(0o700)

    def path(self, name):
        return Path(self.disk.root, name)

    def command(self, source="source", **fields):
        """Every ctime counts as settled, so the clock must tick before the next change."""
        clock = self.path("clock")
        clock.touch()
        before = clock.stat().st_ctime_ns
        until(lambda: clock.touch() or clock.stat().st_ctime_ns > before + 20_000_000, "the clock ticks")
        job = {"source": f"{self.host.data_root}/{source}", "dir": self.host.data_root + "/copy", "is_checkpoint": True,
               "settled_before_seconds": int(time.time()) + 10, "reserve_percent": 5, "reserve_max_bytes": 100_000_000, **fields}
        return [UNPACK, "local-copy", json.dumps(job)]

    def copy(self, **fields):
        return self.host.run_in(*self.command(**fields))

    def count_copied_bytes(self, **fields):
        """Returns what one pass reads and writes."""
        lines = self.host.run_in("sh", "-c", '"$@" > /dev/null && cat /proc/$$/io', "sh", *self.command(**fields)).check().lines
        counts = dict(line.split(": ") for line in lines)
        return int(counts["rchar"]), int(counts["wchar"])

    def start_copy(self):
        """Returns a copier that has reported its first progress, as the child of the returned process."""
        command = ["nsenter", "-t", str(self.host.init_pid), "-m", "sh", "-c", '"$@"; :', "sh", *self.command()]
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
        self.assertGreater(int(process.stdout.readline()), 0)
        return process

    def reboot(self):
        self.disk.cut_power()
        self.host.power_on()
        self.disk.mount()
        self.disk.renew_boot_id()

    def sync_source(self):
        subprocess.run(["sync", "--file-system", self.disk.root], check=True)

    def assertCopied(self, message=None):
        self.assertEqual(describe_tree(self.path("copy/data")), describe_tree(self.path("source")), message)


class ContentTest(CopierCase):
    def test_random_changes(self):
        for seed in range(3):
            with ChangingTree(self.path(f"source{seed}"), seed) as tree:
                for _ in range(20):
                    self.copy(source=tree.root.name).check()
                    self.assertEqual(describe_tree(self.path("copy/data")), describe_tree(tree.root), tree.history)
                    tree.change(tree.random.randrange(6))

    def test_every_kind_of_file(self):
        source = self.path("source")
        source.mkdir(0o750)
        os.chown(source, 70, 71)
        os.mkfifo(source / "fifo")
        os.mknod(source / "socket", stat.S_IFSOCK | 0o666)
        with open(source / "sparse", "wb") as file:
            os.pwrite(file.fileno(), b"data", 10 * MIB)
            file.truncate(20 * MIB)
        os.link(source / "sparse", source / "link")
        for key, value in {"system.posix_acl_access": ACL, "user.a": b"1", "trusted.b": b"2", "security.selinux": b"u:r:t:s0\0"}.items():
            os.setxattr(source / "sparse", key, value)
        os.setxattr(source, "system.posix_acl_default", ACL)

        self.assertEqual(self.copy().check().lines[-1], str(40 * MIB))
        self.assertCopied()
        top = self.path("copy/data").stat()
        self.assertEqual((top.st_mode, top.st_uid, top.st_gid), (source.stat().st_mode, 70, 71))
        self.assertEqual(os.getxattr(self.path("copy/data"), "system.posix_acl_default"), ACL)
        self.assertEqual(self.path("copy/data/sparse").stat().st_blocks, (source / "sparse").stat().st_blocks)

    def test_a_finished_copy_survives_a_power_cut(self):
        for seed in range(3):
            with ChangingTree(self.path(f"source{seed}"), seed) as tree:
                self.copy(source=tree.root.name).check()
                tree.change(20)
            self.copy(source=tree.root.name).check()
            expected = describe_tree(tree.root)
            self.reboot()
            self.assertEqual(describe_tree(self.path("copy/data")), expected)


class ReflinkContentTest(ContentTest):
    file_system = "xfs"


class PassTest(CopierCase):
    def setUp(self):
        super().setUp()
        self.path("source").mkdir()

    def write(self, name, size_bytes):
        self.path(name).parent.mkdir(parents=True, exist_ok=True)
        self.path(name).write_bytes(random.randbytes(size_bytes))

    def test_a_pass_reads_only_changed_files_and_writes_only_changed_blocks(self):
        for name in ("changed", "unchanged"):
            self.write("source/" + name, 16 * MIB)
        self.copy().check()
        with open(self.path("source/changed"), "r+b") as file:
            os.pwrite(file.fileno(), b"new", 5 * MIB)
        read, written = self.count_copied_bytes()
        self.assertCopied()
        self.assertEqual((read // MIB, written // MIB), (16, 0))
        self.assertLess(self.count_copied_bytes()[1], 100)

    def test_a_recent_ctime_and_one_from_before_a_boot_prove_nothing(self):
        self.write("source/file", 4 * MIB)
        self.copy(settled_before_seconds=int(self.path("source/file").stat().st_ctime)).check()
        self.assertEqual([self.count_copied_bytes()[0] // MIB for _ in range(2)], [4, 0])
        self.disk.renew_boot_id()
        self.assertEqual([self.count_copied_bytes()[0] // MIB for _ in range(2)], [4, 0])

    def test_an_interrupted_pass_leaves_no_false_record(self):
        """The source returns to what the last complete pass has recorded."""
        self.write("source/large", 64 * MIB)
        first = self.path("source/large").read_bytes()
        for cuts_power in (False, True):
            self.copy().check()
            self.write("source/extra", 10)
            self.write("source/large", 64 * MIB)
            self.sync_source()
            parent = self.start_copy()
            parent.kill()
            parent.stdout.read()  # The pipe ends with the copier.
            if cuts_power:
                self.sync_source()
                self.reboot()
            self.path("source/extra").unlink()
            self.path("source/large").write_bytes(first)
            self.copy().check()
            self.assertCopied()

    def test_the_copier_ends_with_its_parent(self):
        """The lock of its directory holds it, so it cannot end by itself."""
        self.write("source/file", 10)
        holder = self.enterContext(subprocess.Popen(["flock", self.path("copy"), "sh", "-c", "echo; cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        holder.stdout.readline()
        command = ["nsenter", "-t", str(self.host.init_pid), "-m", "sh", "-c", '"$@" & echo $!; wait', "sh", *self.command()]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as parent:
            pid = int(parent.stdout.readline())
            until(lambda: f"-> FLOCK  ADVISORY  WRITE {pid} " in Path("/proc/locks").read_text(), "the copier waits for the lock")
            parent.kill()
            self.assertEqual(parent.stdout.read(), b"")

    def test_a_damaged_record_starts_the_copy_over(self):
        self.write("source/file", MIB)
        self.copy().check()
        self.write("copy/data/stray", 10)
        os.truncate(self.path("copy/data.panal-record"), 33_000)
        self.copy().check()
        self.assertCopied()

    def test_excluded_paths_and_other_file_systems_are_left_out(self):
        for name in ("a/cache/file", "a/file", "mounted/hidden"):
            self.write("source/" + name, 10)
        self.host.run_in("mount", "-t", "tmpfs", "none", self.host.data_root + "/source/mounted").check()
        self.copy().check()
        self.assertEqual(list(describe_tree(self.path("copy/data"))), ["a", "a/cache", "a/cache/file", "a/file"])
        self.copy(excluded=["a/cache"]).check()
        self.assertEqual(list(describe_tree(self.path("copy/data"))), ["a", "a/file"])
        self.assertFails(self.copy(is_checkpoint=False), "mount point or subvolume")

    def test_a_single_file(self):
        for size_bytes in (MIB, 10):
            self.write("source/file", size_bytes)
            self.copy(source="source/file").check()
            self.assertEqual(self.path("copy/data").read_bytes(), self.path("source/file").read_bytes())
        self.assertEqual(stat.S_IMODE(self.path("copy").stat().st_mode), 0o700)

    def test_the_reserve_stays_free(self):
        self.write("source/file", 32 * MIB)
        self.disk.fill()
        os.truncate(self.path("filler"), self.path("filler").stat().st_size - 110 * MIB)
        self.assertFails(self.copy(disk_name="the disk at /mnt"), "it would leave less than 100MB of the disk at /mnt free")
        self.assertGreater(self.disk.free_bytes(), 99_000_000)
        self.disk.remove_filler()
        self.copy().check()
        self.assertCopied()

    def test_no_link_leads_to_the_copy(self):
        self.write("source/file", 10)
        self.path("copy").rename(self.path("other"))
        self.path("copy").symlink_to("other")
        self.assertFails(self.copy(), "symbolic links")
        self.assertEqual(os.listdir(self.path("other")), [])
