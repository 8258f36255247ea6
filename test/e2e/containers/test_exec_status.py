"""What `GET /exec/ID/json` says from the response header of the start until the exit. Testcontainers and Nomad poll it."""

import json

from case import EngineCase, SwarmCase
from lab import until
from talk import LONGEST_WAIT, UnixConnection

STREAMS = {"AttachStdout": True, "AttachStderr": True}
# The command ends only when the test lets it.
GATED = ["sh", "-c", "while ! rm /tmp/gate 2> /dev/null; do sleep 0.05; done; exit 7"]


class ExecStatusChecks:
    """`self.host` receives the requests for the running container `self.container`."""

    def start(self, command, streams, upgrade):
        """Returns the exec's ID and the response, as soon as its header has arrived."""
        identity = self.host.api("POST", f"/containers/{self.container}/exec", {"Cmd": command, **streams}).expect().json["Id"]
        connection = UnixConnection(self.host.socket, LONGEST_WAIT)
        self.addCleanup(connection.close)
        headers = {"Connection": "Upgrade", "Upgrade": "tcp"} if upgrade else {}
        connection.request("POST", f"/exec/{identity}/start", json.dumps({"Detach": False}), {"Content-Type": "application/json", **headers})
        response = connection.getresponse()
        self.addCleanup(response.close)
        self.assertEqual(response.status, 101 if upgrade else 200)
        return identity, response

    def status(self, identity):
        found = self.host.api("GET", f"/exec/{identity}/json").expect().json
        return found["Running"], found["ExitCode"]

    def final_status(self, identity):
        return until(lambda: (status := self.status(identity))[0] is False and status, "the exec has ended")

    def test_an_exec_runs_from_its_header_to_its_exit_code(self):
        for upgrade in (True, False):
            identity, _ = self.start(GATED, STREAMS, upgrade)
            self.assertEqual(self.status(identity), (True, None))
            self.host.exec(self.container, "touch", "/tmp/gate").check()
            self.assertEqual(self.final_status(identity), (False, 7))

    def test_a_failed_start_has_an_exit_code(self):
        for streams in (STREAMS, {}):
            identity, response = self.start(["nosuch"], streams, upgrade=True)
            self.assertEqual(self.final_status(identity), (False, 127))
            self.assertIn(b"nosuch", response.fp.read())

    def test_the_response_of_an_exec_without_streams_ends_at_once(self):
        identity, response = self.start(GATED, {}, upgrade=True)
        self.assertEqual((response.fp.read(), self.status(identity)), (b"", (True, None)))
        self.host.exec(self.container, "touch", "/tmp/gate").check()
        self.assertEqual(self.final_status(identity), (False, 7))


class ExecStatusTest(ExecStatusChecks, EngineCase):
    container = "box"

    def setUp(self):
        super().setUp()
        self.docker("run", "-d", "--name", "box", "alpine", "sleep", "1000").check()


class TaskExecStatusTest(ExecStatusChecks, SwarmCase):
    managers, workers = 1, 1
    images = ("echo", "alpine", "hostname")
    container = "box.1"

    def setUp(self):
        super().setUp()
        self.host = self.cluster.host(1)
        self.create("box", "--constraint", "node.hostname==node2", "--stop-signal", "KILL", image="alpine", command=("sleep", "1000"))
        self.cluster.wait_tasks("box", 1)
