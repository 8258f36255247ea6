"""Backups of a machine that is in no swarm, to a directory."""

import contextlib
import glob
import hashlib
import os
import shutil
import subprocess

import net
from diagnostics.test_metrics import METRICS_FLAGS, Scrape
from recovery.base import RecoveryCase, prevent_local_copy, sandboxed_pids, tree_size
from web_ui.client import Page

FILES = """echo one > note; mkdir -m 750 private; echo x > private/x; chown -R 1000:1001 private; ln -s note link; ln note hard; mkfifo fifo
           echo y > "$(printf 'caf\\351')"; touch -d '2020-01-02 03:04:05' note; chown 70:70 .; chmod 700 ."""
LISTING = "find . -exec stat -c '%A %u:%g %h %s %Y %N' {} + | sed 's/^\\(d[^ ]* [^ ]*\\) [0-9]* [0-9]*/\\1/' | sort | md5sum; cat note"


class MachineTest(RecoveryCase):
    managers, workers = 1, 1

    def test_another_machine_gets_everything_back(self):
        shared = self.storage.directory("site").directory
        self.storage.write("site/index.html", "hello")
        self.build_image("app", "version 1")
        self.panal("volume", "create", "-d", "panal", "-o", "keep=daily:2", "--label", "team=a", "pooled").check()
        for volume in ("plain", "pooled"):
            self.shell(volume, FILES)
        self.panal("create", "--name", "app", "-l", "panal.backup.binds=/site", "-v", shared + ":/site", "-v", "/usr/share:/usr/share", "-v", "/cache", "app").check()
        self.panal("volume", "create", "--label", "panal.backup=skip", "scratch").check()
        target = self.storage.directory()
        key = self.set_target(target, "--bind-mounts", "labeled")
        status = self.panal("backup", "status").check().out
        for text in ("is complete: 4 items", "bind mount /usr/share of container app", "anonymous volume at /cache", "volume scratch: it has the label"):
            self.assertIn(text, status)
        self.assertEqual(self.problems(), {})
        expected = {volume: self.shell(volume, LISTING) for volume in ("plain", "pooled")}
        backup = self.status()["State"]["Last"]

        self.assertFails(self.panal("backup", "target", target.url, node=2), "another swarm or machine", "panal backup restore " + target.url)
        self.assertFails(self.panal("backup", "restore", target.url, node=2, stdin="PANAL-" + "0" * 32), "recovery key does not open")
        self.assertFails(self.panal("backup", "restore", target.url + "/typo", "--key-file", key, node=2), "does not exist")
        self.cluster.power_off(1)
        os.unlink(shared + "/index.html")
        with open(key, encoding="ascii") as file:
            self.panal("backup", "restore", target.url, node=2, stdin=file.read().lower().replace("-", " ")).check()

        self.assertEqual(self.panal("run", "--rm", "-v", shared + ":/site", "app", "cat", "/built", "/site/index.html", node=2).check().out, "version 1\nhello")
        self.panal("tag", "app", "alpine", node=2).check()
        self.assertEqual({volume: self.shell(volume, LISTING, node=2) for volume in expected}, expected)
        pooled = self.cluster.host(2).inspect("pooled", "volume")
        self.assertEqual((pooled["Driver"], pooled["Labels"], pooled["Options"]), ("panal", {"team": "a"}, {"keep": "daily:2"}))
        self.assertNotIn("before-restore", self.panal("volume", "snapshots", "pooled", node=2).out + self.panal("volume", "ls", node=2).out)
        self.assertFails(self.panal("backup", "now", node=2), "paused")
        self.assertEqual(self.problems(2)["backup-paused"]["Commands"], ["panal backup resume"])
        self.assertTrue(backup["StartedAt"] <= self.status(2)["State"]["LastCompleteAt"] <= backup["FinishedAt"])
        self.assertRegex(self.panal("backup", "status", node=2).out, "Last complete: .* ago")
        self.panal("backup", "resume", node=2).check()
        self.back_up(node=2)
        self.assertEqual(self.problems(2), {})


