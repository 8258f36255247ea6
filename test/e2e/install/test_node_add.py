"""`panal node add`, over real SSH connections."""

import os
import shutil
import subprocess
import unittest

import lab
from case import _Case
from talk import Terminal, until

from install import systems


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no such command")
class _NodeAddCase(_Case):
    """node1 is the user's machine. All machines accept its key, for root and for the user "me", who needs a password for sudo."""
    deadline = 300
    machines = 3

    def setUp(self):
        self.systems = systems.Systems(*["debian-13"] * self.machines)
        self.addCleanup(self.systems.close)
        self.laptop = self.systems.__enter__().host(1)
        self.systems.share_ssh_key()

    def add(self, arguments, program="panal"):
        return self.laptop.sh(f"{program} node add {arguments}", timeout=200)

    def nodes(self, program="panal"):
        return self.laptop.sh(program + " node ls --format '{{.Hostname}} {{.Status}} {{.ManagerStatus}}'").check().out.split()

    def is_installed(self, number):
        return os.path.exists(self.systems.host(number).path("/usr/lib/panal"))


class NodeAddTest(_NodeAddCase):
    def test_two_commands_give_a_swarm(self):
        self.laptop.install().check()
        self.systems.host(3).sh("hostname node2").check()
        result = self.add("10.77.0.2 me@10.77.0.2 10.77.0.3 root@10.77.0.2 10.77.0.100")
        self.assertFails(result, "nothing was changed", "me@10.77.0.2: sudo needs a password", "10.77.0.3: another node has the name node2",
                         "root@10.77.0.2: this machine is named twice", "10.77.0.100: ssh failed")
        self.assertEqual([self.is_installed(2), self.is_installed(3)], [False, False])
        self.systems.host(3).sh("hostname node3").check()

        # An ordinary user who is not in the docker group yet.
        self.laptop.sh("echo 'me ALL=NOPASSWD: ALL' > /etc/sudoers.d/me").check()
        terminal = Terminal(self.laptop.command("exec setpriv --reuid me --regid me --init-groups --reset-env panal node add root@10.77.0.2 me@10.77.0.3"), os.environ, 24, 200)
        self.addCleanup(terminal.stop)
        terminal.read_until("password for me@10.77.0.3")
        terminal.send("wrong\n")
        terminal.read_until("password for me@10.77.0.3")
        terminal.send("pass word\n")
        self.assertNotIn("pass word", terminal.read_until("node3 is ready, as a worker", timeout=200))
        self.assertEqual(self.nodes(), ["node1", "Ready", "Leader", "node2", "Ready", "node3", "Ready"])

        self.laptop.load("hostname")
        self.laptop.sh("panal service create -q --name web --mode global -p 8080:3000 hostname").check()
        self.systems.get_when_up(3, 8080)
        self.assertIn("max-size:10m", self.systems.host(3).sh("panal inspect -f '{{.HostConfig.LogConfig}}' $(panal ps -q)").check().out)
        # Under the name doas, sudo accepts the same arguments.
        self.systems.host(3).sh("mv /usr/bin/sudo /usr/bin/doas").check()
        self.assertFails(self.add("me@10.77.0.3"), "nothing was changed", "permit nopass")
        self.systems.host(3).sh("echo 'me ALL=NOPASSWD: ALL' > /etc/sudoers.d/me").check()
        result = self.add("--role manager 10.77.0.2 me@10.77.0.3").check()
        self.assertNotIn("installing", result.out)
        self.assertEqual(self.nodes().count("Reachable"), 2)

        # Neither mistake may restart a manager.
        self.assertFails(self.add("--name other 10.77.0.2"), "nothing was changed", "--name does not rename")
        self.laptop.sh("panal swarm update --autolock").check()
        until(lambda: self.systems.host(3).sh("systemctl reset-failed; systemctl restart panal; panal info -f '{{.Swarm.LocalNodeState}}'").line == "locked", "node3 is locked")
        self.assertFails(self.add("10.77.0.3"), "panal swarm unlock")


