"""The machine loses its power right after an answer: what was answered is there when it is up again.

The data root is a file system in a file. A copy of this file is what the disk would hold at that moment: what the kernel still
keeps in memory is not in it."""

import os
import signal
import subprocess
import unittest

import lab
from case import OwnHostCase
from lab import until


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own promise")
class PowerLossTest(OwnHostCase):
    images = ()

    def setUp(self):
        super().setUp()
        self.disk = os.path.join(self.host.folder, "disk")
        self.root = os.path.join(self.host.folder, "on-disk")
        os.mkdir(self.root)
        with open(self.disk, "wb") as file:
            file.truncate(64 << 20)
        self.host.run_in("mkfs.ext4", "-q", self.disk).check()
        self.insert(self.disk)
        self.host.restart()
        self.host.load("alpine")
        self.host.run_in("sync", "-f", self.root).check()

    def insert(self, disk):
        """Under the data root of the next start. The kernel itself writes to it so seldom that no copy sees half of that."""
        self.host.run_in("mount", "-o", "loop,commit=300", disk, self.root).check()
        self.host.data_root = self.root + "/data"

    def cut(self, name):
        self.host._ask({"op": "kill", "pid": self.host.engine_pid, "signal": signal.SIGSTOP})
        subprocess.run(["cp", "--sparse=always", self.disk, self.disk + "-" + name], check=True)
        self.host._ask({"op": "kill", "pid": self.host.engine_pid, "signal": signal.SIGCONT})

    def boot(self, name):
        self.host.power_off()
        self.host.power_on()
        self.insert(self.disk + "-" + name)
        self.host.start()

    def post(self, path, **body):
        self.host.api("POST", path, body).expect()

    def test_what_was_answered_is_there(self):
        steps = {
            "volume": lambda: self.post("/volumes/create", Name="data"),
            "container": lambda: self.post("/containers/create?name=box", Image="alpine", Cmd=["sleep", "900"], HostConfig={"Binds": ["data:/data", "made-along:/x"]}),
            "network": lambda: self.post("/networks/create", Name="mine"),
            "rename": lambda: self.post("/containers/box/rename?name=crate"),
            "update": lambda: self.post("/containers/crate/update", Memory=64 << 20, RestartPolicy={"Name": "unless-stopped"}),
            "start": lambda: self.post("/containers/crate/start"),
            "stop": lambda: self.post("/containers/crate/stop?t=0"),
        }
        for name, step in steps.items():
            step()
            self.cut(name)

        self.boot("volume")
        self.assertEqual([v["Name"] for v in self.host.api("GET", "/volumes").json["Volumes"]], ["data"])
        self.boot("container")
        self.assertEqual(self.host.inspect("box")["State"]["Status"], "created")
        self.assertEqual(self.docker("volume", "ls", "-q").lines, ["data", "made-along"])
        self.docker("start", "box").check()
        self.boot("network")
        self.docker("run", "--rm", "--network", "mine", "alpine", "true").check()
        self.boot("rename")
        self.assertEqual(self.docker("ps", "-a", "--format", "{{.Names}}").line, "crate")
        self.boot("update")
        kept = self.host.inspect("crate")["HostConfig"]
        self.assertEqual((kept["Memory"], kept["RestartPolicy"]["Name"]), (64 << 20, "unless-stopped"))
        self.boot("start")
        until(lambda: self.host.is_running("crate"), "its policy holds")
        self.boot("stop")
        self.assertFalse(self.host.is_running("crate"))