class HistoryTest(RecoveryCase):
    long = True
    managers, workers = 1, 0
    engine_flags = METRICS_FLAGS

    def test_every_view_has_the_age_and_the_result(self):
        host, target = self.cluster.host(1), self.storage.directory()
        self.set_target(target)
        self.assertRegex(self.panal("doctor").err, "The last backup to .* is from .* ago, and is complete")
        completed_at = Scrape(host).value("panal_backup_last_complete_timestamp_seconds")
        changes = Page(host, "--no-browser").enter().changes()
        self.assertEqual(next(line["backup"] for line in iter(changes.next, None) if "backup" in line), {"time": completed_at, "result": "complete"})
        os.rename(target.url, target.url + ".away")
        self.assertFails(self.panal("backup", "now"), "does not exist")
        scrape = Scrape(host)
        self.assertEqual(scrape.value("panal_backup_last_complete_timestamp_seconds"), completed_at)
        self.assertEqual([labels for name, labels, _ in scrape.samples if name == "panal_backup_last_result"], [{"result": "failed"}])
        self.assertIn("The last backup has failed", self.panal("doctor").out)

    def test_restic_sees_nothing_but_its_job(self):
        host = self.cluster.host(1)
        self.shell("notes", "head -c 50000000 /dev/urandom > file")
        self.panal("backup", "target", self.storage.directory().url).check()

        def observe():
            for pid in sandboxed_pids(host):
                with contextlib.suppress(OSError), open(f"/proc/{pid}/status") as status:
                    if os.listdir(f"/proc/{pid}/root/data") == ["file"] and os.readlink(f"/proc/{pid}/exe").endswith("restic"):
                        return set(os.listdir(f"/proc/{pid}/root")), os.listdir(f"/proc/{pid}/root/repository"), status.read()
        root, repository, status = self.wait(observe, "restic reads the volume")
        self.assertLessEqual(root, {"bin", "cache", "data", "dev", "etc", "lib", "lib64", "repository", "usr"})
        self.assertIn("config", repository)
        self.assertRegex(status, r"(?s)CapEff:\t000000008800001b.*NoNewPrivs:\t1.*Seccomp:\t2")

    def test_a_volume_or_a_file_returns_from_an_earlier_backup(self):
        self.panal("volume", "create", "-d", "panal", "pooled").check()
        for volume in ("plain", "pooled"):
            self.shell(volume, "mkdir dir; echo one > dir/note; touch -d '2020-01-01 00:00:00' dir/note")
        self.set_target(self.storage.directory())
        first = self.status()["State"]["Last"]["ID"]
        for volume in ("plain", "pooled"):  # Neither the size nor the mtime shows this change.
            self.shell(volume, "echo two > dir/note; touch -d '2020-01-01 00:00:00' dir/note")
        self.back_up()

        for volume in ("plain", "pooled"):
            def restore(*flags):
                return self.panal("backup", "restore", "--volume", volume, *flags)
            self.assertEqual(restore("--path", "dir/note").check().out, "two\n")
            self.assertEqual(restore("--path", "/dir/note", "--at", first).check().out, "one\n")
            self.assertFails(restore("--path", "missing"), "has no file missing")
            self.assertFails(restore("--at", "2020-01-01"), "no backup that old")
            restore("--at", first, "--to", volume + "-old").check()
            self.assertEqual((self.shell(volume + "-old", "cat dir/note"), self.shell(volume, "cat dir/note")), ("one", "two"))
            saved = restore("--at", first).check().line.rpartition("kept as ")[2].rstrip(".")
            self.assertEqual(self.shell(volume, "cat dir/note"), "one")
            if volume == "pooled":
                self.panal("volume", "restore", volume, saved).check()
            self.assertEqual(self.shell(saved if volume == "plain" else volume, "cat dir/note"), "two")

        self.panal("run", "-d", "--name", "user", "-v", "plain:/v", "alpine", "sleep", "1000").check()
        self.assertFails(self.panal("backup", "restore", "--volume", "plain"), "container user is using")

    def test_plain_restic_reads_a_volume_as_the_guide_says(self):
        self.shell("notes", "echo secret-text > note")
        target = self.storage.directory()
        with open(self.set_target(target), encoding="ascii") as file:
            key = file.read().strip()
        [repository] = glob.glob(target.directory + "/volume-notes-*")
        password = hashlib.sha256(f"{os.path.basename(repository)}:{key}".encode()).hexdigest()

        def restic(path, password, *arguments):
            return subprocess.run(["restic", "--no-cache", "-r", path, *arguments], env={**os.environ, "RESTIC_PASSWORD": password}, capture_output=True, text=True)
        self.assertEqual(restic(repository, password, "dump", "latest", "/data/note").stdout, "secret-text\n")
        self.assertIn(os.path.basename(repository), restic(target.directory + "/index", key, "dump", "latest", "/files/backup/manifest.json").stdout)
        self.assertIn("wrong password", restic(target.directory + "/index", password, "snapshots").stderr)
        self.assertEqual(subprocess.run(["grep", "-rlF", "-e", "secret-text", "-e", key, target.directory, self.cluster.host(1).log]).returncode, 1)

    def test_old_backups_expire_and_a_check_finds_damage(self):
        self.shell("big", "head -c 3000000 /dev/urandom > file")
        target = self.storage.directory()
        self.set_target(target, "--keep", "last:2")
        self.back_up()
        self.assertLess(self.status()["State"]["Last"]["AddedBytes"], 10_000)
        self.shell("big", "head -c 1000000 /dev/urandom > file")
        kept = [self.back_up(), self.back_up()]
        self.panal("backup", "check", "--all").check()
        self.assertEqual(self.panal("backup", "ls", "-q").check().lines, kept)
        for command in ("ls", "show", "restore"):
            self.assertFails(self.panal("backup", command, kept[0]), "is no target", "--at")
        self.assertLess(tree_size(target.directory), 2_000_000)

        pack = max(glob.glob(target.directory + "/volume-big-*/data/*/*"), key=os.path.getsize)
        with open(pack, "r+b") as file:
            file.write(b"damaged")
        self.assertFails(self.panal("backup", "check", "--all"), "repository volume-big-")
        self.assertFails(self.panal("backup", "restore", "--volume", "big", "--to", "copy"), "restore copy")
        self.assertNotIn("copy", self.panal("volume", "ls", "-q").lines)
        for command in self.problems()["backup-check"]["Commands"]:
            self.panal(*command.split()[1:]).check()
        self.assertEqual(self.problems(), {})
        self.assertEqual(self.panal("backup", "ls", "--format", "{{.State}}").lines, ["damaged", "damaged", "complete"])
        self.back_up()
        self.panal("backup", "restore", "--volume", "big", "--to", "copy").check()

    def test_an_image_whose_copy_is_lost_is_uploaded_again(self):
        self.panal("create", "alpine", "true").check()
        target = self.storage.directory()
        self.set_target(target)
        [repository] = glob.glob(target.directory + "/image-alpine-*")
        shutil.rmtree(repository)
        self.back_up()
        self.assertGreater(self.status()["State"]["Last"]["AddedBytes"], 500_000)
        self.panal("backup", "check", "--all").check()

    def test_a_label_suspends_the_writers_and_a_crash_does_not_leave_them_so(self):
        host = self.cluster.host(1)
        script = "trap exit TERM; i=0; while true; do i=$((i+1)); echo $i >> /a/log; echo $i >> /b/log; usleep 2000; done"
        for mode in ("live", "pause", "stop"):
            self.panal("run", "-d", "--name", mode, "-l", "panal.backup=" + mode, "-v", mode + "_a:/a", "-v", mode + "_b:/b", "alpine", "sh", "-c", script).check()
        self.set_target(self.storage.directory())
        self.assertEqual([text.split()[2] for text in self.status()["State"]["Last"]["Warnings"]], ["live_a", "live_b"])
        for mode in ("pause", "stop"):
            first, second = (len(self.panal("backup", "restore", "--volume", mode + part, "--path", "log").check().lines) for part in ("_a", "_b"))
            self.assertIn(first - second, (0, 1))

        def state(name):
            return host.inspect(name)["State"]["Status"]
        for mode, suspended in (("pause", "paused"), ("stop", "exited")):
            prevent_local_copy(host.inspect(mode + "_a", "volume")["Mountpoint"])
            self.panal("backup", "now", "-d").check()
            self.wait(lambda: state(mode) == suspended, f"the container is {suspended}")
            host.kill9()
            self.wait(lambda: not any("restic" in line for line in net.pid_namespace_processes(host).values()), "restic ends with the daemon")
            host.start()
            self.panal("backup", "pause").check()
            self.wait(lambda: state(mode) == "running", "the container runs again")
            self.panal("backup", "resume").check()

    def test_a_new_swarm_continues_the_backups_of_its_machine(self):
        self.shell("notes", "echo one > note")
        self.set_target(self.storage.directory())
        key = self.panal("backup", "key").out
        self.form_swarm()
        self.wait(lambda: self.status()["Target"], "the swarm has the target")
        self.back_up()
        self.assertEqual((len(self.panal("backup", "ls", "-q").lines), self.panal("backup", "key").out), (2, key))
        self.cluster.host(1).restart()
        self.cluster.wait_manager(1)
        self.back_up()
