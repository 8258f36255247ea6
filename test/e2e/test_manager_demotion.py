"""A demotion must never cost the swarm its quorum."""

import unittest

import lab
from case import OwnClusterCase
from lab import until


@unittest.skipIf(lab.IS_DOCKERD, "the delayed demotion is Panal's own")
class DemotionAfterFailureTest(OwnClusterCase):
    managers, workers = 3, 1
    images = ()

    def test_a_demoted_manager_votes_until_it_is_replaced(self):
        leader = self.cluster.leader()
        failed, demoted = {1, 2, 3} - {leader}
        self.cluster.host(failed).stop()
        # The API refuses the demotion only if it already knows of the failure.
        result = self.docker("node", "demote", f"node{demoted}", node=leader)
        if result.code != 0:
            self.assertFails(result, "loss of quorum")

        self.docker("node", "promote", "node4", node=leader).check()
        until(lambda: self.docker("node", "demote", f"node{demoted}", node=4).code == 0, "the new manager accepts the demotion")
        until(lambda: "not a swarm manager" in self.docker("node", "ls", node=demoted).err, "the demotion is complete")
        self.docker("config", "create", "after", "-", input="text", node=4).check()


if __name__ == "__main__":
    unittest.main()
