"""Replicas and backups of cluster volumes equal their source. The tests change the files directly on the primary."""

import hashlib
import mmap
import os
import random
import shutil
import stat
import subprocess
import threading
import unittest

import lab
from case import OwnClusterCase
from databases import data_directory, set_availability, volume_status, wait_replicated
from test_userns import FIRST, give_etc, remap
from volumes.test_commands import panal

MIB = 1 << 20


def list_tree(root):
    return sorted(os.path.join(parent, name) for parent, directories, files in os.walk(root) for name in directories + files)


def describe_tree(root):
    """Returns a line for each entry, with everything that a copy must preserve."""
    lines, first_names = set(), {}
    for path in [root, *list_tree(root)]:
        info, name = os.lstat(path), path.removeprefix(root)
        facts = [name, oct(info.st_mode), info.st_uid, info.st_gid, info.st_mtime_ns, info.st_rdev, first_names.setdefault(info.st_ino, name)]
        facts += [(key, os.getxattr(path, key, follow_symlinks=False)) for key in sorted(os.listxattr(path, follow_symlinks=False))
                  if not key.startswith("trusted.SGI_")]  # XFS lists its ACLs twice.
        if stat.S_ISLNK(info.st_mode):
            facts.append(os.readlink(path))
        if stat.S_ISREG(info.st_mode):
            with open(path, "rb") as file:
                facts.append(hashlib.file_digest(file, "sha256").hexdigest())
        lines.add(str(facts))
    return lines


def change_randomly(root, rng):
    """Makes one change. Few names are in use, so they often collide."""
    paths = list_tree(root)
    def with_type(is_type):
        return [path for path in paths if is_type(os.lstat(path).st_mode)]
    new = os.path.join(rng.choice([root, *with_type(stat.S_ISDIR)]), rng.choice("abcde"))
    old, file = rng.choice(paths or [new]), rng.choice(with_type(stat.S_ISREG) or [new])

    def write(path, flags=0):
        fd = os.open(path, os.O_RDWR | os.O_NOFOLLOW | os.O_NONBLOCK | flags)
        try:
            os.pwrite(fd, rng.randbytes(rng.choice([10, 5000, 200_000])), rng.randrange(3 * MIB))
        finally:
            os.close(fd)

    def write_unnoticed():
        before = os.stat(file)
        with open(file, "r+b") as opened, mmap.mmap(opened.fileno(), 0) as memory:
            memory[rng.randrange(len(memory))] ^= 1
        os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))

    changes = [lambda: write(new, os.O_CREAT | os.O_EXCL), lambda: os.mkdir(new), lambda: os.mkfifo(new), lambda: os.symlink("missing", new),
               lambda: os.mknod(new, stat.S_IFCHR | 0o600, os.makedev(240, 1)), lambda: os.link(old, new, follow_symlinks=False),
               lambda: os.rename(old, new), lambda: shutil.rmtree(old) if old in with_type(stat.S_ISDIR) else os.unlink(old),
               lambda: os.chown(old, rng.randrange(2000), rng.randrange(2000), follow_symlinks=False)]
    if file != new:
        changes += [lambda: write(file), lambda: write(file), write_unnoticed, lambda: os.truncate(file, rng.randrange(1, 3 * MIB)),
                    lambda: os.chmod(file, rng.randrange(0o10000)), lambda: os.setxattr(file, "user.key", rng.randbytes(9)),
                    lambda: subprocess.run(["setfacl", "-m", f"u:{rng.randrange(5000, 6000)}:rw", file], check=True)]
    try:
        rng.choice(changes)()
    except OSError:
        pass  # For example, the name exists.


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own volume driver")
class StreamCase(OwnClusterCase):
    managers, workers = 1, 1
    images = ("alpine",)

    def create_service(self, interval="1s"):
        """Returns the volume's directory on node1, its primary."""
        set_availability(self.cluster, 2, "pause")
        mount = f"type=volume,src=files,dst=/data,volume-driver=panal,volume-opt=interval={interval},volume-opt=max-pause=1m"
        self.create("files", "--init", "--mount", mount, image="alpine", command=("sleep", "86400"))
        self.cluster.wait_tasks("files", 1)
        set_availability(self.cluster, 2, "active")
        return data_directory(self.cluster, "files", primary=1, node=1)

    def assert_same_tree(self, source, copy):
        differences = describe_tree(source) ^ describe_tree(copy)
        self.assertEqual(sorted(differences)[:6], [])


class ReplicaContentTest(StreamCase):
    def test_a_replica_and_a_backup_equal_the_primary(self):
        primary, rng = self.create_service(), random.Random(1)
        for _ in range(3):
            for _ in range(60):
                change_randomly(primary, rng)
            wait_replicated(self.cluster, "files", 2)
            self.assert_same_tree(primary, data_directory(self.cluster, "files", primary=1, node=2))

        host = self.cluster.host(1)
        backup = panal(host, "volume", "backup", "files").check().out_bytes
        extracted = os.path.join(host.scratch, "extracted")
        os.mkdir(extracted)
        subprocess.run(["tar", "--zstd", "--acls", "--xattrs", "--exclude=.panal-backup.sha256", "-xC", extracted], input=backup, check=True)
        self.assert_same_tree(primary, extracted)

        for _ in range(30):
            change_randomly(primary, rng)
        panal(host, "volume", "restore", "files", input=backup).check()
        wait_replicated(self.cluster, "files", 2)
        for node in (1, 2):
            self.assert_same_tree(extracted, data_directory(self.cluster, "files", primary=1, node=node))

    def test_a_replica_that_fails_during_a_transfer_is_repaired(self):
        primary = self.create_service()
        self.cluster.exec("files", "sh", "-c", "echo first > /data/a").check()
        wait_replicated(self.cluster, "files", 2)
        replica = data_directory(self.cluster, "files", primary=1, node=2)
        os.unlink(replica + "/a")
        # The receiver fails at the first file, while the sender still has much to write.
        self.cluster.exec("files", "sh", "-c", "echo second >> /data/a && head -c 8000000 /dev/urandom > /data/z").check()
        wait_replicated(self.cluster, "files", 2)
        self.assert_same_tree(primary, replica)
        self.assertIn("the replica is damaged", self.cluster.host(1).engine_log(200))


