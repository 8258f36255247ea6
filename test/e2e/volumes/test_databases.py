"""PostgreSQL and Redis keep their committed rows through drains, updates and node failures, under write load."""

import os
import random
import time
import unittest

import lab
from case import OwnClusterCase
from cluster import PATIENCE
from databases import WORKERS, Postgres, Redis, Writer, other_worker, replica_status, set_availability, synced_at, volume_status, wait_replicated
from lab import until

INTERVAL_SECONDS = 2


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own volume driver")
class DatabaseCase(OwnClusterCase):
    """Both databases are on the same worker, so each drain or failure affects both."""
    managers, workers = 1, 2
    images = ()

    def setUp(self):
        super().setUp()
        self.node = WORKERS[0]
        self.lost = {Postgres: set(), Redis: set()}  # the rows that a failure was allowed to lose
        set_availability(self.cluster, other_worker(self.node), "pause")
        self.writers = []
        for kind in (Postgres, Redis):
            for node in WORKERS:
                self.cluster.host(node).load(kind.name)
            kind.create_service(self.cluster, "volume-driver=panal", f"volume-opt=interval={INTERVAL_SECONDS}s")
            self.writers.append(Writer(self.cluster, kind))
            self.addCleanup(self.writers[-1].stop)
        for writer in self.writers:
            writer.wait_for_commits(self.node)
        set_availability(self.cluster, other_worker(self.node), "active")

    def missing_rows(self, writer):
        """Returns the acknowledged rows that the database lacks, with their times."""
        writer.wait_for_commits(self.node)
        commits = list(writer.commits)
        database = writer.kind(self.cluster, self.node)
        try:
            present = database.rows() | self.lost[writer.kind]
        finally:
            database.close()
        return {row: committed_at for row, committed_at, _ in commits if row not in present}

    def postgres_log(self):
        container = next(identity for node, identity in self.cluster.containers("postgres") if node == self.node)
        log = self.cluster.host(self.node).logs(container)[1]
        self.assertNotRegex(log, "PANIC|ERROR|WARNING")
        return log

    def assert_nothing_lost(self):
        for writer in self.writers:
            self.assertEqual(self.missing_rows(writer), {}, writer.kind.name)
            self.assertEqual(volume_status(self.cluster, writer.kind.name)["Diverged"], [])
        self.assertIn("database system was shut down at", self.postgres_log())

    def drain(self):
        set_availability(self.cluster, self.node, "drain")
        self.node = other_worker(self.node)
        self.assert_nothing_lost()
        set_availability(self.cluster, other_worker(self.node), "active")

    def update(self):
        old_tasks = {writer: self.cluster.wait_tasks(writer.kind.name, 1)[0]["ID"] for writer in self.writers}
        for writer in self.writers:
            self.docker("service", "update", "-d", "--force", writer.kind.name).check()
        for writer, old_task in old_tasks.items():
            task = self.cluster.wait_tasks(writer.kind.name, 1, where=lambda row: row["ID"] != old_task)[0]
            self.assertEqual(task["Node"], f"node{self.node}")
        self.assert_nothing_lost()

    def kill(self):
        failed, survivor = self.node, other_worker(self.node)
        for writer in self.writers:
            wait_replicated(self.cluster, writer.kind.name, survivor)
        time.sleep(random.uniform(0, INTERVAL_SECONDS))  # Some failures then interrupt a snapshot or a transfer.
        promised = {}
        for writer in self.writers:
            asked_at = time.time()
            replica = replica_status(self.cluster, writer.kind.name, survivor)
            promised[writer] = max(synced_at(replica), asked_at - replica["LagSeconds"])
        self.cluster.power_off(failed)
        for writer in self.writers:
            writer.reconnect()
        until(lambda: self.cluster.nodes()[f"node{failed}"]["Status"] == "Down", f"node{failed} is down", PATIENCE)
        for writer in self.writers:
            self.cluster.host(1).api("POST", f"/volumes/{writer.kind.name}/failover", timeout=PATIENCE).expect()
        self.node = survivor

        for writer in self.writers:
            missing = self.missing_rows(writer)
            self.assertEqual([row for row, committed_at in missing.items() if committed_at < promised[writer]], [], writer.kind.name)
            self.lost[writer.kind] |= set(missing)
        self.assertRegex(self.postgres_log(), "(?s)automatic recovery in progress.*ready to accept connections")

        self.cluster.power_on(failed)
        for writer in self.writers:
            wait_replicated(self.cluster, writer.kind.name, failed)
            self.remove_diverged_data(writer.kind.name, failed)

    def remove_diverged_data(self, name, node):
        for volume in self.cluster.host(node).api("GET", "/volumes").expect().json["Volumes"]:
            if volume["Name"].startswith(name + "-diverged-"):
                self.cluster.host(node).api("DELETE", "/volumes/" + volume["Name"]).expect()
        until(lambda: not volume_status(self.cluster, name)["Diverged"], "the diverged data is gone", PATIENCE)


class DatabaseTest(DatabaseCase):
    def test_drains_updates_and_node_failures_keep_the_rows(self):
        for event in (self.drain, self.update, self.kill, self.drain, self.update, self.kill):
            event()


class DatabaseSoakTest(DatabaseCase):
    """PANAL_E2E_SCALE, such as 0.1, reduces the rounds for a quick trial."""
    long = True
    deadline = 2400
    rounds = max(1, round(50 * float(os.environ.get("PANAL_E2E_SCALE", "1"))))

    def test_drains(self):
        for _ in range(self.rounds):
            self.drain()

    def test_updates(self):
        for _ in range(self.rounds):
            self.update()

    def test_node_failures(self):
        for _ in range(self.rounds):
            self.kill()
