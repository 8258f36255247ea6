"""Runs docs/guides/volumes.md as it is printed: PostgreSQL through a drain, a node failure and a restore, in a lab."""

import os
import unittest

import lab
from case import _Case
from test_lab_sites import STATE, lab_host
from test_manual import PageRunner


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own manual")
class VolumeGuideTest(_Case, PageRunner):
    long = True
    deadline = 420

    def test_the_guide_works_and_leaves_nothing(self):
        page = os.path.join(lab.REPO, "docs", "guides", "volumes.md")
        self.assertEqual(sum(bool(block["output"]) for block in self.blocks(page)), 4)
        host = self.enterContext(lab_host())
        host.load("postgres")
        self.follow(page, host)
        self.assertEqual(host.run_in("ls", STATE).out, "")


if __name__ == "__main__":
    unittest.main()
