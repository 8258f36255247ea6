"""Data that earlier releases stored opens whole: a sample of each format (test/compat, listed in docs/internals/storage-formats.md) is given to this
build as if the machines had lost power and been upgraded before they started again.

The samples' certificates end 90 days after they were made, so the engines and the `panal` client live in the days after that (that_day.c).
"""

import datetime
import json
import os
import re
import subprocess

import lab
from case import _Case, _ClusterCase
from cluster import Cluster, Switch
from lab import until

SAMPLES = os.path.join(lab.REPO, "test", "compat")


class OldSwitch(Switch):
    def start(self):
        self.run_in("ip", "-batch", "-", input="link add lan0 type bridge\naddr add 10.88.0.100/24 dev lan0\nlink set lan0 up\n").check()


class OldCluster(Cluster):
    """Hosts with the addresses, the data root and the date of the machines that a sample was taken from."""

    def __init__(self, sample, day, managers=3, workers=0, engine_flags=()):
        super().__init__(managers=managers, workers=workers, engine_flags=engine_flags)
        self.switch, self.sample = OldSwitch(), sample
        self.seconds_off = int((datetime.datetime.fromisoformat(day) - datetime.datetime.now()).total_seconds())

    @staticmethod
    def address(number):
        return f"10.88.0.{number}"

    def _boot(self, number):
        host = self.host(number)
        host._make_folder()
        host._start_init()
        self._plug_in(number)
        stored = os.path.join(host.folder, "stored")
        os.mkdir(stored)
        archive = os.path.join(SAMPLES, self.sample)
        subprocess.run(["tar", "--zstd", "-xpf", archive, "-C", stored, "--strip-components=1", f"node{number}"], check=True)
        path = self.data_root(number)
        host.run_in("sh", "-ec", f"mount -t tmpfs none /var/lib; mkdir -p {path}; mount --bind {stored}/data {path}").check()
        host.data_root = self.data_root(number)
        host.engine = os.path.join(host.folder, "engine-of-that-day")
        clock = host.engine + ".so"
        subprocess.run(["clang-19", "-shared", "-fPIC", "-O1", "-o", clock, os.path.join(lab.REPO, "test", "e2e", "that_day.c")], check=True)
        with open(host.engine, "w") as file:
            file.write(f"#!/bin/sh\nLD_PRELOAD={clock} THAT_DAY={self.seconds_off} exec {lab.ENGINE} \"$@\"\n")
        os.chmod(host.engine, 0o755)
        host.panal_environment = {"LD_PRELOAD": clock, "THAT_DAY": str(self.seconds_off)}
        host.start()

    @staticmethod
    def data_root(number):
        return f"/var/lib/panal-lab/compat/node{number}/data"  # rows of volumes name it


