"""Data that vanishes keeps its last copy, and a target stays true about what it has."""

import glob
import json
import os
import shutil
import subprocess

from recovery.base import RecoveryCase


class VanishedCase(RecoveryCase):
    managers, workers = 1, 0

    def vanished(self):
        return {item["Name"]: item["Vanished"] for item in self.status()["State"].get("Vanished", ())}

    def stored(self, name, path="note"):
        return self.panal("backup", "restore", "--volume", name, "--path", path).check().line

    def on_host(self, script):
        host = self.cluster.host(1)
        host.run_in("nsenter", "-m", "-t", str(host.engine_pid), "sh", "-ec", script).check()


class LastCopyTest(VanishedCase):
    def test_a_prune_keeps_the_last_copy_and_a_removal_does_not(self):
        for volume in ("pruned", "removed"):
            self.shell(volume, "echo one > note")
        target = self.storage.directory()
        key = self.set_target(target, "--keep", "all")

        def manifest_format():
            dump = ["restic", "--no-cache", "-r", target.url + "/index", "-p", key, "dump", "latest", "/files/backup/manifest.json"]
            return json.loads(subprocess.check_output(dump))["Format"]
        self.assertEqual(manifest_format(), 1)
        self.panal("volume", "rm", "removed").check()
        self.panal("volume", "prune", "-af").check()
        self.back_up()
        self.assertEqual(self.vanished(), {"pruned": "removed"})
        self.assertEqual(manifest_format(), 2, "an older leader must refuse to continue this backup")
        [command] = self.problems()["backup-data-vanished"]["Commands"]
        self.panal(*command.split()[1:]).check()
        self.assertEqual((self.shell("pruned", "cat note"), self.problems()), ("one", {}))


class VanishedTest(VanishedCase):
    long = True

    def test_a_bind_mount_outlasts_its_container_and_its_disk(self):
        disk, usb = self.storage.directory("disk").directory, self.storage.directory("app/usb").directory
        self.storage.write("disk/note", "photo")
        self.on_host(f"mount --bind {disk} {usb}")
        self.panal("create", "--name", "app", "-l", "panal.backup.binds=./usb", "-v", usb + ":/photos", "alpine", "true").check()
        self.panal("run", "--name", "cache", "-l", "panal.backup=skip", "-v", "cache:/v", "alpine", "touch", "/v/file").check()
        self.set_target(self.storage.directory(), "--keep", "last:1")
        self.panal("rm", "app", "cache").check()
        self.panal("rmi", "alpine").check()
        self.storage.write("disk/note", "later")
        self.back_up()
        self.assertEqual((set(self.items()), self.stored(usb), self.problems()), ({usb}, "later", {}))

        self.on_host("umount " + usb)
        self.back_up()
        self.assertEqual((self.vanished(), self.stored(usb)), ({usb: "unmounted"}, "later"))
        self.on_host(f"mount --bind {disk} {usb}")
        self.back_up()
        self.assertEqual(self.problems(), {})

        os.unlink(disk + "/note")
        self.back_up()
        self.assertEqual((self.vanished(), self.stored(usb)), ({usb: "emptied"}, "later"))
        self.panal("backup", "forget", usb).check()
        self.assertEqual(self.problems(), {})
        self.back_up()
        self.assertEqual(self.vanished(), {})

    def test_a_lost_repository_is_reported_and_written_again(self):
        self.shell("notes", "echo one > note")
        target = self.storage.directory()
        self.set_target(target)
        first = self.status()["State"]["Last"]["ID"]
        shutil.rmtree(*glob.glob(target.directory + "/volume-notes-*"))
        second = self.back_up()
        self.assertIn(f"backup {first} of the local volume notes", self.wait(lambda: self.problems().get("backup-check"), "the loss is noticed")["Message"])
        self.assertEqual(self.panal("backup", "ls", "--format", "{{.State}}").lines, ["damaged", "complete"])
        self.assertFails(self.panal("backup", "rm", second), "is the newest")
        self.panal("backup", "rm", first).check()
        self.panal("backup", "check").check()
        self.form_swarm()
        self.wait(lambda: self.status()["Target"], "the swarm has the target")
        self.back_up()
        self.assertEqual((len(glob.glob(target.directory + "/volume-notes-*")), self.problems()), (1, {}))

    def test_a_lower_keep_makes_room_for_the_next_backup(self):
        target = self.storage.directory()
        self.on_host("mount -t tmpfs -o size=7m none " + target.url)
        self.set_target(target, "--keep", "last:9")
        for _ in range(5):
            self.shell("big", "head -c 2000000 /dev/urandom > file")
            if self.panal("backup", "now").code != 0:
                break
        self.assertIn("panal backup rm", self.problems()["backup-failed"]["Fix"])
        self.panal("backup", "target", "--keep", "last:1").check()
        self.back_up()

    def test_a_live_target_reports_a_changing_volume(self):
        self.panal("run", "-d", "-v", "busy:/v", "alpine", "sh", "-c", "while true; do date >> /v/log; usleep 20000; done").check()
        self.set_target(self.storage.directory(), "--consistency", "live", "--keep", "all")
        for command in self.problems()["backup-live"]["Commands"]:
            self.panal(*command.split()[1:]).check()
        self.assertEqual(self.problems(), {})

    def test_a_group_returns_from_one_time(self):
        for volume in ("tables", "wal"):
            self.panal("volume", "create", "-d", "panal", volume).check()
            self.shell(volume, "echo one > note")
        self.panal("run", "-d", "--init", "--name", "db", "-v", "tables:/t", "-v", "wal:/w", "alpine", "sleep", "1000").check()
        self.set_target(self.storage.directory(), "--keep", "all")
        self.assertIn("used together with wal", self.panal("backup", "restore", "--volume", "tables").check().err)
        for volume in ("tables", "wal"):
            self.shell(volume, "echo two > note")
        self.panal("backup", "restore", "--volume", "tables", "--group").check()
        self.assertEqual([self.shell(volume, "cat note") for volume in ("tables", "wal")], ["one", "one"])
        self.panal("rm", "-f", "db").check()
        self.panal("volume", "rm", "tables", "wal").check()
        self.panal("backup", "restore", "--volume", "tables", "--group").check()
        self.assertEqual([self.shell(volume, "cat note") for volume in ("tables", "wal")], ["one", "one"])


