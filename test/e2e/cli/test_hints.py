"""Errors and warnings of `panal` that say what to do next."""

import os
import subprocess
import unittest

import lab
from case import SwarmCase

PANAL = os.path.join(lab.BIN, "panal")
PROJECT = """
name: shop
services:
  web: {image: alpine, container_name: own, labels: [panal.backup=paused], deploy: {replicas: 0}}
"""


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own client")
class ErrorHintsTest(SwarmCase):
    managers, workers = 1, 0
    images = ("alpine",)

    def setUp(self) -> None:
        super().setUp()
        self.directory = os.path.join(self.cluster.host(1).scratch, self._testMethodName)
        os.makedirs(self.directory)
        with open(os.path.join(self.directory, "compose.yaml"), "w", encoding="utf-8") as file:
            file.write(PROJECT)

    def panal(self, line: str, program: str = PANAL) -> lab.Result:
        done = subprocess.run([program, *line.split()], cwd=self.directory, env=self.cluster.host(1).environment(), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=60 * lab.SLOW)
        return lab.Result(line.split(), done.returncode, done.stdout, done.stderr)

    def test_a_mistake_keeps_its_error_and_gets_a_hint(self) -> None:
        self.panal("stack deploy --resolve-image never -c compose.yaml shop").check()
        self.panal("network create inside").check()
        docker = os.path.join(self.directory, "docker")
        os.symlink(PANAL, docker)
        for line, hint in (("logs shop_web", "such as 'shop_web.1'"), ("exec web true", "such as 'shop_web.1'"),
                           ("service ps web", "Did you mean 'shop_web'?"), ("service logs web", "Did you mean 'shop_web'?"),
                           ("service create --network inside alpine", "--driver overlay"),
                           ("stack deploy compose.yml", "'panal stack deploy -c compose.yml NAME'"),
                           ("node update --availability drained node1", "active, pause or drain")):
            with self.subTest(line):
                result = self.panal(line)
                self.assertFails(result, hint)
                self.assertEqual(self.panal(line, docker).check(1).err.splitlines(), result.err.splitlines()[:-1])
        self.assertEqual(self.panal("logs nope").check(1).err, "Error response from daemon: No such container: nope\n")
        self.assertFails(self.panal("node drain node1"), "unknown command", "'panal node update --availability drain NODE'")

    def test_conflicts_of_a_project_name_their_fix(self) -> None:
        self.assertFails(self.panal("compose up --no-start --scale web=2"), "Conflict", "remove its container_name")
        self.assertFails(self.panal("compose up --swarm -d"), "already exists", "'panal compose -p shop down'")
        self.panal("compose -p shop down").check()
        self.panal("compose up --swarm -d").check()
        self.assertFails(self.panal("compose up -d"), "incorrect label", "with --swarm")

    def test_a_deployment_prints_plain_warnings(self) -> None:
        errors = self.panal("stack deploy --resolve-image never -c compose.yaml shop").check().err
        self.assertIn("WARNING: Ignoring options that do not apply to swarm services: services.web.container_name", errors)
        self.assertNotIn("level=warning", errors)

    def test_a_deployment_warns_about_an_invalid_backup_label(self) -> None:
        errors = self.panal("stack deploy --resolve-image never -c compose.yaml shop").check().err
        self.assertIn("service shop_web has the invalid label panal.backup=paused", errors)

    def test_exhausted_address_pools_name_their_setting(self) -> None:
        self.assertFails(self.panal("network create --subnet 0.0.0.0/8 huge"), "fully subnetted", "default-address-pools")

    def test_an_oversized_release_names_the_limit(self) -> None:
        with open(os.path.join(self.directory, "huge.tar.gz"), "wb") as file:
            file.truncate(513 << 20)
        self.assertFails(self.panal("swarm upgrade huge.tar.gz"), "size limit of 512 MiB for an archive")
