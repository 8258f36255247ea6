"""Panal never destroys the last copy of a volume's data: not after a restored disk, and not among backups."""

import json
import os
import shutil
import subprocess
import unittest

import lab
from case import OwnHostCase
from cluster import PATIENCE
from lab import until
from volumes.test_commands import panal
from volumes.test_replication import ReplicationCase


class RestoredDiskCase(ReplicationCase):
    def back_up_node(self, node):
        """Copies the data root of a machine that is off, and starts it again."""
        task = self.wait_task_on(node)
        self.shell(node, "sync")
        self.cluster.power_off(node)
        data_root = self.cluster.host(node).data_root
        subprocess.run(["cp", "-a", "--sparse=always", data_root, data_root + ".backup"], check=True)
        self.cluster.power_on(node)
        self.wait_task_on(node, after=task)

    def restore_node(self, node):
        self.cluster.power_off(node)
        data_root = self.cluster.host(node).data_root
        shutil.rmtree(data_root)
        os.rename(data_root + ".backup", data_root)
        self.cluster.power_on(node)

    def write_after_backup(self, *options, primary, replica):
        self.create_writer(*options, node=primary)
        self.wait_replicated(replica)
        self.back_up_node(primary)
        self.shell(primary, "echo named > /data/marker")
        self.volume("snapshot", "db", "kept").check()
        self.shell(primary, "echo latest > /data/marker")
        self.wait_replicated(replica)


class RestoredPrimaryTest(RestoredDiskCase):
    def test_it_waits_for_a_failover_to_its_newer_replica(self):
        self.write_after_backup(primary=2, replica=1)
        self.restore_node(2)
        until(lambda: "has newer data" in self.status().get("Message", ""), "the primary notices the newer replica", PATIENCE)
        self.assertEqual(self.status()["State"], "unavailable")
        self.assertEqual(self.cluster.containers("db"), [])
        until(lambda: self.docker("service", "ls", "--format", "{{.Replicas}}").check().line == "0/1", "the service counts as down", PATIENCE)

        doctor = panal(self.cluster.host(1), "doctor", "--format", "json")
        commands = [command for problem in json.loads(doctor.out)["Problems"] for command in problem["Commands"]]
        fix = next(command for command in commands if command.startswith("panal volume failover"))
        panal(self.cluster.host(1), *fix.split()[1:]).check()
        self.wait_task_on(1)
        self.assertEqual(self.shell(1, "cat /data/marker"), "latest\n")
        self.assertEqual(self.volume("snapshots", "-q", "db").check().lines, ["kept"])
        self.wait_replicated(2)


class RestoredPrimaryAloneTest(RestoredDiskCase):
    workers = 2
    long = True

    def test_a_replica_that_was_off_saves_its_newer_data(self):
        self.write_after_backup("--constraint", "node.role==worker", primary=2, replica=3)

        self.cluster.power_off(3)
        self.restore_node(2)
        until(lambda: self.cluster.containers("db"), "the task runs on the older data", PATIENCE)
        self.volume("backup", "db").check()  # The primary has continued from the old data.
        self.cluster.power_on(3)
        until(lambda: len(self.status()["Diverged"]) == 2, "node3 reports what it has saved", PATIENCE)
        self.cluster.host(3).load("alpine")
        saved = {}
        for item in self.status()["Diverged"]:
            marker = self.docker("run", "--rm", "-v", item["Volume"] + ":/data", "alpine", "cat", "/data/marker", node=3).check().line
            saved[marker] = item["Volume"].endswith("-kept")
        self.assertEqual(self.docker("volume", "ls", "-qf", "dangling=true", node=3).check().lines, [])
        self.assertEqual(saved, {"latest": False, "named": True})
        self.wait_replicated(3)
        self.assertIn("db-diverged-", panal(self.cluster.host(1), "doctor").out)


