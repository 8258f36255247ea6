"""Which build an update deploys if several managers have built the same tag."""

import time

from case import SwarmCase


class SeveralBuildersTest(SwarmCase):
    managers, workers = 3, 0

    def build(self, version, node):
        time.sleep(1.1)  # Nodes exchange tag times in whole seconds.
        self.docker("build", "-t", "app:1", "-", node=node, input=f"FROM hostname\nENV VERSION={version}\n").check()

    def image_after_update(self, node):
        self.docker("service", "update", "--detach", "--force", "app", node=node).check()
        return self.inspect("app")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]

    def test_a_reverted_build_stays_whichever_manager_updates(self):
        self.build("a", node=2)
        self.create("app", "--mode", "global", image="app:1", node=2)
        self.cluster.wait_tasks("app", 3)
        first = self.image_after_update(node=2)
        self.build("b", node=1)
        self.assertNotEqual(self.image_after_update(node=1), first)
        self.build("a", node=2)
        for node in 3, 1, 2, 1:
            self.assertEqual(self.image_after_update(node), first, f"after an update on node{node}")