class RejoinTest(VanishedCase):
    long = True
    workers = 1

    def test_a_node_that_joins_again_keeps_its_items(self):
        self.form_swarm(2)
        self.cluster.host(2).load("alpine")
        self.panal("build", "-q", "-t", "app", "-", stdin="FROM alpine\nENV VERSION=1\n", node=2).check()
        self.panal("run", "--name", "app", "-v", "data:/data", "app", "sh", "-c", "echo text > /data/file", node=2).check()
        self.set_target(self.storage.directory(), "--keep", "all")
        self.panal("rm", "app", node=2).check()
        earlier = self.back_up()
        self.assertIn("app", self.items())

        def node_id():
            return self.panal("info", "--format", "{{.Swarm.NodeID}}", node=2).check().line
        former = node_id()
        self.panal("swarm", "leave", node=2).check()
        self.cluster.join(2, "worker")
        states = ("node", "inspect", "--format", "{{.Status.State}}", former, node_id())
        self.wait(lambda: self.panal(*states).lines == ["down", "ready"], "the former node is down")
        restore = ("backup", "restore", "--volume", "data", "--at", earlier)
        self.assertFails(self.panal(*restore), "--to-node " + node_id())

        self.panal("node", "rm", former).check()
        self.back_up()
        self.assertEqual(self.vanished(), {})
        self.assertFails(self.panal(*restore), "node2 has joined the swarm", "--to-node " + node_id())
        self.shell("data", "echo changed > file", node=2)
        self.panal(*restore, "--to-node", "node2").check()
        self.assertEqual(self.shell("data", "cat file", node=2), "text")


class SecondWriterTest(VanishedCase):
    long = True
    managers, workers = 1, 1

    def test_a_copy_cannot_pass_for_the_original(self):
        self.shell("notes", "echo monday > note")
        target = self.storage.directory()
        key = self.set_target(target, "--keep", "all")
        self.panal("backup", "restore", target.url, "--key-file", key, node=2).check()
        self.shell("notes", "echo tuesday > note")
        self.back_up()
        self.assertFails(self.panal("backup", "resume", "--force", node=2), "another swarm")
        self.panal("backup", "resume", "--take-over", node=2).check()
        self.back_up(node=2)
        self.assertEqual(self.stored("notes"), "tuesday")
        self.assertIn("(another swarm)", self.panal("backup", "ls").out)
        self.back_up()
        self.assertIn("backup-second-writer", self.problems())
        self.panal("backup", "target", "--rm", node=2).check()
        self.assertFails(self.panal("backup", "restore", target.url, "--key-file", key, node=2), "two swarms have written")
        self.assertFails(self.panal("backup", "target", target.url, node=2), "--key-file")
        self.assertFails(self.panal("backup", "target", target.url, "--key-file", key, node=2), "not in the newest backup")


