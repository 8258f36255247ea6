"""A swarm's blockers, its automatic rollback, and a way back on which each task follows its data."""

import json
import shlex

from migration import generator
from migration.hosts import MIGRATE, DockerSwarm, MigrationCase
from talk import until

IDLE = shlex.split(generator.IDLE)
JOURNAL = "/var/lib/panal-migration/journal.json"
AS_RELEASE_15 = r"""sed -i.saved -E 's/,"(ManagerCount":[0-9]+|Sources":\[[^]]*\])//g' """ + JOURNAL


class SwarmMigrationTest(MigrationCase):
    deadline = 600
    long = True

    def setUp(self):
        self.swarm = self.enterContext(DockerSwarm(2))
        self.manager, self.worker = self.swarm.hosts
        self.swarm.share_ssh_key()
        for host in self.swarm.hosts:
            host.load("alpine")
        self.swarm.form(managers=1)

    def create(self, name, *options, image="alpine", command=IDLE):
        self.manager.docker("service", "create", "-d", "--no-resolve-image", "--name", name, *options, image, *command).check()
        generator.wait_for_services(self.manager)

    def in_task(self, host, service, script):
        task = until(lambda: host.docker("ps", "-q", "-f", f"name={service}.").lines, f"{service} runs on {host.name}")[0]
        return host.exec(task, "sh", "-c", script).check().out

    def check_back_lists_the_features_that_docker_lacks(self, back):
        # The command only checks that the program exists.
        for host in self.swarm.hosts:
            host.sh("ln -s /bin/true /usr/sbin/keepalived").check()
        self.manager.sh("panal swarm floating-address 10.77.0.240; panal ingress trust 10.77.0.0/24 && panal user create ana --role read").check()
        result = self.manager.sh(back, timeout=120)
        self.assertFails(result, "Nothing was changed", "--force")
        for text in ("the floating address 10.77.0.240 was set", "the HTTP ingress was configured", "users were created"):
            self.assertIn(text, result.out)
        self.manager.sh("panal swarm floating-address off").check()

    def test_blockers_of_all_nodes_are_listed_together(self):
        self.manager.docker("secret", "create", "--template-driver", "golang", "templated", "-", input="slot {{.Task.Slot}}").check()
        self.create("app", "--secret", "templated", "--constraint", "node.role==worker")
        self.create("shipper", "--replicas", "0", "--log-driver", "awslogs")
        self.worker.docker("run", "-d", "--rm", "--name", "fleeting", "alpine", *IDLE).check()
        self.assertFails(self.worker.migrate(), "run the command on a manager")
        self.assertIn("node2=HOST", self.manager.migrate("--dry-run --ssh stranger").out)
        self.assertIn("is another machine", self.manager.migrate("--dry-run --node node2=10.77.0.1").out)
        result = self.manager.migrate("--dry-run")
        self.assertFails(result, "3 blockers")
        for text in ("--secret templated=FILE", "service shipper:", "container fleeting:"):
            self.assertIn(text, result.out)
        until(lambda: not self.worker.sh("ls -A /usr/lib | grep panal").out, "the upload is removed")

        # An ordinary user migrates with their own SSH key.
        self.worker.docker("stop", "fleeting").check()
        for host in self.swarm.hosts:
            host.sh("echo 'me ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/me && rm /root/.ssh/authorized_keys").check()
        self.manager.sh("printf 'slot {{.Task.Slot}}' > /home/me/template && cp -a /root/panal-*/ /home/me").check()
        as_user = "su me -c " + shlex.quote("cd && " + MIGRATE.replace("/root/", "/home/me/") + " {}")
        self.manager.sh(as_user.format("--skip shipper --secret templated=template"), timeout=300).check()
        self.assertEqual(self.in_task(self.worker, "app", "cat /run/secrets/templated"), "slot 1")
        self.assertFails(self.worker.sh("panal migrate back"), "run this command on node1")
        self.check_back_lists_the_features_that_docker_lacks(as_user.format("back"))
        self.manager.sh(as_user.format("finish --force"), timeout=120).check()
        self.assertEqual([host.journal_phase() for host in self.swarm.hosts], [None, None])
        self.assertEqual(self.manager.problems(), set())

    def test_a_failing_service_rolls_all_nodes_back(self):
        self.manager.docker("swarm", "update", "--autolock").check()
        self.create("db", "--mount", "src=data,dst=/data", "--constraint", "node.role==worker")
        self.manager.docker("service", "update", "-d", "--constraint-rm", "node.role==worker", "db").check()
        self.in_task(self.worker, "db", "echo row > /data/file")
        self.create("picky", command=("sh", "-c", "test ! -L /dev/core || exit 3; trap exit TERM; sleep 600 & wait"))
        self.assertFails(self.manager.migrate("--timeout 5s", timeout=300), "service picky runs 0 of 1 tasks", "Docker serves as before")
        self.assertEqual([host.engine_name() for host in self.swarm.hosts], ["Docker", "Docker"])
        generator.wait_for_services(self.manager)
        self.assertEqual(self.in_task(self.worker, "db", "cat /data/file"), "row\n")
        self.assertEqual(self.manager.docker("service", "ls", "--format", "{{.Name}}").lines, ["db", "picky"])

    def test_a_task_returns_to_docker_on_the_node_with_its_current_data(self):
        self.manager.load("registry")
        for host in self.swarm.hosts:
            host.configure_docker({"insecure-registries": ["10.77.0.1:5000"]})
        self.manager.docker("run", "-d", "--name", "registry", "-p", "5000:5000", "registry:2").check()
        self.manager.docker("tag", "alpine", "10.77.0.1:5000/app:1").check()
        until(lambda: self.manager.docker("push", "10.77.0.1:5000/app:1").code == 0, "the registry accepts the image")
        self.worker.docker("pull", "10.77.0.1:5000/app:1").check()
        pinned = self.worker.inspect("10.77.0.1:5000/app:1", "image")["RepoDigests"][0].replace("@", ":1@")
        self.manager.docker("rm", "-f", "-v", "registry").check()
        self.create("db", "--mount", "src=data,dst=/data", "--constraint", "node.role==manager", "-p", "8080:80", "-l", "panal.volume-affinity=preferred",
                    image=pinned)
        self.manager.docker("service", "update", "-d", "--no-resolve-image", "--constraint-rm", "node.role==manager", "db").check()
        self.in_task(self.manager, "db", "echo old > /data/file")

        self.assertRegex(self.manager.migrate(timeout=300).check().out, r"with the current data until \d{4}-")
        self.assertEqual(self.in_task(self.manager, "db", "cat /data/file"), "old\n")
        self.manager.docker("system", "prune", "-af").check()
        self.manager.docker("node", "update", "--availability", "drain", "node1").check()
        self.in_task(self.worker, "db", "echo new > /data/file")
        generator.wait_for_services(self.manager)
        self.assertIn("node node1 was changed", self.manager.migrate("back").out)
        self.manager.migrate("back --force", timeout=300).check()
        self.assertEqual(self.in_task(self.worker, "db", "cat /data/file"), "new\n")
        self.assertEqual(self.manager.sh("cat /var/lib/docker/volumes/data/_data/file").out, "old\n")

    def test_the_way_back_with_a_rotated_key_and_without_a_node(self):
        self.manager.docker("swarm", "update", "--autolock").check()
        self.manager.sh("docker swarm unlock-key -q > /root/old-key").check()
        self.create("db", "--mount", "src=data,dst=/data", "--constraint", "node.role==manager")
        self.manager.migrate(timeout=300).check()
        self.in_task(self.manager, "db", "echo row > /data/file")
        self.manager.sh("docker swarm unlock-key --rotate -q > /root/new-key && docker swarm join-token --rotate worker").check()
        self.assertFails(self.manager.migrate("back --force"), "Nothing was changed", "unlock key from before the migration")
        self.assertFails(self.manager.migrate("back --force --unlock-key-file /root/new-key"), "has another key")
        self.assertIn("a join token was changed", self.manager.migrate("back --unlock-key-file /root/old-key").out)

        self.worker.sh("rm /root/.ssh/authorized_keys").check()
        self.assertIn("Continuing without node2", self.manager.migrate("back --force --unlock-key-file /root/old-key", timeout=300).check().out)
        self.assertEqual(self.in_task(self.manager, "db", "cat /data/file"), "row\n")
        self.worker.migrate("back --force", timeout=300).check()
        until(lambda: {node["Status"]["State"] for node in self.manager.api("GET", "/nodes").json} == {"ready"}, "both nodes are ready")

    def redeploy(self, name, *options):
        self.manager.docker("service", "rm", name).check()
        self.create(name, "--mount", f"src={name},dst=/data", *options)

    def test_redeployed_services_and_a_way_back_that_fails(self):
        for name in ("db", "pinned"):
            self.create(name, "--mount", f"src={name},dst=/data", "--constraint", "node.role==worker")
        self.manager.docker("service", "update", "-d", "--constraint-rm", "node.role==worker", "db").check()
        self.manager.migrate(timeout=300).check()
        for name in ("db", "pinned"):
            self.redeploy(name, "--constraint", "node.role==manager")
        self.in_task(self.manager, "db", "echo new > /data/file")
        self.assertFails(self.manager.migrate("back --force"), "Nothing was changed", "service pinned has moved to node1")
        self.redeploy("pinned", "--constraint", "node.role==worker")

        self.worker.sh("mkdir -p /etc/docker && echo broken > /etc/docker/daemon.json").check()
        self.assertFails(self.manager.migrate("back --force", timeout=300), "node2: Docker does not start", "Panal serves again")
        self.assertEqual([(host.engine_name(), host.journal_phase()) for host in self.swarm.hosts], [("Panal", "migrated")] * 2)
        self.assertEqual(self.in_task(self.manager, "db", "cat /data/file"), "new\n")
        self.worker.sh("rm /etc/docker/daemon.json").check()
        self.manager.migrate("back --force", timeout=300).check()
        self.assertEqual(self.in_task(self.manager, "db", "cat /data/file"), "new\n")

    def check_a_node_that_docker_has_drained(self):
        self.manager.docker("node", "update", "--availability", "active", "node2").check()
        self.redeploy("db", "--constraint", "node.role==worker")
        self.in_task(self.worker, "db", "true")
        self.assertFails(self.manager.migrate("back --force"), "Nothing was changed", "service db has moved to node2, which accepts no tasks")
        self.manager.docker("service", "rm", "db").check()
        self.assertFails(self.manager.migrate("back --force"), "Nothing was changed", "service db has no task, and would not get the volume db of node2")
        self.manager.sh(AS_RELEASE_15).check()
        self.assertFails(self.manager.migrate("back --force"), "Nothing was changed", "service db has no task, and may have data on node2")
        self.manager.sh(f"mv {JOURNAL}.saved {JOURNAL}").check()

    def test_a_join_token_cannot_claim_the_id_of_a_member(self):
        self.manager.docker("node", "update", "--availability", "drain", "node2").check()
        self.create("db", "--mount", "src=db,dst=/data")
        self.manager.migrate(timeout=300).check()
        self.check_a_node_that_docker_has_drained()
        identity = self.worker.api("GET", "/info").json["Swarm"]["NodeID"]
        token = self.manager.docker("swarm", "join-token", "-q", "worker").check().line
        self.worker.docker("swarm", "leave").check()
        request = {"ListenAddr": "0.0.0.0:2377", "RemoteAddrs": ["10.77.0.1:2377"], "JoinToken": token}
        for claimed in (identity, "a" * 25):
            response = self.worker.api("POST", "/swarm/join", {**request, "PanalNodeID": claimed})
            self.assertIn("does not await", json.dumps(response.json))

        # Docker does not know the node that joins now.
        self.worker.sh("hostname newcomer && systemctl restart panal").check()
        self.worker.api("POST", "/swarm/join", request).expect()
        until(lambda: "newcomer" in self.manager.docker("node", "ls").out, "the node has joined")
        self.worker.migrate("finish --force").check()
        self.assertFails(self.manager.migrate("back --force"), "Nothing was changed", "node newcomer has joined under Panal", "node2: it has deleted Docker's data")

        self.manager.sh("""sed -i 's/"ManagerCount":1/"ManagerCount":2/' /var/lib/panal-migration/journal.json && docker swarm update --autolock""").check()

        def restarts_locked():
            return "locked" in self.manager.sh("systemctl reset-failed && systemctl restart panal && docker info -f '{{.Swarm.LocalNodeState}}'").out
        until(restarts_locked, "the manager is locked")
        self.assertFails(self.manager.migrate("back --force"), "Nothing was changed", "panal swarm unlock", "majority of its 2 managers")
        # Without that number in the journal, Docker's own list counts.
        self.manager.sh(AS_RELEASE_15 + """ && sed -i 's/^./[{"node_id":"b"},{"node_id":"c"},/' /var/lib/docker/swarm/state.json""").check()
        self.assertFails(self.manager.migrate("back --force"), "Nothing was changed", "majority of its 3 managers")
