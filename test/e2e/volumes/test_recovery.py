"""No command, and no restore of the swarm from an old backup, deletes or hides the data of a cluster volume."""

import os

from cluster import PATIENCE
from lab import until
from volumes.test_commands import panal
from volumes.test_replication import ReplicationCase


class DataProtectionTest(ReplicationCase):
    long = True

    def test_a_service_does_not_hide_a_volume_of_the_manager(self):
        service = ("service", "create", "-d", "--mount", "src=db,dst=/data,volume-driver=panal", "alpine", "sleep", "600")
        self.docker("volume", "create", "db").check()
        self.assertFails(self.docker(*service), "panal volume adopt db")
        self.docker("volume", "rm", "db").check()

        self.docker("swarm", "leave", "--force").check()
        self.docker("run", "--rm", "--mount", "src=db,dst=/data,volume-driver=panal", "alpine", "sh", "-c", "echo 41 > /data/rows").check()
        self.docker("swarm", "init", "--advertise-addr", self.cluster.address(1)).check()
        self.assertFails(self.docker(*service), "panal volume adopt db")
        self.volume("adopt", "db").check()
        self.create("db", "--mount", "src=db,dst=/data,volume-driver=panal", image="alpine", command=("sleep", "600"))
        self.wait_task_on(1)
        self.assertEqual(self.shell(1, "cat /data/rows"), "41\n")

    def test_a_container_on_another_node_keeps_its_volume(self):
        worker = self.cluster.host(2)
        worker.load("alpine")
        self.docker("volume", "create", "--label", "team=shop", "db", node=2).check()
        self.assertFails(self.volume("adopt", "db"), "node node1 has no volume named db")
        self.volume("adopt", "--node", "node2", "db").check()
        self.assertEqual(self.inspect("db", "volume")["Labels"], {"team": "shop"})

        self.docker("run", "-d", "--name", "writer", "-v", "db:/data", "alpine", "sleep", "600", node=2).check()
        for flags in ((), ("--force",)):
            self.assertFails(self.docker("volume", "rm", *flags, "db"), "volume is in use - [a container on node2]")
        self.assertEqual(worker.inspect("writer")["State"]["Status"], "running")

        self.cluster.power_off(2)
        until(lambda: self.cluster.nodes()["node2"]["Status"] == "Down", "node2 is down", PATIENCE)
        self.assertFails(self.volume("snapshots", "db"), "volume db is on node2, which is down")
        self.assertFails(self.docker("volume", "rm", "db"), "node node2 is down", "--force")
        self.docker("volume", "rm", "--force", "db").check()


class RestoredSwarmTest(ReplicationCase):
    """The swarm's backup is taken while node2 is the primary."""
    long = True
    managers, workers = 1, 2

    def start_and_back_up(self, **options):
        for number in (2, 3):
            self.cluster.host(number).load("alpine")
        self.create_writer("--constraint", "node.role==worker", node=2, interval="1h", **options)
        until(lambda: self.status()["State"] == "healthy", "the volume is healthy", PATIENCE)
        self.backup = os.path.join(self.cluster.host(1).scratch, "swarm.backup")
        panal(self.cluster.host(1), "swarm", "backup", self.backup).check()

    def move(self, node):
        self.volume("move", "db", f"node{node}").check()
        self.wait_task_on(node)

    def restore_after_a_write(self, node):
        self.shell(node, "echo unsent > /data/late")
        self.docker("swarm", "leave", "--force").check()
        panal(self.cluster.host(1), "swarm", "restore", "--advertise-addr", self.cluster.address(1), self.backup).check()

    def wait_message(self, text):
        until(lambda: text in self.status()["Message"], f"the status says {text!r}", PATIENCE)

    def assert_keeps_the_write(self, node):
        def read():
            return self.cluster.containers("db") and self.cluster.exec("db", "cat", "/data/late", number=node).out
        self.wait_task_on(node)
        self.assertEqual(until(read, "the task has its data", PATIENCE), "unsent\n")
        until(lambda: self.status()["State"] == "healthy", "the volume is healthy", PATIENCE)
        self.assertEqual(self.status()["Diverged"], [])

    def test_a_stored_replica_is_the_primary(self):
        self.start_and_back_up()
        self.move(3)
        self.restore_after_a_write(3)
        self.wait_message("panal volume failover db")
        self.volume("failover", "db").check()
        self.assert_keeps_the_write(3)

    def test_the_volume_has_returned_to_the_stored_primary(self):
        self.start_and_back_up()
        self.move(3)
        self.move(2)
        self.restore_after_a_write(2)
        self.wait_message("panal volume failover db")
        self.volume("failover", "db").check()
        self.assert_keeps_the_write(2)

    def test_the_store_does_not_list_the_primary(self):
        self.start_and_back_up(replicas=0)
        self.move(3)
        self.restore_after_a_write(3)
        until(lambda: "panal volume failover db node3" in self.volume("status").err, "the status names node3", PATIENCE)
        self.volume("failover", "db", "node3").check()
        self.assert_keeps_the_write(3)

    def test_the_volume_is_newer_than_the_backup(self):
        self.backup = os.path.join(self.cluster.host(1).scratch, "swarm.backup")
        panal(self.cluster.host(1), "swarm", "backup", self.backup).check()
        self.create_writer("--constraint", "node.role==worker", node=2, replicas=0)
        self.restore_after_a_write(2)
        self.create("db", "--mount", "src=db,dst=/data,volume-driver=panal", image="alpine", command=("sleep", "600"))
        self.wait_message("panal volume adopt --node node2 db")
        until(lambda: self.volume("adopt", "--node", "node2", "db").code == 0, "the old task has released the copy", PATIENCE)
        self.assert_keeps_the_write(2)

    def test_the_nodes_have_joined_again(self):
        self.start_and_back_up()
        self.restore_after_a_write(2)
        for number in (2, 3):
            self.docker("swarm", "leave", "--force", node=number).check()
            self.docker("node", "rm", "--force", f"node{number}").check()
        for number in (2, 3):
            self.cluster.join(number, "worker")
        # The list also has the entry of the manager that took the backup.
        def node_states():
            return self.docker("node", "ls", "--format", "{{.Hostname}} {{.Status}}").lines
        until(lambda: {"node2 Ready", "node3 Ready"} <= set(node_states()), "the workers are ready", PATIENCE)
        self.wait_message("was removed from the swarm; no complete replica is reachable")
        self.docker("service", "rm", "db").check()
        until(lambda: self.docker("volume", "rm", "db").code == 0, "the volume is removed", PATIENCE)
        self.volume("adopt", "--node", "node2", "db").check()
        self.create("db", "--mount", "src=db,dst=/data", image="alpine", command=("sleep", "600"))
        self.assert_keeps_the_write(2)
