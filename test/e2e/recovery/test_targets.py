"""Each kind of target with Debian's restic and with the current one, and the ways in which a target fails."""

import os
import shutil
import unittest

from recovery.base import RecoveryCase
from recovery.offsite import CURRENT_PROGRAMS, HAS_CURRENT_PROGRAMS, Target


class TargetTest(RecoveryCase):
    long = True
    managers, workers = 1, 0

    def setUp(self):
        super().setUp()
        self.shell("notes", "echo one > note; truncate -s 2M hole")

    def check_round_trip(self, target, wrong_credentials):
        wrong = Target(target.url, target.directory, wrong_credentials)
        refused = self.panal("backup", "target", *wrong.arguments)
        self.assertRegex(refused.check(1).err, "(?i)denied|refuses|signature|unauthorized|401")
        self.assertEqual(self.status()["Target"], "")
        self.set_target(target, "--keep", "last:1")
        self.panal("backup", "target", *wrong.arguments).check(1)
        self.shell("notes", "echo two > note")
        latest = self.back_up()
        self.panal("backup", "check").check()
        self.panal("backup", "restore", "--volume", "notes", "--to", "copy").check()
        self.assertEqual(self.shell("copy", "cat note; wc -c < hole"), "two\n2097152")
        return latest

    def check_outage(self, port, start_server):
        self.storage.stop(port)
        self.assertRegex(self.panal("backup", "now").check(1).err, "onnection refused|unreachable")
        self.assertIn("The last complete backup is from", self.problems()["backup-failed"]["Message"])
        start_server()
        self.back_up()
        self.assertEqual(self.problems(), {})

    @unittest.skipUnless(HAS_CURRENT_PROGRAMS, "the S3 server needs micromamba")
    def test_s3(self):
        latest = self.check_round_trip(self.storage.s3(), self.storage.write("wrong", "AWS_ACCESS_KEY_ID=ACCESS\nAWS_SECRET_ACCESS_KEY=wrong\n"))
        self.assertEqual(self.panal("backup", "ls", "-q").lines, [latest])
        self.check_outage(9000, self.storage.s3)

    def test_sftp(self):
        target = self.storage.sftp()
        latest = self.check_round_trip(target, self.storage.make_ssh_key("wrong"))
        self.assertEqual(self.panal("backup", "ls", "-q").lines, [latest])
        self.check_outage(22, self.storage.sftp)
        self.storage.stop(22)
        self.storage.sftp(host_key="another")
        self.assertFails(self.panal("backup", "now"), "another host key")
        self.panal("backup", "target", *target.arguments).check()
        self.back_up()

    def test_an_append_only_server_keeps_everything(self):
        self.check_round_trip(self.storage.append_only(), self.storage.write("wrong", "RESTIC_REST_USERNAME=ana\nRESTIC_REST_PASSWORD=wrong\n"))
        self.assertEqual(len(self.panal("backup", "ls", "-q").lines), 2)
        problem = self.problems()["backup-expiry"]
        self.assertNotIn("word", problem["Message"])
        self.panal("backup", "target", "--keep", "all").check()
        self.back_up()
        self.wait(lambda: not self.problems(), "the problem ends")

    def test_a_full_target_keeps_the_last_copy(self):
        host = self.cluster.host(1)
        mount = ("nsenter", "-m", "-t", str(host.engine_pid), "mount")
        target = self.storage.directory()
        host.run_in(*mount, "-t", "tmpfs", "-o", "size=3m", "none", target.url).check()
        self.set_target(target, "--keep", "last:1")
        self.shell("notes", "echo two > note; head -c 5000000 /dev/urandom > big")
        result = self.panal("backup", "now").check(1)
        self.assertIn("no space left on device", result.out + result.err)
        self.assertIn("backup-failed", self.problems())
        self.assertEqual(self.panal("backup", "restore", "--volume", "notes", "--path", "note").check().out, "one\n")
        host.run_in(*mount, "-o", "remount,size=30m", target.url).check()
        self.back_up()
        self.assertEqual(self.panal("backup", "restore", "--volume", "notes", "--path", "note").check().out, "two\n")


@unittest.skipUnless(HAS_CURRENT_PROGRAMS, "the current restic needs micromamba")
class CurrentResticTest(TargetTest):
    @classmethod
    def make_cluster(cls):
        cluster = super().make_cluster()
        cluster.host(1).engine_environment["PATH"] = CURRENT_PROGRAMS + ":" + os.environ["PATH"]
        return cluster


class MissingResticTest(RecoveryCase):
    long = True
    managers, workers = 1, 1

    def hide_restic(self, node):
        host = self.cluster.host(node)
        host.run_in("nsenter", "-m", "-t", str(host.engine_pid), "mount", "--bind", "/dev/null", shutil.which("restic")).check()

    def test_the_error_names_the_package_and_the_node(self):
        self.form_swarm(2)
        self.panal("volume", "create", "notes", node=2).check()
        self.hide_restic(2)
        target = self.storage.directory()
        self.set_target(target)
        self.assertIn('local volume notes on node2: restic is not installed: run "apt install restic"', self.problems()["backup-failed"]["Message"])
        self.hide_restic(1)
        self.assertFails(self.panal("backup", "target", target.url), "apt install restic")
