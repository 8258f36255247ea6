"""A task's container is at hand on every manager, wherever it runs: from the stock client, by the names that `service ps` shows."""

import os
import subprocess
import tempfile

from case import SwarmCase
from lab import until

ASKED = 2  # a manager that neither leads nor runs the task


class TaskContainersTest(SwarmCase):
    def setUp(self):
        super().setUp()
        self.create("web", "--constraint", "node.hostname==node4", image="alpine", command=("sh", "-c", "echo begun; trap 'exit 3' TERM; while :; do sleep 0.1; done"))
        self.task = until(lambda: next((t for t in self.tasks() if t["Status"]["State"] == "running"), None), "the task runs")

    def tasks(self):
        return self.cluster.host(1).api("GET", "/tasks").expect().json

    def ask(self, *arguments, **options):
        return self.docker(*arguments, node=ASKED, **options)

    def test_exec(self):
        container = self.task["Status"]["ContainerStatus"]["ContainerID"]
        for name in ("web.1", "web.1." + self.task["ID"], container, container[:12]):
            self.assertEqual(self.ask("exec", name, "hostname").check().line, container[:12])
        self.assertCode(self.ask("exec", "web.1", "sh", "-c", "exit 7"), 7)
        self.assertEqual(self.ask("exec", "-i", "web.1", "sh", "-c", "cat; echo end", input="some\ntext\n").check().lines, ["some", "text", "end"])
        self.assertEqual(len(self.ask("exec", "web.1", "sh", "-c", "head -c 5000000 /dev/zero | tr '\\0' x").check().out), 5000000)
        self.assertFails(self.ask("exec", "web.2", "true"), "No such container: web.2")

    def test_an_exec_by_another_manager(self):
        """Clients that are sent from manager to manager find their exec again."""
        made = self.cluster.host(2).api("POST", "/containers/web.1/exec", {"Cmd": ["sh", "-c", "exit 5"]}).expect().json["Id"]
        self.cluster.host(3).api("POST", f"/exec/{made}/start", {"Detach": True}).expect()
        until(lambda: self.cluster.host(1).api("GET", f"/exec/{made}/json").expect().json["ExitCode"] == 5, "it has ended")

    def test_files(self):
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "here")
            with open(path, "wb") as file:
                file.write(os.urandom(300000))
            self.ask("cp", path, "web.1:/tmp/there").check()
            self.ask("cp", "web.1:/tmp/there", path + "2").check()
            self.assertEqual(subprocess.run(["cmp", path, path + "2"]).returncode, 0)
        self.assertIn("A /tmp/there", self.ask("diff", "web.1").check().lines)
        self.assertFails(self.ask("cp", "web.1:/nothing", "-"), "Could not find the file /nothing in container")

    def test_what_it_is_and_does(self):
        self.assertEqual(self.ask("inspect", "-f", "{{.Name}}", "web.1").check().line, "/web.1." + self.task["ID"])
        self.assertIn("sleep 0.1", self.ask("top", "web.1").check().out)
        self.assertEqual(self.ask("stats", "--no-stream", "--format", "{{.Name}}", "web.1").check().line, "web.1." + self.task["ID"])
        self.assertEqual(self.ask("logs", "web.1").check().line, "begun")
        self.assertFails(self.ask("rm", "-f", "web.1/x"), code=0)
        self.assertEqual(len(self.tasks()), 1)
        watcher = self.cluster.host(ASKED).stream("attach", "--no-stdin", "web.1")

        def hears():
            self.ask("exec", "web.1", "sh", "-c", "echo here > /proc/1/fd/1").check()
            watcher._fill(0.2)
            return b"here\n" in watcher.buffers["out"]
        until(hears, "it is attached to")
        self.ask("kill", "-s", "TERM", "web.1").check()
        self.assertCode(watcher.finish(), 3)

    def test_logs_follow_until_it_is_killed(self):
        follower = self.cluster.host(ASKED).stream("logs", "-f", "web.1")
        follower.read_until("begun\n")
        self.ask("kill", "-s", "TERM", "web.1").check()
        self.assertEqual(follower.finish().check().out, "")

    def test_only_containers_of_tasks(self):
        self.docker("run", "-d", "--name", "mine", "alpine", "sleep", "99").check()
        name = self.docker("inspect", "-f", "{{.Id}}", "mine").check().line
        self.assertFails(self.ask("exec", name, "true"), "No such container")
