"""A database is a single replica that is stop-first, with a volume: whatever happens to it, its nodes and their daemons, it never
runs twice at once. Its tasks bear witness themselves. Each takes one lock in a folder that all hosts see, and holds it for as long
as anything of its container runs; one that finds it taken writes that down."""

import datetime
import os
import subprocess

import lab
from case import OwnClusterCase
from lab import until

WITNESS = 'exec 9>>/witness/lock; flock -n 9 || echo "$HOSTNAME" >>/witness/second; exec redis-server --dir /data --save "" --appendonly yes --appendfsync always --protected-mode no'


class SingleReplicaTest(OwnClusterCase):
    deadline = 400
    managers, workers = 1, 2
    images = ()

    def setUp(self):
        super().setUp()
        self.witness = self.cluster.host(1).scratch
        archive = self.witness + "/redis.tar"
        programs = [word for name in ("redis-server", "redis-cli", "flock") for word in ("--elf", "/usr/bin/" + name)]
        subprocess.run([lab.REPO + "/test/images/from-debian", "--tag", "redis:locking", *programs, "-o", archive], check=True, stdout=subprocess.DEVNULL)
        self.docker("load", "-q", "-i", archive).check()

    def was_second(self):
        return os.path.exists(self.witness + "/second")

    def place(self):
        """Node and container of the one that runs."""
        (found,) = self.cluster.containers("db")
        return found

    def redis(self, *words):
        return self.cluster.exec("db", "redis-cli", *words).out.strip()

    def follow(self, what, change, moves=True):
        """After the change one runs and serves: another one, or the same."""
        before = self.place()
        change()
        until(lambda: [place != before for place in self.cluster.containers("db")] == [moves], f"{what}: {'another' if moves else 'the same'} one runs")
        until(lambda: self.redis("ping") == "PONG", f"{what}: it serves")
        self.assertFalse(self.was_second(), f"{what}: two ran at once")

    def update(self, *options):
        return lambda: self.docker("service", "update", "-d", *options, "db").check()

    def test_never_twice(self):
        self.docker("node", "update", "--availability", "drain", "node1").check()
        self.create("db", "-p", "6379:6379", "--mount", "source=data,target=/data", "--mount", f"type=bind,source={self.witness},target=/witness", "--restart-delay", "100ms",
                    "--label", "panal.volume-affinity=preferred", image="redis:locking", command=("sh", "-c", WITNESS))
        self.cluster.wait_tasks("db", 1)
        first = self.place()[0]
        self.redis("set", "colour", "amber")
        name = f"node{first}"

        before = self.place()
        self.follow("drain", lambda: self.docker("node", "update", "--availability", "drain", name).check())
        self.check_fetched_ahead(before)
        self.docker("node", "update", "--availability", "active", name).check()
        self.follow("force", self.update("--force"))
        self.follow("environment", self.update("--env-add", "A=b"))
        self.docker("tag", "redis:locking", "redis:next").check()
        self.follow("image", self.update("--image", "redis:next"))
        self.follow("back to its first node", self.update("--constraint-add", f"node.hostname=={name}", "--force"))
        self.assertEqual((self.place()[0], self.redis("get", "colour")), (first, "amber"), "the volume has what it had")
        self.update("--label-rm", "panal.volume-affinity")()
        host = self.cluster.host(first)
        self.follow("docker restart", lambda: host.docker("restart", self.place()[1]).check())
        self.follow("docker kill", lambda: host.docker("kill", self.place()[1]).check())

        self.docker("swarm", "update", "--dispatcher-heartbeat", "1m").check()
        self.follow("SIGKILL", lambda: (host.kill9(), host.start()), moves=False)
        self.docker("swarm", "update", "--dispatcher-heartbeat", "1s").check()
        self.follow("SIGTERM", lambda: (host.stop(), self.wait_state(name, "Down"), self.check_served(), host.start()), moves=False)
        self.assertEqual(self.redis("get", "colour"), "amber")

        # Without the label, it would wait for the node that has its volume.
        self.update("--constraint-rm", f"node.hostname=={name}", "--label-add", "panal.volume-affinity=preferred")()
        self.follow("power cut", lambda: self.cluster.power_off(first))
        self.cluster.power_on(first)
        self.wait_state(name, "Ready")
        self.follow("back after the power cut", lambda: None, moves=False)

        node, container = self.place()
        host = self.cluster.host(node)
        host.docker("run", "-d", "-v", self.witness + ":/witness", "-v", "other:/data", host.inspect(container)["Image"], "sh", "-c", WITNESS).check()
        until(self.was_second, "a second one would have been seen")

    def check_fetched_ahead(self, before):
        """The next node, which did not have the image, had unpacked it before the old one was stopped."""
        ended = datetime.datetime.fromisoformat(self.cluster.host(before[0]).inspect(before[1])["State"]["FinishedAt"][:26] + "+00:00").timestamp()
        with os.scandir(self.cluster.host(self.place()[0]).data_root + "/layers") as layers:
            self.assertLess(max(layer.stat().st_ctime for layer in layers), ended)

    def check_served(self):
        """While its node's daemon is stopped."""
        ask = ("redis-cli", "-h", self.cluster.address(1), "get", "colour")
        until(lambda: self.cluster.switch.run_in(*ask).out == "amber\n", "connections to the published port reach it")
        self.assertEqual(self.docker("service", "ls", "--format", "{{.Replicas}}").check().line, "1/1")

    def wait_state(self, name, state):
        until(lambda: self.cluster.nodes()[name]["Status"] == state, f"{name} is {state}")
