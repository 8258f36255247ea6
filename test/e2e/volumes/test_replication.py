"""Cluster volumes keep their data through moves, failovers and restarts. The workload appends numbered rows to a file."""

import os
import re
import shutil
import signal
import time
import unittest

import lab
from case import OwnClusterCase, OwnHostCase
from cluster import PATIENCE
from lab import until
from volumes.test_commands import panal

# It logs each row after writing it, and writes a last line when it is stopped.
WRITER = """
trap 'echo stopped >> /data/stops; exit 0' TERM
n=$(tail -n 1 /data/rows 2>/dev/null)
while :; do n=$((n + 1)); echo $n >> /data/rows; echo $n; sleep 0.2; done
"""
SPECIAL_FILES = """
cd /data && mkdir -m 2750 dir && echo secret > dir/file && chown 123:456 dir/file && chmod 640 dir/file
ln dir/file link && ln -s /etc/passwd symlink && mkfifo fifo && truncate -s 67108864 sparse && echo end >> sparse
"""
LEASE_REGAINED = "resumed the containers of a volume whose lease had expired"
LISTING = "cd /data && stat -c '%n %F %a %u:%g %h' dir dir/file link symlink fifo && md5sum link sparse && [ $(du -k sparse | cut -f1) -lt 1024 ]"


def hide_mkfs(host):
    """Restarts the daemon with a PATH that has every program but mkfs.xfs."""
    for folder in os.environ["PATH"].split(":"):
        for name in os.listdir(folder) if os.path.isdir(folder) else ():
            if name != "mkfs.xfs" and not os.path.lexists(os.path.join(host.scratch, name)):
                os.symlink(os.path.join(folder, name), os.path.join(host.scratch, name))
    host.engine_environment = {"PATH": host.scratch}
    host.restart()


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own volume driver")
class ReplicationCase(OwnClusterCase):
    """node1 is the manager. The service db mounts the volume of the same name."""
    managers, workers = 1, 1
    images = ("alpine",)

    def create_writer(self, *options, node, **volume_options):
        """Starts the task on `node`, and then allows every node."""
        others = [f"node{number}" for number in self.cluster.numbers if number != node]
        for name in others:
            self.set_availability(name, "pause")
        mount = "type=volume,src=db,dst=/data,volume-driver=panal"
        mount += "".join(f",volume-opt={key}={value}" for key, value in {"interval": "1s", **volume_options}.items())
        self.create("db", "--mount", mount, "--restart-delay", "100ms", *options, image="alpine", command=("sh", "-c", WRITER))
        self.wait_task_on(node)
        for name in others:
            self.set_availability(name, "active")

    def set_availability(self, name, availability):
        self.docker("node", "update", "--availability", availability, name).check()

    def wait_task_on(self, node, after=None):
        return self.cluster.wait_tasks("db", 1, where=lambda row: row["Node"] == f"node{node}" and row["ID"] != after)[0]["ID"]

    def shell(self, node, script):
        return self.cluster.exec("db", "sh", "-c", script, number=node).check().out

    def status(self):
        return self.inspect("db", "volume")["Status"]

    def volume(self, *arguments, node=1, **options):
        return panal(self.cluster.host(node), "volume", *arguments, **options)

    def container_on(self, node):
        return next(item["Id"] for item in self.cluster.host(node).containers(all=False))

    def logged_rows(self, node, container):
        return [int(line) for line in self.cluster.host(node).logs(container)[0].split()]

    def wait_replicated(self, replica):
        """Waits until the replica has every write so far."""
        now = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() + 1))
        def is_synced():
            return any(item["Node"] == f"node{replica}" and item.get("SyncedAt", "") > now for item in self.status()["Replicas"])
        until(is_synced, f"node{replica} has caught up", PATIENCE)

    def wait_more_rows(self, node, container):
        count = len(self.logged_rows(node, container))
        until(lambda: len(self.logged_rows(node, container)) > count, "the task writes", PATIENCE)

    def assert_continues(self, old_node, old_container, new_node):
        """The new task has continued after the last row of the old one, and the file has no gap."""
        container = self.container_on(new_node)
        first = until(lambda: self.logged_rows(new_node, container), "the new task writes")[0]
        self.assertEqual(first, self.logged_rows(old_node, old_container)[-1] + 1)
        rows = [int(line) for line in self.shell(new_node, "cat /data/rows").split()]
        self.assertEqual(rows, list(range(1, len(rows) + 1)))

    def move_by_drain(self, source, target):
        container = self.container_on(source)
        self.set_availability(f"node{source}", "drain")
        self.wait_task_on(target)
        self.assert_continues(source, container, target)
        self.set_availability(f"node{source}", "active")

    def is_frozen(self, node, container):
        """Asks the kernel, so that it also works while the daemon does not respond."""
        script = f"cat /sys/fs/cgroup/freezer/panal/{container}/freezer.state /sys/fs/cgroup/panal/{container}/cgroup.events"
        state = self.cluster.host(node).run_in("sh", "-c", script).out
        self.assertNotEqual(state, "", "the container has no cgroup")
        return "FROZEN" in state or "frozen 1" in state


