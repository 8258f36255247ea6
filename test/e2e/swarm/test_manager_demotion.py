"""A demotion must never cost the swarm its quorum."""

import unittest

import lab
from case import OwnClusterCase
from lab import until

CLOSED_PORT = "table inet closed { chain input { type filter hook input priority -10; tcp dport 2377 drop; }; }"


@unittest.skipIf(lab.IS_DOCKERD, "the delayed demotion is Panal's own")
class DemotionAfterFailureTest(OwnClusterCase):
    managers, workers = 3, 1
    images = ()

    def test_after_a_manager_has_stopped(self):
        self.check_demotion_waits_for_a_replacement(lambda host: host.stop())

    def test_after_a_firewall_has_closed_the_management_port(self):
        self.check_demotion_waits_for_a_replacement(lambda host: host.run_in("nft", "-f", "-", input=CLOSED_PORT).check())

    def check_demotion_waits_for_a_replacement(self, fail):
        leader = self.cluster.leader()
        failed, demoted = {1, 2, 3} - {leader}
        fail(self.cluster.host(failed))
        # The API refuses the demotion only if it already knows of the failure.
        result = self.docker("node", "demote", f"node{demoted}", node=leader)
        if result.code != 0:
            self.assertFails(result, "loss of quorum")
        until(lambda: self.cluster.nodes(leader)[f"node{failed}"]["ManagerStatus"] == "Unreachable", "the leader reports the failure")

        self.docker("node", "promote", "node4", node=leader).check()
        until(lambda: self.docker("node", "demote", f"node{demoted}", node=4).code == 0, "the new manager accepts the demotion")
        until(lambda: "not a swarm manager" in self.docker("node", "ls", node=demoted).err, "the demotion is complete")
        self.docker("config", "create", "after", "-", input="text", node=4).check()
