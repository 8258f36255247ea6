"""What a manager reports about other nodes, and the commands that reach their tasks."""

import signal
import time
import unittest

import lab
from case import OwnClusterCase
from lab import until


class SwarmStatusTest(OwnClusterCase):
    managers, workers = 1, 1
    images = ("hostname",)

    def test_two_managers_cause_a_warning(self):
        warns = lambda: "two-manager configuration" in self.docker("info").check().err  # noqa: E731
        self.assertFalse(warns())
        self.docker("node", "promote", "node2").check()
        until(warns, "docker info warns")
        self.docker("node", "demote", "node2").check()
        until(lambda: not warns(), "the warning is gone")

    @unittest.skipIf(lab.IS_DOCKERD, "the grace period is Panal's own")
    def test_a_stalled_manager_waits_for_its_nodes(self):
        manager, worker = self.cluster.host(1), self.cluster.host(2)

        def send(host, number):
            host._ask({"op": "kill", "pid": host.engine_pid, "signal": number})

        # The worker stops too, so that none of its heartbeats is waiting when the manager resumes.
        for host in (worker, manager):
            send(host, signal.SIGSTOP)
            self.addCleanup(send, host, signal.SIGCONT)
        time.sleep(16)  # longer than the heartbeat timeout
        send(manager, signal.SIGCONT)
        self.docker("config", "create", "after", "-", input="text").check()
        self.assertEqual(self.cluster.nodes()["node2"]["Status"], "Ready")

    @unittest.skipIf(lab.IS_DOCKERD, "Docker sees only local containers")
    def test_the_tasks_of_another_node(self):
        self.create("agent", "--mode", "global", "--restart-delay", "10ms")
        self.cluster.wait_tasks("agent", 2)
        worker = self.cluster.host(2)
        running = lambda: [container["Id"] for container in worker.containers(all=False)]  # noqa: E731
        for verb, state in (("pause", "paused"), ("unpause", "running"), ("start", "running")):
            self.docker(verb, "agent.node2").check()
            self.assertEqual(worker.inspect(running()[0])["State"]["Status"], state)
        for command in (("stop",), ("restart",), ("rm", "-f")):
            old, = running()
            self.docker(*command, "agent.node2").check()
            self.assertNotIn(old, running())
            until(running, "the swarm replaces the task")
            self.cluster.wait_tasks("agent", 2)

        replicas = lambda: self.docker("service", "ls", "--format", "{{.Replicas}}").check().line  # noqa: E731
        self.assertEqual(replicas(), "2/2")
        worker.docker("swarm", "leave").check()
        until(lambda: self.cluster.nodes()["node2"]["Status"] == "Down", "node2 is down")
        self.assertEqual(replicas(), "1/1")
        self.assertEqual([row["Node"] for row in self.cluster.tasks("agent")], ["node1"])
        newest = next(row for row in self.cluster.tasks("agent", running=False) if row["Node"] == "node2")
        self.assertEqual((newest["DesiredState"], newest["Error"]), ("Shutdown", '"node is down"'))
