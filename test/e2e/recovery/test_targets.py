"""Each kind of target with Debian's restic and with the current one, and the ways in which a target fails."""

import os
import shutil
import socket
import socketserver
import struct
import threading
import unittest

import cluster
from recovery.base import RecoveryCase
from recovery.offsite import CURRENT_PROGRAMS, HAS_CURRENT_PROGRAMS, Target


class NameService(socketserver.BaseRequestHandler):
    """Answers as nscd. Like avahi, it is a service of the host that the sandbox cannot reach."""

    def handle(self):
        request = self.request.recv(1024)
        if request == struct.pack("3i", 2, 14, 10) + b"nas.local\0":
            self.request.sendall(struct.pack("6i", 2, 1, 1, 4, 0, 0) + socket.inet_aton(cluster.CLIENT) + bytes([socket.AF_INET]))


class TargetTest(RecoveryCase):
    long = True
    deadline = 600  # restic retries each write to a full SFTP server, and Panal each refused connection.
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

    def test_a_name_that_only_the_host_resolves(self):
        directory = f"/proc/{self.cluster.host(1).init_pid}/root/run/nscd"
        os.mkdir(directory)
        server = self.enterContext(socketserver.UnixStreamServer(directory + "/socket", NameService))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        for target in (self.storage.sftp(), self.storage.append_only()):
            self.set_target(Target(target.url.replace(cluster.CLIENT, "nas.local"), target.directory, target.credentials), "--keep", "all")
            self.assertIn("LastCompleteAt", self.status()["State"])

    def test_privileged_attributes_return_or_are_named(self):
        host = self.cluster.host(1)
        attributes = {"trusted.overlay.opaque": b"y", "trusted.empty": b"", "security.NTACL": b"\0acl", "user.tag": b"red"}
        source, paths = host.inspect("notes", "volume")["Mountpoint"], ("", "/note")
        for path in paths:
            for name, value in attributes.items():
                os.setxattr(source + path, name, value)
        outside = self.storage.write("outside", "")
        os.symlink(outside, source + "/link")
        os.setxattr(source + "/link", "trusted.link", b"x", follow_symlinks=False)
        self.set_target(self.storage.directory())
        self.assertNotIn("WARNING", self.panal("backup", "restore", "--volume", "notes", "--to", "copy").check().err)
        copy = host.inspect("copy", "volume")["Mountpoint"]
        for path in paths:
            self.assertEqual({name: os.getxattr(copy + path, name) for name in os.listxattr(copy + path)}, attributes)
        self.assertEqual(os.listxattr(outside), [])
        is_named = any("symbolic links" in line for line in self.status()["State"]["Last"]["Uncovered"])
        self.assertEqual(os.listxattr(copy + "/link", follow_symlinks=False), [] if is_named else ["trusted.link"])

        plain = self.storage.directory("without-attributes").url
        host.run_in("nsenter", "-m", "-t", str(host.engine_pid), "mount", "-t", "ramfs", "none", plain).check()
        self.assertRegex(self.panal("backup", "restore", "--volume", "notes", "--to", plain).check().err, "WARNING: some extended attributes .* not supported")

    def check_removal_without_a_free_byte(self, target, host, pid):
        def run(script):
            return host.run_in("nsenter", "-m", "-t", str(pid), "sh", "-c", script, target.directory)

        run(f'mount -t tmpfs -o size=16m none "$0" && mkdir "$0/{os.path.basename(target.url)}"').check()
        self.shell("notes", "head -c 2000000 /dev/urandom > big")
        self.set_target(target, "--keep", "all")
        first = self.status()["State"]["Last"]["ID"]
        self.shell("notes", "rm big")  # The note stays, in the same pack.
        self.back_up()
        run('mv "$0"/*/index/reserve "$0"/hidden; cat /dev/zero > "$0"/other').check(1)
        self.assertFails(self.panal("backup", "rm", first), "raise its quota")
        run('cd "$0"/*/index && mv "$0"/hidden reserve').check()
        self.panal("backup", "check")
        self.assertNotIn("damaged", self.panal("backup", "ls").check().out, "a full disk is no damage")
        self.panal("backup", "rm", first).check()
        self.assertGreater(int(run('test -s "$0"/*/index/reserve && df -B1 --output=avail "$0"').check().lines[-1]), 1_900_000)
        self.assertEqual(self.panal("backup", "restore", "--volume", "notes", "--path", "note").check().out, "one\n")

    def test_a_directory_without_a_free_byte_can_delete(self):
        host, share = self.cluster.host(1), self.storage.directory().url
        self.check_removal_without_a_free_byte(Target(share + "/ana's [1]", share), host, host.engine_pid)

    def test_an_sftp_server_without_a_free_byte_can_delete(self):
        server = self.storage.sftp()
        with open(self.storage.root + "/22.pid", encoding="ascii") as file:
            self.check_removal_without_a_free_byte(Target(server.url + "/ana's [1]", server.directory, server.credentials), self.cluster.switch, int(file.read()))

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

    def test_a_full_data_root_is_not_a_fault_of_the_target(self):
        host = self.cluster.host(1)
        in_daemon = ("nsenter", "-m", "-t", str(host.engine_pid), "sh", "-ec")
        disk, cache = host.scratch + "/disk", host.data_root + "/backup-cache"
        host.run_in(*in_daemon, f"mkdir -p {disk} {cache}; mount -t tmpfs -o size=30m none {disk}; mkdir {disk}/cache; mount --bind {disk}/cache {cache}").check()
        self.set_target(self.storage.directory())
        host.run_in(*in_daemon, f"cat /dev/zero > {disk}/filler").check(1)
        self.panal("backup", "check").check()
        host.run_in(*in_daemon, f"cat /dev/zero >> {disk}/filler").check(1)  # The first backup's expiry may have freed some space.
        self.assertIn("the disk of the data root is full", self.panal("backup", "now").check(1).err)
        self.assertIn("the disk of the data root is full", self.problems()["backup-failed"]["Message"])
        host.run_in(*in_daemon, f"rm {disk}/filler").check()
        self.back_up()
        self.assertEqual(self.problems(), {})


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
