"""The label panal.versions lets a config be updated and rolled back."""

import os

from case import SwarmCase
from lab import until
from panal_cli import panal


class ConfigVersionsTest(SwarmCase):
    long = True

    def test_a_config_with_versions(self):
        self.docker("config", "create", "--label", "panal.versions=2", "motd", "-", input="one").check()
        self.create("web", "--config", "source=motd,target=/motd", image="alpine", command=("sh", "-c", "trap 'exit 0' TERM; sleep 1000 & wait"))

        def said():
            return self.docker("exec", "web.1", "cat", "/motd").out
        until(lambda: said() == "one", "it says one")
        stack = "{version: '3.8', services: {}, configs: {motd: {name: motd, file: %s, labels: {panal.versions: '2'}}}}"
        path = os.path.join(self.cluster.host(1).scratch, "motd")
        with open(path, "w") as file:
            file.write("two")
        self.docker("stack", "deploy", "-c", "-", "shop", input=stack % path).check()
        until(lambda: said() == "two", "the new content was rolled out")
        panal(self.cluster.host(1), "config", "rollback", "motd").check()
        until(lambda: said() == "one", "and the old one again")
        names = self.docker("config", "ls", "--format", "{{.Name}}").check().lines
        self.assertEqual(sorted(names), ["motd", "motd.v1", "motd.v2"])
        self.assertFails(panal(self.cluster.host(1), "config", "update", "nothing", "-", input=b"x"), "config nothing not found")
