"""What services and the swarm may ask for by labels (docs/extensions.md), with the stock client."""

import json
import os
import shutil
import subprocess
import tempfile
import time

import lab
from case import OwnClusterCase, SwarmCase
from lab import until
from load import Load
from test_page import Page

PANAL = os.path.join(lab.BIN, "panal")
BUSY = ("sh", "-c", "trap 'exit 0' TERM; while :; do :; done")


def panal(host, *words, input=None):
    """Panal's own command line, outside of the host but for its engine."""
    done = subprocess.run([PANAL, *words], env=host.environment(), input=input, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    return lab.Result(list(words), done.returncode, done.stdout.decode(), done.stderr.decode())


def name_of(pid):
    with open(f"/proc/{pid}/comm") as file:
        return file.read().strip()


class AskingTest(SwarmCase):
    long = True

    def asking(self, name, *labels, **options):
        return self.create(name, *(word for label in labels for word in ("--label", label)), *options.pop("options", ()), **options)

    def test_what_makes_no_sense_is_refused(self):
        for label, text in (("panal.autoscal=1..3 cpu=70%", "did you mean panal.autoscale?"),
                            ("panal.autoscale=3..1 cpu=70%", "the value must begin with the minimum and maximum number of replicas"),
                            ("panal.autoscale=banana", "the value must begin with the minimum and maximum number of replicas"),
                            ("panal.rebalance=now", "the value must be yes or no"),
                            ("panal.schedule=0 3 * * *", "only jobs can run on a schedule")):
            self.assertFails(self.docker("service", "create", "-d", "--label", label, "hostname"), text)
        self.assertFails(self.docker("node", "update", "--label-add", "panal.managr=yes", "node4"), "did you mean panal.manager?")
        self.assertFails(self.docker("node", "update", "--label-add", "panal.manager=perhaps", "node4"), "the value must be yes or no")
        self.assertFails(panal(self.cluster.host(1), "swarm", "managers", "2"), "must be 1, 3, 5 or 7")
        self.assertFails(self.docker("config", "create", "--label", "panal.version=2", "motd", "-", input="x"), "did you mean panal.versions?")
        self.assertFails(self.docker("secret", "create", "--label", "panal.versions=many", "key", "-", input="x"), "the number of previous versions to keep must be from 1 to 100")
        stack = "{version: '3.8', services: {web: {image: hostname, deploy: {labels: {panal.follow-tag: 'every=1s'}}}}}"
        self.assertFails(self.docker("stack", "deploy", "-c", "-", "shop", input=stack), "every= must be at least 1m")

    def test_a_job_with_a_timetable(self):
        self.asking("backup", "panal.schedule=0 3 1 1 * zone=Europe/Madrid", options=("--mode", "replicated-job"), image="alpine", command=("true",))
        self.docker("service", "update", "-d", "--env-add", "LEVEL=2", "backup").check()
        self.assertEqual(self.cluster.tasks("backup", running=False), [], "it is not New Year's night")
        update = self.docker("service", "update", "--force", "backup").check()
        self.assertIn("job complete", update.out)
        self.assertEqual(self.docker("service", "ls", "--format", "{{.Replicas}}").line, "0/1 (1/1 completed)")

    def places(self, name):
        return sorted(row["Node"] for row in self.cluster.tasks(name))

    def test_tasks_spread_again(self):
        """By the label, and by hand without it. Nobody who asks notices."""
        self.docker("node", "update", "--availability", "drain", "node5").check()
        on_workers = ("--replicas", "4", "--constraint", "node.role==worker", "--update-monitor", "1s")
        self.asking("web", "panal.rebalance=yes after=1s", options=(*on_workers, "-p", "8080:3000"))
        self.create("api", *on_workers)
        self.create("db", "--constraint", "node.role==worker", "--mount", "type=volume,source=data,target=/data")
        for name, count in (("web", 4), ("api", 4), ("db", 1)):
            self.cluster.wait_tasks(name, count, where=lambda row: row["Node"] == "node4")
        self.cluster.get_when_up(4, 8080)
        with Load(self.cluster, 8080) as load:
            self.docker("node", "update", "--availability", "active", "node5").check()
            until(lambda: self.places("web") == ["node4", "node4", "node5", "node5"], "two tasks have moved")
        self.assertEqual(load.failures, [])
        self.assertEqual(self.places("api"), ["node4"] * 4)
        update = panal(self.cluster.host(1), "service", "update", "--rebalance", "--wait", "api").check()
        self.assertEqual(self.places("api"), ["node4", "node4", "node5", "node5"], update)
        self.assertFails(panal(self.cluster.host(1), "service", "update", "--rebalance", "db"), "the only task of service db is not moved, because it mounts files on its node")

    def test_it_grows_with_its_requests_and_shrinks(self):
        self.asking("shop", "panal.autoscale=2..10 requests=1 up=1s down=2s", options=("-p", "8080:3000"))
        self.cluster.wait_tasks("shop", 2)
        for number in self.cluster.numbers:
            self.cluster.get_when_up(number, 8080)
        with Load(self.cluster, 8080) as load:
            self.cluster.wait_tasks("shop", 10)
            figures = Page(self.cluster.host(1), "--no-browser").enter().socket("/engine/panal/figures?service=shop")
            until(lambda: any(row.get("answered") for row in json.loads(figures.read_until(b"\n"))["tasks"].values()), "the page is told of them")
            load.pause = 3
            self.cluster.wait_tasks("shop", 2)
        self.assertEqual(load.failures, [])

    def test_a_verdict_for_deployments(self):
        """0: as wished. 1: not, with the reason. 2: rolled back."""
        quick = ("--update-monitor", "1s", "--stop-grace-period", "1s")
        host = self.cluster.host(1)

        def update(*words):
            return panal(host, "service", "update", "--wait", *words, "web")
        panal(host, "service", "create", "--wait", "--name", "web", *quick, "alpine", *BUSY[:2], "trap 'exit 0' TERM; sleep 1000 & wait").check()
        self.assertFails(update("--constraint-add", "node.hostname==nowhere"), "no suitable node: 5 nodes do not have hostname nowhere")
        self.assertCode(update("--constraint-rm", "node.hostname==nowhere"), 0)
        self.assertFails(update("--update-failure-action", "rollback", "--args", "false"), "rolled back", code=2)
        self.assertCode(panal(host, "service", "rollback", "--wait", "web"), 1)  # there is nothing to go back to
        self.assertCode(update("--env-add", "A=1"), 0)
        self.assertCode(panal(host, "service", "rollback", "--wait", "web"), 0)
        stack = "{version: '3.8', services: {%s: {image: alpine, command: top, deploy: {placement: {constraints: [node.labels.zone==%s]}, update_config: {monitor: 1s}}, stop_grace_period: 1s}}}"
        self.assertFails(panal(host, "stack", "deploy", "--wait", "-c", "-", "shop", input=(stack % ("front", "a")).encode()), "no suitable node: 5 nodes lack label zone=a")
        self.docker("node", "update", "--label-add", "zone=a", "node2").check()
        self.assertCode(panal(host, "stack", "deploy", "--wait", "-c", "-", "shop", input=(stack % ("front", "a")).encode()), 0)
        never = panal(host, "service", "create", "--wait", *quick, "--restart-condition", "none", "alpine", "sh", "-c", "exit 7")
        self.assertFails(never, "task: non-zero exit (7)")

    def test_logs_of_a_hundred_tasks(self):
        count = "trap 'exit 0' TERM; i=0; while :; do echo $i; i=$((i+1)); sleep 2; done"
        self.create("many", "--replicas", "100", image="alpine", command=("sh", "-c", count))
        self.cluster.wait_tasks("many", 100)

        def open_files():
            return [len(os.listdir(f"/proc/{pid}/fd")) for host in self.cluster.hosts for pid in lab.children_of(host.init_pid) if name_of(pid) == "panald"]
        before = open_files()
        follower = self.cluster.host(2).stream("service", "logs", "-f", "--no-trunc", "many")
        said = {}
        while len(said) < 100 or min(map(len, said.values())) < 4:
            task, _, number = follower.next_line().partition("|")
            said.setdefault(task.strip(), []).append(int(number))
        for task, numbers in said.items():
            self.assertEqual(numbers, list(range(len(numbers))), task)
        self.assertEqual(len({task.rpartition("@")[2] for task in said}), 5, "nodes that have some")
        self.assertGreater(sum(open_files()), sum(before) + 90)
        follower.stop()
        until(lambda: sum(open_files()) < sum(before) + 20, "no node goes on reading")

    def test_a_busy_service_grows(self):
        self.asking("web", "panal.autoscale=1..3 cpu=5% up=1s down=1s", options=("--limit-cpu", "0.1"), image="alpine", command=BUSY)
        self.cluster.wait_tasks("web", 3)
        self.assertEqual(self.docker("service", "ls", "--format", "{{.Replicas}}").line, "3/3")
        self.docker("service", "update", "-d", "--args", "sleep 1000", "web").check()
        self.cluster.wait_tasks("web", 1)

    def test_a_service_that_needs_memory_grows(self):
        holds = "trap 'exit 0' TERM; x=$(head -c 20000000 /dev/zero | tr '\\0' x); sleep 1000 & wait"
        self.asking("web", "panal.autoscale=1..3 memory=10% up=1s down=1s", options=("--limit-memory", "128M"), image="alpine", command=("sh", "-c", holds))
        self.cluster.wait_tasks("web", 3)
        self.docker("service", "update", "-d", "--args", "sleep 1000", "web").check()
        self.cluster.wait_tasks("web", 1)

    def test_a_tag_that_leads_elsewhere(self):
        images = {name: self.inspect(name, "image")["Id"] for name in ("alpine", "hostname")}
        self.docker("tag", "alpine", "shop:1").check()
        self.addCleanup(self.docker, "image", "rm", "shop:1")
        old = self.cluster.host(1).api("GET", "/distribution/shop:1/json").expect().json["Descriptor"]["digest"]
        self.docker("tag", "hostname", "shop:1").check()
        self.asking("web", "panal.follow-tag=yes", options=("--no-resolve-image", "--constraint", "node.hostname==node1"), image="shop:1@" + old, command=())
        new = self.cluster.host(1).api("GET", "/distribution/shop:1/json").expect().json["Descriptor"]["digest"]
        until(lambda: self.inspect("web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"] == "shop:1@" + new, "its image follows", 30)
        self.assertNotEqual(images["alpine"], images["hostname"])

    def test_a_config_with_versions(self):
        self.docker("config", "create", "--label", "panal.versions=2", "motd", "-", input="one").check()
        self.create("web", "--config", "source=motd,target=/motd", image="alpine", command=("sh", "-c", "trap 'exit 0' TERM; sleep 1000 & wait"))

        def said():
            return self.docker("exec", "web.1", "cat", "/motd").out
        until(lambda: said() == "one", "it says one")
        stack = "{version: '3.8', services: {}, configs: {motd: {name: motd, file: %s, labels: {panal.versions: '2'}}}}"
        path = os.path.join(self.cluster.host(1).scratch, "motd")
        with open(path, "w") as file:
            file.write("two")
        self.docker("stack", "deploy", "-c", "-", "shop", input=stack % path).check()
        until(lambda: said() == "two", "the new content was rolled out")
        panal(self.cluster.host(1), "config", "rollback", "motd").check()
        until(lambda: said() == "one", "and the old one again")
        names = self.docker("config", "ls", "--format", "{{.Name}}").check().lines
        self.assertEqual(sorted(names), ["motd", "motd.v1", "motd.v2"])
        self.assertFails(panal(self.cluster.host(1), "config", "update", "nothing", "-", input=b"x"), "config nothing not found")


class ClockTest(OwnClusterCase):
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


class BackupTest(OwnClusterCase):
    managers, workers = 3, 0
    formed = False

    def test_restored_on_another_machine(self):
        first, second, _ = self.cluster.hosts
        first.api("POST", "/swarm/init", {"ListenAddr": "0.0.0.0:2377", "AdvertiseAddr": self.cluster.address(1)}).expect()
        second.load("hostname")
        first.docker("secret", "create", "key", "-", input="honey").check()
        self.create("web", "--secret", "key", "-p", "8080:8080")
        self.cluster.wait_tasks("web", 1)
        file = os.path.join(first.scratch, "swarm.backup")
        panal(first, "swarm", "backup", file).check()
        self.assertEqual(os.stat(file).st_mode & 0o777, 0o600)
        self.assertFails(panal(first, "swarm", "restore", file), "already part of a swarm")
        self.cluster.power_off(1)
        with open(file, "rb") as saved:
            text = saved.read()
        self.assertFails(panal(second, "swarm", "restore", "-", input=text[:-9]), "the backup is damaged")
        panal(second, "swarm", "restore", "--advertise-addr", self.cluster.address(2), "-", input=text).check()
        self.cluster.wait_tasks("web", 1, node=2, where=lambda row: row["Node"] == "node2")
        self.assertEqual(second.docker("exec", "web.1", "cat", "/run/secrets/key").check().out, "honey")

    def test_sealed_with_the_unlock_key(self):
        """The services run on machines with other addresses, which need the old key after a restart."""
        first, second, third = self.cluster.hosts
        first.docker("swarm", "init", "--autolock", "--advertise-addr", self.cluster.address(1)).check()
        key = first.docker("swarm", "unlock-key", "-q").check().line
        self.create("web", "--replicas", "4", "-p", "8080:3000")
        self.cluster.wait_tasks("web", 4)
        file = os.path.join(first.scratch, "swarm.backup")
        panal(first, "swarm", "backup", file).check()
        self.cluster.power_off(1)
        second.load("hostname")
        restore = ("swarm", "restore", "--advertise-addr", self.cluster.address(2), file)
        self.assertFails(panal(second, *restore, input=b"SWMKEY-1-" + b"A" * 43), "this unlock key does not open the backup")
        panal(second, *restore, input=key.encode()).check()
        token = second.docker("swarm", "join-token", "-q", "worker").check().line
        third.docker("swarm", "join", "--token", token, self.cluster.address(2) + ":2377").check()
        second.restart()
        self.assertFails(second.docker("service", "ls"), "Swarm is encrypted and needs to be unlocked")
        second.docker("swarm", "unlock", input=key).check()
        self.cluster.wait_manager(2)
        second.docker("service", "update", "-d", "--force", "web").check()
        self.cluster.wait_tasks("web", 4, node=2)
        self.assertIn("Saludos", self.cluster.get_when_up(3, 8080))
