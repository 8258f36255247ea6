"""A task does not start while a task of a removed service still writes its data."""

import json
import os
import unittest

import lab
from case import SwarmCase
from lab import until
from panal_cli import panal

# It writes for two more seconds after SIGTERM, like a database that saves its state.
WRITER = "trap 'sleep 2; echo stop >>/data/log; exit' TERM; echo start >>/data/log; sleep 999 & wait"


@unittest.skipIf(lab.IS_DOCKERD, "Docker starts the successor at once")
class OneWriterTest(SwarmCase):
    managers, workers = 1, 0
    images = ("alpine",)

    def setUp(self):
        super().setUp()
        self.host = self.cluster.host(1)
        self.stack = self.id().rpartition(".test_")[2]
        self.deploy("db", "--atomic")

    def write_file(self, service):
        writer = {"image": "alpine", "command": ["sh", "-c", WRITER], "volumes": ["data:/data"]}
        writer |= {"stop_grace_period": "1m", "deploy": {"update_config": {"monitor": "500ms"}}}
        path = os.path.join(self.host.scratch, "stack.json")
        with open(path, "w", encoding="utf-8") as file:
            json.dump({"version": "3.8", "services": {service: writer}, "volumes": {"data": {}}}, file)
        return path

    def deploy(self, service, *flags):
        panal(self.host, "stack", "deploy", *flags, "-c", self.write_file(service), self.stack).check()

    def assertWritersTookTurns(self, count):
        path = self.host.inspect(self.stack + "_data", "volume")["Mountpoint"] + "/log"
        expected = ["start", "stop"] * (count - 1) + ["start"]
        until(lambda: len(self.host.run_in("cat", path).lines) >= len(expected), "the last writer has started")
        self.assertEqual(self.host.run_in("cat", path).lines, expected)

    def test_rename(self):
        self.deploy("database", "--atomic", "--prune")
        self.assertWritersTookTurns(2)

    def test_rename_with_docker(self):
        self.docker("stack", "deploy", "--prune", "-c", self.write_file("database"), self.stack).check()
        self.assertWritersTookTurns(2)

    def test_rollback(self):
        self.deploy("database", "--atomic", "--prune")
        panal(self.host, "stack", "rollback", self.stack).check()
        self.assertWritersTookTurns(3)

    def test_removal(self):
        panal(self.host, "stack", "rm", self.stack).check()
        self.deploy("db")
        self.assertWritersTookTurns(2)
