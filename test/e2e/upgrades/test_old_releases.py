"""A node or a daemon before 0.22.0 gets one clear message, and its containers keep running."""

import os
import pathlib

import lab
from case import OwnClusterCase
from lab import until
from volumes.test_commands import panal

MESSAGE = "runs Panal 0.21.0, but 0.22.0 or later is required: upgrade it"


class OldReleaseTest(OwnClusterCase):
    managers, workers, images = 1, 1, ("alpine",)

    def make_old_daemon(self, directory):
        """Returns a copy of this build that reports an old release."""
        version = pathlib.Path(lab.REPO, "VERSION").read_text().strip().encode()
        os.mkdir(directory)
        for program in pathlib.Path(lab.BIN).iterdir():
            if program.name != "panald":
                (directory / program.name).symlink_to(program)
        daemon = directory / "panald"
        daemon.write_bytes(pathlib.Path(lab.ENGINE).read_bytes().replace(version + b"\0", b"0.21.0".ljust(len(version) + 1, b"\0")))
        daemon.chmod(0o755)
        return str(daemon)

    def restart(self, host, engine):
        host.stop()
        host.engine = engine
        host.start()

    def test_an_old_node_is_refused_until_it_is_upgraded(self):
        worker = self.cluster.host(2)
        old = self.make_old_daemon(pathlib.Path(worker.scratch, "old"))
        worker.load("alpine")
        worker.docker("run", "-d", "--name", "own", "alpine", "sleep", "1000").check()
        state = worker.inspect("own")["State"]

        self.restart(worker, old)
        until(lambda: "this node " + MESSAGE in worker.api("GET", "/info").expect().json["Swarm"]["Error"], "the old node says why it cannot connect")
        self.assertFails(panal(worker, "alerts", "delay", "1m"), "the daemon " + MESSAGE)
        self.assertEqual(panal(worker, "ps", "--format", "{{.Names}}").check().lines, ["own"])

        worker.docker("swarm", "leave").check()
        join = ("swarm", "join", "--token", self.cluster.token("worker"), self.cluster.address(1) + ":2377")
        self.assertFails(worker.docker(*join), "this node " + MESSAGE)
        self.restart(worker, lab.ENGINE)
        worker.docker(*join).check()
        self.assertEqual(worker.inspect("own")["State"], state)
