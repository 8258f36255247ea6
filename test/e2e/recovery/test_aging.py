"""Backups are taken, expired and restored as the days pass."""

from aging import Aging
from recovery.base import RecoveryCase


class OldBackupTest(Aging, RecoveryCase):
    managers, workers = 1, 0

    def test_scheduled_backups_expire_and_the_others_restore_their_day(self):
        def last():
            return self.status()["State"]["Last"]

        self.shell("data", "echo 0 > day")
        self.set_target(self.storage.directory(), "--keep", "daily:2")
        backups = [last()["ID"]]
        for day in (40, 80):
            self.shell("data", f"echo {day} > day")
            self.calendar.advance(days=40)
            self.wait(lambda: last().get("FinishedAt") and last()["ID"] not in backups, "the overdue backup ends")
            backups.append(last()["ID"])
        self.wait(lambda: self.panal("backup", "ls", "-q").check().lines == backups[1:], "the first backup expires")
        restored = [self.panal("backup", "restore", "--volume", "data", "--path", "day", "--at", backup).check().line for backup in backups[1:]]
        self.assertEqual((restored, self.problems()), (["40", "80"], {}))
