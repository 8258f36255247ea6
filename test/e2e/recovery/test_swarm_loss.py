"""Backups of a swarm, and its restore on other machines."""

import contextlib

from databases import Postgres, Writer, wait_replicated
from proxy_client import HTTP1, Client
from recovery.base import RecoveryCase


class SwarmLossTest(RecoveryCase):
    managers, workers = 1, 4
    images = ("postgres", "echo")

    def test_two_new_nodes_serve_what_three_have_lost(self):
        cluster = self.cluster
        self.form_swarm(2, 3)
        self.build_image("site", "version 1", base="echo")
        self.panal("secret", "create", "token", "-", stdin="a token").check()
        self.panal("service", "create", "-d", "--name", "site", "--secret", "token", "--label", "panal.ingress=site.test port=3000 tls=internal", "site").check()
        Postgres.create_service(cluster, "volume-driver=panal")
        writer = Writer(cluster, Postgres)
        self.addCleanup(writer.stop)
        writer.wait(lambda: len(writer.commits) > 5, "commits")
        Client.of_node(cluster, 1).wait("site.test", tls=HTTP1)
        certificate = Client.of_node(cluster, 1).certificate("site.test")
        acknowledged = {row for row, _, _ in writer.commits}
        target = self.storage.sftp()
        key = self.set_target(target)
        self.assertEqual(self.status()["State"]["Last"]["Gaps"], [])
        for node in (1, 2, 3):
            cluster.power_off(node)
        writer.stop()

        # PostgreSQL may run only on a worker, and there is none yet.
        first = self.panal("backup", "restore", *target.arguments, "--key-file", key, "--advertise-addr", cluster.address(4), node=4).check(1)
        self.assertRegex(first.out, "cluster volume postgres .*: waiting: no node can run service postgres")
        self.assertFails(self.panal("backup", "resume", node=4), "cluster volume postgres is not restored yet")
        cluster.join(5, "worker", through=4)
        self.panal("backup", "restore", node=4).check()

        def connect():
            with contextlib.suppress(OSError):
                return Postgres(cluster, 5)
        with contextlib.closing(self.wait(connect, "PostgreSQL accepts requests")) as database:
            self.assertEqual(acknowledged - database.rows(), set())
        self.assertNotIn("initdb", cluster.service_logs("postgres", node=4))
        Client.of_node(cluster, 4).wait("site.test", tls=HTTP1)
        self.assertEqual(Client.of_node(cluster, 4).certificate("site.test"), certificate)
        [(node, container)] = cluster.containers("site")
        files = [cluster.host(node).api("GET", f"/containers/{container}/archive?path=/built").expect().body]
        self.assertIn(b"version 1", files[0])
        self.assertEqual(self.panal("run", "--rm", "--pid", "container:" + container, "--privileged", "postgres:15", "cat", "/proc/1/root/run/secrets/token", node=node).check().out, "a token")
        self.assertEqual(set(cluster.nodes(4)), {"node4", "node5"})


class PartialBackupTest(RecoveryCase):
    long = True
    managers, workers = 1, 4

    def serve(self, name, volume, *flags):
        """Each start of a task appends the content of `note` to `starts`."""
        self.panal("service", "create", "-d", "--name", name, "--mount", volume + ",dst=/v", "--stop-grace-period", "0s", *flags,
                   "alpine", "sh", "-c", "(cat /v/note || echo empty) >> /v/starts; exec sleep 1000").check()

    def write_note(self, service, text, node=None):
        self.cluster.exec(service, "sh", "-c", f"echo {text} > /v/note; rm /v/starts", number=node).check()

    def read_starts(self, service, node):
        self.wait(lambda: node in dict(self.cluster.containers(service)), f"{service} runs on node{node}")
        return self.wait(lambda: self.cluster.exec(service, "cat", "/v/starts", number=node).line, f"{service} has started")

    def test_a_node_that_is_down_keeps_its_last_copies(self):
        cluster = self.cluster
        self.form_swarm(2, 3, flags=("--transport", "wireguard"))
        self.panal("node", "update", "--label-add", "disk=ssd", "node2").check()
        self.serve("wiki", "src=wiki", "--constraint", "node.labels.disk==ssd")
        self.serve("agent", "src=agent", "--mode", "global", "--constraint", "node.role==worker")
        self.serve("db", "src=db,volume-driver=panal,volume-opt=interval=1s", "--constraint", "node.role==worker")
        self.panal("service", "create", "-d", "--name", "once", "--mode", "replicated-job", "alpine", "true").check()
        for service, count in (("wiki", 1), ("agent", 2), ("db", 1)):
            cluster.wait_tasks(service, count)
        self.panal("volume", "move", "db", "node2").check()
        for service, node in (("wiki", 2), ("db", 2), ("agent", 2), ("agent", 3)):
            self.read_starts(service, node)
            self.write_note(service, f"{service}{node}", node)
        [job] = self.wait(lambda: [task["ID"] for task in cluster.tasks("once", running=False) if task["CurrentState"] == "Complete"], "the job completes")
        target = self.storage.directory()
        key = self.set_target(target, "--keep", "last:1")
        complete = self.status()["State"]["Last"]["ID"]
        cluster.exec("db", "sh", "-c", "echo later > /v/note").check()
        wait_replicated(cluster, "db", 3)
        cluster.power_off(2)
        self.wait(lambda: cluster.nodes()["node2"]["Status"] == "Down", "node2 is down")
        for _ in range(2):
            partial = self.panal("backup", "now").check(1).out
        for text in ("PARTIAL", "node node2 is down", "cluster volume db: its primary node2 is unavailable, so a replica was read"):
            self.assertIn(text, partial)
        self.assertEqual(self.problems()["backup-failed"]["Remedy"], "start-node")
        self.wait(lambda: self.panal("backup", "ls", "-q").lines == [complete, self.status()["State"]["Last"]["ID"]], "the first partial backup expires")
        self.assertFails(self.panal("backup", "restore", "--volume", "agent"), "choose one with --node")

        # The original keeps running during this test restore.
        self.panal("backup", "restore", target.url, "--key-file", key, "--advertise-addr", cluster.address(4), node=4).check(1)
        cluster.join(5, "worker", through=4)
        self.assertEqual(self.read_starts("db", 5), "later")
        self.assertIn(self.read_starts("agent", 5), ("agent2", "agent3"))
        [fix] = self.wait(lambda: self.problems(4).get("service-tasks", {}).get("Commands"), "the doctor names the constraint")
        self.panal(*fix.split()[1:], node=4).check()
        self.assertEqual(self.read_starts("wiki", 4 if "node4" in fix else 5), "wiki2")
        self.assertEqual([task["ID"] for task in cluster.tasks("once", running=False, node=4)], [job])
        self.assertIn("needs one more node", self.panal("backup", "status", node=4).out)
        self.assertEqual(len(self.panal("backup", "ls", "-q").lines), 2)
        self.panal("backup", "resume", "--force", node=4).check()
        self.back_up(node=4)
