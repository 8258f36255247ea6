"""A single replica stays with its `local` volume or its bind mount, and never silently starts without it."""

import json
import shlex
import signal
import socket
import time
import unittest

import lab
from case import OwnClusterCase, SwarmCase
from cluster import PATIENCE
from lab import until
from volumes.test_commands import panal

PREFERRED = "panal.volume-affinity=preferred"
REQUIRED = "panal.volume-affinity=required"
STACK = """services:
  db:
    image: alpine
    command: sleep 1000
    stop_signal: SIGKILL
    volumes: ["data:/data"]
volumes:
  data:
"""


class Database:
    """Runs the service `db` on node2, with a file in its volume."""

    def create_database(self, *options):
        created = self.create_service("--constraint", "node.hostname==node2", *options)
        self.wait_on("node2")
        self.cluster.exec("db", "sh", "-c", "echo kept > /data/row && sync /data/row /data").check()
        self.docker("service", "update", "-d", "--constraint-rm", "node.hostname==node2", "db").check()
        return created

    def create_service(self, *options):
        common = ("--name", "db", "--mount", "src=data,dst=/data", "--stop-signal", "KILL", "--restart-delay", "100ms")
        return self.docker("service", "create", "-d", *common, *options, "alpine", "sleep", "1000").check()

    def wait_on(self, node, after=None):
        return self.cluster.wait_tasks("db", 1, where=lambda row: node in (None, row["Node"]) and row["ID"] != after)[0]

    def assert_has_data(self, task):
        self.assertEqual((task["Node"], task["Error"]), ("node2", ""))
        self.assertEqual(self.cluster.exec("db", "cat", "/data/row").check().line, "kept")


