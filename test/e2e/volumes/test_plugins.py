"""Docker's volume plugins: Debian's `rclone serve docker`, and a mock that records the protocol.

The tests without `panal_only` also pass against dockerd (PANAL_E2E_ENGINE).
"""

import http.server
import json
import os
import signal
import socketserver
import threading
import unittest

import lab
from case import EngineCase, OwnClusterCase, OwnHostCase
from lab import until

PLUGIN_DIR = "/run/docker/plugins"
panal_only = unittest.skipIf(lab.IS_DOCKERD, "Docker differs")


class Rclone:
    """The plugin inside a test host. Its volumes are directories below `remote`."""

    def __init__(self, host, remote):
        self.host, self.remote = host, remote
        os.makedirs(remote, exist_ok=True)
        state = os.path.join(host.scratch, "rclone")
        argv = ["/usr/bin/rclone", "serve", "docker", "--base-dir", state + "/mounts", "--cache-dir", state, "--config", state + "/config"]
        self.pid = host._ask({"op": "spawn", "argv": argv, "env": {"PATH": os.environ["PATH"], "HOME": state}, "log": state + ".log"})["pid"]
        until(lambda: host.run_in("test", "-S", PLUGIN_DIR + "/rclone.sock").code == 0, "rclone listens")

    def stop(self, number=signal.SIGTERM):
        self.host._ask({"op": "kill", "pid": self.pid, "signal": number})
        until(lambda: self.host._ask({"op": "status", "pid": self.pid})["ended"] is not None, "rclone exits")

    def is_mounted(self):
        return "fuse.rclone" in self.host.run_in("cat", "/proc/mounts").out


class MockPlugin(socketserver.ThreadingUnixStreamServer):
    """The plugin "mock". `errors` maps a method to the message that it fails with."""
    daemon_threads = True

    def __init__(self, host):
        self.root = os.path.join(host.scratch, "mock")
        os.mkdir(self.root)
        super().__init__(self.root + "/mock.sock", MockRequest)
        self.volumes, self.calls, self.errors = {}, [], {}
        host.run_in("sh", "-c", f"mkdir -p {PLUGIN_DIR}/mock && mount --bind {self.root} {PLUGIN_DIR}/mock").check()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def calls_of(self, method):
        return [request for name, request in self.calls if name == method]

    def respond(self, method, request):
        self.calls.append((method, request))
        name = request.get("Name")
        if method in self.errors:
            return {"Err": self.errors[method]}
        if method == "Activate":
            return {"Implements": ["VolumeDriver"]}
        if method == "Capabilities":
            return {"Capabilities": {"Scope": "global"}}
        if method == "List":
            return {"Volumes": [{"Name": known} for known in self.volumes]}
        if method == "Create":
            self.volumes[name] = request["Opts"]
        if name not in self.volumes:
            return {"Err": "no such volume"}
        if method == "Remove":
            del self.volumes[name]
        path = os.path.join(self.root, name)
        os.makedirs(path, exist_ok=True)
        return {"Mountpoint": path, "Volume": {"Name": name, "Mountpoint": path, "CreatedAt": "2020-01-02T03:04:05Z", "Status": {"tier": "cold"}}}


