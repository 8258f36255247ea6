"""The household's four machines, with their disks and networks.

node1, node2 and node3 are at home, behind a router that forwards the swarm's ports to node1. node4 is an arm64 laptop.
"""

import contextlib
import os
from collections.abc import Iterator

import lab
import net
from aging import Calendar
from disk import Disk
from sites import CLIENT, Site, SiteCluster
from talk import Result

MANAGER, SERVERS, LAPTOP = 1, (2, 3), 4
HOME = Site(forwards=(("tcp", 2377, "192.168.1.1"), ("udp", 7946, "192.168.1.1")))


def number_of(hostname: str) -> int:
    return int(hostname.removeprefix("node"))


class Machines(SiteCluster):
    def __init__(self, calendar: Calendar) -> None:
        self.calendar = calendar
        places = {MANAGER: "home", **dict.fromkeys(SERVERS, "home"), LAPTOP: "cafe"}
        super().__init__(managers=1, workers=3, sites={"home": HOME, "cafe": Site(prefix="192.168.7")}, places=places)
        self.host(LAPTOP).engine_environment["PANAL_PLATFORM"] = "linux/arm64"
        # On ext4, the volumes are in a pool image. On XFS, they are in the data root itself.
        self.disks = {number: Disk(self.host(number), "xfs" if number == SERVERS[1] else "ext4") for number in self.numbers}

    def _plug_in(self, number: int) -> None:
        self.disks[number].mount()
        self.disks[number].renew_boot_id()
        super()._plug_in(number)

    def power_off(self, number: int) -> None:
        self.cut(number)  # The programs must not report the errors of their dying disk to other nodes.
        self.disks[number].cut_power()

    def running(self) -> list[int]:
        return [number for number in self.numbers if self.is_on(number)]

    def is_locked(self, number: int) -> bool:
        return bool(self.host(number).api("GET", "/info").expect().json["Swarm"]["LocalNodeState"] == "locked")

    def shell(self, number: int, script: str, stdin: str | None = None) -> Result:
        """Runs a script on the node, with `panal` and `docker` connected to its daemon."""
        host = self.host(number)
        environment = host.environment()
        variables = [f"PATH={os.path.realpath(lab.BIN)}:{environment['PATH']}", *(f"{key}={environment[key]}" for key in ("DOCKER_HOST", "DOCKER_CONFIG"))]
        return host.run_in("env", *variables, "sh", "-ec", script, input=stdin, timeout=120)


@contextlib.contextmanager
def start_machines(can_age: bool) -> Iterator[Machines]:
    """The doctor expects a name server, although the household looks up no names."""
    calendar = Calendar()  # Its library displaces the one that the daemon preloads into conmon and crun.
    with calendar if can_age else contextlib.nullcontext(), Machines(calendar) as machines, net.name_server(machines.switch, {}, netns="host", address=CLIENT):
        yield machines
