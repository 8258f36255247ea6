"""Databases without any label are backed up under write load, and each backup is consistent."""

import contextlib
import os
import sqlite3

from recovery import test_content

BACKUPS = max(2, round(20 * float(os.environ.get("PANAL_E2E_SCALE", "1"))))
# Each transaction adds 1 to an account and a row to the history, so the tables agree only at one instant.
SCHEMA = """create table accounts (id int primary key, balance int, filler text); create table history (id int primary key);
with recursive n(i) as (select 0 union all select i + 1 from n where i < 49999) insert into accounts select i, 0, '%s' from n;""" % ("x" * 200)
TOTALS = "select (select sum(balance) from accounts), count(*), max(id) from history"
POSTGRES_LOAD = """do $$ begin for i in 1..1000000 loop
  update accounts set balance = balance + 1 where id = i * 997 % 50000; insert into history values (i); commit;
  if i % 10 = 0 then checkpoint; end if; perform pg_sleep(0.01);
end loop; end $$"""
SQLITE_LOAD = f"""import sqlite3, time
databases = [sqlite3.connect("/v/" + mode) for mode in ("wal", "delete")]
databases[0].executescript("pragma journal_mode = wal; pragma wal_autocheckpoint = 20")
for database in databases:
    database.executescript({SCHEMA!r})
for i in range(1, 1000000):
    for database in databases:
        database.executescript(f"begin; update accounts set balance = balance + 1 where id = {{i * 997 % 50000}}; insert into history values ({{i}}); commit")
    print(i, flush=True)
    time.sleep(0.01)
"""


class UnlabeledDatabaseTest(test_content.ContentCase):
    long = True
    deadline = 3000
    images = ("postgres", "python")

    def psql(self, container, sql, *flags):
        return self.panal("exec", *flags, container, "psql", "-h", "127.0.0.1", "-U", "postgres", "-qAt", "-c", sql)

    def start_postgres(self, name):
        self.panal("run", "-d", "--name", name, "--network", "none", "-v", name + ":/var/lib/postgresql/data", "-e", "POSTGRES_HOST_AUTH_METHOD=trust",
                   "-e", "POSTGRES_INITDB_ARGS=--data-checksums --wal-segsize=1", "postgres:15", "-c", "shared_buffers=8MB", "-c", "min_wal_size=2MB",
                   "-c", "log_checkpoints=off", "-c", "recovery_init_sync_method=syncfs").check()
        self.wait(lambda: self.psql(name, "select 1").out, f"{name} accepts requests")

    def commits(self):
        return int(self.psql("postgres", "select count(*) from history").check().line), int(self.panal("logs", "--tail", "1", "sqlite").check().out or 0)

    def assert_consistent(self, totals, committed):
        self.assertEqual(len(set(totals)), 1, totals)
        self.assertGreaterEqual(int(totals[0]), committed)

    def test_postgresql_and_sqlite(self):
        self.set_target(self.storage.directory(), "--keep", "all")
        self.start_postgres("postgres")
        self.psql("postgres", SCHEMA).check()
        self.psql("postgres", POSTGRES_LOAD, "-d").check()
        self.panal("run", "-d", "--name", "sqlite", "--network", "none", "-v", "sqlite:/v", "python:3.11-slim", "python3", "-c", SQLITE_LOAD).check()
        committed = (0, 0)
        for _ in range(BACKUPS):
            self.wait(lambda: all(now > before for now, before in zip(self.commits(), committed)), "both databases commit")
            committed = self.commits()
            self.back_up()
            for volume in ("postgres", "sqlite"):
                self.panal("backup", "restore", "--volume", volume, "--to", volume + "-copy").check()

            self.start_postgres("postgres-copy")
            for setting in ("enable_seqscan", "enable_indexscan"):
                self.assert_consistent(self.psql("postgres-copy", f"set jit = off; set {setting} = off; {TOTALS}").check().line.split("|"), committed[0])
            directory = self.cluster.host(1).inspect("sqlite-copy", "volume")["Mountpoint"]
            for mode in ("wal", "delete"):
                with contextlib.closing(sqlite3.connect(f"{directory}/{mode}")) as database:
                    self.assertEqual(database.execute("pragma integrity_check").fetchall(), [("ok",)])
                    self.assert_consistent(database.execute(TOTALS).fetchone(), committed[1])
            self.assertEqual(self.status()["State"]["Last"]["Warnings"], [])
            self.panal("rm", "-f", "postgres-copy").check()
            self.panal("volume", "rm", "postgres-copy", "sqlite-copy").check()
