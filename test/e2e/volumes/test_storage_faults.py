"""Cluster volumes lose nothing when a disk is full, a node lacks XFS or loop devices, or an adoption is interrupted."""

import os
import unittest

import lab
from case import OwnHostCase
from cluster import PATIENCE
from lab import until
from test_userns import FIRST, give_etc, remap
from volumes.test_commands import panal
from volumes.test_replication import LISTING, SPECIAL_FILES, ReplicationCase, hide_mkfs

panal_only = unittest.skipIf(lab.IS_DOCKERD, "Panal's own volume driver")
# Allocates all free space of the file system that holds the directory $1.
FILL = 'for size in 256M 16M 1M 64K 4K; do while fallocate -l $size "$(mktemp "$1/filler.XXXXXX")"; do :; done; done 2>/dev/null; true'


def use_small_disk(host, size):
    """Moves the data root to an ext4 file system of its own, which goes with the host."""
    image = os.path.join(host.scratch, "disk")
    host.stop()
    host.run_in("mkfs.ext4", "-q", "-m", "0", "-d", host.data_root, image, size).check()
    host.run_in("mount", "-o", "loop", image, host.data_root).check()
    host.start()


def in_daemon(host, script, *arguments):
    """Runs a script where the pool is mounted."""
    return host.run_in("nsenter", "-t", str(host.engine_pid), "-m", "sh", "-c", script, "sh", *arguments).check()


def block_removal(host, volume):
    """A directory that is a mount point cannot be renamed, so an adoption stops before it removes its source."""
    path = os.path.join(host.data_root, "volumes", volume)
    host.run_in("mount", "--bind", path, path).check()
    host.restart()
    return path


@panal_only
class PoolFallbackTest(OwnHostCase):
    long = True

    def assert_falls_back(self, *reasons):
        self.docker("run", "--rm", "--mount", "src=db,dst=/data,volume-driver=panal", "alpine", "sh", "-c", "echo kept > /data/file").check()
        self.assertFails(panal(self.host, "volume", "snapshot", "db"), "cannot take snapshots", *reasons)
        self.host.restart()
        self.assertEqual(self.docker("run", "--rm", "-v", "db:/data", "alpine", "cat", "/data/file").check().line, "kept")
        self.assertIn(reasons[0], " ".join(self.host.inspect("db", "volume")["Status"]["Warnings"]))
        self.host.run_in("test", "!", "-e", self.host.data_root + "/pool/image").check()

    def test_a_node_without_loop_devices_states_the_fallback(self):
        use_small_disk(self.host, "2G")
        self.host.run_in("mount", "--bind", "/dev/null", "/dev/loop-control").check()
        self.host.restart()
        self.assert_falls_back("load the kernel modules loop and xfs")

    def test_a_node_that_cannot_mount_xfs_states_the_fallback(self):
        use_small_disk(self.host, "2G")
        os.symlink("/bin/true", os.path.join(self.host.scratch, "mkfs.xfs"))  # The kernel finds no XFS in the image.
        self.host.engine_environment = {"PATH": self.host.scratch + ":" + os.environ["PATH"]}
        self.host.restart()
        self.assert_falls_back("load the kernel modules loop and xfs")

    def test_a_disk_without_room_for_the_pool_is_an_error(self):
        use_small_disk(self.host, "400M")
        self.assertFails(self.docker("volume", "create", "-d", "panal", "new"), "no space left on device: the volume pool needs")
        self.docker("run", "--rm", "-v", "db:/data", "alpine", "sh", "-c", "echo kept > /data/file").check()
        self.assertFails(panal(self.host, "volume", "adopt", "db"), "no space left on device")
        self.assertEqual(self.docker("volume", "ls", "--format", "{{.Driver}} {{.Name}}").lines, ["local db"])
        self.assertEqual(self.docker("run", "--rm", "-v", "db:/data", "alpine", "cat", "/data/file").check().line, "kept")


@panal_only
class AdoptionLockTest(OwnHostCase):
    long = True

    def test_the_source_stays_locked_until_it_is_removed(self):
        write = ("run", "--rm", "-v", "db:/data", "alpine", "sh", "-c", "echo row >> /data/rows")
        self.docker(*write).check()
        self.docker("volume", "create", "-d", "panal", "other").check()
        source = block_removal(self.host, "db")
        self.assertFails(panal(self.host, "volume", "adopt", "db"), "busy")
        self.assertFails(panal(self.host, "volume", "restore", "other", "--from", "db"), "is being copied")
        self.assertFails(self.docker(*write), "is being copied", code=125)
        self.host.kill9()
        self.host.start()
        self.assertFails(self.docker(*write), "is being copied", code=125)

        self.host.run_in("umount", source).check()
        self.host.restart()
        until(lambda: "panal db" in self.docker("volume", "ls", "--format", "{{.Driver}} {{.Name}}").lines, "the adoption finishes", PATIENCE)
        self.assertEqual(self.docker("run", "--rm", "-v", "db:/data", "alpine", "cat", "/data/rows").check().lines, ["row"])


