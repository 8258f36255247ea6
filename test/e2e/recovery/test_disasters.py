"""The guide's procedures for a swarm that has lost some or all of its machines."""

import os
import shutil

from recovery.base import RecoveryCase


class DisasterTest(RecoveryCase):
    long = True
    managers, workers = 1, 3

    def serve(self, name, mount, *flags):
        """The task copies `note` to /seen when it starts. The note then gets the service's name."""
        self.panal("service", "create", "-d", "--name", name, "--mount", mount + ",dst=/v", "--stop-grace-period", "0s", *flags,
                   "alpine", "sh", "-c", "(cat /v/note || echo empty) > /seen; exec sleep 1000").check()
        self.cluster.wait_tasks(name, 1)
        self.write(name, name)

    def write(self, service, text):
        self.cluster.exec(service, "sh", "-c", f"echo {text} > /v/note").check()

    def seen(self, service, node):
        self.wait(lambda: node in dict(self.cluster.containers(service)), f"{service} runs on node{node}")
        return self.wait(lambda: self.cluster.exec(service, "cat", "/seen", number=node).line, f"{service} has started")

    def restore_all(self, target, key, node, *flags):
        return self.panal("backup", "restore", target.url, "--key-file", key, "--advertise-addr", self.cluster.address(node), *flags, node=node)

    def check_backups_go_on(self, node):
        self.panal("backup", "resume", node=node).check()
        self.back_up(node)
        self.assertEqual([kind for kind in self.problems(node) if kind.startswith(("backup", "restore"))], [])

    def test_a_dead_worker(self):
        cluster = self.cluster
        self.form_swarm(2)
        self.panal("node", "update", "--label-add", "disk=ssd", "node2").check()
        self.panal("node", "update", "--availability", "pause", "node1").check()
        self.serve("wiki", "src=wiki", "--constraint", "node.labels.disk==ssd", "--constraint", "node.hostname==node2")
        self.serve("blog", "src=blog", "--label", "panal.volume-affinity=preferred")
        self.serve("db", "src=db")
        self.panal("node", "update", "--availability", "active", "node1").check()
        self.set_target(self.storage.directory(), "--keep", "last:1")
        cluster.power_off(2)
        self.panal("node", "rm", "--force", "node2").check()
        self.assertEqual(self.seen("blog", 1), "empty")
        cluster.wait_task_error("db", "waiting for node2, which has volume db but was removed")
        self.back_up()
        self.assertIn("is gone with its node", self.problems()["backup-data-vanished"]["Message"])

        cluster.join(3, "worker")
        cluster.wait_nodes(2)
        replace = ("backup", "restore", "--node", "node2", "--to-node", "node3")
        self.assertFails(self.panal(*replace), "panal service scale blog=0")
        self.panal("service", "scale", "blog=0").check()
        self.assertIn("node.hostname==node3", self.panal(*replace).check().err)
        self.panal("service", "scale", "-d", "blog=1").check()
        self.assertEqual([self.seen(service, 3) for service in ("wiki", "blog", "db")], ["wiki", "blog", "db"])
        self.check_backups_go_on(1)

        # A volume follows its service away from a drained node.
        self.panal("node", "update", "--availability", "drain", "node3").check()
        self.assertEqual(self.seen("blog", 1), "empty")
        self.write("blog", "meanwhile")
        self.panal("service", "scale", "blog=0").check()
        self.wait(lambda: not cluster.containers("blog"), "the task has ended")
        self.assertIn("blog on node1", self.panal("backup", "restore", "--volume", "blog").check().out)
        self.panal("service", "scale", "-d", "blog=1").check()
        self.assertEqual(self.seen("blog", 1), "blog")
        self.assertNotIn("before-restore", self.panal("volume", "prune", "-af").check().out)

    def test_a_dead_worker_with_a_replica_and_a_global_task(self):
        cluster = self.cluster
        self.form_swarm(2)
        self.serve("queue", "src=queue")
        self.serve("agent", "src=agent", "--mode", "global", "--constraint", "node.role==worker")
        self.panal("service", "scale", "-d", "queue=2").check()
        cluster.wait_tasks("queue", 2)
        for node in (1, 2):
            cluster.exec("queue", "sh", "-c", f"echo node{node} > /v/note", number=node).check()
        self.set_target(self.storage.directory(), "--keep", "all")
        cluster.power_off(2)
        self.panal("node", "rm", "--force", "node2").check()
        self.wait(lambda: len(cluster.containers("queue")) == 2, "both replicas run on node1")
        replace = ("backup", "restore", "--node", "node2", "--to-node")
        self.assertFails(self.panal("backup", "restore", "--volume", "queue", "--node", "node2"), "has the data of queue")

        cluster.join(3, "worker")
        self.assertEqual(self.seen("agent", 3), "empty")
        self.assertFails(self.panal(*replace, "node3"), "--availability drain node3")
        self.panal("node", "update", "--availability", "drain", "node3").check()
        self.wait(lambda: not cluster.containers("agent"), "the task has ended")
        self.assertIn("repeat this command", self.panal(*replace, "node3").check().err)
        self.panal("node", "update", "--availability", "active", "node3").check()
        self.panal(*replace, "node3").check()
        self.assertEqual([self.seen(service, 3) for service in ("agent", "queue")], ["agent", "node2"])

    def test_the_only_manager(self):
        self.form_swarm(2)
        self.panal("node", "update", "--availability", "pause", "node1").check()
        self.serve("wiki", "src=wiki")
        self.serve("db", "src=db,volume-driver=panal,volume-opt=replicas=0")
        self.serve("cache", "src=cache", "-l", "panal.backup=skip")
        self.serve("index", "src=index,volume-driver=panal,volume-opt=replicas=0", "-l", "panal.backup=skip")
        self.cluster.host(2).load("alpine")
        self.panal("run", "-d", "-v", "/srv/notes:/data", "alpine", "sh", "-c", "echo kept > /data/note; exec sleep 1000", node=2).check()
        services, target = ("wiki", "db", "cache", "index"), self.storage.directory()
        key = self.set_target(target, "--keep", "all")
        for service in services:
            self.write(service, "newer")
        self.cluster.power_off(1)

        output = self.restore_all(target, key, 3, "--surviving", "node2").check(1).out
        self.assertRegex(output, "volume wiki .*node2 has not joined again yet")
        self.assertRegex(output, "/srv/notes .*skipped: node2 has not joined again yet")
        self.panal("swarm", "leave", node=2).check()
        self.cluster.join(2, "worker", through=3)
        self.assertEqual([self.seen(service, 2) for service in services], ["newer"] * 4)
        self.panal("backup", "restore", node=3).check()
        self.check_backups_go_on(3)

    def test_an_earlier_backup_displaces_no_newer_one(self):
        target = self.storage.directory()
        key = self.set_target(target, "--keep", "last:2")
        first, second = self.status()["State"]["Last"]["ID"], self.back_up()
        self.cluster.power_off(1)
        self.assertIn("none expires", self.restore_all(target, key, 2, "--at", first).check().out)
        self.assertEqual(self.status(2)["Keep"], "all")
        self.assertIn(second, self.panal("backup", "ls", node=2).check().out)

    def test_a_worker_that_returns_after_the_restore_is_reported(self):
        self.form_swarm(2)
        self.panal("node", "update", "--availability", "pause", "node1").check()
        self.serve("wiki", "src=wiki")
        target = self.storage.directory()
        key = self.set_target(target, "--keep", "all")
        self.write("wiki", "newer")
        self.cluster.power_off(1)

        self.restore_all(target, key, 3).check()
        self.assertEqual(self.seen("wiki", 3), "wiki")
        self.panal("swarm", "leave", node=2).check()
        self.cluster.join(2, "worker", through=3)
        for command in self.wait(lambda: self.problems(3).get("restore-newer-data"), "doctor names both copies")["Commands"]:
            self.panal(*command.split()[1:], node=3).check()
        self.assertEqual(self.seen("wiki", 2), "newer")

    def test_all_machines(self):
        self.form_swarm(2)
        app, media = self.storage.directory("srv/app").directory, self.storage.directory("srv/media").directory
        os.mkdir(app + "/data")
        config = self.storage.write("srv/config", "settings")
        for service, node in (("blog", 1), ("shop", 2)):
            self.panal("node", "update", "--label-add", "app=" + service, f"node{node}").check()
            self.serve(service, "src=data", "--constraint", "node.labels.app==" + service)
        self.panal("volume", "create", "-o", "type=none", "-o", "o=bind", "-o", "device=" + media, "media", node=2).check()
        self.serve("media", "src=media", "--constraint", "node.hostname==node2")
        self.serve("app", f"type=bind,src={app}/data", "--mount", f"type=bind,src={app},dst=/app", "--mount", f"type=bind,src={config},dst=/config", "--constraint", "node.role==manager")
        target = self.storage.directory()
        key = self.set_target(target, "--bind-mounts", "all", "--keep", "all")
        self.assertEqual([self.status()["State"]["Last"][name] for name in ("Gaps", "Uncovered")], [[], []])
        for node in (1, 2):
            self.cluster.power_off(node)
        shutil.rmtree(os.path.dirname(app))

        self.restore_all(target, key, 3).check(1)
        self.assertEqual(self.problems(3)["restore-node"]["Commands"], [])
        self.cluster.join(4, "worker", through=3)
        [command] = self.wait(lambda: self.problems(3)["restore-node"]["Commands"], "doctor names a successor")
        self.panal(*command.split()[1:], node=3).check()
        for service, node in (("blog", 3), ("app", 3), ("shop", 4), ("media", 4)):
            self.assertEqual(self.seen(service, node), service)
        self.assertEqual((self.cluster.exec("app", "cat", "/config").line, os.listdir(media)), ("settings", ["note"]))
        self.panal("backup", "restore", node=3).check()
        self.check_backups_go_on(3)