class GroupTest(ReplicationCase):
    """The task appends each number to /a/rows and then to /b/rows, so a has all the rows of b."""

    def count_rows(self, node):
        return [int(line) for line in self.shell(node, "wc -l < /a/rows; wc -l < /b/rows").split()]

    def test_the_volumes_of_a_service_keep_one_instant(self):
        self.set_availability("node1", "pause")
        mounts = [f"--mount=src={name},dst=/{target},volume-driver=panal,volume-opt=interval={interval}"
                  for name, target, interval in (("db", "a", "1h"), ("wal", "b", "1s"))]
        script = "[ ! -e /a/rows ] || exec sleep 600; while :; do echo >> /a/rows; echo >> /b/rows; sleep 0.02; done"
        self.create("db", *mounts, "--restart-delay", "100ms", "--stop-grace-period", "1s", image="alpine", command=("sh", "-c", script))
        self.wait_task_on(2)
        self.set_availability("node1", "active")
        self.wait_replicated(1)
        self.assertIn("used together with wal", self.volume("snapshot", "db", "alone").check().err)
        self.assertFails(self.volume("restore", "--group", "db", "alone"), "wal has no snapshot named alone")
        self.volume("snapshot", "--group", "db", "both").check()
        self.wait_replicated(1)

        self.cluster.power_off(2)
        until(lambda: self.status()["State"] == "unavailable", "the primary is down", PATIENCE)
        self.assertNotEqual(self.volume("status", "--format", "{{.Size}}", "db").line, "0B", "the volume has data")
        self.assertEqual(self.volume("snapshots", "-q", "db").check().lines, ["alone", "both"])
        backup = self.volume("backup", "db").check()
        self.assertIn("may lack the latest writes", backup.err)
        self.assertIn("is intact: 1 file", self.volume("check", "-", input=backup.out_bytes).check().out)

        self.volume("failover", "wal").check()
        task = self.wait_task_on(1)
        first, second = self.count_rows(1)
        self.assertIn(first - second, (0, 1))

        self.volume("restore", "--group", "wal", "both").check()
        self.wait_task_on(1, after=task)
        restored_first, restored_second = self.count_rows(1)
        self.assertIn(restored_first - restored_second, (0, 1))
        self.assertLess(restored_first, first)


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own volume driver")
class BackupTest(OwnHostCase):
    def volume(self, *arguments, **options):
        return panal(self.host, "volume", *arguments, **options)

    def create(self, directory, *options):
        flags = [f"--opt={option}" for option in ("interval=1s", f"backup={directory},daily:1", *options)]
        self.docker("volume", "create", "-d", "panal", *flags, "db").check()

    def shell(self, script, volume="db"):
        return self.docker("run", "--rm", "-v", volume + ":/data", "alpine", "sh", "-c", script).check().out

    def status(self):
        return self.host.inspect("db", "volume")["Status"]

    def test_a_new_volume_keeps_and_offers_the_backups_of_a_lost_one(self):
        directory = self.host.scratch
        self.create(directory)
        self.shell("echo lost > /data/new && mv /data/new /data/row")
        until(lambda: self.status().get("LastBackupAt"), "the first volume has a backup", PATIENCE)
        [lost] = os.listdir(directory)
        shutil.copy(os.path.join(directory, lost), os.path.join(directory, "db-daily-20200101-0000.tar.zst"))
        self.docker("volume", "rm", "db").check()

        self.create(directory)
        until(lambda: any(f"restore --backup {lost} db" in text for text in self.status()["Warnings"]), "the status offers the backup", PATIENCE)
        self.assertEqual(len(os.listdir(directory)), 2)
        self.shell("echo new > /data/row")
        until(lambda: self.status().get("LastBackupAt"), "the new volume has a backup", PATIENCE)
        rows = self.volume("backups", "--format", "{{.Expires}}", "db").check().lines
        self.assertEqual(sorted(rows), ["never", "never", "on schedule"])

        self.assertIn("WARNING: The archive is a backup of another volume: db (", self.volume("restore", "--backup", lost, "db").check().err)
        self.assertEqual(self.shell("cat /data/row"), "lost\n")
        self.assertEqual(self.status()["Warnings"], [])
        self.assertFails(self.volume("restore", "--backup", "../" + lost, "db"), "without a path")

        path = os.path.join(directory, lost)
        self.assertIn("It has the data of volume db", self.volume("check", path).check().out)
        with open(path, "rb") as archive:
            truncated = archive.read()[:-20]
        self.assertFails(self.volume("check", "-", input=truncated))
        self.assertFails(self.volume("restore", "other", input=truncated))
        self.assertEqual(self.docker("volume", "ls", "-q").check().lines, ["db"])
        self.assertEqual(self.volume("restore", "-i", path, "other").check().line, "Volume other is created and restored.")
        self.assertEqual(self.shell("cat /data/row", "other"), "lost\n")

    def test_a_missing_backup_directory_is_not_healthy(self):
        self.create(os.path.join(self.host.scratch, "missing"))
        until(lambda: self.status()["State"] == "degraded", "the volume is degraded", PATIENCE)
        self.assertIn("no such file or directory", self.status()["Message"])

    def test_a_backup_that_disappears_is_replaced_or_reported(self):
        directory = os.path.join(self.host.scratch, "nas")
        os.mkdir(directory)
        self.create(directory, "keep=hourly:1")
        until(lambda: self.volume("snapshots", "-q", "db").check().lines, "the schedule of the empty volume runs", PATIENCE)
        self.shell("echo row > /data/row")
        until(lambda: self.status().get("LastBackupAt"), "the volume has a backup", PATIENCE)
        [archive] = os.listdir(directory)
        os.remove(os.path.join(directory, archive))
        until(lambda: self.volume("backups", "-q", "db").check().lines and self.status()["State"] == "healthy", "the backup is replaced", PATIENCE)

        os.rename(directory, directory + ".unmounted")
        until(lambda: "no such file or directory" in self.status()["Message"], "the status names the missing directory", PATIENCE)
        self.assertEqual(self.status()["State"], "degraded")

    def test_backups_of_a_volume_without_replicas_leave_one_snapshot(self):
        self.docker("volume", "create", "-d", "panal", "db").check()
        for number in range(4):
            self.shell(f"echo {number} > /data/row")
            self.volume("backup", "db").check()
        data = self.host.inspect("db", "volume")["Mountpoint"]
        snapshots = f"/proc/{self.host.init_pid}/root/proc/{self.host.engine_pid}/root{os.path.dirname(data)}/snapshots"
        self.assertEqual(os.listdir(snapshots), ["1-4"])
