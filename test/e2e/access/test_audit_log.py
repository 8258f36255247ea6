"""The audit log does not delay requests."""

import json
import os

from case import OwnHostCase
from panal_cli import panal


class AuditLogTest(OwnHostCase):
    images = ()

    def objects(self):
        return [entry["Object"] for entry in self.host.api("GET", "/panal/audit").json["Entries"]]

    def test_requests_are_served_while_the_file_stalls(self):
        panal(self.host, "user", "create", "ana", "--role", "read").check()
        self.assertEqual(self.objects(), ["ana"])
        # Opening a FIFO blocks until it has a reader.
        path = self.host.data_root + "/audit/changes"
        os.remove(path)
        os.mkfifo(path)
        names = ["first", "second", "third"]
        for name in names:
            self.host.api("POST", "/volumes/create", {"Name": name}).expect(201)
        with open(os.open(path, os.O_RDWR), encoding="utf-8") as fifo:
            self.assertEqual([json.loads(fifo.readline())["Object"] for _ in names], names)
