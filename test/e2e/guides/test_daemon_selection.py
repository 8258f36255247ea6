"""A line of the manual that computes a daemon's address must not fall back to the default daemon."""

import glob
import os
import re
import subprocess
import unittest

import lab

COMPUTED_ADDRESS = re.compile(r"""(?:DOCKER_HOST=|DOCKER_CONTEXT=|(?:docker|panal) (?:-H|--host|-c|--context)[ =])"?(\$\(.*?\))""")


class DaemonSelectionTest(unittest.TestCase):
    def test_a_failed_command_substitution_leaves_no_empty_address(self):
        found = []
        for pattern in ("*.md", "docs/**/*.md", "examples/**/*.md"):
            for page in glob.glob(os.path.join(lab.REPO, pattern), recursive=True):
                with open(page, encoding="utf-8") as file:
                    found += COMPUTED_ADDRESS.findall(file.read())
        self.assertTrue(found)
        for substitution in found:
            result = subprocess.run(["/bin/sh", "-c", f'printf %s "{substitution}"'], env={"PATH": "/nonexistent"}, capture_output=True, text=True, check=True)
            self.assertEqual(result.stdout, "unix:///lab-is-not-running", substitution)