class HostPathTest(VanishedCase):
    long = True
    managers, workers = 1, 1

    def start(self, name, *flags):
        self.panal("run", "-d", "--init", "--name", name, *flags, "alpine", "sleep", "1000").check()

    def test_a_directory_in_use_or_half_restored(self):
        real, link = self.storage.directory("real/db").directory, self.storage.root + "/link/db"
        os.symlink("real", os.path.dirname(link))
        self.storage.write("real/db/note", "good")
        self.start("db", "-l", "panal.backup=stop", "-v", link + ":/v")
        self.start("side", "--network", "container:db")
        self.set_target(self.storage.directory(), "--bind-mounts", "all", "--keep", "all")
        self.assertIn("eth0", self.panal("exec", "side", "ip", "link").out)
        self.assertFails(self.panal("backup", "restore", "--volume", link), "container db is using")

        self.panal("stop", "db").check()
        for name in ("note", ".panal-restore"):
            self.storage.write("real/db/" + name, "go")
        self.assertFails(self.panal("start", "db"), "unfinished restore")
        self.assertIn("unfinished restore", self.panal("backup", "now").check(1).out)
        self.assertFails(self.panal("backup", "restore", "--volume", link, "--to", link), "not empty")
        shutil.rmtree(real)
        self.storage.write(self.storage.directory("real/db").directory + "/note", "fresh")
        self.back_up()
        self.assertEqual(self.vanished(), {link: "replaced"})

    def test_an_interrupted_directory_with_a_link_continues(self):
        site = self.storage.directory("site").directory
        os.symlink(self.storage.write("site/note", "good"), site + "/link")
        self.start("web", "-v", site + ":/v")
        target = self.storage.directory()
        key = self.set_target(target, "--bind-mounts", "all", "--keep", "all")
        [copy] = [item["Copy"] for item in self.cluster.host(1).api("POST", "/panal/backups/show", {}).expect().json["Items"] if item["Name"] == site]
        self.cluster.power_off(1)
        self.storage.write("site/note", "go")
        self.storage.write("site/.panal-restore", copy["Snapshot"])
        self.panal("backup", "restore", target.url, "--key-file", key, node=2).check()
        self.assertEqual(self.panal("exec", "web", "cat", "/v/note", node=2).line, "good")

    def test_links_disks_and_overlaps_on_a_new_machine(self):
        app, inner, disk = (self.storage.directory("home/" + name).directory for name in ("app", "app/data", "disk"))
        home, link = os.path.dirname(app), app + "-link"
        os.symlink("app", link)
        os.chown(home, 1000, 1000)
        self.on_host(f"mount -t tmpfs none {disk}; echo x > {disk}/note; echo old > {inner}/note")
        for name, path in (("app", app), ("linked", link), ("disk", disk)):
            self.start(name, "-l", "panal.backup.binds=/v", "-v", path + ":/v")
        self.start("inner", "-v", inner + ":/v")
        self.start("dependent", "--network", "container:disk")
        self.panal("create", "--init", "--name", "configured", "alpine", "sleep", "1000").check()
        self.panal("cp", inner + "/note", "configured:/").check()
        self.panal("start", "configured").check()
        target = self.storage.directory()
        key = self.set_target(target, "--bind-mounts", "all", "--keep", "all")
        self.panal("backup", "target", "--bind-mounts", "labeled").check()
        self.storage.write(inner + "/note", "new")
        self.back_up()
        self.assertEqual(self.vanished(), {inner: "uncovered"})
        self.cluster.power_off(1)
        shutil.rmtree(home)

        waiting = self.panal("backup", "restore", target.url, "--key-file", key, node=2).check(1).out
        for text in ("through a symbolic link", "it was on a disk at " + disk):
            self.assertIn(text, waiting)
        os.symlink("app", link)
        self.wait(lambda: sum(item["Step"] != "done" for item in self.status(2)["Restore"]["Items"]) == 1, "only the disk is left")
        self.panal("backup", "resume", "--force", node=2).check()
        self.assertEqual(sorted(self.panal("ps", "--format", "{{.Names}}", node=2).lines), ["app", "inner", "linked"])
        self.assertEqual((self.panal("exec", "linked", "cat", "/v/data/note", node=2).line, os.stat(home).st_uid), ("new", 1000))
