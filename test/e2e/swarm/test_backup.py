"""`panal swarm backup`, and `panal swarm restore` on another machine."""

import os

from case import OwnClusterCase
from panal_cli import panal


class BackupTest(OwnClusterCase):
    managers, workers = 3, 0
    formed = False

    def test_restored_on_another_machine(self):
        first, second, _ = self.cluster.hosts
        first.api("POST", "/swarm/init", {"ListenAddr": "0.0.0.0:2377", "AdvertiseAddr": self.cluster.address(1)}).expect()
        second.load("hostname")
        first.docker("secret", "create", "key", "-", input="honey").check()
        self.create("web", "--secret", "key", "-p", "8080:8080")
        self.cluster.wait_tasks("web", 1)
        self.cluster.join(3, "worker")
        self.cluster.wait_nodes(2)
        file = os.path.join(first.scratch, "swarm.backup")
        panal(first, "swarm", "backup", file).check()
        self.assertEqual(os.stat(file).st_mode & 0o777, 0o600)
        self.assertFails(panal(first, "swarm", "restore", file), "already part of a swarm")
        self.cluster.power_off(1)
        with open(file, "rb") as saved:
            text = saved.read()
        self.assertFails(panal(second, "swarm", "restore", "-", input=text[:-9]), "the backup is damaged")
        panal(second, "swarm", "restore", "--advertise-addr", self.cluster.address(2), "-", input=text).check()
        self.assertNotEqual(second.docker("node", "inspect", "--format", "{{.Status.State}}", "node3").check().line, "ready")
        self.cluster.wait_tasks("web", 1, node=2, where=lambda row: row["Node"] == "node2")
        self.assertEqual(second.docker("exec", "web.1", "cat", "/run/secrets/key").check().out, "honey")

    def test_sealed_with_the_unlock_key(self):
        """The services run on machines with other addresses, which need the old key after a restart."""
        first, second, third = self.cluster.hosts
        first.docker("swarm", "init", "--autolock", "--advertise-addr", self.cluster.address(1)).check()
        key = first.docker("swarm", "unlock-key", "-q").check().line
        self.create("web", "--replicas", "4", "-p", "8080:3000")
        self.cluster.wait_tasks("web", 4)
        file = os.path.join(first.scratch, "swarm.backup")
        panal(first, "swarm", "backup", file).check()
        self.cluster.power_off(1)
        second.load("hostname")
        restore = ("swarm", "restore", "--advertise-addr", self.cluster.address(2), file)
        self.assertFails(panal(second, *restore, input=b""), "the backup is encrypted")
        self.assertFails(panal(second, *restore, input=b"SWMKEY-1-" + b"A" * 43), "this unlock key does not open the backup")
        panal(second, *restore, input=key.encode()).check()
        token = second.docker("swarm", "join-token", "-q", "worker").check().line
        third.docker("swarm", "join", "--token", token, self.cluster.address(2) + ":2377").check()
        second.restart()
        self.assertFails(second.docker("service", "ls"), "Swarm is encrypted and needs to be unlocked")
        second.docker("swarm", "unlock", input=key).check()
        self.cluster.wait_manager(2)
        second.docker("service", "update", "-d", "--force", "web").check()
        self.cluster.wait_tasks("web", 4, node=2)
        self.assertIn("Saludos", self.cluster.get_when_up(3, 8080))
