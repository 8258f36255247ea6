"""The storage of cluster volumes on one node: the pool, the pause of a snapshot, and the watchdog process."""

import glob
import itertools
import os
import subprocess
import unittest

import lab
from case import OwnHostCase
from lab import until
from volumes.test_commands import panal

# The files make each pause long enough to observe.
WRITER = "seq 2000 | xargs touch; while true; do date > now; sleep 0.01; done"


def loop_devices(host):
    """The loop devices of the host's pool."""
    found = []
    for path in glob.glob("/sys/block/loop*/loop/backing_file"):
        try:
            with open(path) as file:
                found += [path] if host.id in file.read() else []
        except OSError:  # another test has just released the device
            pass
    return found


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own volume driver")
class PoolCase(OwnHostCase):
    def setUp(self):
        super().setUp()
        self.pool = os.path.join(self.host.data_root, "pool")
        self.assertFalse(os.path.exists(self.pool))
        self.docker("volume", "create", "-d", "panal", "-o", "max-pause=3s", "db").check()
        self.snapshot_names = (f"s{number}" for number in itertools.count())

    def run_script(self, script):
        return self.docker("run", "--rm", "-v", "db:/data", "-w", "/data", "alpine", "sh", "-c", script).check().out

    def start_writer(self, *options):
        command = [*options, "--name", "writer", "-v", "db:/data", "-w", "/data", "alpine", "sh", "-c", WRITER]
        self.writer = self.docker("run", "-d", *command).check().line
        until(lambda: self.host.exec("writer", "test", "-e", "now").code == 0, "the writer has made its files")

    def is_frozen(self):
        return self.host.cgroup_value(self.writer, "freezer/freezer.state", "cgroup.freeze") not in ("THAWED", "0")

    def start_snapshot(self):
        command = [os.path.join(lab.BIN, "panal"), "volume", "snapshot", "db", next(self.snapshot_names)]
        client = subprocess.Popen(command, env=self.host.environment(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(client.wait)
        self.addCleanup(client.kill)
        return client

    def during_pause(self, action):
        """Starts `action` while a snapshot has frozen the writer."""
        is_frozen = False
        while not is_frozen:
            client = self.start_snapshot()
            while client.poll() is None and not is_frozen:
                is_frozen = self.is_frozen()
        action()
        self.assertEqual(client.wait(), 0)

    def runs_watchdog(self):
        return any(line.split()[1] == "panal-watchdog" and line[0] != "Z" for line in self.host.run_in("ps", "-eo", "stat,comm").lines)


class PoolTest(PoolCase):
    def test_the_pool_survives_a_reboot_and_goes_with_its_last_volume(self):
        self.run_script("echo kept > file")
        device_count = int(os.path.exists(self.pool + "/image"))  # A data root with reflinks needs no image.
        self.host.restart()
        self.assertEqual(len(loop_devices(self.host)), device_count)
        self.host.power_off()
        until(lambda: not loop_devices(self.host), "the loop device releases itself")
        self.host.power_on()
        self.host.start()
        self.assertEqual(self.run_script("cat file"), "kept\n")
        self.docker("volume", "rm", "db").check()
        until(lambda: not os.path.exists(self.pool) and not loop_devices(self.host), "the pool is gone")

    def test_a_daemon_that_dies_during_a_pause_leaves_no_container_frozen(self):
        self.start_writer()
        died_during_pause = False
        while not died_during_pause:
            client = self.start_snapshot()
            while client.poll() is None and not self.is_frozen():
                pass
            self.host.kill9()
            died_during_pause = self.is_frozen()
            until(lambda: not self.is_frozen() and not self.runs_watchdog(), "the watchdog thaws the container and exits")
            self.host.start()
        self.assertEqual(self.host.inspect("writer")["State"]["Status"], "running")
        panal(self.host, "volume", "snapshot", "db", "after").check()

    def test_a_snapshot_disturbs_neither_exec_nor_pause(self):
        self.start_writer()
        for _ in range(2):
            client = self.start_snapshot()
            while client.poll() is None:
                self.host.exec("writer", "true").check()
            self.assertEqual(client.returncode, 0)
        self.during_pause(lambda: self.host.exec("writer", "true").check())
        self.docker("pause", "writer").check()
        panal(self.host, "volume", "snapshot", "db", "paused").check()
        self.assertTrue(self.is_frozen())
        self.docker("unpause", "writer").check()
        self.assertFalse(self.is_frozen())


class CommandsDuringPauseTest(PoolCase):
    long = True

    def request(self, method, path, body=None):
        self.during_pause(lambda: self.host.api(method, "/containers/writer/" + path, body).expect())

    def test_every_command_works_during_the_pause_of_a_snapshot(self):
        self.start_writer("--health-cmd", "true", "--health-interval", "20ms", "--health-retries", "1")
        for _ in range(10):
            self.during_pause(lambda: self.host.exec("writer", "true").check())
        for path in ("top", "stats?stream=0&one-shot=1", "archive?path=/data/now", "logs?stdout=1"):
            self.request("GET", path)
        self.request("POST", "update", {"CpuShares": 512})
        self.request("POST", "kill?signal=CONT")
        self.during_pause(lambda: self.host.api("POST", "/commit?container=writer").expect())
        self.assertEqual(self.docker("events", "--since", "1h", "--until", "0s", "-f", "event=health_status: unhealthy").check().lines, [])

        self.request("POST", "pause")
        self.assertTrue(self.is_frozen())
        self.docker("unpause", "writer").check()
        for path in ("restart?t=0", "stop?t=0", "kill"):
            self.request("POST", path)
            self.assertEqual(self.host.is_running("writer"), path.startswith("restart"))
            self.docker("start", "writer").check()
        self.assertFalse(self.is_frozen())
