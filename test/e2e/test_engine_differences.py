"""Panal's side of the intended differences that the generated conformance cases avoid or ignore."""

import json
import time

from case import EngineCase

IDLE = ("alpine", "sh", "-c", "trap exit TERM; sleep 600 & wait")


class DifferencesTest(EngineCase):
    def container_events(self, since):
        response = self.host.api("GET", f"/events?since={since:.9f}&until={time.time():.9f}").expect()
        events = [json.loads(line) for line in response.body.splitlines()]
        return [(event["Action"], event["Actor"]["Attributes"]["name"]) for event in events if event["Type"] == "container"]

    def test_failed_create_emits_no_events(self):
        since = time.time()
        self.assertFails(self.docker("create", "--name", "failed", "--volumes-from", "missing", "alpine"), "missing")
        self.docker("create", "--name", "created", "alpine").check()
        self.assertEqual(self.container_events(since), [("create", "created")])

    def test_stop_of_a_paused_container(self):
        self.docker("run", "-d", "--name", "app", *IDLE).check()
        self.docker("pause", "app").check()
        since = time.time()
        self.docker("stop", "app").check()
        self.assertEqual([action for action, _ in self.container_events(since)], ["kill", "die", "stop"])

    def test_failed_start_keeps_no_address(self):
        self.docker("network", "create", "front").check()
        self.assertFails(self.docker("run", "-d", "--name", "app", "--network", "front", "--network", "missing", *IDLE), "missing", code=125)
        self.assertEqual(self.host.inspect("app")["NetworkSettings"]["Networks"]["front"]["IPAddress"], "")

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
