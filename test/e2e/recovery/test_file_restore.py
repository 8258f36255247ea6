"""Single files are found and return with their owners, and a restore keeps what it replaces."""

import contextlib
import glob
import json
import os
import re
import shutil
import sqlite3
import subprocess
import tarfile

from panal_cli import PANAL
from recovery.base import RecoveryCase, sandboxed_pids

FILES = ("mkdir -p docs/2026; echo one > 'docs/2026/Invoice [1]*.pdf'; echo two > docs/note; ln -s note docs/link; echo x > \"$(printf 'a\\033[2J\\nb')\"; "
         "chown -hR 33:34 docs; chmod 750 docs/2026; chmod 640 docs/2026/*")
INVOICE = "docs/2026/Invoice [1]*.pdf"


def commit_to_log(path: str, row: str) -> None:
    """Leaves the commit in the database's -wal file, like an application that was killed."""
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
        database.executescript(f"PRAGMA journal_mode=WAL; CREATE TABLE IF NOT EXISTS t(v); INSERT INTO t VALUES ('{row}')")
        for suffix in ("", "-wal", "-shm"):
            shutil.copy(path + suffix, path + suffix + ".open")
    for suffix in ("", "-wal", "-shm"):
        os.rename(path + suffix + ".open", path + suffix)


def read_rows(path: str) -> list[str]:
    with contextlib.closing(sqlite3.connect(path)) as database:
        return [row[0] for row in database.execute("SELECT v FROM t")]


