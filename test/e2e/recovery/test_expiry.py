"""What expiry keeps, and how it goes on after damage or beside a clone."""

import datetime
import glob
import json
import os
import shutil
import subprocess
import threading

import cluster
from recovery.base import RecoveryCase
from recovery.rest_server import RestServer


class ExpiryCase(RecoveryCase):
    def backups(self, node=1):
        """By ID."""
        return {row["ID"]: row for row in map(json.loads, self.panal("backup", "ls", "--format", "json", node=node).check().lines)}

    def back_up_and_expire(self, node=1):
        backup = self.back_up(node)
        self.wait(lambda: not self.status(node)["State"]["Activity"], "the expiry ends")
        return backup

    def note(self, *flags, node=1):
        return self.panal("backup", "restore", "--volume", "notes", "--path", "note", *flags, node=node).check().line


class ExpiryTest(ExpiryCase):
    managers, workers = 1, 0

    def set_up_volumes(self, *flags):
        for name in ("films", "notes"):
            self.shell(name, "echo one > note")
        self.target = self.storage.directory()
        self.set_target(self.target, *flags)

    def days_left(self, backup):
        expires = datetime.datetime.fromisoformat(self.backups()[backup]["ExpiresAt"])
        return (expires - datetime.datetime.now(datetime.UTC)).days

    def test_manual_backups_and_final_copies_stay_for_a_month(self):
        self.set_up_volumes()
        displaced, final = self.back_up(), self.back_up()
        self.panal("volume", "rm", "films").check()
        manual = [self.back_up() for _ in range(11)]
        self.assertEqual([self.days_left(backup) >= 29 for backup in (displaced, final, manual[1])], [False, True, True])
        self.assertRegex(self.panal("backup", "ls").lines[0], "^ID +CREATED AT +STATE +ITEMS +SIZE +WRITER +EXPIRES$")
        self.assertEqual(self.backups()[manual[1]]["Expires"], self.backups()[manual[1]]["ExpiresAt"] + ", or after 1 more manual backup")

        self.panal("backup", "target", "--keep", "all").check()
        self.assertEqual(self.backups()[final]["ExpiresAt"], "")
        self.panal("backup", "target", "--keep", "last:1").check()
        newest = self.back_up_and_expire()
        self.assertEqual(list(self.backups()), [newest])

    def test_a_count_is_shown_instead_of_a_time_that_another_backup_would_break(self) -> None:
        self.set_up_volumes("--keep", "last:2")
        first, second = self.status()["State"]["Last"]["ID"], self.back_up_and_expire()
        self.assertEqual([(row["ExpiresAt"], row.get("Expires")) for row in self.backups().values()], [("", "after 1 more backup"), ("", "after 2 more backups")])
        self.back_up_and_expire()
        self.assertEqual((first in self.backups(), self.backups()[second]["ExpiresAfter"]), (False, "1"))

    def test_a_deleted_repository_costs_only_its_own_copies(self):
        self.set_up_volumes("--keep", "last:3")
        first = self.status()["State"]["Last"]["ID"]
        self.panal("volume", "rm", "films").check()
        self.back_up_and_expire()
        shutil.rmtree(*glob.glob(self.target.directory + "/volume-films-*"))
        self.assertFails(self.panal("backup", "check"), "local volume films: its copy is missing")
        problem = self.problems()["backup-check"]
        self.assertNotIn("backup rm", problem["Fix"])
        for command in problem["Commands"]:
            self.panal(*command.split()[1:]).check()
        self.assertEqual((self.problems(), self.note("--at", first)), ({}, "one"))
        self.assertEqual([line for line in self.panal("backup", "show", "--at", first).err.splitlines() if "Damaged" in line], ["Damaged: local volume films on node1"])
        self.back_up_and_expire()
        self.assertNotIn(first, self.backups())
        self.assertEqual(self.problems(), {})


class CloneTest(ExpiryCase):
    long = True
    managers, workers = 1, 1

    def clone_machine(self):
        original, clone = self.cluster.host(1), self.cluster.host(2)
        self.wait(lambda: not self.status()["State"]["Activity"], "the backup ends")
        for host in (original, clone):
            host.stop()
        for name in os.listdir(clone.data_root):
            subprocess.run(["rm", "-rf", "--one-file-system", os.path.join(clone.data_root, name)], check=True)
        subprocess.run(["cp", "-ax", original.data_root + "/.", clone.data_root], check=True)
        # The records have absolute paths.
        clone.run_in("mount", "--bind", clone.data_root, original.data_root).check()
        for host in (original, clone):
            host.start()
        self.shell("notes", "echo clone > note", node=2)

    def test_both_machines_report_it_and_keep_their_own_data(self):
        self.shell("notes", "echo original > note")
        self.set_target(self.storage.directory(), "--keep", "last:2")
        shared = self.status()["State"]["Last"]["ID"]
        self.clone_machine()
        self.back_up_and_expire(node=2)
        self.assertEqual(self.note(), "original")
        for node in (1, 2, 1):
            self.back_up_and_expire(node)
            self.assertIn("clone", self.problems(node)["backup-second-writer"]["Message"])
        self.assertEqual((self.note(), self.note(node=2), len(self.backups())), ("original", "clone", 5))

        foreign = self.back_up_and_expire(node=2)
        self.panal("backup", "target", "--rm", node=2).check()
        for command in self.problems()["backup-second-writer"]["Commands"]:
            self.panal(*command.split()[1:]).check()
        self.assertEqual((self.problems(), self.note(), self.note("--at", foreign)), ({}, "original", "clone"))
        self.back_up_and_expire()
        self.assertEqual((self.problems(), len(self.backups())), ({}, 6))
        self.assertIn(shared, self.backups())

    def test_a_clone_keeps_the_common_backup(self) -> None:
        self.shell("notes", "echo original > note")
        self.set_target(self.storage.directory(), "--keep", "last:1")
        common = self.status()["State"]["Last"]["ID"]
        self.clone_machine()
        self.back_up_and_expire(node=2)
        newest = self.back_up_and_expire(node=2)
        self.assertEqual((list(self.backups()), self.note()), ([common, newest], "original"))
        self.assertEqual((self.backups(node=2)[common]["ExpiresAt"], self.backups(node=2)[common].get("Expires")), ("", ""))

    def test_expiry_leaves_the_upload_of_an_unknown_clone_alone(self):
        is_armed, is_uploading, may_go_on = threading.Event(), threading.Event(), threading.Event()
        self.addCleanup(may_go_on.set)

        def hold_first_upload(repository, directory):
            if is_armed.is_set() and repository.startswith("volume-") and directory == "index":
                is_armed.clear()
                is_uploading.set()
                may_go_on.wait()
        self.shell("notes", "echo original > note")
        self.set_target(self.enterContext(RestServer(self.cluster.switch, cluster.CLIENT, hold_first_upload)).target, "--keep", "last:1")
        self.clone_machine()
        is_armed.set()
        self.panal("backup", "now", "-d", node=2).check()
        self.wait(is_uploading.is_set, "the clone uploads")
        # The common backup stays, so only the second expiry has something to delete.
        for _ in range(2):
            self.back_up_and_expire()
        self.assertIn("already locked", self.status()["State"]["ExpiryError"])
        may_go_on.set()
        self.wait(lambda: "backup-second-writer" in self.problems(2), "the clone notices the original")
        self.assertEqual((self.note(), self.note(node=2)), ("original", "clone"))