class MockRequest(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        response = self.server.respond(self.path.split(".")[1], json.loads(body or "{}") or {})
        self.send_response(500 if "Err" in response else 200)
        self.end_headers()
        self.wfile.write(json.dumps(response).encode())

    def log_message(self, *_):
        pass


class ProtocolTest(EngineCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.plugin = MockPlugin(cls.host)
        cls.addClassCleanup(cls.plugin.close)

    def setUp(self):
        super().setUp()
        self.addCleanup(self.plugin.errors.clear)
        self.plugin.calls.clear()

    def test_inspect_shows_what_the_plugin_reports(self):
        self.docker("volume", "create", "-d", "mock", "-o", "size=any", "--label", "a=b", "data").check()
        self.assertEqual(self.plugin.volumes, {"data": {"size": "any"}})
        self.assertEqual(self.host.inspect("data", "volume"), {
            "Name": "data", "Driver": "mock", "Scope": "global", "Labels": {"a": "b"}, "Options": {"size": "any"},
            "Mountpoint": self.plugin.root + "/data", "CreatedAt": "2020-01-02T03:04:05Z", "Status": {"tier": "cold"}})
        self.assertIn("mock", self.host.api("GET", "/info").json["Plugins"]["Volume"])
        self.assertFails(self.docker("volume", "create", "-d", "local", "data"), "volume name must be unique")

    def test_a_volume_from_another_node_is_listed_used_and_removed(self):
        self.plugin.volumes.update(shared={}, unused={})
        self.assertEqual(self.docker("volume", "ls", "-f", "driver=mock", "--format", "{{.Name}} {{.Scope}}").lines, ["shared global", "unused global"])
        self.docker("run", "--rm", "-v", "shared:/v", "alpine", "touch", "/v/file").check()
        self.assertEqual(os.listdir(self.plugin.root + "/shared"), ["file"])
        self.docker("volume", "rm", "shared", "unused").check()
        self.assertEqual((self.plugin.volumes, self.plugin.calls_of("Create")), ({}, []))

    def test_prune_and_df_leave_the_volumes_of_plugins_alone(self):
        self.docker("volume", "create", "-d", "mock", "data").check()
        self.assertEqual(self.host.api("POST", '/volumes/prune?filters={"all":["true"]}').json["VolumesDeleted"] or [], [])
        self.assertEqual(self.host.api("GET", "/system/df").json["Volumes"] or [], [])

    def test_an_anonymous_volume_gets_the_images_files_and_goes_with_its_container(self):
        self.assertIn("passwd", self.docker("run", "--rm", "--volume-driver", "mock", "-v", "/etc", "alpine", "ls", "/etc").check().lines)
        until(lambda: self.plugin.calls_of("Remove"), "the volume is removed")
        self.assertCountEqual(self.plugin.calls_of("Mount"), self.plugin.calls_of("Unmount"))
        self.assertEqual(self.plugin.volumes, {})

    def test_errors_of_the_plugin_reach_the_user(self):
        self.docker("volume", "create", "-d", "mock", "data").check()
        self.plugin.errors.update(Create="over quota", Mount="server is down", Remove="still attached", List="try later")
        self.assertFails(self.docker("volume", "create", "-d", "mock", "other"), "VolumeDriver.Create: over quota")
        self.assertFails(self.docker("run", "--rm", "-v", "data:/v", "alpine", "true"), "VolumeDriver.Mount: server is down", code=125)
        self.assertFails(self.docker("volume", "rm", "data"), "VolumeDriver.Remove: still attached")
        listed = self.host.api("GET", "/volumes").json
        self.assertEqual([volume["Name"] for volume in listed["Volumes"]], ["data"])
        self.assertIn("try later", listed["Warnings"][0])
        self.assertEqual(self.plugin.calls_of("Unmount"), [])


class PluginTest(OwnHostCase):
    def setUp(self):
        super().setUp()
        self.rclone = Rclone(self.host, os.path.join(self.host.scratch, "remote"))
        self.docker("volume", "create", "-d", "rclone", "-o", "remote=" + self.rclone.remote, "data").check()

    @panal_only
    def test_a_volume_stays_mounted_until_its_last_container_stops_across_daemon_restarts(self):
        for name in ("first", "second"):
            self.docker("run", "-d", "--name", name, "--stop-signal", "KILL", "-v", "data:/v", "alpine", "sleep", "600").check()
        self.host.kill9()
        self.host.start()
        self.docker("stop", "first").check()
        self.host.exec("second", "sh", "-c", "echo hello > /v/file").check()
        self.assertEqual(self.docker("cp", "first:/v/file", self.host.scratch).code, 0)
        self.assertTrue(self.rclone.is_mounted())
        pid = self.host.inspect("second")["State"]["Pid"]
        self.host.kill9()
        self.host.run_in("kill", "-KILL", str(pid)).check()
        self.host.start()
        until(lambda: not self.rclone.is_mounted(), "the volume is unmounted")
        self.docker("rm", "first", "second").check()
        self.docker("volume", "rm", "data").check()
        self.assertEqual(os.listdir(self.rclone.remote), ["file"])

    @panal_only
    def test_a_missing_plugin_never_yields_a_local_volume(self):
        self.docker("run", "--rm", "-v", "data:/v", "alpine", "sh", "-c", "echo hello > /v/file").check()
        self.rclone.stop()
        self.host.restart()
        self.assertEqual(self.docker("volume", "ls", "--format", "{{.Name}} {{.Driver}}").lines, ["data rclone"])
        self.assertFails(self.docker("volume", "create", "-d", "rclone", "other"), "error looking up volume plugin rclone")
        self.assertFails(self.docker("volume", "rm", "data"), "error looking up volume plugin rclone")
        reader = self.host.stream("run", "--name", "reader", "-v", "data:/v", "alpine", "cat", "/v/file")
        until(self.host.containers, "the container waits for the plugin")
        Rclone(self.host, self.rclone.remote)
        self.host.wait_logs("reader", "hello")
        reader.stop()
        self.assertEqual(os.listdir(os.path.join(self.host.data_root, "volumes")), [])

    @panal_only
    def test_plugin_install_names_the_alternative(self):
        self.assertFails(self.docker("plugin", "install", "rclone/docker-volume-rclone"), PLUGIN_DIR + "/NAME.sock")


class SchedulingTest(OwnClusterCase):
    managers, workers = 1, 1
    images = ("hostname",)

    @panal_only
    def test_a_task_waits_for_a_node_that_has_its_plugin(self):
        remote = os.path.join(self.cluster.host(2).scratch, "remote")
        self.create("s", "--mount", f"source=data,target=/v,volume-driver=rclone,volume-opt=remote={remote}")
        self.cluster.wait_task_error("s", "2 nodes lack the volume plugin rclone (missing plugin on 2 nodes)")
        rclone = Rclone(self.cluster.host(2), remote)
        self.assertEqual(self.cluster.wait_tasks("s", 1)[0]["Node"], "node2")
        self.assertTrue(rclone.is_mounted())

        def is_listed():
            return {"Type": "Volume", "Name": "rclone"} in self.inspect("node2", "node")["Description"]["Engine"]["Plugins"]
        self.assertTrue(is_listed())
        rclone.stop(signal.SIGKILL)
        self.cluster.host(2).run_in("test", "-S", PLUGIN_DIR + "/rclone.sock").check()
        until(lambda: not is_listed(), "the node no longer reports the dead plugin")
