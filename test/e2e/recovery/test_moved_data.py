"""Data under a new origin keeps its last copy, and is reported only if its content is gone."""

import contextlib
import os
import shutil
import sqlite3
import subprocess

from recovery.test_vanished import VanishedCase

SETTINGS = ("--keep", "all", "--bind-mounts", "all")


def write_rows(path, first, count):
    with contextlib.closing(sqlite3.connect(path)) as database, database:
        database.execute("create table if not exists notes (id int primary key, text text)")
        database.executemany("insert into notes values (?, hex(randomblob(20)))", [(row,) for row in range(first, first + count)])


def move_to_new_disk(directory, *flags):
    os.rename(directory, directory + ".old")
    subprocess.run(["cp", *flags, directory + ".old", directory], check=True)
    shutil.rmtree(directory + ".old")


def replace_with_empty(directory):
    os.rename(directory, directory + ".unplugged")
    os.mkdir(directory)


class MovedDataCase(VanishedCase):
    def kept(self):
        items = self.cluster.host(1).api("POST", "/panal/backups/show", {}).expect().json["Items"]
        return sorted(os.path.basename(item["Name"]) for item in items if item.get("Vanished"))

    def lost(self):
        return sorted(map(os.path.basename, self.vanished()))

    def mount(self, *directories):
        flags = [f"--volume={directory}:/v/{os.path.basename(directory)}" for directory in directories]
        self.panal("create", "--name", "app", "-l", "panal.backup.spool=/v/spool", *flags, "alpine", "true").check()


class MovedDataTest(MovedDataCase):
    def test_sqlite_a_spool_directory_and_an_older_copy(self):
        moved, initialized, spool = (self.storage.directory(name).directory for name in ("moved", "initialized", "spool"))
        for directory in (moved, initialized):
            write_rows(directory + "/db", 0, 50)
        self.storage.write("spool/scan.pdf", "invoice")
        self.mount(moved, initialized, spool)
        self.set_target(self.storage.directory(), *SETTINGS)
        first = self.status()["State"]["Last"]["ID"]

        move_to_new_disk(moved, "-r")
        write_rows(moved + "/db", 50, 5)
        replace_with_empty(initialized)
        write_rows(initialized + "/db", 0, 50)
        os.unlink(spool + "/scan.pdf")
        self.back_up()
        self.assertEqual((self.kept(), self.lost()), (["initialized", "moved"], ["initialized"]))

        [command] = self.problems()["backup-data-vanished"]["Commands"]
        self.panal(*command.split()[1:]).check()
        self.panal("backup", "restore", "--volume", moved, "--at", first).check()
        self.assertEqual(self.problems(), {})
        self.back_up()
        self.assertEqual(self.problems(), {})
        self.panal("backup", "restore", "--volume", moved).check()


class MovedServerTest(MovedDataCase):
    long = True
    images = ("postgres", "redis")

    def psql(self, name, sql):
        return self.panal("exec", name, "psql", "-h", "127.0.0.1", "-U", "postgres", "-qAt", "-c", sql)

    def redis(self, name, *command):
        return self.panal("exec", name, "redis-cli", *command)

    def start(self):
        self.panal("start", *self.postgres, *self.stores).check()
        for name in self.postgres:
            self.wait(lambda name=name: self.psql(name, "create table if not exists notes (text text); select 1").out, f"{name} accepts requests")
        for name in self.stores:
            self.wait(lambda name=name: self.redis(name, "ping").line == "PONG", f"{name} accepts requests")

    def test_postgresql_and_a_store_that_compacts(self):
        self.postgres, self.stores = ("pg-moved", "pg-new"), ("redis-moved", "redis-new")
        directories = {name: self.storage.directory(name).directory for name in self.postgres + self.stores}
        for name in self.postgres:
            self.panal("create", "--name", name, "--network", "none", "-v", directories[name] + ":/var/lib/postgresql/data",
                       "-e", "POSTGRES_HOST_AUTH_METHOD=trust", "-e", "POSTGRES_INITDB_ARGS=--wal-segsize=1 --no-sync", "postgres:15", "-c", "fsync=off").check()
        for name in self.stores:
            self.panal("create", "--name", name, "--network", "none", "-v", directories[name] + ":/data", "redis:7-alpine", "redis-server", "--appendonly", "yes").check()
        self.start()
        for name in self.postgres:
            self.psql(name, "insert into notes values ('one'), ('two'); checkpoint").check()
        for name in self.stores:
            self.redis(name, "eval", "for i = 1, 500 do redis.call('set', i % 250, redis.sha1hex(i)) end", "0").check()
        self.set_target(self.storage.directory(), *SETTINGS)

        self.panal("stop", *directories).check()
        for name, directory in directories.items():
            if name.endswith("moved"):
                move_to_new_disk(directory, "-a")
            else:
                replace_with_empty(directory)
        self.start()
        for name in self.postgres:
            self.psql(name, "insert into notes values ('three'); checkpoint").check()
        for name in self.stores:
            self.redis(name, "bgrewriteaof").check()
            self.wait(lambda name=name: "aof_rewrites:1" in (info := self.redis(name, "info", "persistence").out) and "aof_rewrite_in_progress:0" in info,
                      f"{name} has compacted its log")
        self.back_up()
        self.assertEqual((self.kept(), self.lost()), (sorted(directories), ["pg-new", "redis-new"]))


class PlausibleCopiesTest(MovedDataCase):
    long = True
    workers = 1

    def test_a_whole_restore_asks_about_a_stand_in_and_about_what_has_survived(self):
        db, photos, notes = (self.storage.directory(name).directory for name in ("db", "photos", "notes"))
        write_rows(db + "/db", 0, 500)
        for path, text in (("photos/.marker", "1"), ("photos/beach.jpg", "sand and sea" * 1000), ("notes/note", "monday")):
            self.storage.write(path, text)
        self.mount(db, photos, notes)
        target = self.storage.directory()
        key = self.set_target(target, *SETTINGS)
        real, album = self.items()[db]["ID"], self.items()[photos]["ID"]
        replace_with_empty(db)
        write_rows(db + "/db", 0, 1)
        self.back_up()

        self.cluster.power_off(1)
        shutil.rmtree(db)
        os.unlink(photos + "/beach.jpg")
        self.storage.write("notes/another", "tuesday")
        waiting = self.panal("backup", "restore", target.url, "--key-file", key, node=2).check(1).out
        for text in (real, "choose one", "--volume " + album):
            self.assertIn(text, waiting)
        self.assertFalse(os.path.exists(db + "/db"))

        for item in (real, album):
            self.panal("backup", "restore", "--volume", item, node=2).check()
        self.wait(lambda: all(item["Step"] in ("done", "skipped") for item in self.status(2)["Restore"]["Items"]), "the restore ends")
        with contextlib.closing(sqlite3.connect(db + "/db")) as database:
            self.assertEqual(database.execute("select count(*) from notes").fetchone(), (500,))
        self.assertEqual((sorted(os.listdir(photos)), sorted(os.listdir(notes))), ([".marker", "beach.jpg"], ["another", "note"]))
        self.wait(lambda: self.panal("backup", "resume", node=2).code == 0, "the containers are back")
        self.back_up(node=2)
        self.assertEqual(self.problems(2), {})
