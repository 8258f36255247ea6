"""`panal status` says on one screen whether everything works."""

import json
import unittest

import lab
from case import SwarmCase
from diagnostics.test_doctor import PANAL
from lab import until


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own command")
class StatusTest(SwarmCase):
    def panal(self, number, *arguments):
        host = self.cluster.host(number)
        return host.run_in("env", "DOCKER_CONFIG=" + host.scratch, PANAL, "-H", "unix://" + host.socket, *arguments)

    def status(self, number):
        return self.cluster.host(number).api("GET", "/panal/status").expect().json

    def test_a_manager_shows_all_nodes_and_a_worker_says_that_it_shows_one(self):
        until(lambda: all("Usage" in node for node in self.status(2)["Nodes"]), "all nodes report their usage")
        status = self.status(2)
        self.assertEqual(sorted(node["Role"] for node in status["Nodes"]), ["leader", "manager", "manager", "worker", "worker"])
        self.assertEqual({row["Name"]: row["State"] for row in status["Protection"]}, {"Backups": "stopped", "Alerts": "stopped"})
        self.assertFalse(status["ThisNodeOnly"])

        worker = self.panal(4, "status").out
        self.assertIn("Only this node was checked.", worker)
        self.assertRegex(worker, r"(?m)^node4 +worker +ready +\d+% +\d+% of \S+ +\d+% of \S+$")
        self.assertRegex(worker, r"(?m)^Backups +unknown ")

    def test_a_crash_loop_on_another_node_shows_in_status_and_top(self):
        self.docker("run", "-d", "--name", "looping", "--restart", "always", "alpine", "false", node=1).check()
        self.addCleanup(self.docker, "rm", "-f", "looping", node=1)
        until(lambda: any(problem["Kind"] == "container" for problem in self.status(2)["Problems"]), "the crash loop is a problem", 90)
        result = self.panal(2, "status")
        self.assertCode(result, 1)
        self.assertRegex(result.out, r"^Found \d+ problems?\.\n")
        self.assertRegex(result.out, r"(?m)^looping +on node1 +failing\s+it keeps restarting; its last run exited with code 1$")
        self.assertRegex(self.panal(2, "top").check().out, r"(?m)^looping +- +- +node1 +alpine\S* +failing")

    def test_a_node_that_has_just_stopped_is_not_ready(self):
        def state():
            return next(node["State"] for node in self.status(2)["Nodes"] if node["Name"] == "node5")
        self.cluster.power_off(5)
        try:
            until(lambda: all("Usage" not in node for node in self.status(2)["Nodes"] if node["Name"] == "node5"), "the cached usage has expired")
            self.assertIn(state(), ("unknown", "down"))
        finally:
            self.cluster.power_on(5)
        until(lambda: state() == "ready", "node5 is back")

    def test_a_daemon_that_does_not_run_is_a_problem(self):
        host = self.cluster.host(1)
        result = host.run_in("env", "DOCKER_CONFIG=" + host.scratch, PANAL, "-H", f"unix://{host.scratch}/absent.sock", "status", "--format", "json")
        self.assertCode(result, 1)
        self.assertEqual(json.loads(result.out)["Problems"][0]["Check"], "daemon")
