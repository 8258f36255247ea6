"""Runs docs/guides/internet.md in a lab."""

import os
import unittest

import lab
import net
from case import _Case
from guides.test_manual import PageRunner
from lab import until
from labs.test_sites import lab_host

STATE = "/var/lib/panal-lab"


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no lab")
class InternetGuideTest(_Case, PageRunner):
    deadline = 180

    def test_the_guide_works_and_leaves_nothing(self):
        page = os.path.join(lab.REPO, "docs", "guides", "internet.md")
        self.assertGreater(len(self.blocks(page)), 3)
        self.host = self.enterContext(lab_host())
        self.follow(page, self.host)
        self.assertEqual(self.host.run_in("find", STATE, "/run/netns", "-mindepth", "1").lines, ["/run/netns/client"])
        until(lambda: not any("wireguard-go" in command or STATE in command for command in net.pid_namespace_processes(self.host).values()),
              "the lab's processes are gone")
