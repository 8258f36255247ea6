"""What an attached client sees of an --rm container after the end of its output."""

import time

from case import EngineCase
from lab import until
from talk import LONGEST_WAIT, UnixConnection

READABLE_SECONDS = 1


class AttachedAutoRemoveTest(EngineCase):
    def run_attached(self):
        """Returns the container's path, and a time before its exit."""
        config = {"Image": "alpine", "Cmd": ["sh", "-c", "echo; read line; exit 7"], "OpenStdin": True, "HostConfig": {"AutoRemove": True, "NetworkMode": "none"}}
        path = "/containers/" + self.host.api("POST", "/containers/create", config).expect().json["Id"]
        connection = UnixConnection(self.host.socket, LONGEST_WAIT)
        self.addCleanup(connection.close)
        connection.request("POST", path + "/attach?stream=1&stdin=1&stdout=1", headers={"Connection": "Upgrade", "Upgrade": "tcp"})
        response = connection.getresponse()
        self.host.api("POST", path + "/start").expect()
        response.fp.read(1)
        before_exit = time.monotonic()
        connection.sock.sendall(b"\n")
        response.fp.read()
        return path, before_exit

    def test_the_exit_code_is_readable_after_the_output(self):
        def ask_in_time():
            path, before_exit = self.run_attached()
            responses = self.host.api("GET", path + "/json"), self.host.api("POST", path + "/wait")
            return (responses[1].status == 200 or time.monotonic() - before_exit < READABLE_SECONDS) and (path, *responses)

        path, inspected, waited = until(ask_in_time, "the client has asked in time")
        state = inspected.expect(200).json["State"]
        self.assertEqual((state["Running"], state["ExitCode"], waited.expect(200).json["StatusCode"]), (False, 7, 7))
        until(lambda: self.host.api("GET", path + "/json").status == 404, "the container is gone")

    def test_it_is_gone_once_a_client_has_awaited_or_requested_that(self):
        self.docker("run", "--rm", "--network", "none", "--name", "job", "alpine", "true").check()
        self.host.api("GET", "/containers/job/json").expect(404)
        path, _ = self.run_attached()
        until(lambda: self.host.api("DELETE", path).status == 404, "the removal is done")
        self.host.api("GET", path + "/json").expect(404)
