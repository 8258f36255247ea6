"""A create request that fails leaves no trace."""

import json
import time

from case import EngineCase


class FailedCreateTest(EngineCase):
    def test_emits_no_events(self):
        since = time.time()
        self.assertFails(self.docker("create", "--name", "failed", "--volumes-from", "missing", "alpine"), "missing")
        self.docker("create", "--name", "created", "alpine").check()
        response = self.host.api("GET", f"/events?since={since:.9f}&until={time.time():.9f}").expect()
        events = [json.loads(line) for line in response.body.splitlines()]
        self.assertEqual([(event["Action"], event["Actor"]["Attributes"]["name"]) for event in events], [("create", "created")])
