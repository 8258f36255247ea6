"""The progress events of `panal compose`, from which programs such as Ansible learn whether a command has changed anything."""

import json

from compose.test_projects import PanalComposeCase

IDLE = {"image": "alpine", "command": "sleep 1000", "stop_signal": "KILL"}


class ProgressTest(PanalComposeCase):
    def define(self, **services):
        self.write({"compose.yaml": json.dumps({"services": services, "volumes": {"data": {}}})})

    def events(self, *arguments):
        """Returns the statuses of each resource in their order."""
        found = {}
        for line in self.panal("--progress", "json", *arguments).check().err.splitlines():
            event = json.loads(line)
            found.setdefault(event["id"], []).append(event["status"])
        return found

    def test_exactly_the_changes_are_announced(self):
        container, network, volume = "Container day-web-1", "Network day_default", "Volume day_data"
        web = {**IDLE, "volumes": ["data:/data"]}
        self.define(web=web)
        created = {network: ["Creating", "Created"], volume: ["Creating", "Created"], container: ["Creating", "Created", "Starting", "Started"]}
        self.assertEqual(self.events("--dry-run", "up", "-d"), created)
        self.assertEqual(self.events("up", "-d"), created)
        self.assertEqual(self.events("up", "-d"), {container: ["Running"]})
        self.define(web={**web, "hostname": "new"})
        for command, statuses in (("up -d", "Recreate Recreated Starting Started"), ("restart", "Restarting Started"), ("stop", "Stopping Stopped"),
                                  ("stop", "Stopped"), ("start", "Starting Started"), ("kill", "Killing Killed")):
            self.assertEqual(self.events(*command.split()), {container: statuses.split()}, command)
        self.host.wait_exited("day-web-1")
        removed = ["Removing", "Removed"]
        self.assertEqual(self.events("down", "-v"), {container: ["Stopped", *removed], network: removed, volume: removed})
        self.define(web={"build": "."})
        self.assertEqual(self.events("down", "-v", "--rmi", "local"), {})

    def test_failures_name_their_service(self):
        self.define(job={"image": "alpine", "command": "false"},
                    web={**IDLE, "post_start": [{"command": "false"}], "depends_on": {"job": {"condition": "service_completed_successfully", "required": False}}})
        self.assertFails(self.panal("up", "-d"), 'Container day-job-1  Skipped: optional dependency "job"', "web hook exited with status 1")
