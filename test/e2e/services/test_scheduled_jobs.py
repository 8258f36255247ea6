"""The label panal.schedule runs a job on a cron schedule."""

import os
import shutil
import subprocess
import tempfile
import time

import lab
from case import OwnClusterCase, SwarmCase
from lab import until
from panal_cli import panal


class ScheduleTest(SwarmCase):
    long = True

    def test_a_scheduled_job_runs_only_when_due_or_forced(self):
        self.create("backup", "--label", "panal.schedule=0 3 1 1 * zone=Europe/Madrid", "--mode", "replicated-job", image="alpine", command=("true",))
        self.docker("service", "update", "-d", "--env-add", "LEVEL=2", "backup").check()
        self.assertEqual(self.cluster.tasks("backup", running=False), [], "it is not New Year's night")
        update = self.docker("service", "update", "--force", "backup").check()
        self.assertIn("job complete", update.out)
        self.assertEqual(self.docker("service", "ls", "--format", "{{.Replicas}}").line, "0/1 (1/1 completed)")


class LeaderFailureTest(OwnClusterCase):
    """Managers with a clock that can be set: what happens at its minute."""
    managers, workers = 3, 1
    images = ("alpine",)

    def make_cluster(self):
        made = super().make_cluster()
        folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, folder)
        os.chmod(folder, 0o755)
        self.clock, library, engine = (os.path.join(folder, name) for name in ("clock", "clock.so", "engine"))
        subprocess.run(["clang-19", "-shared", "-fPIC", "-O1", "-o", library, os.path.join(lab.REPO, "test", "e2e", "that_day.c")], check=True)
        with open(engine, "w") as file:
            file.write(f"#!/bin/sh\nLD_PRELOAD={library} THAT_DAY={self.clock} exec {lab.ENGINE} \"$@\"\n")
        os.chmod(engine, 0o755)
        for host in made.hosts:
            host.engine = engine
        return made

    def put_clock_forward(self, seconds):
        """All nodes'. A write follows, since no timer hears of it."""
        with open(self.clock, "w") as file:
            file.write(str(seconds))
        self.docker("node", "update", "--label-add", f"clock={seconds:.0f}", "node2", node=2).check()

    def test_the_leader_dies_in_the_minute_of_a_job(self):
        """The job runs once, and later a worker takes the place of the manager that is gone."""
        self.cluster.host(2).load("alpine")
        self.put_clock_forward(seconds := 55 - time.time() % 60)
        self.create("backup", "--mode", "replicated-job", "--label", "panal.schedule=* * * * *", "--constraint", "node.hostname==node2", image="alpine", command=("true",))
        minute = (time.time() + seconds) // 60 + 1
        until(lambda: time.time() + seconds > minute * 60, "the minute comes", 70)
        self.cluster.power_off(1)
        self.cluster.wait_manager(2)

        def runs():
            job = self.cluster.host(2).api("GET", "/services/backup").expect().json
            return job["JobStatus"]["JobIteration"]["Index"], [task["CurrentState"] for task in self.cluster.tasks("backup", running=False, node=2)]
        until(lambda: runs() == (0, ["Complete"]), "it has run")
        self.put_clock_forward(seconds + 20)
        self.assertEqual(runs(), (0, ["Complete"]), "once in this minute")
        panal(self.cluster.host(2), "swarm", "managers", "3").check()
        self.docker("node", "update", "--label-add", "panal.manager=yes", "node4", node=2).check()
        until(lambda: self.cluster.nodes(2)["node1"]["Status"] == "Down", "the lost manager is down")
        self.put_clock_forward(seconds + 80)
        until(lambda: runs() == (1, ["Complete"] * 2), "the job runs in the next minute, too")
        until(lambda: self.cluster.nodes(2)["node4"]["ManagerStatus"] == "Reachable", "node4 is a manager")