class ClusterStorageFaultTest(ReplicationCase):
    long = True

    def wait_message(self, text):
        until(lambda: text in self.docker("service", "ps", "--no-trunc", "db").out, f"service ps shows {text!r}", PATIENCE)

    def assert_moves_once_there_is_room(self, directory, error):
        host, task = self.cluster.host(2), self.wait_task_on(2)
        # The pool grows as it fills.
        until(lambda: in_daemon(host, FILL + '; sleep 1; stat -f -c %a "$1"', directory).line in map(str, range(100)), "the disk is full")
        self.set_availability("node2", "drain")
        self.wait_message(error)
        self.assertEqual(self.wait_task_on(2), task)
        last_row = int(in_daemon(host, 'rm "$1"/filler.*; tail -n 1 "$2"/rows', directory, self.data_path(2)).line)

        self.wait_task_on(1)
        self.assertEqual(self.shell(1, "cat /data/stops /data/marker"), "stopped\nkept\n")
        self.assertIn(str(last_row), self.shell(1, "cat /data/rows").split())

    def data_path(self, node):
        return self.cluster.host(node).inspect("db", "volume")["Mountpoint"]

    def start_on_small_disk(self):
        use_small_disk(self.cluster.host(2), "1100M")
        self.create_writer(node=2, replicas=0)
        self.shell(2, "echo kept > /data/marker")

    def test_a_full_data_root_fails_a_move_before_the_task_stops(self):
        self.start_on_small_disk()
        self.assert_moves_once_there_is_room(self.cluster.host(2).data_root, "no space left on device")

    def test_a_full_pool_fails_a_move_before_the_task_stops(self):
        self.start_on_small_disk()
        self.assert_moves_once_there_is_room(os.path.dirname(os.path.dirname(self.data_path(2))), "no space left on device")

    def test_a_move_that_would_lose_named_snapshots_is_refused(self):
        use_small_disk(self.cluster.host(2), "2G")
        hide_mkfs(self.cluster.host(2))
        self.create_writer(node=1, replicas=0)
        task, container = self.wait_task_on(1), self.container_on(1)
        self.volume("snapshot", "db", "one").check()
        self.assertFails(self.volume("move", "db", "node2"), "would lose snapshot one", "cannot take snapshots")
        self.assertEqual((self.wait_task_on(1), self.volume("snapshots", "-q", "db").lines), (task, ["one"]))
        self.volume("snapshot", "--rm", "db", "one").check()
        self.volume("move", "db", "node2").check()
        self.wait_task_on(2)
        self.assert_continues(1, container, 2)

    def test_a_replica_that_fails_to_keep_a_named_snapshot_gets_it_later(self):
        self.create_writer(node=1)
        self.shell(1, "echo one > /data/marker")
        self.wait_replicated(2)
        replica = self.cluster.host(2)
        in_daemon(replica, 'mount -t tmpfs -o ro tmpfs "$1"/pool/volumes/*/snapshots', replica.data_root)
        self.volume("snapshot", "db", "one").check()
        self.shell(1, "echo two > /data/marker")
        until(lambda: "keep a named snapshot" in str(self.status()), "the status shows the replica's error", PATIENCE)
        in_daemon(replica, 'umount "$1"/pool/volumes/*/snapshots', replica.data_root)

        self.move_by_drain(1, 2)
        task = self.wait_task_on(2)
        self.volume("restore", "db", "one").check()
        self.wait_task_on(2, after=task)
        self.assertEqual(self.shell(2, "cat /data/marker"), "one\n")

    def test_a_node_that_leaves_during_an_adoption_keeps_its_local_volume(self):
        host = self.cluster.host(2)
        host.load("alpine")
        write = ("run", "--rm", "-v", "db:/data", "alpine", "sh", "-c", "echo row >> /data/rows; cat /data/rows")
        host.docker(*write).check()
        block_removal(host, "db")
        self.cluster.wait_nodes(2)
        self.volume("adopt", "db", "--node", "node2", "-o", "replicas=0").check()
        self.assertFails(host.docker(*write), "is being copied", code=125)
        host.docker("swarm", "leave").check()
        until(lambda: not os.listdir(os.path.join(host.data_root, "volume-records")), "the copy is deleted", PATIENCE)
        self.assertEqual(host.docker(*write).check().lines, ["row", "row"])

    def test_owners_survive_moves_between_user_namespace_ranges(self):
        host = self.cluster.host(2)
        give_etc(host)
        remap(host, *host.engine_flags, "--userns-remap", "mapped")
        self.create_writer(node=2)
        self.shell(2, SPECIAL_FILES)
        listing = self.shell(2, LISTING + " && stat -c %u:%g . rows")
        self.wait_replicated(1)
        for source, target in ((2, 1), (1, 2)):
            self.move_by_drain(source, target)
            self.assertEqual(self.shell(target, LISTING + " && stat -c %u:%g . rows"), listing)
        self.assertEqual(in_daemon(host, 'stat -c %u:%g "$1"/link', self.data_path(2)).line, f"{FIRST + 123}:{FIRST + 456}")

        backup, task = self.volume("backup", "db").check().out_bytes, self.wait_task_on(2)
        self.volume("restore", "db", input=backup).check()
        self.wait_task_on(2, after=task)
        self.assertEqual(self.shell(2, LISTING + " && stat -c %u:%g . rows"), listing)
