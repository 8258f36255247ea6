"""Runs docs/guides/volumes.md as it is printed: PostgreSQL through a drain, a node failure and a restore, in a lab."""

import os
import re
import tempfile
import unittest

import lab
from case import _Case
from guides.test_manual import PageRunner
from labs.test_sites import STATE, lab_host

GUIDE = os.path.join(lab.REPO, "docs", "guides", "volumes.md")


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own manual")
class VolumeGuideTest(_Case, PageRunner):
    long = True
    deadline = 420

    def follow_guide(self, page):
        self.assertEqual(sum(bool(block["output"]) for block in self.blocks(page)), 3)
        host = self.enterContext(lab_host())
        host.load("postgres")
        self.follow(page, host)
        self.assertEqual(host.run_in("ls", STATE).out, "")

    def test_the_guide_works_and_leaves_nothing(self):
        self.follow_guide(GUIDE)

    def test_the_guide_works_with_the_docker_cli(self):
        with open(GUIDE, encoding="utf-8") as guide:
            text = guide.read().replace("panal deploy --swarm -f shop.yaml -p shop\n", "panal stack deploy --detach=false -c shop.yaml shop\n")
        self.assertNotIn("\npanal deploy", text)
        page = self.enterContext(tempfile.NamedTemporaryFile("w", encoding="utf-8"))
        page.write(re.sub(r"panal (stack|exec|node|service) ", rf"{lab.DOCKER} \1 ", text))
        page.flush()
        self.follow_guide(page.name)