@unittest.skipIf(lab.IS_DOCKERD, "Docker ignores volumes when it schedules")
class VolumeAffinityTest(SwarmCase, Database):
    managers, workers = 1, 1
    images = ("alpine", "nginx")

    def test_the_task_returns_to_its_volume(self):
        self.create_database()
        self.create("ballast", "--constraint", "node.hostname==node2", "--replicas", "2", "--stop-signal", "KILL", image="alpine", command=("sleep", "1000"))
        self.cluster.wait_tasks("ballast", 2)
        task = self.wait_on("node2")

        self.docker("service", "update", "-d", "--env-add", "A=1", "db").check()
        task = self.wait_on(None, after=task["ID"])
        self.assert_has_data(task)

        self.docker("kill", "db.1").check()
        task = self.wait_on(None, after=task["ID"])
        self.assert_has_data(task)

        self.docker("service", "rm", "db").check()
        until(lambda: not self.cluster.containers("db"), "the old task is gone")
        created = self.create_service()
        self.assertIn("service db keeps volume data on one node", created.err)
        self.assert_has_data(self.wait_on(None))

    def test_a_drain_keeps_the_tasks_with_their_data(self):
        manager = self.cluster.host(1)
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(manager.scratch + "/app.sock")
        self.docker("node", "update", "--availability", "pause", "node1").check()
        self.create_database()
        for name, source in (("files", manager.scratch), ("client", manager.scratch + "/app.sock")):
            self.create(name, "--mount", f"type=bind,src={source},dst=/mounted", "--stop-signal", "KILL", image="alpine", command=("sleep", "1000"))
            self.cluster.wait_tasks(name, 1)
        self.docker("node", "update", "--availability", "active", "node1").check()

        drained = panal(manager, "node", "update", "--availability", "drain", "node2").check()
        self.cluster.wait_task_error("db", "waiting for node2, which has volume data but is drained")
        self.cluster.wait_task_error("files", f"waiting for node2, which has bind mount {manager.scratch} but is drained")
        self.assertEqual(drained.err.count("stops and has to wait"), 2, drained.err)
        self.cluster.wait_tasks("client", 1, where=lambda row: row["Node"] == "node1")
        self.docker("node", "update", "--availability", "active", "node2").check()
        self.assert_has_data(self.wait_on(None))
        self.cluster.wait_tasks("files", 1, where=lambda row: row["Node"] == "node2")

    def test_a_start_without_the_data_is_reported(self):
        start = time.time()
        self.assertEqual(self.create_database("--label", PREFERRED).err, "", "a pinned service needs no warning")
        drained = panal(self.cluster.host(1), "node", "update", "--availability", "drain", "node2").check()
        self.assertIn("the data of volume data stays on node2", drained.err)
        self.assertRegex(drained.err, r"--constraint-add (\S+) .*\n.* --constraint-rm \1 ", "the advice releases the service again")
        task = self.wait_on("node1")
        warning = "data left on node2: volume data is empty or outdated on this node"
        self.assertIn(warning, self.docker("service", "ps", "--no-trunc", "db").out)
        self.assertIn(warning, self.inspect(task["ID"], "task")["Status"]["Message"])

        def events():
            lines = self.docker("events", "--since", start, "--until", time.time(), "--filter", "event=data-left-behind", "--format", "{{json .}}").check().lines
            return [json.loads(line)["Actor"]["Attributes"] for line in lines]
        self.assertEqual(until(events, "the event is emitted"), [{"name": "data", "driver": "local", "service": "db", "node.old": "node2", "node.new": "node1"}])
        problems = self.cluster.host(1).api("GET", "/panal/doctor").expect().json["Problems"]
        self.assertTrue(any(problem["Check"] == "volumes" and warning in problem["Message"] for problem in problems), problems)

        manager = self.cluster.host(1)
        self.docker("node", "update", "--availability", "active", "node2").check()
        self.docker("service", "update", "-d", "--force", "db").check()
        self.wait_on("node1", after=task["ID"])
        self.assertIn("panal volume dismiss data node2", panal(manager, "volume", "status").check().err)
        self.assertRegex(panal(manager, "volume", "adopt", "data").err, r"on node1 \(0B, created .*\) and on node2 \(5B, created .*--node")
        self.docker("container", "prune", "--force", node=2).check()
        until(lambda: self.docker("volume", "rm", "data", node=2).code == 0, "the left copy is removed", PATIENCE)
        self.assertEqual(panal(manager, "volume", "status").check().err, "")

    def test_a_new_service_finds_the_data_of_a_container(self):
        self.cluster.host(2).load("alpine")
        self.docker("run", "--rm", "-v", "earlier:/data", "alpine", "sh", "-c", "echo kept > /data/row", node=2).check()
        self.create("ballast", "--constraint", "node.hostname==node2", "--stop-signal", "KILL", image="alpine", command=("sleep", "1000"))
        self.create("db", "--mount", "src=earlier,dst=/data", "--stop-signal", "KILL", image="alpine", command=("sleep", "1000"))
        self.assert_has_data(self.wait_on(None))

    def test_replicas_that_miss_the_data_of_a_project_get_a_warning(self):
        self.docker("volume", "create", "--label", "com.docker.compose.project=shop", "shop_files", node=2).check()
        created = self.docker("service", "create", "-d", "--name", "web", "--replicas", "2", "--mount", "src=shop_files,dst=/data",
                              "--stop-signal", "KILL", "alpine", "sleep", "1000").check()
        self.assertIn("volume shop_files has the data of a Compose project on node2", created.err)

    def test_a_writer_gets_a_warning_while_a_container_runs_on_its_volume(self):
        def warnings(name, options=""):
            return self.docker("service", "create", "-d", "--name", name, "--replicas", "0", "--mount", "src=busy,dst=/data" + options, "alpine").check().err
        self.docker("run", "-d", "--name", "old", "--network", "none", "-v", "busy:/data", "alpine", "sleep", "1000").check()
        self.assertIn("volume busy on node1 is in use by a running container", warnings("writer"))
        self.assertNotIn("in use", warnings("reader", ",readonly"))
        self.docker("stop", "-t", "0", "old").check()
        self.assertNotIn("in use", warnings("successor"))

    def test_an_edited_volume_and_start_first_get_warnings(self):
        manager = self.cluster.host(1)
        mount = "src=scratch,dst=/data,volume-opt=type=tmpfs,volume-opt=device=tmpfs,volume-opt=o=size={}"
        self.create("db", "--mount", mount.format("1m"), "--constraint", "node.hostname==node2", "--stop-signal", "KILL", image="alpine", command=("sleep", "1000"))
        self.wait_on("node2")
        updated = self.docker("service", "update", "-d", "--mount-add", mount.format("2m"), "--rollback-order", "start-first", "db").check()
        self.assertRegex(updated.err, "volume scratch on node2 keeps .*size=1m.* specifies .*size=2m")
        self.assertIn("--rollback-order stop-first", updated.err)
        until(lambda: "Volume scratch on node2 has other options" in panal(manager, "volume", "status").err, "the volume is reported")

    def test_a_required_node_is_awaited(self):
        self.create_database("--label", REQUIRED)
        self.docker("node", "update", "--availability", "drain", "node2").check()
        self.cluster.wait_task_error("db", "waiting for node2, which has volume data but is drained")
        self.docker("node", "update", "--availability", "active", "node2").check()
        self.assert_has_data(self.wait_on(None))
        self.assertFails(self.docker("service", "update", "-d", "--label-add", "panal.volume-affinity=always", "db"), "expected preferred, required or none")

    def test_services_that_share_a_volume_run_together_or_get_a_warning(self):
        def deploy(worker_options):
            app = {"image": "alpine", "command": "sleep 1000", "stop_signal": "SIGKILL", "volumes": ["media:/media"]}
            stack = json.dumps({"services": {"web": app, "worker": {**app, "deploy": worker_options}}, "volumes": {"media": {}}})
            manager = self.cluster.host(1)
            return manager.run_in("env", "DOCKER_HOST=unix://" + manager.socket, lab.BIN + "/panal", "stack", "deploy", "-d", "-c", "-", "site", input=stack).check().err
        warnings = deploy({})
        self.assertEqual(self.cluster.wait_tasks("site_web", 1)[0]["Node"], self.cluster.wait_tasks("site_worker", 1)[0]["Node"])
        self.assertEqual(warnings.count("volume site_media"), 1, warnings)
        self.assertEqual(deploy({"replicas": 2}).count("the data of volume site_media will be split"), 1)

    def test_a_stack_gets_the_warning(self):
        deployed = self.cluster.host(1).run_in("env", "DOCKER_HOST=unix://" + self.cluster.host(1).socket, lab.BIN + "/panal", "stack", "deploy", "-d", "-c", "-", "shop", input=STACK)
        self.assertIn("service shop_db keeps volume shop_data on one node", deployed.check().err)
        # The Docker CLI prints the warnings of updates only.
        self.assertIn("keeps volume shop_data", self.docker("stack", "deploy", "-d", "-c", "-", "shop", input=STACK).check().err)


