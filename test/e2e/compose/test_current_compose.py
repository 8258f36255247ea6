"""`panal compose` and the current Docker Compose keep each other's containers."""

import json
import os
import subprocess
import unittest

import lab
from compose.test_projects import PanalComposeCase

IDLE = {"image": "alpine", "command": "sleep 999", "stop_signal": "KILL", "network_mode": "none"}


@unittest.skipUnless(os.path.exists(lab.CURRENT_CLIENTS), lab.NO_CURRENT_CLIENTS)
class CurrentComposeTest(PanalComposeCase):
    def current(self, *arguments: str) -> lab.Result:
        command = [os.path.join(lab.CURRENT_CLIENTS, "bin", "docker-compose.original"), *arguments]
        done = subprocess.run(command, cwd=self.folder, env=self.environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60 * lab.SLOW)
        return lab.Result(command, done.returncode, done.stdout, done.stderr)

    def define(self, **fields: object) -> None:
        self.write({"compose.yaml": json.dumps({"services": {"app": {**IDLE, **fields}}})})

    def check_both_keep_the_container(self) -> None:
        for creator, other in ((self.panal, self.current), (self.current, self.panal), (self.stock, self.panal)):
            creator("up", "-d", "--force-recreate").check()
            before = self.ids()
            other("up", "-d").check()
            self.assertEqual(self.ids(), before, creator.__name__)

    def test_a_bind_mount_in_the_short_syntax(self) -> None:
        self.define(volumes=["./src:/src"])
        self.check_both_keep_the_container()
        self.assertEqual(self.panal("config", "--hash=*").check().out, self.current("config", "--hash=*").check().out)

        # Compose 2 gives the second definition the hash that Compose 5 gives the first.
        self.panal("up", "-d", "--force-recreate").check()
        before = self.ids()
        self.define(volumes=[{"type": "bind", "source": "./src", "target": "/src", "bind": {"create_host_path": False}}])
        self.panal("up", "-d").check()
        self.assertNotEqual(self.ids(), before)

    def test_an_image_with_two_platforms(self) -> None:
        self.write({"Dockerfile": "FROM --platform=$BUILDPLATFORM alpine AS base\nFROM scratch\nCOPY --from=base / /\n"})
        self.define(image="both", build={"context": ".", "platforms": ["linux/amd64", "linux/arm64"]})
        self.panal("build").check()
        self.addCleanup(self.docker, "rmi", "-f", "both")
        self.define(image="both")
        self.check_both_keep_the_container()
