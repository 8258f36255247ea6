"""What an administrator does on the host behind the daemon's back: mounts, restored volumes, truncated logs and restarts."""

import os
import unittest

import lab
from case import EngineCase, OwnHostCase

UNIFIED = "/sys/fs/cgroup/unified"
RUN = ("run", "--network", "none")


@unittest.skipUnless(os.path.exists(UNIFIED + "/cgroup.procs"), "the machine does not have hybrid cgroups")
class HybridCgroupsTest(OwnHostCase):
    def shell(self, script):
        return self.host.run_in("sh", "-ec", script).check()

    def restart_with_hybrid_cgroups(self, controllers):
        """The host's v2 hierarchy is a new cgroup of the machine, which has no controllers."""
        with open("/proc/self/cgroup") as file:
            own = next(line[3:].strip() for line in file if line.startswith("0::"))
        self.host.cgroups.append(f"{UNIFIED}{own.rstrip('/')}/{self.host.id}")
        os.mkdir(self.host.cgroups[-1])
        self.shell(f"mkdir /run/v2 {UNIFIED}; mount -t cgroup2 cgroup2 /run/v2; mount --bind /run/v2/{self.host.id} {UNIFIED}; umount /run/v2")
        if controllers:
            self.shell(f"echo {controllers} > /run/controllers; mount --bind /run/controllers {UNIFIED}/cgroup.controllers")
        self.shell("mount --make-rshared /; mkdir -p /run/a/in /run/a/out")  # as under systemd
        cgroup_mounts = self.shell("grep /sys/fs/cgroup /proc/mounts").lines
        self.host.restart()
        self.assertEqual(self.shell("grep /sys/fs/cgroup /proc/mounts").lines, cgroup_mounts)

    def check_propagation(self, source):
        self.docker(*RUN, "-d", "--name", "box", "--privileged", "-v", f"{source}:/x:rshared", "alpine", "sleep", "1000").check()
        self.host.restart()
        self.shell(f"mount -t tmpfs tmpfs {source}/in; echo from-host > {source}/in/file")
        script = "cat /x/in/file && mount -t tmpfs tmpfs /x/out && echo from-container > /x/out/file"
        self.assertEqual(self.host.exec("box", "sh", "-c", script).check().line, "from-host")
        self.assertEqual(self.shell(f"cat {source}/out/file").line, "from-container")
        for command in (("pause",), ("unpause",), ("update", "--pids-limit", "20"), ("stats", "--no-stream"), ("rm", "-f")):
            self.docker(*command, "box").check()
        self.assertEqual(self.shell(f"find {UNIFIED} -mindepth 2 -type d").lines, [])

    def test_a_mount_that_is_shared_after_the_daemon_has_started(self):
        self.restart_with_hybrid_cgroups(controllers="")
        self.shell("mount --bind /run/a /run/a; mount --make-private /run/a; mount --make-shared /run/a")
        self.check_propagation("/run/a")

    def test_with_a_controller_in_the_v2_hierarchy(self):
        self.restart_with_hybrid_cgroups(controllers="hugetlb")
        self.check_propagation("/run/a")


class RestartTest(OwnHostCase):
    engine_flags = ("--live-restore=false",)

    @unittest.skipIf(lab.IS_DOCKERD, "Docker changes the owner of a directory that is restored while it runs")
    def test_a_restored_volume_keeps_its_owner_and_mode(self):
        volumes = self.host.data_root + "/volumes"

        def restore(name):
            script = f"mkdir -p {name}/_data; echo row > {name}/_data/file; chown -R 70:70 {name}/_data; chmod 700 {name}/_data"
            self.host.run_in("sh", "-ec", f"cd {volumes}; {script}").check()

        self.host.stop()
        restore("early")
        self.host.start()
        self.assertEqual(self.docker("volume", "ls", "-q").check().lines, ["early"])
        restore("late")
        for name in ("early", "late"):
            result = self.docker(*RUN, "--rm", "-u", "70", "-v", f"{name}:/db", "alpine", "sh", "-c", "stat -c '%u %a' /db; cat /db/file")
            self.assertEqual(result.check().lines, ["70 700", "row"])

    def test_the_first_request_finds_a_restarted_container_running(self):
        self.docker(*RUN, "-d", "--name", "box", "--restart", "always", "--stop-timeout", "0", "--health-cmd", "true",
                    "--health-interval", "1h", "alpine", "sleep", "1000").check()
        for end in (self.host.stop, self.host.kill9):
            end()
            self.host.start()
            state = self.host.inspect("box")["State"]
            self.assertEqual((state["Status"], state["Health"]["Status"]), ("running", "starting"))


@unittest.skipIf(lab.IS_DOCKERD, "Docker's follower falls silent")
class TruncatedLogTest(EngineCase):
    def test_a_follower_gets_the_lines_after_a_truncation(self):
        self.docker(*RUN, "-d", "--name", "box", "alpine", "sh", "-c", "seq 5000; exec sleep 1000").check()
        follower = self.host.stream("logs", "-f", "box")
        follower.read_until("5000\n")
        # The file is first shorter than before, and then longer.
        for line in ("short", "a line that is longer than the previous one"):
            os.truncate(self.host.inspect("box")["LogPath"], 0)
            self.host.exec("box", "sh", "-c", f"echo {line} > /proc/1/fd/1").check()
            self.assertEqual(follower.next_line(), line)
