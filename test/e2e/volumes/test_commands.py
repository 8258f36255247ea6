"""What a user sees of cluster volumes: Docker's volume routes, the `panal volume` commands, the metrics and the doctor."""

import json
import os
import subprocess
import unittest

import lab
from case import EngineCase, SwarmCase
from cluster import PATIENCE
from diagnostics.test_metrics import METRICS_FLAGS, Scrape
from lab import until

STACK = """services:
  db:
    image: alpine
    command: sleep 1000
    stop_signal: SIGKILL
    volumes: ["data:/data"]
    deploy: {restart_policy: {delay: 100ms}}
volumes:
  data: {driver: panal, driver_opts: {interval: 10s}, labels: {team: shop}}
"""


def panal(host, *arguments, input=b""):
    command = [os.path.join(lab.BIN, "panal"), *arguments]
    done = subprocess.run(command, input=input, capture_output=True, env=host.environment(), timeout=PATIENCE * lab.SLOW)
    return lab.Result(command, done.returncode, done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace"), done.stdout)


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own volume driver")
class ClusterVolumeCommandsTest(SwarmCase):
    managers, workers = 2, 0
    images = ("alpine",)
    engine_flags = METRICS_FLAGS

    def volume(self, *arguments, node=1, **options):
        return panal(self.cluster.host(node), "volume", *arguments, **options)

    def wait_healthy(self, name, node=1):
        def status():
            found = self.inspect(name, "volume", node).get("Status", {})  # A local volume has none.
            return found if found.get("State") == "healthy" else None
        return until(status, f"volume {name} is healthy", PATIENCE)

    def run_in_task(self, script, after=None):
        """Waits for a running task other than `after`, and returns its ID and the script's output."""
        task = self.cluster.wait_tasks("shop_db", 1, where=lambda row: row["ID"] != after)[0]
        return task["ID"], self.cluster.exec("shop_db", "sh", "-c", script).check().out

    def test_every_manager_serves_the_docker_commands(self):
        self.assertFails(self.docker("volume", "create", "-d", "panal", "-o", "replicas=many", "db"), "replicas")
        self.docker("volume", "create", "-d", "panal", "-o", "replicas=0", "--label", "a=b", "db").check()
        listed = ("volume", "ls", "--format", "{{.Driver}} {{.Name}} {{.Scope}}")
        until(lambda: self.docker(*listed, "--filter", "label=a=b", "--filter", "dangling=false", node=2).lines == ["panal db global"], "node2 lists it")
        self.assertEqual(self.docker(*listed, "--filter", "dangling=true", node=2).lines, [])
        found = self.inspect("db", "volume")
        self.assertEqual((found["Options"], found["Status"]["State"]), ({"replicas": "0"}, "healthy"))
        self.assertFails(self.docker("volume", "create", "db"), "already exists with the driver panal")

        self.docker("run", "--rm", "-v", "db:/data", "alpine", "touch", "/data/row").check()
        self.assertEqual(self.wait_healthy("db", node=2)["Primary"], "node1")
        self.docker("volume", "prune", "--all", "--force").check()
        self.assertEqual(self.docker("run", "--rm", "-v", "db:/data", "alpine", "ls", "/data").check().line, "row")
        self.assertEqual(self.docker(*listed).lines, ["panal db global"])

        self.docker("volume", "rm", "db").check()
        self.assertEqual(self.docker(*listed).lines, [])
        self.assertFails(self.docker("volume", "inspect", "db"), "no such volume")
        self.assertFails(self.volume("status", "db"), "no such cluster volume: db")

    def test_a_stack_is_inspected_moved_and_restored(self):
        self.docker("stack", "deploy", "-d", "-c", "-", "shop", input=STACK).check()
        task, _ = self.run_in_task("echo one > /data/row")
        status = self.wait_healthy("shop_data", node=2)
        primary, (replica,) = status["Primary"], status["Replicas"]
        self.assertEqual({primary, replica["Node"]}, {"node1", "node2"})
        self.assertEqual((status["Services"], replica["State"], status["Diverged"]), (["shop_db"], "current", []))
        self.assertRegex(self.volume("status").check().lines[1], rf"^shop_data +healthy +\S+ +{primary} +{replica['Node']} \(lag \d+s\)")
        self.assertFails(self.docker("volume", "rm", "shop_data", node=int(replica["Node"][-1])), "shop_db")
        self.assertFails(self.volume("failover", "shop_data"), primary)

        scrape = Scrape(self.cluster.host(2))
        self.assertEqual(scrape.by("panal_volume_info", "node", volume="shop_data", state="healthy"), {primary: 1})
        self.assertEqual(list(scrape.by("panal_volume_replica_lag_seconds", "node", volume="shop_data")), [replica["Node"]])
        self.assertIn(f"Volume shop_data has its primary on {primary}, and a replica on {replica['Node']} (lag", panal(self.cluster.host(1), "doctor").err)

        self.assertEqual(self.volume("snapshot", "shop_data", "one").check().line, "one")
        self.assertEqual(self.volume("verify", "shop_data").check().line, replica["Node"] + ": identical")
        self.assertEqual(self.volume("move", "shop_data", replica["Node"]).check().line, f"Volume shop_data is on {replica['Node']}.")
        task, row = self.run_in_task("cat /data/row; echo two > /data/row", after=task)
        self.assertEqual(row, "one\n")

        other = int(primary[-1])  # This node has to forward the requests.
        backup = self.volume("backup", "shop_data", node=other).check().out_bytes
        self.assertFails(self.volume("restore", "shop_data", node=other), "nothing to restore")
        # The primary rejects this before it has read more than its flow control window.
        self.assertFails(self.volume("restore", "shop_data", node=other, input=b"x" * (16 << 20)), "not a tar archive")
        self.assertFails(self.volume("restore", "new", input=b"x" * 4096), "not a tar archive")
        self.assertEqual((self.volume("status", "-q").check().lines, self.volume("removed", "-q").check().lines), (["shop_data"], []))
        self.assertIn("Its previous data is kept as", self.volume("restore", "shop_data", "one", node=other).check().out)
        task, row = self.run_in_task("cat /data/row", after=task)
        self.assertEqual(row, "one\n")
        self.volume("restore", "shop_data", node=other, input=backup).check()
        self.assertEqual(self.run_in_task("cat /data/row", after=task)[1], "two\n")

        self.assertIn("one", self.volume("snapshots", "-q", "shop_data").check().lines)
        self.volume("snapshot", "--rm", "shop_data", "one").check()
        self.assertNotIn("one", [json.loads(line)["Name"] for line in self.volume("snapshots", "--format", "json", "shop_data").check().lines])

        self.docker("stack", "rm", "shop").check()
        until(lambda: self.docker("volume", "rm", "shop_data").code == 0, "the unused volume is removed", PATIENCE)

    def test_a_removed_volume_is_undeleted(self):
        def run(name, script):
            return self.docker("run", "--rm", "-v", f"{name}:/data", "alpine", "sh", "-c", script).check().out

        self.docker("volume", "create", "-d", "panal", "-o", "interval=1s", "db").check()
        run("db", "echo first > /data/row")
        self.volume("snapshot", "db", "one").check()
        self.wait_healthy("db")
        self.docker("volume", "rm", "db").check()
        self.assertRegex(self.volume("removed").check().lines[1], r"^db-removed-\w+ +db +\S+ +node1, node2 ")
        self.assertRegex(panal(self.cluster.host(1), "system", "df", "-v").check().out, r"Cluster Volumes space usage:\n\n.*\ndb-removed-")

        self.docker("volume", "create", "-d", "panal", "-o", "replicas=0", "db").check()
        self.assertEqual(run("db", "ls /data"), "")
        self.assertFails(self.volume("undelete", "db"), "give the removed one a new name")
        self.assertFails(self.volume("rm", "--purge", "db"), "both an existing and a removed volume")
        self.assertEqual(self.volume("undelete", "db", "old").check().line, "old")
        self.assertEqual(run("old", "cat /data/row"), "first\n")
        self.assertEqual(self.volume("snapshots", "-q", "old").check().lines, ["one"])

        self.docker("volume", "rm", "old").check()
        self.volume("rm", "--purge", "db", "old").check()
        self.assertEqual(self.volume("removed", "-q").check().lines, [])
        for host in self.cluster.hosts:
            until(lambda: not os.listdir(os.path.join(host.data_root, "volume-records")), "the copies are deleted", PATIENCE)

    def test_a_local_volume_is_adopted_where_its_service_ran(self):
        self.create("shop_db", "--constraint", "node.hostname==node2", "--mount", "src=old,dst=/data", "--stop-signal", "KILL", image="alpine", command=("sleep", "1000"))
        task, _ = self.run_in_task("echo kept > /data/row")
        self.assertFails(self.volume("create", "-d", "panal", "old", node=2), "panal volume adopt")
        self.docker("volume", "create", "old").check()  # an outdated copy on this manager
        self.volume("adopt", "-o", "replicas=0", "old").check()
        self.assertEqual(self.wait_healthy("old", node=2)["Primary"], "node2")
        self.assertEqual(self.run_in_task("cat /data/row", after=task)[1], "kept\n")
        self.docker("service", "rm", "shop_db").check()
        until(lambda: self.cluster.host(1).api("DELETE", "/volumes/old?scope=global").status == 204, "the unused volume is removed", PATIENCE)
        self.assertEqual(self.docker("volume", "ls", "--format", "{{.Driver}} {{.Name}}").lines, ["local old"])


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own volume driver")
class StandaloneVolumeCommandsTest(EngineCase):
    def test_a_volume_outside_a_swarm_has_snapshots(self):
        def run(script):
            return self.docker("run", "--rm", "-v", "db:/data", "alpine", "sh", "-c", script).check().out

        self.docker("volume", "create", "--label", "team=shop", "db").check()
        run("echo one > /data/row")
        self.assertFails(panal(self.host, "volume", "snapshot", "db"), "panal")
        panal(self.host, "volume", "adopt", "db").check()
        found = self.host.inspect("db", "volume")
        self.assertEqual((found["Driver"], found["Scope"], found["Status"]["Warnings"]), ("panal", "local", []))
        self.assertEqual(found["Labels"], {"team": "shop"})
        self.assertGreater(found["Status"]["SizeBytes"], 0)
        self.assertRegex(panal(self.host, "volume", "status", "--check").check().lines[1], r"^db +healthy ")
        panal(self.host, "volume", "snapshot", "db", "one").check()
        run("echo two > /data/row")
        self.docker("run", "-d", "--name", "writer", "--stop-signal", "KILL", "-v", "db:/data", "alpine", "sleep", "600").check()
        self.docker("create", "--name", "idle", "-v", "db:/data", "alpine", "sleep", "600").check()
        self.docker("cp", "idle:/data/row", self.host.scratch).check()
        panal(self.host, "volume", "restore", "db", "one").check()
        self.assertEqual([self.host.inspect(name)["State"]["Status"] for name in ("writer", "idle")], ["running", "created"])
        self.assertEqual(run("cat /data/row"), "one\n")
        self.assertFails(panal(self.host, "volume", "move", "db"), "not a swarm manager")
