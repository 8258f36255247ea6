"""The base of the tests of backups and alerts."""

import contextlib
import json
import os
import time
from typing import Any

import cluster
import lab
import net
from case import OwnClusterCase
from panal_cli import panal
from recovery.offsite import Storage, Target
from talk import Result, until


def sandboxed_pids(host: lab.Host) -> list[int]:
    """Returns the processes that the host's `panal-unpack restic` helpers have started."""
    pids: list[int] = []
    for helper, line in net.pid_namespace_processes(host).items():
        with contextlib.suppress(OSError):
            pids += lab.children_of(helper) if "panal-unpack restic" in line else []
    return pids


class RecoveryCase(OwnClusterCase):
    """The hosts start outside a swarm."""
    formed = False
    images: tuple[str, ...] = ("alpine",)

    def setUp(self) -> None:
        super().setUp()
        # Otherwise, the bridge changes its address when a node's port goes, and the other nodes lose the servers for a while.
        self.cluster.switch.run_in("ip", "link", "set", "lan0", "address", "02:00:00:00:00:64").check()
        self.storage = Storage(self.cluster.switch, cluster.CLIENT)

    def panal(self, *arguments: str, node: int = 1, stdin: str = "") -> Result:
        result: Result = panal(self.cluster.host(node), *arguments, input=stdin.encode())
        return result

    def form_swarm(self, *workers: int, managers: tuple[int, ...] = (), flags: tuple[str, ...] = ()) -> None:
        self.panal("swarm", "init", "--advertise-addr", self.cluster.address(1), "--dispatcher-heartbeat", "2s", *flags).check()
        for number in (*managers, *workers):
            self.cluster.join(number, "manager" if number in managers else "worker")
        self.cluster.wait_nodes(1 + len(managers) + len(workers))

    def wait(self, condition: Any, what: str) -> Any:
        return until(condition, what, cluster.PATIENCE)

    def status(self, node: int = 1) -> dict[str, Any]:
        return dict(self.cluster.host(node).api("GET", "/panal/backups").expect().json)

    def set_target(self, target: Target, *flags: str) -> str:
        """Waits for the first backup, and returns the file of the recovery key."""
        # A scheduled backup would expire those that the test relies on.
        schedule = f"0 {(time.gmtime().tm_hour + 12) % 24} * * *"
        self.panal("backup", "target", *target.arguments, "--schedule", schedule, *flags).check()
        self.wait(lambda: "FinishedAt" in self.status()["State"]["Last"], "the first backup ends")
        return self.storage.write("recovery-key", self.panal("backup", "key").check().out)

    def back_up(self, node: int = 1) -> str:
        self.panal("backup", "now", node=node).check()
        return str(self.status(node)["State"]["Last"]["ID"])

    def problems(self, node: int = 1) -> dict[str, dict[str, Any]]:
        """By kind."""
        return {problem["Kind"]: problem for problem in self.cluster.host(node).api("GET", "/panal/problems").expect().json["Problems"]}

    def items(self, *arguments: str, node: int = 1) -> dict[str, dict[str, str]]:
        """What a backup has, by name."""
        lines = self.panal("backup", "show", "--format", "json", *arguments, node=node).check().lines
        return {row["Name"]: row for row in map(json.loads, lines)}

    def shell(self, volume: str, script: str, node: int = 1) -> str:
        """Runs a script in the volume's directory."""
        return str(self.panal("run", "--rm", "--network", "none", "-v", volume + ":/v", "-w", "/v", "alpine", "sh", "-ec", script, node=node).check().line)

    def build_image(self, tag: str, text: str, base: str = "alpine") -> None:
        self.panal("build", "-q", "-t", tag, "-", stdin=f"FROM {base}\nCOPY <<END /built\n{text}\nEND\n").check()


def prevent_local_copy(directory: str) -> None:
    """Nests directories too deeply for a local copy, so that a backup uploads during the pause."""
    os.makedirs(directory + "/d" * 513)


def tree_size(directory: str) -> int:
    return sum(os.path.getsize(os.path.join(parent, name)) for parent, _, names in os.walk(directory) for name in names)
