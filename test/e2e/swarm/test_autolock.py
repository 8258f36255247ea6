"""What a manager keeps on its disk tells nothing without its keys, and with autolock not even with them: `swarm init --autolock`,
`swarm unlock`, `swarm unlock-key`."""

import base64
import json
import os
import subprocess

from case import _ClusterCase
from cluster import PATIENCE
from lab import until
from panal_cli import panal

LOCKED = 'Swarm is encrypted and needs to be unlocked before it can be used. Please use "docker swarm unlock" to unlock it.'


class AutolockTest(_ClusterCase):
    """Three machines that are in no swarm when a test begins."""
    managers, workers = 3, 0
    images = ("alpine",)

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.make_cluster()
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()

    def setUp(self):
        self.docker = self.cluster.docker
        self.addCleanup(self.leave_all)

    def leave_all(self):
        for number in self.cluster.numbers:
            self.docker("swarm", "leave", "--force", node=number)

    def state(self, node=1):
        return self.docker("info", "--format", "{{.Swarm.LocalNodeState}}", node=node).check().line

    def unlock(self, key, node=1):
        return self.docker("swarm", "unlock", input=key, node=node)

    def key(self, node=1):
        return self.docker("swarm", "unlock-key", "-q", node=node).check().line

    def restart(self, node=1):
        self.cluster.host(node).restart()
        return self.state(node)

    def data(self, node=1, *folders):
        return os.path.join(self.cluster.host(node).data_root, *folders)

    def test_a_manager_alone(self):
        out = self.docker("swarm", "init", "--autolock").check().out
        key = self.key()
        self.assertRegex(key, r"^SWMKEY-1-[A-Za-z0-9+/]{43}$")
        self.assertIn(f"To unlock a swarm manager after it restarts, run the `docker swarm unlock`\ncommand and provide the following key:\n\n    {key}\n", out)
        self.assertIn("  Autolock Managers: true\n", self.docker("info").check().out)
        self.docker("network", "create", "-d", "overlay", "over").check()
        self.create("web", "--network", "over", image="alpine", command=("top",))
        [before] = self.cluster.wait_tasks("web", 1)
        [(_, container)] = self.cluster.containers("web")
        process = self.cluster.host(1).inspect(container)["State"]["Pid"]

        self.assertEqual(self.restart(), "locked")
        self.assertEqual(self.cluster.host(1).inspect(container)["State"]["Pid"], process)
        until(lambda: self.cluster.host(1).exec(container, "nslookup", "web").code == 0, "what runs finds the names of services")
        self.assertEqual(self.docker("run", "--rm", "alpine", "echo", "runs").check().line, "runs")
        for command in ("node ls", "service ls", "service create alpine", "swarm update --task-history-limit 3", "swarm unlock-key", "swarm join-token worker",
                        "network create -d overlay over", "swarm init --force-new-cluster"):
            with self.subTest(command):
                self.assertFails(self.docker(*command.split()), LOCKED)
        self.assertFails(self.docker("swarm", "init"), "This node is already part of a swarm")
        self.assertFails(self.docker("swarm", "leave"), "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message.")

        other = key[:-3] + ("AAA" if key[-3:] != "AAA" else "BBB")
        for wrong, answer in (("wrong-secret-key", "invalid key string"), ("", "invalid key string"), (other, "swarm could not be unlocked: invalid key provided"),
                              (key.lower(), "invalid key provided")):
            with self.subTest(wrong):
                self.assertFails(self.unlock(wrong), answer)
                self.assertEqual(self.state(), "locked")
        self.unlock(b"\xef\xbb\xbf  " + key.encode() + b" \r\n").check()
        self.assertEqual(self.state(), "active")
        self.cluster.wait_manager(1)
        self.assertFails(self.unlock(key), "swarm is not locked")
        [after] = self.cluster.wait_tasks("web", 1)
        self.assertEqual((after["ID"], self.cluster.host(1).inspect(container)["State"]["Pid"]), (before["ID"], process))

        rotated = self.docker("swarm", "unlock-key", "-q", "--rotate").check().line
        self.assertNotEqual(rotated, key)
        self.cluster.host(1).kill9()
        self.cluster.host(1).start()
        self.assertEqual(self.state(), "locked")
        self.assertFails(self.unlock(key), "invalid key provided")
        self.unlock(rotated).check()
        self.cluster.wait_manager(1)
        self.docker("swarm", "update", "--autolock=false").check()
        self.assertFails(self.docker("swarm", "unlock-key"), "no unlock key is set")
        self.assertFails(self.docker("swarm", "unlock-key", "--rotate"), "cannot rotate because autolock is not turned on")
        self.assertEqual(self.restart(), "active")
        self.cluster.wait_manager(1)

    def test_a_backup_is_sealed_with_the_unlock_key(self):
        self.docker("swarm", "init", "--autolock").check()
        host = self.cluster.host(1)
        file = os.path.join(host.scratch, "sealed.backup")
        panal(host, "swarm", "backup", file).check()
        with open(file, "rb") as saved:
            self.assertTrue(saved.read().startswith(b"panal swarm backup, sealed\n"))
        with open(file, "rb") as saved:
            self.assertFails(panal(host, "swarm", "restore", "-", input=saved.read()), "pass it as a file")
        self.assertFails(panal(host, "swarm", "restore", file, input=b"SWMKEY-1-bees"), "this unlock key does not open the backup")
        self.assertFails(panal(host, "swarm", "restore", file, input=self.key().encode()), "already part of a swarm")

    def test_a_locked_manager_leaves(self):
        self.assertFails(self.unlock("key"), "This node is not part of a swarm")
        self.docker("swarm", "init").check()
        self.assertIn("Remember to store this key in a password manager", self.docker("swarm", "update", "--autolock").check().out)
        self.assertEqual(self.restart(), "locked")
        self.docker("swarm", "leave", "--force").check()
        self.assertEqual(self.state(), "inactive")
        self.docker("swarm", "init").check()
        self.assertEqual(self.restart(), "active")

    def wait_for_lock(self, node, locks=True):
        """Until the node would ask for a key if it started again."""
        def looks_locked():
            with open(self.data(node, "swarm/keys.json"), encoding="ascii") as file:
                return "Sealed" in json.load(file)
        until(lambda: looks_locked() == locks, f"node{node} has heard of the swarm's decision", PATIENCE)

    def test_managers_that_come_and_go(self):
        """The key of the time when a manager went lets it in again; then it follows. Workers ask for none."""
        self.docker("swarm", "init", "--autolock", "--advertise-addr", "10.77.0.1").check()
        self.cluster.join(2, "manager")
        self.cluster.join(3, "worker")
        first = self.key()
        self.assertEqual(self.key(node=2), first)
        self.assertEqual(self.restart(3), "active")
        self.docker("node", "promote", "node3").check()
        self.wait_for_lock(3)
        until(lambda: self.docker("node", "inspect", "-f", "{{.ManagerStatus.Reachability}}", "node3").line == "reachable", "node3 manages", PATIENCE)
        self.cluster.wait_manager(3)
        self.assertEqual(self.restart(3), "locked")
        second = self.docker("swarm", "unlock-key", "-q", "--rotate").check().line
        self.assertFails(self.unlock(second, node=3), "invalid key provided")
        self.unlock(first, node=3).check()
        self.cluster.wait_manager(3)
        self.assertEqual(self.key(node=3), second)
        self.assertEqual(self.restart(3), "locked")
        self.assertFails(self.unlock(first, node=3), "invalid key provided")
        self.unlock(second, node=3).check()
        self.cluster.wait_manager(3)
        self.docker("node", "demote", "node3").check()
        self.wait_for_lock(3, locks=False)
        self.assertEqual(self.restart(3), "active")

    def test_the_disk_tells_nothing(self):
        """Neither a manager's nor a worker's, whatever was written while they ran."""
        self.docker("swarm", "init", "--advertise-addr", "10.77.0.1").check()
        self.cluster.join(2, "worker")
        self.docker("secret", "create", "sec", "-", input="s3cret-of-a-user").check()
        self.docker("config", "create", "conf", "-", input="c0nfig-of-a-user").check()
        token = self.cluster.token("worker").split("-")[-1]
        texts = ["s3cret-of-a-user", "c0nfig-of-a-user", *(base64.b64encode(text).decode()[:20] for text in (b"s3cret-of-a-user", b"c0nfig-of-a-user")), token, "BEGIN PRIVATE KEY"]
        for number in (1, 2):
            self.cluster.host(number).stop()
            for text in texts:
                found = subprocess.run(["grep", "-rlaF", "-e", text, self.data(number)], stdout=subprocess.PIPE, text=True)
                self.assertEqual((found.returncode, found.stdout), (1, ""), f"node{number} tells {text!r}")
            self.cluster.host(number).start()
        self.cluster.wait_nodes(2)
        self.assertEqual(sorted(self.docker("secret", "ls", "--format", "{{.Name}}").check().lines), ["sec"])
