"""Panal's side of the intended differences that the generated conformance cases avoid or ignore."""

import json
import time

from case import EngineCase

IDLE = ("alpine", "sh", "-c", "trap exit TERM; sleep 600 & wait")


class DifferencesTest(EngineCase):
    def events(self, since, kind="container"):
        response = self.host.api("GET", f"/events?since={since:.9f}&until={time.time():.9f}").expect()
        events = [json.loads(line) for line in response.body.splitlines()]
        return [(event["Action"], event["Actor"]["Attributes"]["name"]) for event in events if event["Type"] == kind]

    def test_failed_create_emits_no_events(self):
        since = time.time()
        self.assertFails(self.docker("create", "--name", "failed", "--volumes-from", "missing", "alpine"), "missing")
        self.docker("create", "--name", "created", "alpine").check()
        self.assertEqual(self.events(since), [("create", "created")])

    def test_volumes_from_skips_a_tmpfs(self):
        self.docker("run", "-d", "--name", "owner", "--mount", "type=tmpfs,dst=/mnt/private", "-v", "/mnt/shared", *IDLE).check()
        self.assertEqual(self.docker("run", "--rm", "--volumes-from", "owner", "alpine", "ls", "/mnt").check().out.split(), ["shared"])

    def test_stop_of_a_paused_container(self):
        self.docker("run", "-d", "--name", "app", *IDLE).check()
        self.docker("pause", "app").check()
        since = time.time()
        self.docker("stop", "app").check()
        self.assertEqual([action for action, _ in self.events(since)], ["kill", "die", "stop"])

    def test_failed_start_keeps_no_address(self):
        self.docker("network", "create", "front").check()
        since = time.time()
        self.assertFails(self.docker("run", "-d", "--name", "app", "--network", "front", "--network", "missing", *IDLE), "missing", code=125)
        self.assertEqual(self.host.inspect("app")["NetworkSettings"]["Networks"]["front"]["IPAddress"], "")
        actions = [action for action, _ in self.events(since, "network")]
        self.assertEqual(actions.count("connect"), actions.count("disconnect"))

    def test_publish_all_skips_invalid_ports(self):
        exposed = {port: {} for port in ("80/tcp", "70000/tcp", "abc/tcp", "0/tcp", "81/nosuch")}
        body = {"Image": IDLE[0], "Cmd": IDLE[1:], "ExposedPorts": exposed, "HostConfig": {"PublishAllPorts": True}}
        self.host.api("POST", "/containers/create?name=app", body).expect(201)
        self.docker("start", "app").check()
        self.assertEqual({line.split()[0] for line in self.docker("port", "app").check().lines}, {"80/tcp"})

    def test_tmpfs_mount_accepts_any_mount_option(self):
        mount = {"Type": "tmpfs", "Target": "/scratch", "TmpfsOptions": {"Options": [["noatime"]]}}
        body = {"Image": "alpine", "Cmd": ["grep", "/scratch", "/proc/mounts"], "HostConfig": {"Mounts": [mount]}}
        self.host.api("POST", "/containers/create?name=app", body).expect(201)
        self.assertIn("noatime", self.docker("start", "-a", "app").check().out)

    def test_expose_filter_matches_only_running_containers(self):
        self.docker("create", "--name", "stopped", "--expose", "81", *IDLE).check()
        self.docker("run", "-d", "--name", "running", "--expose", "81", *IDLE).check()
        self.assertEqual(self.docker("ps", "-a", "-f", "expose=81", "--format", "{{.Names}}").check().lines, ["running"])

    def test_connect_after_the_first_network_is_removed(self):
        self.docker("network", "create", "first").check()
        self.docker("run", "-d", "--name", "app", "--network", "first", "alpine", "sleep", "600").check()
        self.docker("network", "disconnect", "first", "app").check()
        self.docker("network", "rm", "first").check()
        self.docker("network", "connect", "bridge", "app").check()
        self.assertEqual(list(self.host.inspect("app")["NetworkSettings"]["Networks"]), ["bridge"])
        self.assertIn("default via", self.host.exec("app", "ip", "route").out)
        self.docker("restart", "-t", "0", "app").check()
        self.assertIn("default via", self.host.exec("app", "ip", "route").out)

    def test_connect_to_a_missing_network(self):
        self.docker("create", "--name", "stopped", *IDLE).check()
        self.docker("run", "-d", "--name", "isolated", "--network", "none", *IDLE).check()
        for name in ("stopped", "isolated"):
            self.assertEqual(self.host.api("POST", "/networks/missing/connect", {"Container": name}).status, 404)

    def test_network_of_a_stopped_container(self):
        self.docker("network", "create", "front").check()
        self.docker("run", "--name", "app", "--network", "front", "alpine", "true").check()
        self.assertNotIn("front", self.docker("network", "prune", "-f").check().out)
        self.docker("network", "rm", "front").check()
        self.docker("network", "create", "front").check()
        self.docker("start", "-a", "app").check()

    def test_resolver_after_the_last_disconnect(self):
        self.docker("network", "create", "front").check()
        self.docker("run", "-d", "--name", "app", *IDLE).check()
        before = self.host.exec("app", "cat", "/etc/resolv.conf").out
        self.docker("network", "connect", "front", "app").check()
        self.assertIn("127.0.0.11", self.host.exec("app", "cat", "/etc/resolv.conf").out)
        self.docker("network", "disconnect", "front", "app").check()
        self.assertEqual(self.host.exec("app", "cat", "/etc/resolv.conf").out, before)

    def test_default_route_stays_on_the_first_network(self):
        for name in ("a", "b"):
            self.docker("network", "create", name).check()
        self.docker("run", "-d", "--name", "app", "--network", "b", *IDLE).check()
        self.docker("network", "connect", "a", "app").check()
        gateway = self.host.inspect("app")["NetworkSettings"]["Networks"]["b"]["Gateway"]
        self.assertIn(f"default via {gateway} ", self.host.exec("app", "ip", "route").out)
