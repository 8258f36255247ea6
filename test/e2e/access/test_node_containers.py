"""A manager reaches the standalone containers of every node with --node."""

import json
import os
import subprocess

from case import OwnClusterCase, SwarmCase
from lab import until
from panal_cli import PANAL, panal
from talk import Stream, Terminal
from test_attach import WebSocket
from test_userns import give_etc, remap
from users import User


class NodeCase(SwarmCase):
    managers, workers = 1, 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.manager, cls.worker = cls.cluster.host(1), cls.cluster.host(2)
        cls.worker.load("alpine")

    def run_idle(self, host, name, *options, script="true"):
        command = ("sh", "-c", script + "; echo ready; exec sleep 999")
        identity = host.docker("run", "-d", "--pull", "never", "--name", name, "--stop-signal", "KILL", *options, "alpine", *command).check().line
        host.wait_logs(name, "ready")
        return identity

    def user(self, name, *flags):
        self.addCleanup(panal, self.manager, "user", "rm", name)
        return User(self.cluster, name, *flags)


class NodeContainersTest(NodeCase):
    def on_worker(self, command, *words, input=None):
        return panal(self.manager, *command.split(), "--node", "node2", *words, input=input)

    def test_a_name_is_local_unless_a_node_is_given(self):
        remote = self.run_idle(self.worker, "box")
        self.assertFails(panal(self.manager, "logs", "box"), "No such container")
        local = self.run_idle(self.manager, "box")
        worker_id = self.inspect("node2", "node")["ID"]
        for host, node, expected in ((self.manager, "node2", remote), (self.manager, worker_id, remote), (self.manager, "node1", local),
                                     (self.manager, "self", local), (self.worker, "node2", remote)):
            self.assertEqual(panal(host, "inspect", "--node", node, "-f", "{{.Id}}", "box").check().line, expected)
        self.assertEqual(self.on_worker("container inspect", "-f", "{{.Id}}", "box").check().line, remote)
        self.assertFails(panal(self.manager, "stop", "--node", "", "box"), "--node")
        self.assertFails(panal(self.manager, "inspect", "--node", "nosuch", "box"), "nosuch not found")
        self.assertFails(panal(self.worker, "stop", "--node", "node1", "box"), "not a swarm manager")
        self.assertFails(self.on_worker("inspect", "--type", "image", "alpine"), "only to containers")
        for method, path in (("DELETE", "/containers/box?force=1"), ("POST", "/swarm/leave"), ("GET", "/panal/nodes/node1/engine/containers/json")):
            self.assertIn("is not available through", self.manager.api(method, "/panal/nodes/node2/engine" + path).expect(404).message)

        self.on_worker("stop", "box").check()
        self.assertEqual((self.manager.is_running("box"), self.worker.is_running("box")), (True, False))
        self.on_worker("start", "box").check()
        pid = self.worker.inspect("box")["State"]["Pid"]
        self.on_worker("restart", "box").check()
        self.assertNotIn(self.worker.inspect("box")["State"]["Pid"], (0, pid))
        self.assertEqual(self.on_worker("stats", "--no-stream", "--no-trunc", "--format", "{{.ID}}").check().lines, [remote])

    def test_streams_files_and_exit_codes(self):
        self.run_idle(self.worker, "box")
        done = self.on_worker("exec", "-i", "box", "sh", "-c", "cat; echo error >&2; exit 7", input=b"typed")
        self.assertEqual((done.code, done.out, done.err), (7, "typed", "error\n"))

        terminal = Terminal([PANAL, "exec", "--node", "node2", "-it", "box", "sh"], self.manager.environment(), 33, 99)
        self.addCleanup(terminal.stop)
        terminal.send("stty size; exit 3\n")
        terminal.read_until("33 99")
        terminal.finish().check(3)

        prefix = "/panal/nodes/node2/engine"
        process = self.manager.api("POST", prefix + "/containers/box/exec", {"Cmd": ["sh"], "Tty": True, "AttachStdin": True, "AttachStdout": True}).expect(201)
        socket = WebSocket(self.manager.socket, f"{prefix}/exec/{process.json['Id']}/ws")
        self.addCleanup(socket.sock.close)
        socket.send(b"echo $((6 * 7))\n")
        socket.read_until(b"42")

        command = [PANAL, "logs", "--node", "node2", "--follow", "box"]
        logs = Stream(subprocess.Popen(command, env=self.manager.environment(), stdout=subprocess.PIPE), "logs")
        self.addCleanup(logs.stop)
        self.assertEqual(logs.next_line(), "ready")
        self.worker.exec("box", "sh", "-c", "echo later > /proc/1/fd/1")
        self.assertEqual(logs.next_line(), "later")

        source, data = os.path.join(self.manager.scratch, "a file"), os.urandom(3_000_000)
        with open(source, "wb") as file:
            file.write(data)
        self.on_worker("cp", source, "box:/tmp").check()
        self.on_worker("cp", "box:/tmp/a file", source + ".back").check()
        with open(source + ".back", "rb") as file:
            self.assertEqual(file.read(), data)
        self.assertFails(self.on_worker("cp", "box:/missing", source), "Could not find the file /missing")

        self.worker.docker("create", "-i", "--name", "job", "alpine", "sh", "-c", "read word; echo $word; exit 5").check()
        done = self.on_worker("start", "-ai", "job", input=b"input\n")
        self.assertEqual((done.code, done.out), (5, "input\n"))

    def test_roles_and_the_audit_log(self):
        self.run_idle(self.worker, "box", "-e", "PASSWORD=private", "--label", "com.docker.stack.namespace=shop")
        admin, reader = self.user("root", "--role", "admin"), self.user("reader", "--role", "read")
        self.assertIn("PASSWORD=private", admin.panal("inspect", "--node", "node2", "box").check().out)
        self.assertIn("PASSWORD=<hidden>", json.loads(reader.panal("inspect", "--node", "node2", "box").check().out)[0]["Config"]["Env"])
        reader.panal("stats", "--node", "node2", "--no-stream", "box").check()
        prefix = "/panal/nodes/node2/engine/containers"
        for method, path in (("GET", "/box/logs?stdout=1"), ("GET", "/box/archive?path=/"), ("POST", "/box/stop")):
            reader.api(method, prefix + path).expect(403)
        for role in ("deploy", "read"):
            user = self.user("shop-" + role, "--role", role, "--stack", "shop")
            for method, path in (("GET", "/json"), ("GET", "/box/json"), ("GET", "/box/logs?stdout=1"), ("POST", "/box/stop")):
                user.api(method, prefix + path).expect(403)

        self.run_idle(self.manager, "dashboard", "--label", "panal.api=read")
        pid = self.manager.inspect("dashboard")["State"]["Pid"]
        for path, status in (("/containers/json", "200"), (prefix + "/json", "403")):
            script = f"cd /proc/{pid}/root && exec curl -s -m 20 -o /dev/null -w '%{{http_code}}' --unix-socket ./run/docker.sock http://docker{path}"
            self.assertEqual(self.manager.run_in("sh", "-c", script).out, status)

        admin.panal("exec", "--node", "node2", "box", "true").check()
        admin.panal("cp", "--node", "node2", "box:/etc/hostname", "copied").check()
        admin.panal("stop", "--node", "node2", "missing").check(1)
        entries = [(entry["User"], entry["Action"], entry["Object"], entry["Result"]) for entry in self.manager.api("GET", "/panal/audit").json["Entries"]]
        self.assertIn(("reader", "container stop", "node2/box", "denied"), entries)
        self.assertEqual([entry[1:] for entry in entries if entry[0] == "root"],
                         [("container exec", "node2/box", "ok"), ("container cp from", "node2/box", "ok"), ("container stop", "node2/missing", "failed")])


class UnavailableNodeTest(OwnClusterCase):
    managers, workers = 1, 1
    images = ()

    def test_a_node_that_refuses_or_is_down_is_named(self):
        manager, worker = self.cluster.host(1), self.cluster.host(2)
        give_etc(worker)
        remap(worker, *worker.engine_flags, "--userns-remap", "mapped")
        until(lambda: "node node2 uses userns-remap" in panal(manager, "logs", "--node", "node2", "box").err, "the worker refuses the manager")
        self.assertFails(panal(worker, "logs", "--node", "node2", "box"), "No such container")
        worker.stop()
        self.assertRegex(panal(manager, "logs", "--node", "node2", "box").check(1).err, "node node2 is (down|not responding)")
