"""A share that does not respond fails only the backups and restores of the items on it."""

import os
import shutil

from hanging_share import SilentShare
from recovery.base import RecoveryCase

MESSAGE = "the share at /mnt/nas does not respond"


class HungShareBackupTest(RecoveryCase):
    managers, workers = 1, 0

    def test_other_items_are_backed_up_and_the_item_on_the_share_keeps_its_copy(self):
        host = self.cluster.host(1)
        self.shell("/mnt/nas/documents", "echo letter > note")
        self.shell("db", "echo one > note")
        self.panal("create", "--name", "app", "-l", "panal.backup.binds=/mnt/nas/documents", "-v", "db:/db", "-v", "/mnt/nas/documents:/documents",
                   "-v", "/mnt/nas/media:/media:ro", "alpine", "true").check()
        target = self.storage.directory()
        self.set_target(target, "--keep", "all")

        with SilentShare(host, "/mnt/nas"):
            self.shell("db", "echo two > note")
            result = self.panal("backup", "now")
            self.assertIn(MESSAGE, result.check(1).out + result.err)
            self.assertEqual(self.panal("backup", "restore", "--volume", "db", "--path", "note").check().line, "two")
            self.assertIn("at /mnt/nas does not respond", self.panal("doctor").out)
            self.assertNotIn("backup-data-vanished", self.problems())
            self.assertFails(self.panal("backup", "restore", "--volume", "/mnt/nas/documents"), MESSAGE)

        shutil.rmtree(host.path("/mnt/nas/documents"))
        self.panal("backup", "restore", "--volume", "/mnt/nas/documents").check()
        self.assertEqual(self.shell("/mnt/nas/documents", "cat note"), "letter")

        os.rename(target.url, target.url + ".unmounted")
        os.mkdir(target.url)
        self.assertFails(self.panal("backup", "ls"), "mount it first")
