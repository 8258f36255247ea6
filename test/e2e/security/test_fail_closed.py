"""Guards that must refuse when they cannot decide, and hosts that lack what a container asks for."""

import os
import stat
import subprocess
import unittest

import lab
from case import EngineCase, OwnHostCase
from lab import until
from panal_cli import PANAL

PASSWD = "root:x:0:0::/:/bin/sh\nbig:x:3000000000:3000000000::/:/bin/sh\n1000:x:0:0::/:/bin/sh\n"


class RefusalTest(EngineCase):
    def build(self, client, dockerfile, *flags, buildkit="1"):
        environment = {**self.host.environment(), "DOCKER_BUILDKIT": buildkit}
        return subprocess.run([client, "build", *flags, "-"], input=dockerfile, env=environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def test_an_image_cannot_turn_a_user_into_root(self):
        with open(self.host.scratch + "/passwd", "w") as file:
            file.write(PASSWD)
        os.chmod(file.name, 0o644)
        self.docker("run", "--name", "base", "-v", file.name + ":/passwd", "alpine", "cp", "/passwd", "/etc/passwd").check()
        self.docker("commit", "base", "odd-users").check()
        refused = self.docker("run", "--rm", "--user", "big", "odd-users", "id")
        self.assertNotEqual(refused.code, 0)
        self.assertIn("must be in range 0-2147483647", refused.err)
        self.assertEqual(self.docker("run", "--rm", "--user", "1000", "odd-users", "id", "-u").check().line, "1000")

    def test_the_host_network_needs_an_entitlement(self):
        dockerfile = "FROM alpine\nRUN --network=host readlink /proc/self/ns/net\n"
        host_network = self.host.run_in("readlink", "/proc/self/ns/net").line
        for client in (self.host.client, PANAL):
            with self.subTest(client):
                for flags in (["--allow", "network.host"], ["--network", "host"]):
                    allowed = self.build(client, dockerfile, "--no-cache", "--progress=plain", *flags)
                    self.assertEqual(allowed.returncode, 0, allowed.stdout)
                    self.assertIn(host_network, allowed.stdout)
                refused = self.build(client, dockerfile)  # The step is in the cache by now.
                self.assertNotEqual(refused.returncode, 0)
                self.assertIn("network.host is not allowed", refused.stdout)

    @unittest.skipIf(lab.IS_DOCKERD, "Docker's classic builder has no RUN flags")
    def test_a_base_image_cannot_use_the_host_network(self):
        self.assertEqual(self.build(PANAL, "FROM alpine\nONBUILD RUN --network=host true\n", "-t", "trap").returncode, 0)
        for buildkit in "01":
            self.assertIn("network.host is not allowed", self.build(self.host.client, "FROM trap\n", buildkit=buildkit).stdout)

    def test_an_output_file_does_not_replace_a_device(self):
        device = self.host.scratch + "/null"
        os.mknod(device, stat.S_IFCHR | 0o666, os.makedev(1, 3))
        self.docker("create", "--name", "box", "alpine", "true").check()
        for command in (["save", "-o", device, "alpine"], ["export", "-o", device, "box"]):
            refused = subprocess.run([PANAL, *command], env=self.host.environment(), capture_output=True, text=True)
            self.assertIn("cannot write to a character device file", refused.stderr)
            self.assertTrue(stat.S_ISCHR(os.stat(device).st_mode))


class HostTest(OwnHostCase):
    def test_containers_do_not_inherit_the_oom_score_of_the_daemon(self):
        self.host.run_in("sh", "-c", f"echo 300 > /proc/{self.host.engine_pid}/oom_score_adj").check()
        for name, flags, score in (("plain", [], "0"), ("terminal", ["-t"], "0"), ("adjusted", ["--oom-score-adj", "100"], "100")):
            self.docker("run", "-d", "--name", name, *flags, "alpine", "sleep", "1000").check()
            self.assertEqual(self.docker("exec", name, "cat", "/proc/1/oom_score_adj", "/proc/self/oom_score_adj").check().lines, [score, score])

    @unittest.skipUnless(os.path.isdir("/sys/fs/cgroup/memory"), "only cgroup v1 lets a test hide a controller")
    def test_a_memory_limit_without_the_controller_is_discarded_with_a_warning(self):
        self.host.stop()
        self.host.run_in("umount", "/sys/fs/cgroup/memory").check()
        self.host.start()
        result = self.docker("run", "--name", "box", "-m", "64m", "alpine", "true").check()
        self.assertIn("does not support memory limit capabilities or the cgroup is not mounted. Limitation discarded.", result.err)
        self.assertEqual(self.host.inspect("box")["HostConfig"]["Memory"], 0)

    def test_a_secret_with_an_invalid_owner_fails_its_task(self):
        self.docker("swarm", "init", "--advertise-addr", lab.HOST_ADDRESS).check()
        self.docker("secret", "create", "key", "-", input="x").check()
        self.docker("service", "create", "-d", "--no-resolve-image", "--restart-condition", "none", "--secret", "source=key,uid=www-data", "alpine", "true").check()

        def error():
            return "".join(task["Status"].get("Err", "") for task in self.host.api("GET", "/tasks").json)
        until(error, "the task has failed")
        self.assertIn('"www-data"', error())
