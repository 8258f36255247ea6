"""What the household has outside its machines: an SFTP server for the backups, and a webhook for the alerts."""

import collections
import contextlib
import json
import os
import subprocess

from machines import Machines
from recovery.offsite import Receiver, Storage
from sites import CLIENT
from talk import SLOW

# It is shorter than the default, so routine work has less time before it raises an alert.
ALERT_DELAY_SECONDS = round(45 * SLOW)


class Outside(contextlib.ExitStack):
    def __init__(self, machines: Machines) -> None:
        super().__init__()
        self.storage = Storage(machines.switch, CLIENT)
        self.target = self.storage.sftp()
        self.receiver = self.enter_context(Receiver(machines.switch, CLIENT))
        self.key = ""
        self._newest: tuple[list[str], bool] = ([], False)

    def has_complete_backup(self) -> bool:
        """Asks plain restic about the newest backup."""
        index = self.target.directory + "/index"
        names = sorted(os.listdir(index + "/snapshots"))
        if names != self._newest[0]:
            listing = subprocess.run(["restic", "--no-cache", "--no-lock", "-r", index, "snapshots", "--json"], env={**os.environ, "RESTIC_PASSWORD": self.key},
                                     capture_output=True, text=True)
            if listing.returncode != 0:  # An upload or an expiry is in progress.
                return False
            self._newest = (names, any("complete" in snapshot["tags"] for snapshot in json.loads(listing.stdout)[-1:]))
        return self._newest[1]

    def titles(self, since: int = 0) -> list[str]:
        return [alert["Title"] for alert in self.receiver.alerts("firing")[since:]]

    def message_counts(self, status: str) -> collections.Counter[str]:
        """By incident."""
        return collections.Counter(alert["ID"] for alert in self.receiver.alerts(status))