class PlannedMoveTest(ReplicationCase):
    def test_drains_and_restarts_keep_every_row(self):
        self.create_writer("--label", "panal.snapshot.pre=echo pre >> /data/hooks", "--label", "panal.snapshot.post=echo post >> /tmp/hooks", node=1)
        self.shell(1, SPECIAL_FILES)
        listing = self.shell(1, LISTING)
        self.wait_replicated(2)
        self.assertEqual((self.shell(1, "head -n 1 /data/hooks"), self.shell(1, "head -n 1 /tmp/hooks")), ("pre\n", "post\n"))
        self.cluster.host(2).load("alpine")
        self.assertFails(self.docker("run", "--rm", "-v", "db:/data", "alpine", "true", node=2), "only on its primary, which is node1", code=125)
        self.assertEqual(self.docker("run", "--rm", "-v", "db:/data", "alpine", "head", "-n1", "/data/rows").check().line, "1")

        self.move_by_drain(1, 2)
        self.assertEqual(self.shell(2, LISTING), listing)
        self.assertEqual(self.shell(2, "cat /data/stops"), "stopped\n")

        container = self.container_on(2)
        self.cluster.host(2).kill9()
        self.cluster.host(2).start()
        self.wait_replicated(1)
        self.assertEqual(self.container_on(2), container)
        self.move_by_drain(2, 1)
        self.assertEqual((self.shell(1, LISTING), self.status()["Diverged"]), (listing, []))


class ManualFailoverTest(ReplicationCase):
    def test_the_writes_of_the_old_primary_are_kept(self):
        self.create_writer(node=2)
        self.shell(2, "echo replicated > /data/early")
        self.wait_replicated(1)
        self.cluster.cut(2)
        self.shell(2, "echo unsent > /data/late")
        self.cluster.power_off(2)
        until(lambda: self.cluster.nodes()["node2"]["Status"] == "Down", "node2 is down", PATIENCE)
        self.assertEqual(self.cluster.containers("db"), [])

        self.volume("failover", "db").check()
        task = self.wait_task_on(1)
        self.assertEqual(self.shell(1, "cat /data/early; ls /data"), "replicated\nearly\nrows\n")

        self.cluster.power_on(2)
        diverged = until(lambda: self.status()["Diverged"], "node2 reports its diverged data", PATIENCE)[0]
        self.assertEqual(diverged["Node"], "node2")
        self.assertRegex(diverged["Volume"], r"^db-diverged-\d{8}-\d{4}$")
        self.wait_replicated(2)
        self.docker("volume", "prune", "--all", "--force", node=2).check()
        self.cluster.host(2).api("POST", "/v1.41/volumes/prune").expect()
        self.volume("restore", "db", "--from", diverged["Volume"]).check()
        self.wait_task_on(1, after=task)
        self.assertEqual(self.shell(1, "cat /data/early /data/late"), "replicated\nunsent\n")

        self.docker("volume", "rm", diverged["Volume"], node=2).check()
        until(lambda: not self.status()["Diverged"], "the status drops the removed volume", PATIENCE)


