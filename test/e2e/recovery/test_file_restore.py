"""Single files are found and return with their owners, and a restore keeps what it replaces."""

import glob
import json
import os
import re
import subprocess

from panal_cli import PANAL
from recovery.base import RecoveryCase, sandboxed_pids

FILES = ("mkdir -p docs/2026; echo one > 'docs/2026/Invoice [1]*.pdf'; echo two > docs/note; ln -s note docs/link; echo x > \"$(printf 'a\\033[2J\\nb')\"; "
         "chown -hR 33:34 docs; chmod 750 docs/2026; chmod 640 docs/2026/*")
INVOICE = "docs/2026/Invoice [1]*.pdf"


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
