"""A complete backup has the current content of all that it was asked to cover, and gives it back."""

import glob
import hashlib
import json
import mmap
import os
import struct
import subprocess
import threading
import time
import unittest

import cluster
from projects.pause import Pause
from recovery.base import RecoveryCase, prevent_local_copy
from recovery.offsite import CURRENT_PROGRAMS, HAS_CURRENT_PROGRAMS
from recovery.rest_server import RestServer


class ContentCase(RecoveryCase):
    managers, workers = 1, 0
    has_current_restic = False

    @classmethod
    def make_cluster(cls):
        hosts = super().make_cluster()
        if cls.has_current_restic:
            hosts.host(1).engine_environment["PATH"] = CURRENT_PROGRAMS + ":" + os.environ["PATH"]
        return hosts

    def is_paused(self):
        return self.cluster.host(1).inspect("db")["State"]["Paused"]

    def containers_with_event(self, action):
        events = map(json.loads, self.cluster.host(1).api("GET", f"/events?since=1&until={time.time():.9f}").expect().body.splitlines())
        return [event["Actor"]["Attributes"]["name"] for event in events if event["Action"] == action]

    def pauses(self):
        return self.containers_with_event("pause")

    def create_volume(self, name):
        """Returns its directory."""
        self.panal("volume", "create", name).check()
        return self.cluster.host(1).inspect(name, "volume")["Mountpoint"]

    def stored(self, volume, path):
        return self.panal("backup", "restore", "--volume", volume, "--path", path).check().out

    def restic(self, target, volume, *arguments):
        [repository] = glob.glob(f"{target.directory}/volume-{volume}-*")
        password = hashlib.sha256(f"{os.path.basename(repository)}:{self.panal('backup', 'key').check().line}".encode()).hexdigest()
        return subprocess.run(["restic", "--no-cache", "-r", repository, *arguments], env={**os.environ, "RESTIC_PASSWORD": password},
                              capture_output=True, check=True).stdout

    def has_skipped_files(self, target, volume):
        return "parent" in json.loads(self.restic(target, volume, "snapshots", "--no-lock", "--json"))[-1]

    def map_file(self, path):
        with open(path, "w+b") as file:
            file.truncate(3)
            return self.enterContext(mmap.mmap(file.fileno(), 3))


class ChangeDetectionTest(ContentCase):
    def test_changes_that_keep_the_size_and_the_mtime(self):
        mapped = self.map_file(self.create_volume("plain") + "/mapped")
        self.panal("volume", "create", "-d", "panal", "pooled").check()
        for volume in ("plain", "pooled"):
            self.shell(volume, "mkdir current next; printf v1 > current/f; printf v2 > next/f; touch -d '2020-01-01 00:00:00' current/f next/f")
        mapped[:] = b"old"
        target = self.storage.directory()
        self.set_target(target, "--keep", "all")
        mapped[:] = b"new"
        for volume in ("plain", "pooled"):
            self.shell(volume, "rm -r current; mv next current; touch current/other")
        self.back_up()
        self.assertEqual([self.stored("plain", "mapped"), self.stored("plain", "current/f"), self.stored("pooled", "current/f")], ["new", "v2", "v2"])

        self.shell("pooled", "mkdir more; echo x > current/other")
        self.back_up()
        self.assertEqual([self.has_skipped_files(target, volume) for volume in ("plain", "pooled")], [True, True])


class PauseTest(ContentCase):
    def start(self, on_write, max_pause, mode="pause"):
        self.panal("run", "-d", "--name", "db", "--network", "none", "-l", "panal.backup=" + mode, "-l", "panal.backup.max-pause=" + max_pause,
                   "-v", "data:/data", "alpine", "sleep", "1000").check()
        server = self.enterContext(RestServer(self.cluster.switch, cluster.CLIENT, on_write))
        self.set_target(server.target, "--keep", "all")

    def test_the_second_pass_finds_a_mapped_write_that_follows_the_first_reading(self):
        prevent_local_copy(data := self.create_volume("data"))
        mapped = self.map_file(data + "/mapped")
        writes = {"locks": b"old", "snapshots": b"new"}

        def write(repository, directory):
            if repository.startswith("volume-") and directory in writes:
                mapped[:] = writes.pop(directory)
        self.start(write, "1h")
        self.assertEqual((self.stored("data", "mapped"), self.status()["State"]["Last"]["Warnings"]), ("new", []))

    def test_a_busy_volume_needs_no_label_and_the_pause_no_target(self):
        mapped = self.map_file(self.create_volume("data") + "/mapped")
        writes, paused = {"locks": b"old", "snapshots": b"new"}, set()

        def write(repository, directory):
            paused.add(self.is_paused())
            if repository.startswith("volume-") and directory in writes:
                mapped[:] = writes.pop(directory)
        self.start(write, "1h", mode="")
        self.assertEqual((self.stored("data", "mapped"), self.status()["State"]["Last"]["Warnings"]), ("new", []))
        self.assertEqual((self.pauses(), paused), (["db"], {False}))
        self.assertNotIn("backup-copies", os.listdir(self.cluster.host(1).data_root))

    def test_a_hanging_target_does_not_prolong_the_pause(self):
        ended = threading.Event()
        self.addCleanup(ended.set)
        prevent_local_copy(data := self.create_volume("data"))
        self.start(lambda *_: ended.wait() if self.is_paused() else os.utime(data), "2s")
        self.assertFalse(self.is_paused())
        self.assertIn("local volume data on node1: its containers were resumed after 2s", self.problems()["backup-failed"]["Message"])


