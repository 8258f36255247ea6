"""Backups of a cluster volume whose primary is lost."""

import time

from databases import replica_status, synced_at, volume_status, wait_replicated
from recovery.base import RecoveryCase


class RemovedPrimaryTest(RecoveryCase):
    managers, workers = 1, 1

    def test_no_data_vanishes_with_the_primary_of_an_idle_volume(self):
        cluster = self.cluster
        self.form_swarm(2)
        self.panal("service", "create", "-d", "--name", "db", "--mount", "src=db,dst=/v,volume-driver=panal,volume-opt=interval=1s",
                   "--stop-grace-period", "0s", "alpine", "sleep", "1000").check()
        cluster.wait_tasks("db", 1)
        cluster.exec("db", "sh", "-c", "echo kept > /v/note").check()
        self.panal("volume", "move", "db", "node2").check()
        wait_replicated(cluster, "db", 1)
        idle_until = time.time() + 5
        self.wait(lambda: synced_at(replica_status(cluster, "db", 1)) > idle_until, "the volume is idle for several intervals")
        self.set_target(self.storage.directory())

        cluster.power_off(2)
        self.panal("node", "rm", "--force", "node2").check()
        self.wait(lambda: volume_status(cluster, "db")["Primary"] == "node1" and 1 in dict(cluster.containers("db")), "the volume fails over")
        self.back_up()
        self.assertEqual(self.status()["State"].get("Vanished", []), [])
        self.assertEqual(self.panal("backup", "restore", "--volume", "db", "--path", "note").check().line, "kept")