class FormatOneTest(_ClusterCase):
    """Three managers, one with containers, images, networks and volumes of its own."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-1.tar.zst", "2026-12-19 10:00:00")
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.host = cls.cluster.host(1)

    def setUp(self):
        self.docker = self.host.docker

    def get_body(self, port):
        return self.cluster.get_when_up(1, port, "/conf")

    def test_1_containers(self):
        until(lambda: self.host.inspect("stays")["State"]["Status"] == "running", "what had the policy always runs again")
        stays = self.host.inspect("stays")
        self.assertEqual(stays["NetworkSettings"]["Networks"]["net1"]["IPAddress"], "172.30.0.10")
        self.assertEqual(stays["HostConfig"]["RestartPolicy"]["Name"], "always")
        self.assertEqual(self.docker("exec", "stays", "cat", "/data/file").check().out, "written\n")
        self.assertEqual(self.docker("logs", "stays").out, "line1\nline1\n")
        ended = self.host.inspect("ended")
        self.assertEqual((ended["State"]["Status"], ended["State"]["ExitCode"], ended["Config"]["Labels"]), ("exited", 7, {"k": "v"}))
        logs = self.docker("logs", "ended")
        self.assertEqual((logs.out, logs.err), ("out\n", "err\n"))
        self.assertEqual(self.docker("diff", "ended").check().lines, ["C /built", "A /data"])
        self.assertEqual(self.docker("start", "-a", "never").check().out, "built\n")

    def test_2_images_networks_volumes(self):
        images = self.docker("images", "--format", "{{.Repository}}:{{.Tag}}").lines
        self.assertEqual({"alpine:3.20", "app:1"} - set(images), set())
        self.assertIn("echo built > /built", self.docker("history", "--no-trunc", "app:1").check().out)
        self.assertEqual(self.docker("run", "--rm", "app:1", "cat", "/built").code, 0)
        network = self.host.inspect("net1", "network")
        self.assertEqual((network["IPAM"]["Config"][0]["Subnet"], network["Labels"]), ("172.30.0.0/24", {"x": "y"}))
        self.assertEqual(self.host.inspect("kept", "volume")["Labels"], {"a": "b"})
        self.assertEqual(len(self.docker("volume", "ls", "-q").lines), 3)

    def test_3_swarm(self):
        self.cluster.wait_nodes(3)
        node = self.host.inspect("node2", "node")
        self.assertEqual(node["Spec"]["Labels"], {"zone": "a"})
        self.cluster.wait_tasks("web", 2)
        self.cluster.wait_tasks("glob", 3)
        service = self.host.inspect("web", "service")
        self.assertEqual((service["Spec"]["Labels"], service["UpdateStatus"]["State"]), ({"tier": "front"}, "completed"))
        self.assertIn("B=2", service["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"])
        self.assertEqual(self.get_body(8091), "conf\n")
        self.assertEqual(self.cluster.exec("web", "cat", "/run/secrets/sec").check().out, "s3cret\n")

    def test_4_it_goes_on(self):
        """What was stored can be changed: back to the service's earlier specification, and a new service beside it."""
        self.cluster.wait_nodes(3)
        self.docker("service", "rollback", "-d", "web").check()

        def is_back():
            tasks = self.host.api("GET", "/tasks?filters=" + json.dumps({"service": {"web": True}}).replace(" ", "")).json
            return any(task["Status"]["State"] == "running" and "B=2" not in task["Spec"]["ContainerSpec"]["Env"] for task in tasks)

        until(is_back, "a task of the earlier specification runs", 60)
        self.docker("service", "create", "-d", "--name", "next", "--network", "over", "--replicas", "3", "alpine:3.20", "sleep", "1000").check()
        self.cluster.wait_tasks("next", 3)
        self.assertEqual(self.cluster.exec("next", "wget", "-qO-", "http://web/conf").check().out, "conf\n")


class StoredHost(lab.Host):
    """A host that finds a data root of an earlier release."""

    def start(self):
        if not os.path.exists(self.data_root):
            subprocess.run(["tar", "--zstd", "--xattrs", "--xattrs-include=*", "-xpf", os.path.join(SAMPLES, "format-2.tar.zst"), "-C", self.folder], check=True)
        super().start()


class FormatTwoTest(_Case):
    """One machine that lost its power while a container wrote and no daemon ran."""

    def test_logs_networks_and_builds(self):
        host = StoredHost()
        self.addCleanup(host.close)
        host.__enter__()
        said = host.docker("logs", "says").check()
        self.assertEqual((said.lines, said.err), ([f"said {number}" for number in range(1, 601)], "wrong\n"))
        self.assertEqual(host.docker("logs", "--details", "--tail", "1", "says").out, "WHO=me said 600\n")
        until(lambda: host.inspect("turns")["State"]["Running"], "what had the policy always runs again")
        turned = host.docker("logs", "turns").check().lines
        self.assertEqual(turned, [f"turned {number}" for number in range(3001 - len(turned), 3001)])
        self.assertEqual(host.inspect("net2", "network")["ConfigFrom"]["Network"], "conf")
        host.docker("start", "says").check()
        self.assertEqual(host.inspect("says")["NetworkSettings"]["Networks"]["net2"]["IPAddress"], "172.31.0.9")
        self.assertEqual(host.docker("run", "--rm", "made:1", "cat", "/made").check().out, "made\n")
        self.assertIn("Completed", host.docker("buildx", "history", "ls").check().out)