class NodeAddFaultTest(_NodeAddCase):
    long = True

    def test_a_client_without_a_daemon_resumes_after_each_step(self):
        self.laptop.sh(systems.UNPACK).check()
        program = "/root/panal-*/panal"
        for step in ("10.77.0.2: installing", "Creating a swarm", "10.77.0.3: installing", "10.77.0.3: joining"):
            command = self.laptop.command(f"exec {program} node add 10.77.0.2 10.77.0.3")
            with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, start_new_session=True) as client:
                self.assertTrue(any(step in line for line in client.stdout), step)
                os.killpg(client.pid, 9)
        self.assertIn("uses the context node2", self.add("10.77.0.2 10.77.0.3", program).check().out)
        self.assertEqual(self.nodes(program), ["node2", "Ready", "Leader", "node3", "Ready"])
        self.assertFalse(self.is_installed(1))

    def test_a_private_swarm_opens_only_after_the_checks(self) -> None:
        self.laptop.install().check()
        self.laptop.sh("panal swarm init --advertise-addr 127.0.23.77").check()
        self.assertFails(self.add("10.77.0.100"), "nothing was changed")
        self.assertEqual(self.laptop.sh("panal info -f '{{.Swarm.NodeAddr}}'").line, "127.0.23.77")
        self.add("10.77.0.2").check()
        self.assertEqual(self.nodes(), ["node1", "Ready", "Leader", "node2", "Ready"])

    def test_it_warns_of_a_program_that_the_swarm_needs(self):
        self.laptop.install().check()
        self.assertNotIn("WARNING", self.add("10.77.0.2").check().err)
        shutil.copy(shutil.which("restic"), self.laptop.path("/usr/bin"))
        self.laptop.sh("mkdir /nas && panal backup target /nas", timeout=120).check()
        warnings = self.add("--role manager 10.77.0.2").check().err
        self.assertIn("10.77.0.2 needs restic", warnings)
        self.assertNotIn("needs git", warnings)
        shutil.copy(shutil.which("restic"), self.systems.host(2).path("/usr/bin"))
        self.assertNotIn("WARNING", self.add("10.77.0.2").check().err)

    def test_hosts_that_cannot_join(self):
        self.laptop.install().check()
        self.laptop.sh("panal swarm init").check()
        other = self.systems.host(2)
        other.install().check()
        other.sh("panal swarm init").check()
        self.assertFails(self.add("10.77.0.2"), "it is in another swarm")
        other.sh("systemctl stop 'panal*' && mkdir -p '/srv/my data' && mv /var/lib/panal/swarm '/srv/my data'").check()
        for name, text in (("data-root", "/srv/my data"), ("last-data-root", "/srv/my data"), ("daemon.json", '{"data-root": "/srv/my data"}')):
            other.sh(f"mkdir -p /etc/panal && cd /etc/panal && rm -f data-root last-data-root && echo '{text}' > {name}").check()
            self.assertFails(self.add("10.77.0.2"), "it has the data of a swarm member, but no running daemon")
        self.assertFails(self.add("--release /etc/passwd 10.77.0.3"), "is not an archive")

        def block(rule):
            self.laptop.run_in("nft", f"add table inet test; flush table inet test; add chain inet test in {{ type filter hook input priority -10; {rule} }}").check()

        block("tcp dport 2377 reject;")
        self.assertFails(self.add("10.77.0.3"), "cannot connect to the manager at 10.77.0.1, port 2377")
        block("udp dport 4789 drop;")
        self.assertFails(self.add("--name pi --release /downloads 10.77.0.3"), "containers cannot reach it", "--transport wireguard")
        block("")
        self.assertIn("pi is ready", self.add("--name pi --release /downloads 10.77.0.3").check().out)
        until(lambda: not self.laptop.problems(), "doctor finds no problem")