@unittest.skipIf(lab.IS_DOCKERD, "Docker ignores volumes when it schedules")
class VolumeAffinityOutageTest(OwnClusterCase, Database):
    managers, workers = 1, 1
    images = ("alpine",)

    def test_a_reboot_of_the_worker_keeps_every_service_with_its_data(self):
        self.create_database()
        # Such a service leaves a node that fails, but not one that has announced its shutdown.
        self.create("cache", "--label", PREFERRED, "--mount", "src=cache,dst=/data", "--constraint", "node.hostname==node2",
                    "--restart-delay", "100ms", "--stop-signal", "KILL", image="alpine", command=("sleep", "1000"))
        self.cluster.wait_tasks("cache", 1)
        self.docker("service", "update", "-d", "--constraint-rm", "node.hostname==node2", "cache").check()
        task = self.wait_on("node2")

        self.cluster.host(2)._signal_engine(signal.SIGPWR)
        self.cluster.power_off(2)
        for service in ("db", "cache"):
            self.cluster.wait_task_error(service, "waiting for node2, which has volume")
        self.cluster.power_on(2)
        self.assert_has_data(self.wait_on(None, after=task["ID"]))
        self.cluster.wait_tasks("cache", 1, where=lambda row: row["Node"] == "node2")

    def test_a_power_cut_and_then_a_failed_node(self):
        self.create_database()
        task = self.wait_on("node2")
        for number in (1, 2):
            self.cluster.power_off(number)
        self.cluster.power_on(1)
        self.cluster.wait_task_error("db", "waiting for node2, which has volume data but is down")
        self.cluster.power_on(2)
        self.assert_has_data(self.wait_on(None, after=task["ID"]))

        # Only one node fails, so nothing suggests that it will return soon.
        self.cluster.power_off(2)
        self.cluster.wait_task_error("db", "to start without the data, set the label " + PREFERRED)
        self.docker("service", "update", "-d", "--label-add", PREFERRED, "db").check()
        self.assertIn("data left on node2", self.wait_on("node1")["Error"])

    def test_a_node_that_was_down_at_the_first_start_is_checked_when_it_returns(self):
        manager = self.cluster.host(1)

        def problems():
            return [problem for problem in manager.api("GET", "/panal/doctor").expect().json["Problems"] if problem["Check"] == "volumes"]
        self.cluster.host(2).load("alpine")
        self.docker("run", "--rm", "-v", "data:/data", "alpine", "sh", "-c", "echo kept > /data/row", node=2).check()
        self.cluster.host(2).stop()
        manager.restart()  # It forgets what node2 has reported.
        self.cluster.wait_manager(1)
        self.create_service("--mount", "src=fresh,dst=/fresh", "--update-monitor", "100ms")
        self.assertIn("could not check node2", self.wait_on("node1")["Error"])
        until(lambda: sum("node2 is not available" in problem["Message"] for problem in problems()) == 2, "both volumes are in doubt")

        self.cluster.host(2).start()
        expected = ["Service db uses volume data on node1, without the data left on node2 under that name."]
        until(lambda: [problem["Message"] for problem in problems()] == expected, "only the volume that node2 has is reported")
        self.assertNotIn("fresh", self.wait_on("node1")["Error"])
        panal(manager, *shlex.split(problems()[0]["Commands"][1])[1:], "--detach").check()
        self.wait_on("node2")
        self.assertEqual(self.cluster.exec("db", "cat", "/data/row", number=2).check().line, "kept")


@unittest.skipIf(lab.IS_DOCKERD, "Docker ignores volumes when it schedules")
class VolumeAffinityManagersTest(OwnClusterCase, Database):
    long = True
    managers, workers = 3, 0
    images = ("alpine",)

    def test_the_manager_with_the_data_boots_last(self):
        self.create_database()
        task = self.wait_on("node2")
        for number in (1, 2, 3):
            self.cluster.power_off(number)
        for number in (1, 3):
            self.cluster.power_on(number)
        self.cluster.wait_task_error("db", "waiting for node2")
        self.cluster.power_on(2)
        self.assert_has_data(self.wait_on(None, after=task["ID"]))

    def test_a_removed_node_is_still_named(self):
        self.create_database()
        self.docker("node", "demote", "node2").check()
        until(lambda: self.docker("node", "rm", "--force", "node2").code == 0, "node2 is removed", PATIENCE)
        self.cluster.wait_task_error("db", "waiting for node2, which has volume data but was removed from the swarm")
        self.docker("service", "update", "-d", "--label-add", PREFERRED, "db").check()
        self.assertIn("data left on node2", self.wait_on(None)["Error"])