class AutomaticFailoverTest(ReplicationCase):
    def test_the_old_task_is_frozen_before_the_new_one_starts(self):
        self.create_writer(node=2, failover="auto")
        self.wait_replicated(1)
        host, container = self.cluster.host(2), self.container_on(2)

        # Only the watchdog can stop the task of a daemon that hangs.
        host.run_in("kill", f"-{int(signal.SIGSTOP)}", str(host.engine_pid)).check()
        self.wait_task_on(1)
        self.assertTrue(self.is_frozen(2, container))
        host.run_in("kill", f"-{int(signal.SIGCONT)}", str(host.engine_pid)).check()

        name = until(lambda: self.status()["Diverged"], "node2 reports its diverged data", PATIENCE)[0]["Volume"]
        self.assertEqual(host.containers(all=False), [])
        # The task was killed without running again, so it has not handled a signal.
        self.assertEqual(self.docker("run", "--rm", "-v", f"{name}:/data", "alpine", "ls", "/data", node=2).check().lines, ["rows"])
        self.wait_replicated(2)


class LeaseTest(ReplicationCase):
    long = True

    def is_fenced(self, node, container):
        """Unlike the pause of a snapshot, this lasts longer than max-pause."""
        for _ in range(4):
            if not self.is_frozen(node, container):
                return False
            time.sleep(0.5)
        return True

    def assert_runs_for(self, seconds, node, container):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.assertFalse(self.is_fenced(node, container))
            time.sleep(1)

    def install_daemon(self, host):
        """Replaces the files of the daemon, as a package upgrade does."""
        for name in ("panald", "panal-unpack"):
            shutil.copy(os.path.join(lab.BIN, name), os.path.join(host.scratch, "new"))
            os.replace(os.path.join(host.scratch, "new"), os.path.join(host.scratch, name))
        host.engine = os.path.join(host.scratch, "panald")

    def test_neither_an_upgrade_nor_a_crash_pauses_a_task(self):
        host = self.cluster.host(2)
        self.install_daemon(host)
        host.restart()
        self.create_writer(node=2, failover="auto")
        self.wait_replicated(1)
        task, container = self.wait_task_on(2), self.container_on(2)
        for stop in (host.stop, host.kill9):
            self.install_daemon(host)
            stop()
            host.start()
            self.assert_runs_for(20, 2, container)
        self.assertEqual((self.wait_task_on(2), self.status()["Epoch"]), (task, 1))
        self.assertNotIn(LEASE_REGAINED, host.engine_log(10000))

        # The watchdog of the first daemon, whose file is gone, still enforces the lease.
        self.cluster.cut(2)
        until(lambda: self.is_fenced(2, container), "the lease expires", PATIENCE)

    def test_a_fenced_task_stays_frozen_and_healthy_until_its_lease_returns(self):
        self.create_writer("--health-cmd", "true", "--health-interval", "1s", "--health-retries", "2", node=2, failover="auto")
        host, task, container = self.cluster.host(2), self.wait_task_on(2), self.container_on(2)
        self.cluster.host(1).kill9()
        until(lambda: self.is_fenced(2, container), "the lease expires", PATIENCE)
        rows = self.logged_rows(2, container)
        self.assertIn("renews this node's lease", str(host.docker("exec", container, "true")))
        for _ in range(3):
            host.docker("pause", container).check()
            self.assertTrue(self.is_fenced(2, container))  # This also lets a health check become due.
            host.docker("unpause", container).check()
            self.assertTrue(self.is_fenced(2, container))
        self.assertEqual(self.logged_rows(2, container), rows)
        health = host.inspect(container)["State"]["Health"]
        self.assertEqual((health["Status"], health["FailingStreak"]), ("healthy", 0))

        self.cluster.host(1).start()
        self.wait_more_rows(2, container)
        self.cluster.wait_manager(1)
        self.assertEqual(self.wait_task_on(2), task)
        self.assertIn(LEASE_REGAINED, host.engine_log(10000))

    def test_a_stopped_daemon_pauses_no_task(self):
        self.create_writer(node=2, failover="auto")
        self.wait_replicated(1)
        task, container = self.wait_task_on(2), self.container_on(2)
        for number in (2, 1):  # the primary, and then the only manager
            self.cluster.host(number).stop()
            self.assert_runs_for(25, 2, container)
            self.cluster.host(number).start()
            self.cluster.wait_manager(1)
            self.wait_replicated(1)
        self.assertEqual((self.wait_task_on(2), self.status()["Epoch"]), (task, 1))
        self.assertNotIn(LEASE_REGAINED, self.cluster.host(2).engine_log(10000))

    def test_a_stopped_daemon_pauses_no_task_on_the_only_manager(self):
        self.create_writer(node=1, failover="auto")
        self.wait_replicated(2)
        host, task, container = self.cluster.host(1), self.wait_task_on(1), self.container_on(1)
        host.stop()
        self.assert_runs_for(25, 1, container)
        host.start()
        self.cluster.wait_manager(1)
        self.wait_replicated(2)
        self.assertEqual((self.wait_task_on(1), self.status()["Epoch"]), (task, 1))
        self.assertNotIn(LEASE_REGAINED, host.engine_log(10000))

    def test_a_frozen_task_resumes_if_no_other_node_took_over(self):
        self.create_writer(node=2, failover="auto")
        self.set_availability("node1", "drain")
        container = self.container_on(2)
        self.cluster.host(1).kill9()
        until(lambda: self.is_fenced(2, container), "the lease expires", PATIENCE)
        self.cluster.host(2).kill9()
        self.cluster.host(2).start()
        self.assertTrue(self.is_frozen(2, container))

        self.cluster.host(1).start()
        until(lambda: self.cluster.host(2).inspect(container)["State"]["Status"] == "running", "the task resumes", PATIENCE)
        self.wait_more_rows(2, container)