class FormatThreeTest(_ClusterCase):
    """Three managers that lost their power while an update was paused."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-3.tar.zst", "2026-12-20 10:00:00")
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()

    def test_an_update_and_a_job(self):
        self.cluster.wait_nodes(3)
        web = self.cluster.host(1).inspect("web", "service")
        self.assertEqual((web["UpdateStatus"]["State"], web["Spec"]["TaskTemplate"]["ContainerSpec"]["Args"]), ("paused", ["false"]))
        self.assertIn("(4/4 completed)", self.cluster.docker("service", "ls").check().out)
        self.assertEqual(len(self.cluster.docker("service", "ps", "-q", "job").check().lines), 4)
        self.cluster.docker("service", "rollback", "-d", "web").check()
        until(lambda: self.cluster.host(1).inspect("web", "service")["UpdateStatus"]["State"] == "rollback_completed", "the service is as before the update", 60)
        self.assertRegex(self.cluster.get_when_up(1, 8091, "/conf"), "^on node[123]\n$")
        self.assertEqual(self.cluster.docker("network", "inspect", "-f", "{{(index .IPAM.Config 0).IPRange}}", "over").check().line, "10.9.0.128/25")

    def test_the_swarm_is_sealed(self):
        """The first start encrypts what 0.4.0 has written in the clear, and the next one reads it."""
        self.cluster.wait_nodes(3)
        for host in self.cluster.hosts:
            swarm = os.path.join(host.folder, "stored/data/swarm")
            found = subprocess.run(["grep", "-rlaF", "-e", '"Name"', "-e", "BEGIN PRIVATE KEY", "raft", "certificate.pem"], cwd=swarm, stdout=subprocess.PIPE, text=True)
            self.assertEqual((found.returncode, found.stdout), (1, ""), host.name)
        self.cluster.host(1).kill9()
        self.cluster.host(1).start()
        self.cluster.wait_manager(1)
        self.assertIn("web", self.cluster.docker("service", "ls", "--format", "{{.Name}}").check().lines)


class FormatFourTest(_ClusterCase):
    """Three managers with autolock on."""
    unlock_key = "SWMKEY-1-sfA6NNGZVcZHwMqxsGgFKr2sMt8V2vsRl5izi6qP/sY"

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-4.tar.zst", "2026-12-20 10:00:00")
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()

    def test_its_key_opens_it(self):
        for number in self.cluster.numbers:
            self.assertIn("Swarm: locked", self.cluster.docker("info", node=number).out)
            self.cluster.docker("swarm", "unlock", node=number, input=self.unlock_key + "\n").check()
        self.cluster.wait_nodes(3)
        self.assertRegex(self.cluster.get_when_up(1, 8092, "/conf"), "setting=4")
        task = until(lambda: self.cluster.docker("ps", "-q", node=2).lines, "a task of node2 runs again")[0]
        self.assertEqual(self.cluster.docker("exec", task, "cat", "/run/secrets/word", node=2).check().out, "open sesame")
        self.assertEqual(self.cluster.docker("network", "inspect", "-f", "{{.Options.encrypted}}", "quiet").check().code, 0)


class FormatFiveTest(_ClusterCase):
    """Three managers after a power loss, with containers that refer to each other by ID."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-5.tar.zst", "2026-12-26 10:00:00")
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()

    def test_containers(self):
        host = self.cluster.host(1)
        host.wait_running("guest")
        self.assertEqual(host.inspect("guest")["HostConfig"]["NetworkMode"], "container:" + host.inspect("renamed")["Id"])
        until(lambda: host.logs("renamed")[0] == "started\nstarted\n", "the log has both runs")
        until(lambda: host.exec("renamed", "cat", "/data/file").out == "x\nx\n", "the volume has both runs")
        host.exec("guest", "test", "-f", "/.dockerenv").check()
        self.assertEqual(host.docker("logs", "ended").out, "out\n")
        self.assertEqual(host.docker("diff", "ended").lines, ["A /new"])

    def test_services(self):
        self.cluster.wait_nodes(3)
        host = self.cluster.host(1)
        self.assertNotIn("RestartPolicy", host.inspect("bare", "service")["Spec"]["TaskTemplate"])
        self.assertEqual(host.api("GET", "/swarm").json["Spec"]["Raft"]["KeepOldSnapshots"], 2)
        self.assertRegex(self.cluster.get_when_up(1, 8093, "/hostname"), r"^web-[12]\n$")
        self.assertEqual(self.cluster.exec("web", "cat", "/run/secrets/word").check().out, "open sesame")


class FormatFiveAdditionsTest(_ClusterCase):
    """A manager and a worker of release 0.6.1, with the members that format 5 gained after its first sample."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-5-0.6.1.tar.zst", "2026-12-26 13:00:00", managers=1, workers=1, engine_flags=("--disk-watermark", "1"))
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()

    def test_a_crash_loop_keeps_backing_off(self):
        """The sample has ten failures. A count that began again would first be reported at six."""
        def reported_failures():
            tasks = self.cluster.host(1).api("GET", "/tasks")
            return re.findall(r"backing off after (\d+) failures", json.dumps(tasks.json))

        self.assertGreaterEqual(int(until(reported_failures, "the service backs off")[0]), 10)

    def test_only_the_image_that_the_swarm_fetched_is_removed(self):
        """The manager has a copy of both. The loaded image is older, so it would be removed first."""
        def tags():
            return self.cluster.docker("images", "--format", "{{.Tag}}", node=2).check().lines

        until(lambda: "fetched" not in tags(), "the worker removes the fetched image")
        self.assertEqual(tags(), ["loaded"])