class FileRestoreTest(RecoveryCase):
    managers, workers = 1, 0

    def restore(self, item, *flags):
        return self.panal("backup", "restore", "--volume", item, *flags)

    def test_a_deleted_file_whose_path_is_not_known(self):
        site, outside = self.storage.directory("site").directory, self.storage.directory("outside").directory
        host = self.cluster.host(1)
        host.run_in("nsenter", "-m", "-t", str(host.engine_pid), "mount", "-t", "tmpfs", "none", site).check()
        self.panal("volume", "create", "-d", "panal", "pooled").check()
        items = ("wiki", "pooled", site)
        for item in items:
            self.shell(item, FILES)
        self.panal("run", "-d", "--stop-timeout", "0", "-v", site + ":/v", "-v", "wiki:/w", "alpine", "sleep", "999").check()
        self.set_target(self.storage.directory(), "--bind-mounts", "all", "--keep", "all")
        for item in items:
            self.shell(item, "rm -r docs/2026; echo three > docs/note")
        newest = self.back_up()
        listed = self.panal("backup", "files", "--volume", "wiki", "-q").check().lines
        self.assertEqual((listed[1:], "\x1b" in listed[0]), (["docs/", "docs/link", "docs/note"], False))
        self.assertEqual(self.panal("backup", "files", "-q", "--at", newest, "invoice").check().out, "")
        self.assertFails(self.restore("wiki", "--path", INVOICE, "--in-place"), "panal backup files")

        rows = [json.loads(line) for line in self.panal("backup", "files", "--format", "json", "invoice").check().lines]
        self.assertEqual({(row["Volume"], row["Path"]) for row in rows}, {(item, INVOICE) for item in items})
        for row in rows:
            item, at = row["Volume"], ("--at", row["Backup"])
            self.restore(item, *at, "--path", row["Path"], "--in-place").check()
            self.assertEqual(self.shell(item, "cd docs; echo $(stat -c '%u:%g %a' 2026 2026/*; cat 2026/* note)"), "33:34 750 33:34 640 one three")
            kept = re.search(r"kept as (\S+)\.", self.restore(item, *at, "--path", "/docs/", "--in-place").check().out)[1]
            self.assertEqual(self.shell(item, f"echo $(cat docs/link {kept}/note; stat -c %u docs docs/link)"), "two three 33 33")
            self.shell(item, f"rm -r docs; ln -s {outside} docs")
            self.assertFails(self.restore(item, *at, "--path", "docs/note", "--in-place"), "a symbolic link")
        self.assertEqual(os.listdir(outside), [])
        self.restore("wiki", "--path", "docs/note", "--to", outside).check()
        self.assertEqual((os.listdir(outside), os.stat(outside + "/note").st_uid), (["note"], 33))

    def test_an_sqlite_database_moves_with_its_logs(self) -> None:
        site, outside = self.storage.directory("site").directory, self.storage.directory("outside").directory
        database = site + "/app.db"
        commit_to_log(database, "backed up")
        self.panal("create", "--name", "app", "--stop-timeout", "0", "-v", site + ":/v", "alpine", "sleep", "999").check()
        self.set_target(self.storage.directory(), "--bind-mounts", "all")
        commit_to_log(database, "merged")
        self.assertEqual(read_rows(database), ["backed up", "merged"])
        commit_to_log(database, "logged")
        self.storage.write("site/app.db-journal", "")

        self.restore(site, "--path", "app.db", "--to", outside).check()
        self.assertEqual(read_rows(outside + "/app.db"), ["backed up"])
        self.assertFails(self.restore(site, "--path", "app.db-wal", "--in-place"), "restore the database")
        self.assertFails(self.restore(site, "--path", "app.db", "-o", database), "app.db-wal")
        self.panal("start", "app").check()
        self.assertFails(self.restore(site, "--path", "app.db", "--in-place"), "SQLite database: container app")
        self.panal("stop", "app").check()

        kept = self.restore(site, "--path", "app.db", "--in-place").check().line.rpartition("kept as ")[2].rstrip(".")
        self.assertEqual(set(os.listdir(site)), {kept + "-journal"} | {name + suffix for name in ("app.db", kept) for suffix in ("", "-wal", "-shm")})
        self.assertEqual((read_rows(database), read_rows(f"{site}/{kept}")), (["backed up"], ["backed up", "merged", "logged"]))

    def test_a_mounted_file_is_not_replaced_beside_an_sqlite_log(self) -> None:
        site, state = self.storage.directory("site").directory, self.storage.directory("state").directory
        database = self.storage.write("site/app.db", "old")
        self.panal("create", "--name", "alone", "-v", database + ":/data/main.db", "alpine", "sh", "-c", "echo commit > /data/main.db-wal").check()
        self.panal("create", "-v", state + ":/data", "-v", database + ":/data/main.db", "alpine").check()
        self.set_target(self.storage.directory(), "--bind-mounts", "all")
        self.storage.write("site/app.db", "new")
        self.panal("start", "-a", "alone").check()
        layer = self.panal("inspect", "-f", "{{.GraphDriver.Data.UpperDir}}", "alone").check().line
        self.assertFails(self.restore(database), f"SQLite would apply {layer}/data/main.db-wal")
        self.panal("rm", "alone").check()
        for name in ("site/app.db-wal", "state/main.db-journal"):
            log = self.storage.write(name, "commit")
            self.assertFails(self.restore(database), "SQLite would apply " + log)
            os.truncate(log, 0)
        self.assertEqual((sorted(os.listdir(site)), self.shell(site, "cat app.db")), (["app.db", "app.db-wal"], "new"))
        self.restore(database).check()
        self.assertEqual(self.shell(site, "cat app.db"), "old")

    def test_a_mounted_file_without_its_sqlite_log_makes_the_backup_partial(self) -> None:
        self.storage.directory("site")
        database = self.storage.write("site/app.db", "old")
        self.set_target(self.storage.directory(), "--bind-mounts", "all")

        def start(*flags: str) -> None:
            script = "trap 'cat /main.db-wal >> /main.db; rm /main.db-wal; exit' TERM; echo commit > /main.db-wal; sleep 999 & wait"
            self.panal("run", "-d", "--name", "app", *flags, "-v", database + ":/main.db", "alpine", "sh", "-c", script).check()
            self.wait(lambda: self.panal("exec", "app", "cat", "/main.db-wal").out, "the log has a commit")
        start()
        self.panal("backup", "now").check(1)
        self.assertRegex(self.problems()["backup-failed"]["Message"], r"partial: .*SQLite log /.*/main\.db-wal: mount the database's directory")
        self.panal("rm", "-f", "app").check()
        start("--label", "panal.backup=stop")
        self.back_up()
        self.assertEqual(self.problems(), {})

    def test_an_archive_has_the_directory_itself(self) -> None:
        name = "docs/[a]" + "b" * 120
        self.shell("wiki", f"mkdir -p '{name}' empty; echo one > '{name}/note'; chown -R 3000000:34 . ; chmod 2750 '{name}'; chmod 700 . empty")
        self.set_target(self.storage.directory())
        output = self.storage.root + "/out.tar"
        for path, entry, mode, count in ((name, "data/" + name, 0o2750, 2), ("empty/", "data/empty", 0o700, 1), ("/", "data", 0o700, 5)):
            self.restore("wiki", "--path", path, "-o", output).check()
            with tarfile.open(output) as archive:
                members = archive.getmembers()
            first = members[0]
            self.assertEqual((first.name, first.isdir(), first.uid, first.gid, first.mode, len(members)), (entry, True, 3000000, 34, mode, count))
        self.assertEqual(self.restore("wiki", "--path", name + "/note").check().out, "one\n")
        self.assertFails(self.restore("wiki", "--path", "missing"), "has no file missing")

    def test_a_writer_through_another_mount_prevents_a_restore(self) -> None:
        disk, site = self.storage.directory("disk").directory, self.storage.directory("disk/site").directory
        note = self.storage.write("disk/site/note", "old")
        os.symlink(site, self.storage.root + "/link")
        self.panal("create", "-v", site + ":/v", "alpine").check()
        self.shell("wiki", "echo old > note")
        self.set_target(self.storage.directory(), "--bind-mounts", "all")
        self.storage.write("disk/site/note", "new")
        volume = self.panal("volume", "inspect", "-f", "{{.Mountpoint}}", "wiki").check().line
        self.panal("run", "-d", "--stop-timeout", "0", "-v", disk + ":/disk:ro", "alpine", "sleep", "999").check()
        for item, source in ((site, disk), (site, self.storage.root + "/link"), (site, note), ("wiki", os.path.dirname(volume))):
            self.panal("run", "-d", "--name", "writer", "-v", source + ":/data", "alpine", "sleep", "999").check()
            self.assertFails(self.restore(item), "container writer can write to it")
            if source == disk:
                self.restore(site, "--to", disk + "/copy").check()
            self.panal("rm", "-f", "writer").check()
        self.assertEqual((sorted(os.listdir(disk)), self.shell(site, "cat note")), (["copy", "site"], "new"))
        self.restore(site).check()
        self.assertEqual(self.shell(site, "cat note"), "old")

    def test_a_bind_mount_is_set_aside_without_the_client(self):
        site = self.storage.directory("site").directory
        self.storage.write("site/note", "old")
        config = self.storage.write("site.conf", "old")
        self.panal("create", "-v", site + ":/v", "-v", config + ":/site.conf", "alpine").check()
        self.set_target(self.storage.directory(), "--bind-mounts", "all")
        for name in ("site/note", "site/added", "site.conf"):
            self.storage.write(name, "new")
        self.assertFails(self.restore(site, "--to", site), "is not empty")

        client = subprocess.Popen([PANAL, "backup", "restore", "--volume", site, "--group"], env=self.cluster.host(1).environment())
        self.wait(lambda: sandboxed_pids(self.cluster.host(1)) or client.poll() is not None, "the restore begins")
        client.kill()
        client.wait()
        self.wait(lambda: len(glob.glob(site + "*.before-restore-*[0-9]")) == 2 and not glob.glob(site + "*.panal-restore*"), "the restore ends")
        self.assertEqual(self.shell(self.storage.root, "cat site/* site.conf site.before-restore-*/* site.conf.before-restore-*"), "oldoldnewnewnew")

    def test_a_damaged_file_fails_alone(self):
        self.shell("photos", "for i in 1 2 3 4 5; do head -c 100000 /dev/urandom > \"photo: $i\"; done")
        sums = self.shell("photos", "echo $(md5sum * | cut -c1-32)").split()
        target = self.storage.directory()
        self.set_target(target)
        pack = max(glob.glob(target.directory + "/volume-photos-*/data/*/*"), key=os.path.getsize)
        with open(pack, "r+b") as file:
            file.seek(50000)
            file.write(b"damage")
        restored = self.restore("photos")
        self.assertFails(restored, "lacks a file that is damaged")
        del sums[int(re.search(r"photo: (\d)", restored.err)[1]) - 1]
        self.assertEqual(self.shell("photos", "echo $(md5sum * | cut -c1-32)").split(), sums)
        self.assertEqual(self.shell(re.search(r"kept as (\S+)", restored.err)[1], "ls | wc -l"), "5")
        self.wait(lambda: "backup-check" in self.problems(), "a check confirms the damage")
