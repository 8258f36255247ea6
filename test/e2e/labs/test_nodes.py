"""`panal lab`: adding and removing nodes, recovery from interrupted commands, loading images, and cleanup."""

import os
import subprocess
import unittest

import lab
from case import EngineCase, _Case
from lab import until
from registry import Registry

PANAL = os.path.join(lab.BIN, "panal")
# Its own /run, since `ip netns add` changes what /run/netns is, for good.
SCRIPT = """mount --make-rprivate / && mount -t tmpfs run /run && mkdir /run/netns || exit
"$0" lab --name "$1" up --managers 1 --workers 0 > /dev/null && ip netns add other && "$0" lab --name "$1" down && ls /run/netns"""


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own playground")
class LabLifecycleTest(_Case):
    def test_down_after_somebody_made_a_namespace(self):
        name = f"after{os.getpid()}"
        self.addCleanup(subprocess.run, [PANAL, "lab", "--name", name, "down"], capture_output=True)
        done = subprocess.run(["unshare", "-m", "sh", "-c", SCRIPT, PANAL, name], capture_output=True, text=True)
        self.assertEqual((done.stdout, done.stderr, done.returncode), ("other\n", "", 0))


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own playground")
class LabNodesTest(_Case):
    @classmethod
    def setUpClass(cls):
        cls.name = f"nodes{os.getpid()}"
        cls.addClassCleanup(subprocess.run, cls.words("down"), capture_output=True)
        subprocess.run(cls.words("up", "--managers", "1", "--workers", "1"), check=True, capture_output=True)

    @classmethod
    def words(cls, *words):
        return [PANAL, "lab", "--name", cls.name, *words]

    def panal_lab(self, *words):
        """What it says; a refusal is an answer, too."""
        done = subprocess.run(self.words(*words), capture_output=True, text=True)
        return (done.stdout + done.stderr).strip()

    def members(self):
        """The swarm's nodes: name, state, what kind of manager."""
        said = self.panal_lab("exec", "node1", "docker", "node", "ls", "--format", "{{.Hostname}} {{.Status}} {{.ManagerStatus}}")
        return sorted(line.strip() for line in said.splitlines())

    def nodes(self):
        return [line.split()[0] for line in self.panal_lab("ls").splitlines()[1:]]

    def test_1_add_and_remove(self):
        self.assertEqual(self.panal_lab("add", "--manager"), "node3")
        self.assertEqual(self.members(), ["node1 Ready Leader", "node2 Ready", "node3 Ready Reachable"])
        two = [subprocess.Popen(self.words("add", *more), stdout=subprocess.PIPE, text=True) for more in ((), ("--alone",))]
        self.assertEqual({one.communicate()[0] for one in two}, {"node4\n", "node5\n"})
        self.assertEqual(len(self.members()), 4)  # one of them was to stay alone
        self.panal_lab("kill", "node2")
        for node in ("node2", "node3", "node4", "node5"):  # off; a manager; a worker or alone
            self.assertEqual(self.panal_lab("rm", node), "")
        self.assertEqual(self.members(), ["node1 Ready Leader"])
        self.assertIn("no such node: node2", self.panal_lab("rm", "node2"))
        self.assertIn("node1 is the last node", self.panal_lab("rm", "node1"))
        self.assertEqual(self.panal_lab("add"), "node2")
        self.assertEqual(self.members(), ["node1 Ready Leader", "node2 Ready"])

    def test_2_after_a_command_that_was_killed(self):
        adding = subprocess.Popen(self.words("add", "--manager"), stdout=subprocess.DEVNULL)
        until(lambda: "node3" in self.nodes(), "the node is begun")
        adding.kill()
        adding.wait()
        self.assertEqual(self.panal_lab("add"), "node3")
        self.assertEqual(self.members(), ["node1 Ready Leader", "node2 Ready", "node3 Ready"])
        removing = subprocess.Popen(self.words("rm", "node3"))
        until(lambda: len(self.members()) == 2 or "stopped" in self.panal_lab("ls"), "its daemon has ended")
        removing.kill()
        removing.wait()
        self.panal_lab("rm", "node3")
        self.assertEqual((self.nodes(), len(self.members())), (["node1", "node2"], 2))

    def test_3_images_and_shell(self):
        self.panal_lab("exec", "node1", "docker", "service", "create", "--name", "app", "-p", "3000:3000", "--mode", "global", "saludos:1")
        self.assertRegex(self.panal_lab("exec", "switch", "curl", "-s", "http://10.88.0.2:3000/"), r"^Saludos desde \w{12}, version 1$")
        broken = self.panal_lab("exec", "node1", "docker", "run", "--rm", "saludos:3")
        self.assertEqual(broken, "saludos: /etc/saludos.conf: no such file")
        shell = subprocess.run(self.words("shell", "node2"), input="docker info -f '{{.Name}}'\n", capture_output=True, text=True)
        self.assertEqual(shell.stdout, "node2\n")

    def test_4_the_page_shows_it_where_no_daemon_runs(self) -> None:
        script = 'mount --make-rprivate / && mount -t tmpfs run /run && exec "$0" ui --no-browser --lab "$1"'
        alone = {name: value for name, value in os.environ.items() if not name.startswith("DOCKER_")}
        with subprocess.Popen(["unshare", "-m", "sh", "-c", script, PANAL, self.name], env=alone, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as page:
            self.assertEqual(page.stdout.readline(), "No daemon is running on this machine, so the web UI shows the lab.\n")
            self.assertIn("http://127.0.0.1:", page.stdout.readline())
            page.terminate()

    def test_5_completion(self):
        def complete(*words):
            return subprocess.run([PANAL, "__complete", "lab", *words], capture_output=True, text=True).stdout.split()

        self.assertEqual(complete("a"), ["add"])
        self.assertEqual(complete("--name", self.name, "rm", "node"), self.nodes())
        self.assertEqual(complete("add", "--m"), ["--manager"])


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own playground")
class LabImagesTest(EngineCase):
    """A machine's engine, here the test host's, and a playground that gets images from it."""
    images = ("alpine", "hostname")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.name = f"images{os.getpid()}"
        cls.addClassCleanup(subprocess.run, [PANAL, "lab", "--name", cls.name, "down"], capture_output=True)
        cls.panal_lab("up", "--managers", "1", "--workers", "1").check()
        cls.registry = Registry(cls.host).start()

    @classmethod
    def panal_lab(cls, *words: str, **variables: str) -> lab.Result:
        command = [PANAL, "lab", "--name", cls.name, *words]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, env={**cls.host.environment(), **variables})
        return lab.Result(command, done.returncode, done.stdout, done.stderr)

    def in_playground(self, *words: str) -> lab.Result:
        return self.panal_lab("exec", "node1", lab.DOCKER, *words)

    def test_an_image_of_the_engine_runs_as_a_service_on_every_node(self) -> None:
        self.assertEqual(sorted(self.panal_lab("load", "hostname", "alpine").check().lines), ["Loaded image: alpine:latest", "Loaded image: hostname:latest"])
        self.in_playground("service", "create", "--name", "web", "--mode", "global", "hostname").check()
        self.addCleanup(self.in_playground, "service", "rm", "web")
        running = self.in_playground("service", "ps", "--format", "{{.Node}} {{.CurrentState}}", "web").check().lines
        self.assertEqual(sorted(" ".join(line.split()[:2]) for line in running), ["node1 Running", "node2 Running"])

    def test_what_the_engine_lacks_it_pulls_first(self) -> None:
        name = f"{self.registry.name}/app:1"
        self.docker("tag", "alpine", name).check()
        self.docker("push", name).check()
        self.docker("rmi", name).check()
        loaded = self.panal_lab("load", name).check()
        self.assertEqual(loaded.lines, [f"Loaded image: {name}"])
        self.assertIn(f"Unable to find image '{name}' locally\n", loaded.err)
        self.assertEqual(self.in_playground("run", "--rm", name, "echo", "here").check().out, "here\n")

    def test_what_nobody_has_is_said(self) -> None:
        self.assertFails(self.panal_lab("load", "alpine", f"{self.registry.name}/nobody:1"), f"Unable to find image '{self.registry.name}/nobody:1' locally", "not found")

    def test_a_failed_pull_on_a_node_suggests_lab_load(self) -> None:
        image = "localhost:1/absent:1"
        self.assertFails(self.panal_lab("exec", "node1", PANAL, "pull", image), f"run 'panal lab --name {self.name} load {image}'")

    def test_an_archive(self) -> None:
        file = os.path.join(self.host.scratch, "own.tar")
        self.docker("tag", "alpine", "own:1").check()
        self.addCleanup(self.docker, "rmi", "own:1")
        self.docker("save", "-o", file, "own:1").check()
        no_engine = "unix://" + self.host.scratch + "/nobody.sock"
        self.assertEqual(self.panal_lab("load", "-i", file, DOCKER_HOST=no_engine).check().lines, ["Loaded image: own:1"])
        self.assertFails(self.panal_lab("load", "own:1", DOCKER_HOST=no_engine), "Cannot connect to the Panal daemon at " + no_engine)
        self.assertFails(self.panal_lab("load", "-i", file + ".gone"), f"open {file}.gone: no such file or directory")

    def test_words_that_make_no_sense(self) -> None:
        for words in ((), ("-i", "file", "alpine")):
            self.assertFails(self.panal_lab("load", *words), "usage: panal lab load IMAGE...", code=125)
        inside = self.panal_lab("exec", "node1", PANAL, "lab", "--name", self.name, "load", "alpine")
        self.assertFails(inside, "cannot load images from inside a lab node")

    def test_images_are_completed(self) -> None:
        done = subprocess.run([PANAL, "__complete", "lab", "load", "alpine", "h"], env=self.host.environment(), capture_output=True, text=True)
        self.assertEqual(done.stdout, "hostname:latest\n")
