"""crun, conmon and nft in other places than Debian's, or broken."""

import json
import os
import shutil
import unittest

import lab
from case import OwnHostCase


@unittest.skipIf(lab.IS_DOCKERD, "Docker runs other programs")
class RequiredProgramsTest(OwnHostCase):
    images = ("alpine",)

    def setUp(self):
        super().setUp()
        self.bin = self.host.scratch + "/bin"
        os.mkdir(self.bin)
        self.host.engine_environment["PATH"] = self.bin + ":" + os.environ["PATH"]

    def write_script(self, name, text):
        with open(f"{self.bin}/{name}", "w") as file:
            file.write("#!/bin/sh\n" + text + "\n")
        os.chmod(f"{self.bin}/{name}", 0o755)

    def versions(self):
        return {part["Name"]: part["Version"] for part in json.loads(self.docker("version", "--format", "{{json .Server.Components}}").check().out)}

    def test_programs_that_are_only_in_another_directory(self):
        before = self.versions()
        for name in "crun", "conmon", "tini-static":
            shutil.copy("/usr/bin/" + name, self.bin)
            self.host.run_in("mount", "--bind", "/dev/null", "/usr/bin/" + name).check()
        self.host.restart()
        self.assertEqual(self.docker("run", "--rm", "--init", "alpine", "echo", "hello").check().line, "hello")
        self.assertEqual(self.versions(), before)

    def test_version_describes_the_copy_that_runs(self):
        before = self.versions()
        self.write_script("crun", "echo crun version 99; exit 1")
        self.host.restart()
        self.docker("run", "--rm", "alpine", "true").check()
        self.assertEqual(self.versions(), before)

    def test_a_crash_of_nft_is_explained(self):
        self.host.stop()
        self.host.run_in("nft", "flush", "ruleset").check()
        self.write_script("nft", "kill -SEGV $$")
        with self.assertRaisesRegex(lab.LabError, "terminated by signal 11 .*upgrade nftables"):
            self.host.start()

    def test_an_old_nft_is_named(self):
        self.host.restart()  # The daemon gets the new PATH.
        self.write_script("nft", '[ "$1" != --version ] || echo "nftables v0.9.8 (E.D.S.)"; exit 1')
        self.write_script("haproxy", "echo HA-Proxy version 2.2.9-2+deb11u6 2023/12/23")
        report = self.host.run_in(os.path.join(lab.BIN, "panal"), "-H", "unix://" + self.host.socket, "doctor").out
        self.assertIn("nft 0.9 is too old; Panal needs 1.0 or later", report)
        self.assertIn("haproxy 2.2 is too old; Panal needs 2.6 or later", report)
        self.host.stop()
        self.host.run_in("nft", "flush", "ruleset").check()
        with self.assertRaisesRegex(lab.LabError, "nft 0.9 is too old"):
            self.host.start()