class RemappedNodeTest(StreamCase):
    long = True
    formed = False

    def test_a_task_sees_the_same_owners_after_a_move_to_a_remapped_node(self):
        give_etc(self.cluster.host(2))
        remap(self.cluster.host(2), "--userns-remap", "mapped")
        self.cluster.form_swarm()
        self.create_service()
        self.cluster.exec("files", "sh", "-c", "cd /data && touch root other && chown 999:70 other").check()
        for source, target, host_uid in ((1, 2, FIRST + 999), (2, 1, 999)):
            set_availability(self.cluster, source, "drain")
            self.cluster.wait_tasks("files", 1, where=lambda row: row["Node"] == f"node{target}")
            set_availability(self.cluster, source, "active")
            owners = self.cluster.exec("files", "stat", "-c", "%u:%g", "/data", "/data/root", "/data/other", number=target)
            self.assertEqual(owners.check().lines, ["0:0", "0:0", "999:70"])
            self.assertEqual(os.stat(data_directory(self.cluster, "files", target, target) + "/other").st_uid, host_uid)


class LargeVolumeTest(StreamCase):
    """PANAL_E2E_SCALE, such as 0.01, shrinks the volume for a quick trial."""
    long = True
    deadline = 3600
    scale = float(os.environ.get("PANAL_E2E_SCALE", "1"))
    max_memory_mib = {"panald": 200, "panal-unpack": 100}

    def watch_memory(self):
        """Returns a dictionary that follows the peak resident memory of each program, in MiB."""
        peaks, stopped = dict.fromkeys(self.max_memory_mib, 0), threading.Event()
        def sample():
            while not stopped.wait(0.2):
                for host in self.cluster.hosts:
                    proc = f"/proc/{host.init_pid}/root/proc"
                    for pid in filter(str.isdigit, os.listdir(proc)):
                        try:
                            with open(f"{proc}/{pid}/status") as file:
                                status = {line.split(":")[0]: line.split()[1:] for line in file}
                            name = status["Name"][0]
                            peaks[name] = max(peaks[name], int(status["VmHWM"][0]) // 1024)
                        except (OSError, KeyError):
                            pass  # The process has exited, or is another program.
        thread = threading.Thread(target=sample)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(stopped.set)
        return peaks

    def fill(self, root, file_count, size):
        """Half of the files are in one directory. On a small disk, the rest of the large file is a hole."""
        for number in range(file_count):
            directory = os.path.join(root, "flat" if number % 2 else f"nested/{number // 1000}")
            os.makedirs(directory, exist_ok=True)
            with open(os.path.join(directory, f"file-{number}"), "w") as file:
                file.write(str(number))
        data_size = min(size, shutil.disk_usage(self.cluster.host(1).folder).free // 4)
        with open(os.path.join(root, "large"), "wb") as large:
            for offset in range(0, data_size, MIB):
                # The pool grows in the background, and an application that writes faster than that must wait.
                lab.until(lambda: shutil.disk_usage(root).free > 64 * MIB, "the pool grows")
                large.write(offset.to_bytes(8, "little") * (MIB // 8))
            large.truncate(size)

    def measure_pause(self, root):
        """Returns the pause of a snapshot in which one file has changed."""
        os.utime(os.path.join(root, "flat", "file-1"))
        wait_replicated(self.cluster, "files", 2, timeout=1200)
        return volume_status(self.cluster, "files")["LastPause"]

    def test_memory_stays_bounded_with_many_files(self):
        self.check_memory(file_count=int(200_000 * self.scale), size=MIB)

    def test_memory_stays_bounded_with_a_large_file(self):
        self.check_memory(file_count=10, size=int(10 * 1024 * self.scale) * MIB)

    def check_memory(self, file_count, size):
        """Replicates, moves and backs up a volume with small files and one of the given size."""
        peaks = self.watch_memory()
        primary = self.create_service(interval="10s")
        self.fill(primary, file_count, size)
        wait_replicated(self.cluster, "files", 2, timeout=1200)
        pauses = [self.measure_pause(primary) for _ in range(3)]

        with open(os.path.join(primary, "large"), "r+b") as large:
            for offset in random.Random(1).sample(range(size - 8), 500):
                os.pwrite(large.fileno(), b"changed", offset)
        os.rename(os.path.join(primary, "nested"), os.path.join(primary, "renamed"))
        set_availability(self.cluster, 1, "drain")
        self.cluster.wait_tasks("files", 1, where=lambda row: row["Node"] == "node2", timeout=1200)
        self.assert_same_tree(primary, data_directory(self.cluster, "files", primary=2, node=2))

        # The new primary has no common snapshot with the old one, so they compare hashes.
        set_availability(self.cluster, 1, "active")
        wait_replicated(self.cluster, "files", 1, timeout=1200)
        backup = self.cluster.host(1).api("POST", "/panal/volumes/files/backup", timeout=1200).expect().body
        self.assertGreater(len(backup), 10 * file_count)
        print(f"peak memory in MiB: {peaks}; pauses: {pauses}")
        for program, limit in self.max_memory_mib.items():
            self.assertTrue(0 < peaks[program] < limit, peaks)