class VolumeFaultTest(ReplicationCase):
    long = True

    def test_moves_work_without_snapshots(self):
        hide_mkfs(self.cluster.host(2))
        self.create_writer(node=2)
        self.shell(2, SPECIAL_FILES)
        listing = self.shell(2, LISTING)
        self.assertFails(self.volume("snapshot", "db"), "cannot take snapshots", "xfsprogs")
        for source, target in ((2, 1), (1, 2), (2, 1)):
            self.move_by_drain(source, target)
            self.assertEqual(self.shell(target, LISTING), listing)
        self.assertEqual(self.status()["Diverged"], [])

    def test_a_rebooted_primary_has_its_data_or_starts_nothing(self):
        self.create_writer(node=2, replicas=0)
        task = self.wait_task_on(2)
        self.shell(2, "echo kept > /data/marker && sync")
        self.cluster.power_off(2)
        self.cluster.power_on(2)
        self.wait_task_on(2, after=task)
        self.assertEqual(self.shell(2, "cat /data/marker"), "kept\n")

        self.cluster.power_off(2)
        pool = os.path.join(self.cluster.host(2).data_root, "pool")
        shutil.move(pool, pool + ".lost")
        self.cluster.power_on(2)
        self.cluster.wait_task_error("db", "the data is missing")
        self.assertEqual(self.cluster.containers("db"), [])

    def test_a_new_node_gets_the_named_snapshots(self):
        self.create_writer(node=1, replicas=0)
        for name in ("one", "two"):
            self.shell(1, f"echo {name} > /data/marker")
            self.volume("snapshot", "db", name).check()
        self.shell(1, "echo three > /data/marker")
        self.assertFails(self.volume("backup", "db", node=2), "run the command on a manager")
        self.move_by_drain(1, 2)
        self.assertFails(self.volume("restore", "db", input=os.urandom(20 << 20)))
        backup = self.volume("backup", "db").check().out_bytes
        for name in ("two", "one"):
            task = self.wait_task_on(2)
            self.volume("restore", "db", name).check()
            self.wait_task_on(2, after=task)
            self.assertEqual(self.shell(2, "cat /data/marker"), name + "\n")
        task = self.wait_task_on(2)
        self.volume("restore", "db", input=backup).check()
        self.wait_task_on(2, after=task)
        self.assertEqual(self.shell(2, "cat /data/marker"), "three\n")

    def test_a_slow_move_shows_its_progress_and_survives_restarts(self):
        self.cluster.host(2).engine_flags += ["--volume-rate", "2m"]
        self.cluster.host(2).restart()
        self.create_writer(node=1, replicas=0)
        checksum = self.shell(1, "head -c 30000000 /dev/urandom > /data/big && md5sum /data/big")
        container = self.container_on(1)
        self.set_availability("node1", "drain")

        def progress():
            return re.search(r"copying volume db from node1 to node2: [1-9]\d* of 30 MB", self.docker("service", "ps", "--no-trunc", "db").out)
        until(progress, "service ps shows the progress", PATIENCE)
        for number in (2, 1):
            self.cluster.host(number).kill9()
            self.cluster.host(number).start()
        self.wait_task_on(2)
        self.assert_continues(1, container, 2)
        self.assertEqual(self.shell(2, "md5sum /data/big"), checksum)

    def test_an_unreachable_primary_keeps_the_writes_after_a_failover(self):
        self.create_writer(node=2)
        self.wait_replicated(1)
        self.cluster.cut(2)
        until(lambda: self.status()["State"] == "unavailable", "the primary is down", PATIENCE)
        self.volume("failover", "db").check()
        self.wait_task_on(1)
        self.shell(2, "echo unsent > /data/late")

        self.cluster.heal(2)
        name = until(lambda: self.status()["Diverged"], "node2 reports its diverged data", PATIENCE)[0]["Volume"]
        self.assertEqual(self.docker("run", "--rm", "-v", f"{name}:/data", "alpine", "cat", "/data/late", node=2).check().line, "unsent")
        self.assertEqual(self.shell(1, "ls /data"), "rows\n")

    def test_a_removed_primary_returns_with_its_writes(self):
        self.create_writer(node=2)
        self.wait_replicated(1)
        self.cluster.cut(2)
        self.shell(2, "echo unsent > /data/late")
        until(lambda: self.cluster.nodes()["node2"]["Status"] == "Down", "node2 is down", PATIENCE)
        self.docker("node", "rm", "--force", "node2").check()
        self.wait_task_on(1)

        self.cluster.heal(2)
        self.docker("swarm", "leave", "--force", node=2).check()
        self.cluster.join(2, "worker")
        name = until(lambda: self.status()["Diverged"], "node2 reports its diverged data", PATIENCE)[0]["Volume"]
        self.assertEqual(self.docker("run", "--rm", "-v", f"{name}:/data", "alpine", "cat", "/data/late", node=2).check().line, "unsent")
        self.wait_replicated(2)

    def test_a_volume_from_before_the_swarm_is_adopted(self):
        host = self.cluster.host(2)
        self.docker("swarm", "leave", node=2).check()
        until(lambda: self.cluster.nodes()["node2"]["Status"] == "Down", "node2 has left", PATIENCE)
        self.docker("node", "rm", "node2").check()
        host.load("alpine")
        self.docker("run", "--rm", "--mount", "src=db,dst=/data,volume-driver=panal", "alpine", "sh", "-c", "echo 41 > /data/rows", node=2).check()
        self.cluster.join(2, "worker")
        self.cluster.wait_nodes(2)

        self.volume("adopt", "db", "--node", "node2").check()
        self.create_writer(node=2)
        self.assertEqual(self.shell(2, "head -n 1 /data/rows"), "41\n")
        self.docker("service", "rm", "db").check()
        until(lambda: self.volume("rm", "--purge", "db").code == 0, "the volume is free", PATIENCE)
        until(lambda: not os.listdir(os.path.join(host.data_root, "volume-records")), "the copies are deleted", PATIENCE)
        self.assertEqual(host.docker("volume", "ls", "-q").check().lines, [])

    def test_a_recreated_service_waits_for_its_predecessor(self):
        script = "echo start >> /data/log; trap 'sleep 4; echo stop >> /data/log; exit 0' TERM; while :; do sleep 0.2; done"
        options = ("--mount", "src=db,dst=/data,volume-driver=panal", "--constraint", "node.role==manager")
        self.create("db", *options, image="alpine", command=("sh", "-c", script))
        self.wait_task_on(1)
        self.docker("service", "rm", "db").check()
        self.create("db", *options, image="alpine", command=("sh", "-c", script))
        self.wait_task_on(1)
        self.assertEqual(self.shell(1, "until [ $(grep -c start /data/log) = 2 ]; do sleep 0.1; done; cat /data/log"), "start\nstop\nstart\n")

    def test_a_move_runs_the_hooks_first_and_outlasts_their_failure(self):
        hook = "[ ! -e /tmp/armed ] || { echo flushed > /data/cache; exit 3; }"
        self.create_writer("--label", "panal.snapshot.pre=" + hook, node=1, interval="1h")
        self.shell(1, "touch /tmp/armed")
        self.move_by_drain(1, 2)
        self.assertEqual(self.shell(2, "cat /data/cache"), "flushed\n")

    def test_a_failing_hook_rejects_a_named_snapshot_but_not_replication(self):
        self.create_writer("--label", "panal.snapshot.pre=[ ! -e /tmp/broken ] || { echo no space; exit 3; }", node=1)
        self.wait_replicated(2)
        self.shell(1, "touch /tmp/broken")
        self.assertFails(self.volume("snapshot", "db"), "panal.snapshot.pre: the command exited with code 3: no space")
        until(lambda: any("no space" in warning for warning in self.status()["Warnings"]), "the status warns", PATIENCE)
        self.assertEqual(self.status()["State"], "degraded")
        self.wait_replicated(2)
        self.volume("snapshot", "--skip-hooks", "db").check()
        self.cluster.cut(2)
        until(lambda: "replica-late" in self.docker("events", "--since", "1h", "--until", "0s", "-f", "type=volume").check().out, "an event reports the lag", PATIENCE)
        self.cluster.heal(2)
        self.shell(1, "rm /tmp/broken")
        self.wait_replicated(2)
        until(lambda: not self.status()["Warnings"], "the warning is gone", PATIENCE)

    def test_verify_repairs_a_replica_and_leaving_keeps_its_data(self):
        self.docker("run", "--rm", "--mount", "src=db,dst=/data,volume-driver=panal,volume-opt=interval=1s", "alpine", "sh", "-c", "echo seeded > /data/file").check()
        self.wait_replicated(2)
        replica = self.cluster.host(2)
        path = self.inspect("db", "volume")["Mountpoint"].replace(self.cluster.host(1).data_root, replica.data_root)
        replica.run_in("nsenter", "-t", str(replica.engine_pid), "-m", "sh", "-c", f"echo rotten > {path}/file").check()
        self.assertIn("node2", self.volume("verify", "db").out)

        self.docker("swarm", "leave", node=2).check()
        replica.load("alpine")
        self.assertEqual(self.docker("run", "--rm", "-v", "db:/data", "alpine", "cat", "/data/file", node=2).check().line, "seeded")

        # In the meantime, the name has been given to another cluster volume.
        until(lambda: self.cluster.nodes()["node2"]["Status"] == "Down", "node2 has left", PATIENCE)
        self.docker("node", "rm", "node2").check()
        self.docker("volume", "rm", "db").check()
        self.docker("volume", "create", "-d", "panal", "-o", "interval=1s", "db").check()
        self.cluster.join(2, "worker")
        self.wait_replicated(2)
        old = until(lambda: self.docker("volume", "ls", "-q", "-f", "name=db-old-", node=2).check().line, "the old volume has a new name", PATIENCE)
        self.assertEqual(self.docker("run", "--rm", "-v", f"{old}:/data", "alpine", "cat", "/data/file", node=2).check().line, "seeded")
        self.docker("volume", "rm", old, node=2).check()


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own volume driver")
class StandaloneScheduleTest(OwnHostCase):
    long = True

    def test_schedules_run_and_the_data_survives_a_reboot(self):
        backups = self.host.scratch
        self.docker("volume", "create", "-d", "panal", "-o", "interval=1s", "-o", "keep=hourly:2", "-o", f"backup={backups},daily:2", "db").check()
        # A volume expires only the archives that it has written.
        for day in (1, 2):
            panal(self.host, "volume", "backup", "-o", os.path.join(backups, f"db-daily-2020010{day}-0000.tar.zst"), "db").check()
        self.docker("run", "-d", "--name", "writer", "--restart", "always", "-v", "db:/data", "alpine", "sh", "-c", WRITER).check()
        until(lambda: "hourly-" in panal(self.host, "volume", "snapshots", "db").check().out, "a scheduled snapshot exists", PATIENCE)
        until(lambda: "db-daily-20200101-0000.tar.zst" not in os.listdir(backups), "the oldest backup is removed", PATIENCE)
        self.assertEqual(len(os.listdir(backups)), 2)

        self.host.exec("writer", "sh", "-c", "echo kept > /data/marker && sync").check()
        self.host.power_off()
        self.host.power_on()
        self.host.start()
        until(lambda: self.host.inspect("writer")["State"]["Status"] == "running", "the container runs again", PATIENCE)
        self.assertEqual(self.host.exec("writer", "cat", "/data/marker").check().line, "kept")
