"""Test hosts on which Debian's Docker runs under systemd, and Panal's archive is unpacked but not installed."""

import json
import os
import subprocess

import cluster
from case import _Case
from disk import Disk
from install.systems import UNPACK, System, Systems
from talk import until

IMAGE_STORES = {
    "classic": {},
    "containerd": {"features": {"containerd-snapshotter": True}},
    "vfs": {"storage-driver": "vfs"},
}
MIGRATE = "$(ls -d /root/panal-*/)panal migrate"


class DockerHost(System):
    """The API methods reach whichever engine has Docker's socket. With `has_own_disk`, cut_power() discards unsynced data."""

    def __init__(self, has_own_disk=False, **options):
        super().__init__("docker", **options)
        self.disk = Disk(self, "ext4") if has_own_disk else None
        self.settings = {}

    @property
    def socket(self):
        if not getattr(self, "booter", None):
            return self.folder + "/none.sock"
        return self.path("/run/panal.sock" if os.path.islink(self.path("/run/docker.sock")) else "/run/docker.sock")

    @socket.setter
    def socket(self, _):
        pass

    def start(self):
        if self.disk:
            self.data_root = self.folder + "/disk"
            self.disk.mount()
        super().start()
        self.sh(f"[ -d /root/panal-* ] || {{ {UNPACK} && sync; }}").check()

    def cut_power(self):
        self.disk.cut_power()

    def reboot(self):
        self.power_on()
        self.start()

    def engine_name(self):
        """Returns "Docker", "Panal", or None if no engine responds."""
        if self.sh("systemctl --quiet is-active docker.service || systemctl --quiet is-active panal.service").code != 0:
            return None
        try:
            return "Panal" if self.api("GET", "/version").json["Platform"]["Name"] == "Panal" else "Docker"
        except (OSError, KeyError):
            return None

    def configure_docker(self, settings):
        if settings != self.settings:
            self.settings = settings
            self.sh("mkdir -p /etc/docker && cat > /etc/docker/daemon.json && systemctl reset-failed && systemctl restart docker", input=json.dumps(settings)).check()

    def migrate(self, arguments="", timeout=180):
        return self.sh(f"{MIGRATE} {arguments}", timeout=timeout)

    def start_migration(self, arguments="", prefix=""):
        """Returns the process, whose output has both streams."""
        return subprocess.Popen(self.command(f"exec {prefix} {MIGRATE} {arguments}"), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                text=True, start_new_session=True)

    def journal_phase(self):
        try:
            with open(self.path("/var/lib/panal-migration/journal.json")) as file:
                return json.load(file)["Phase"]
        except FileNotFoundError:
            return None

    def wait_until_settled(self):
        """Waits until an interrupted migration has ended without a command. The guard starts once Panal is installed, and until then Docker is untouched."""
        if self.journal_phase() == "preparing" and self.sh("systemctl --quiet is-active panal-migration").code != 0:
            assert self.engine_name() == "Docker"
            self.migrate("back").check()
        until(lambda: self.journal_phase() in (None, "migrated", "following") and self.engine_name(), f"an engine serves on {self.name}", 180)


class DockerSwarm(Systems):
    def __init__(self, count, has_own_disks=False):
        super().__init__()
        self.hosts = [DockerHost(has_own_disks, name=f"node{number}", wired=False, name_server=cluster.CLIENT) for number in range(1, count + 1)]

    def form(self, managers):
        self.host(1).docker("swarm", "init", "--advertise-addr", self.address(1)).check()
        for number in self.numbers[1:]:
            token = self.host(1).docker("swarm", "join-token", "-q", "manager" if number <= managers else "worker").check().line
            self.host(number).docker("swarm", "join", "--token", token, self.address(1)).check()


class MigrationCase(_Case):
    deadline = 300

    def assertSame(self, differences, step):
        if differences:
            self.fail(f"{step} has changed:\n" + "\n".join(differences[:20]))
