"""A volume at one of its limits says so, and keeps its task running."""

import os

from cluster import PATIENCE
from lab import until
from volumes.test_replication import ReplicationCase
from volumes.test_storage_faults import FILL, in_daemon, use_small_disk

MAX_SNAPSHOTS = 1000


class VolumeLimitTest(ReplicationCase):
    long = True
    workers = 0

    def test_a_full_pool_degrades_the_volume_until_there_is_room(self):
        host = self.cluster.host(1)
        use_small_disk(host, "1100M")
        self.create_idle_service()
        until(lambda: self.status()["State"] == "healthy", "the volume is healthy", PATIENCE)
        pool = os.path.dirname(os.path.dirname(self.inspect("db", "volume")["Mountpoint"]))

        def is_degraded_after_filling():  # The pool grows as it fills.
            in_daemon(host, FILL, pool)
            return self.status()["State"] == "degraded"

        until(is_degraded_after_filling, "the volume is degraded", PATIENCE)
        self.assertIn("is full", self.status()["Message"])
        self.assertEqual(self.volume("status", "--check").code, 1)
        in_daemon(host, 'rm "$1"/filler.*', pool)
        until(lambda: self.status()["State"] == "healthy", "the volume is healthy again", PATIENCE)

    def test_a_restore_at_the_limit_of_snapshots_stops_nothing(self):
        self.create_idle_service()
        container = self.container_on(1)
        for number in range(MAX_SNAPSHOTS):
            self.cluster.host(1).api("POST", f"/volumes/db/snapshots?name=s{number}").expect()
        self.assertFails(self.volume("restore", "db", "s0"), "remove some first")
        self.assertEqual(self.container_on(1), container)
        self.assertEqual(self.shell(1, "ls /data"), "started\n")

        self.volume("snapshot", "--rm", "db", "s1").check()
        self.volume("restore", "db", "s0").check()

    def create_idle_service(self):
        script = "trap 'touch /data/stopped; exit' TERM; touch /data/started; sleep 100000 & wait"
        self.create("db", "--mount", "src=db,dst=/data,volume-driver=panal,volume-opt=replicas=0", image="alpine", command=("sh", "-c", script))
        self.wait_task_on(1)