class CommandsDuringBackupTest(ContentCase):
    long = True

    def back_up_until(self, mode, state):
        """Returns once the container has that state. The target then hangs until the returned event is set."""
        released = threading.Event()
        self.addCleanup(released.set)
        prevent_local_copy(data := self.create_volume("data"))
        self.panal("run", "-d", "--init", "--name", "db", "-l", "panal.backup=" + mode, "-v", "data:/data", "alpine", "sleep", "1000").check()
        server = self.enterContext(RestServer(self.cluster.switch, cluster.CLIENT, lambda *_: released.wait() if self.state() == state else os.utime(data)))
        self.panal("backup", "target", *server.target.arguments, "--keep", "all").check()
        self.wait(lambda: self.state() == state, f"the container is {state}")
        return released

    def state(self):
        return self.cluster.host(1).inspect("db")["State"]["Status"]

    def test_an_exec_waits_for_the_pause(self):
        self.back_up_until("pause", "paused").set()
        self.cluster.host(1).api("POST", "/containers/db/exec", {"Cmd": ["true"]}).expect(201)

    def test_a_checkpoint_waits_for_the_pause(self):
        released = self.back_up_until("pause", "paused")
        request = Pause(self.cluster.host(1), "db")
        released.set()
        with request as pause:
            self.wait(lambda: self.status()["State"]["Last"]["ID"], "the backup ends")
            self.assertEqual((self.state(), self.pauses(), pause.end()), ("paused", ["db", "db"], ""))

    def test_a_prune_spares_a_stopped_container_and_a_stop_lasts(self):
        released = self.back_up_until("stop", "exited")
        self.panal("container", "prune", "-f").check()
        self.panal("stop", "db").check()
        released.set()
        self.wait(lambda: self.status()["State"]["Last"]["ID"], "the backup ends")
        self.assertEqual(self.state(), "exited")


class BindTest(ContentCase):
    def test_checkpoints_are_not_backed_up_and_stay_in_a_restore(self):
        host = self.cluster.host(1)
        mount = os.path.dirname(host.data_root) + "/disk"
        os.makedirs(host.path(mount + "/.panal-data/copy"))
        self.panal("run", "--name", "app", "-v", mount + ":/data", "alpine", "touch", "/data/file", "/data/.panal-data/copy/file").check()
        self.set_target(self.storage.directory(), "--bind-mounts", "all")
        self.panal("backup", "restore", "--volume", mount, "--to", mount + "-copy").check()
        self.assertEqual(os.listdir(host.path(mount + "-copy")), ["file"])
        self.panal("backup", "restore", "--volume", mount).check()
        self.assertEqual(os.listdir(host.path(mount + "/.panal-data/copy")), ["file"])

    def test_a_requested_directory_is_never_left_out_silently(self):
        parent = os.path.dirname(self.cluster.host(1).data_root)
        self.panal("create", "--name", "app", "-l", "panal.backup.binds=/srv,/shm,/typo", "-v", parent + ":/srv", "-v", "/dev/shm:/shm", "alpine", "true").check()
        self.set_target(self.storage.directory(), "--keep", "all")
        status = self.panal("backup", "status").check().out
        for text in ("PARTIAL", f"bind mount {parent} on node1: it contains Panal's own directory", "/dev/shm of container app: it is a system path",
                     "/typo in the label panal.backup.binds"):
            self.assertIn(text, status)

    def test_a_directory_below_a_grant(self):
        uploads = self.storage.directory("shop/uploads").directory
        self.storage.write("shop/uploads/photo", "cat")
        self.form_swarm()
        self.cluster.host(1).api("POST", "/panal/users/create", {"Name": "ci", "Role": "deploy", "Stacks": ["shop"], "Binds": [os.path.dirname(uploads)]}).expect(201)
        self.create("web", "-l", "panal.backup=pause", "-l", "panal.backup.max-pause=1h", "-l", "panal.backup.binds=" + uploads, "--mount", f"type=bind,src={uploads},dst=/uploads",
                    image="alpine", command=("sleep", "1000"))
        self.cluster.wait_tasks("web", 1)
        self.set_target(self.storage.directory(), "--keep", "all")
        self.assertEqual((self.status()["State"]["Last"]["Uncovered"], self.stored(uploads, "photo")), ([], "cat"))

        os.rename(uploads, uploads + ".old")
        os.symlink(self.storage.directory("other").directory, uploads)
        self.assertIn("leads out of", self.panal("backup", "now").check(1).out)
        self.assertFails(self.panal("backup", "restore", "--volume", uploads), "leads out of")


@unittest.skipUnless(HAS_CURRENT_PROGRAMS, "the current restic needs micromamba")
class AttributeTest(ContentCase):
    images = ()
    has_current_restic = True

    def test_a_volume_returns_with_its_privileged_attributes(self):
        share = self.create_volume("share")
        kept = {"security.NTACL": b"x", "trusted.tag": b"y", "user.tag": b"red", "security.capability": struct.pack("<5I", 0x2000001, 1 << 10, 0, 0, 0)}
        for number in range(700):
            path = self.storage.write(f"{share}/{number}", "text")
            for name, value in kept.items():
                os.setxattr(path, name, value)
        os.link(share + "/0", share + "/hard")
        os.symlink("0", share + "/soft")
        os.mkfifo(share + "/fifo")
        os.setxattr(share, "security.NTACL", b"x")
        self.set_target(self.storage.directory(), "--keep", "all")
        self.assertNotIn("WARNING", self.panal("backup", "restore", "--volume", "share", "--to", "copy").check().err)
        copy = self.cluster.host(1).inspect("copy", "volume")["Mountpoint"]
        self.assertEqual((len(os.listdir(copy)), os.stat(copy + "/hard").st_nlink), (703, 2))
        for path in (copy + "/soft", copy + "/699"):
            with open(path, encoding="ascii") as file:
                self.assertEqual((file.read(), {name: os.getxattr(path, name) for name in kept}), ("text", kept))
