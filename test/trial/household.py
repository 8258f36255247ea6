"""The household's swarm and stack, and the commands with which its operator manages them."""

import dataclasses
import json
import os
import time
from collections.abc import Callable
from typing import Any

from machines import LAPTOP, MANAGER, SERVERS, Machines, number_of
from outside import ALERT_DELAY_SECONDS, Outside
from talk import SLOW, Result, until

SITE = "home.test"
USER, PASSWORD = "ana", "a long password"
VOLUMES = ("home_data", "home_wal")
DATA_DIR = "/var/lib/postgresql/data"
PATIENCE_SECONDS = 120
DOCKERFILE = """FROM --platform=$BUILDPLATFORM echo AS base
FROM scratch
COPY --from=base / /
LABEL trial.version={version}
CMD ["/usr/local/bin/echo-web"]
"""


@dataclasses.dataclass(frozen=True)
class Stack:
    """The parts of the stack file that the operator edits, or mistypes."""
    backup_dir: str
    name: str = "home"
    site_image: str = "home-site"
    protection: str = "auth=home_admins"
    db_replicas: int = 1
    db_constraints: tuple[str, ...] = (f"node.hostname != node{MANAGER}", f"node.hostname != node{LAPTOP}")

    def text(self) -> str:
        volume = {"driver": "panal", "driver_opts": {"replicas": "1", "interval": "2s", "max-pause": "10s", "backup": f"{self.backup_dir},daily:1"}}
        start = "chown postgres /wal && exec docker-entrypoint.sh -c shared_buffers=8MB -c min_wal_size=2MB -c recovery_init_sync_method=syncfs"
        db = {
            "image": "postgres:15",
            "entrypoint": ["sh", "-c", start],
            "environment": {"PGDATA": DATA_DIR + "/pg", "POSTGRES_HOST_AUTH_METHOD": "trust",
                            "POSTGRES_INITDB_ARGS": "--data-checksums --wal-segsize=1 --waldir=/wal/pg"},
            "volumes": ["data:" + DATA_DIR, "wal:/wal"],
            "ports": [{"target": 5432, "published": 5432, "mode": "host"}],
            "deploy": {"replicas": self.db_replicas, "placement": {"constraints": self.db_constraints}, "restart_policy": {"delay": "1s"}},
        }
        route = "port=3000 tls=internal"
        labels = {"panal.ingress": f"{SITE} {route}", "panal.ingress.admin": f"{SITE}/admin {route} {self.protection}"}
        site = {"image": self.site_image, "deploy": {"mode": "global", "labels": labels, "update_config": {"parallelism": 2, "monitor": "1s"}}}
        job = {"image": "alpine", "command": "true", "deploy": {"mode": "replicated-job", "labels": {"panal.schedule": "* * * * *"}}}
        return json.dumps({"services": {"db": db, "site": site, "job": job}, "volumes": {"data": volume, "wal": volume}})


@dataclasses.dataclass(frozen=True)
class Chore:
    """A fault that the operator has caused and knows how to repair."""
    fault: str
    repair: Callable[[], object]
    lasts: Callable[[], bool] = lambda: True  # One of the doctor's commands may end it first.


class Household:
    def __init__(self, machines: Machines, outside: Outside) -> None:
        self.machines, self.outside = machines, outside
        self.nas = os.path.join(machines.switch.scratch, "nas")
        self.swarm_backup = os.path.join(machines.switch.scratch, "swarm.backup")
        self.pipeline_dir = os.path.join(machines.switch.scratch, "pipeline")
        self.stack = Stack(self.new_backup_dir())
        self.transport = "wireguard"
        self.has_connected_from_outside = False  # That is how the swarm learns the router's address.
        self.unlock_keys: list[str] = []  # The newest is first.
        self.built_version = self.deployed_version = 0
        self.chores: list[Chore] = []
        self.manager_disk_freed_at = 0.0

    def set_up(self) -> None:
        self.run("panal swarm init --transport wireguard --autolock --dispatcher-heartbeat 3s")
        self.note_unlock_key()
        for number in (*SERVERS, LAPTOP):
            self.join(number)
        self.create_password("home_admins")
        self.create_pipeline_user()
        self.load_images()
        self.build()
        self.deploy()

    def set_up_recovery(self) -> None:
        self.outside.key = self.run("panal backup target --keep last:2 " + " ".join(self.outside.target.arguments))
        self.wait(lambda: self.backup_status()["State"]["Last"].get("FinishedAt"), "the first backup ends")
        self.run(f"panal alerts delay {ALERT_DELAY_SECONDS}s; panal alerts add {self.outside.receiver.url}/hook")

    def run(self, script: str, node: int = MANAGER, stdin: str | None = None) -> str:
        return str(self.machines.shell(node, script, stdin).check().line)

    def wait(self, condition: Callable[[], Any], what: str, extra_seconds: float = 0) -> Any:
        def pause_and_test() -> Any:
            time.sleep(0.2)  # The daemons need the CPU more than the test does.
            return condition()
        return until(pause_and_test, what, PATIENCE_SECONDS + extra_seconds / SLOW)

    def open_chores(self) -> list[Chore]:
        self.chores = [chore for chore in self.chores if chore.lasts()]
        return self.chores

    # --- the swarm
    def join(self, number: int) -> None:
        at_home = self.machines.places[number] == "home"
        address = self.machines.address(MANAGER) if at_home else self.machines.public_address(MANAGER)
        self.run(f"panal swarm join --token {self.machines.token('worker')} {address}:2377", number)
        self.has_connected_from_outside |= not at_home

    def take_laptop_out(self) -> None:
        if not self.has_connected_from_outside:
            self.run(f"panal swarm update --manager-addr {self.machines.public_address(MANAGER)}", LAPTOP)
        self.machines.move(LAPTOP, "cafe")
        self.has_connected_from_outside = True

    def note_unlock_key(self) -> None:
        self.unlock_keys.insert(0, self.run("panal swarm unlock-key -q"))

    def unlock(self, number: int, command: str = "panal swarm unlock") -> None:
        """A manager that was off during a rotation needs an older key."""
        any(self.machines.shell(number, command, key + "\n").code == 0 for key in self.unlock_keys)

    def wait_for_rotation(self) -> None:
        self.wait(lambda: not self.machines.host(MANAGER).api("GET", "/swarm").expect().json["RootRotationInProgress"], "the CA rotation ends")

    def back_up_swarm(self) -> None:
        self.wait_for_rotation()
        self.run(f"rm -f {self.swarm_backup}; panal swarm backup {self.swarm_backup}")

    def rotate_ca(self) -> None:
        self.run("panal swarm ca --rotate --detach")

    def set_transport(self, transport: str) -> None:
        if transport != self.transport:
            self.run(f"panal swarm update --transport {transport}")
            self.transport = transport

    def wait_down(self, number: int) -> None:
        self.wait(lambda: self.machines.nodes()[f"node{number}"]["Status"] == "Down", f"node{number} is down")

    # --- the stack
    def create_password(self, secret: str) -> None:
        self.run(f"echo \"{USER}:$(openssl passwd -5 '{PASSWORD}')\" | panal secret create {secret} -")

    def create_pipeline_user(self) -> None:
        context = self.pipeline_dir + ".dockercontext"
        self.run(f"panal user create ci --role deploy --stack home --host {SITE} --port 5432 --name localhost -o {context}; "
                 f"DOCKER_CONFIG={self.pipeline_dir} docker context import home {context}")

    def as_pipeline(self, script: str) -> str:
        return f"unset DOCKER_HOST; export DOCKER_CONFIG={self.pipeline_dir} DOCKER_CONTEXT=home; {script}"

    def load_images(self) -> None:
        for image in ("postgres", "alpine"):
            self.machines.host(MANAGER).load(image)

    def build(self) -> None:
        self.built_version += 1
        self.machines.host(MANAGER).load("echo")  # A prune may have removed it.
        self.run(self.as_pipeline("panal build -q --platform linux/amd64,linux/arm64 -t home-site -"), stdin=DOCKERFILE.format(version=self.built_version))

    def needs_admin(self, stack: Stack) -> bool:
        """Only an admin may choose the directory to which a volume is backed up."""
        volumes = [self.machines.host(MANAGER).api("GET", f"/volumes/{stack.name}_{name}") for name in ("data", "wal")]
        return not all(volume.status == 200 and (volume.json["Options"] or {}).get("backup", "").startswith(stack.backup_dir + ",") for volume in volumes)

    def try_deploy(self, flag: str = "--detach", **changes: Any) -> Result:
        """The changes apply to this deployment only."""
        stack = dataclasses.replace(self.stack, **changes)
        command = f"panal stack deploy {flag} -c - {stack.name}"
        result = self.machines.shell(MANAGER, command if self.needs_admin(stack) else self.as_pipeline(command), stack.text())
        if result.code == 0:
            self.deployed_version = self.built_version
        return result

    def deploy(self, **changes: Any) -> None:
        self.try_deploy(**changes).check()

    def remove_stack(self, name: str = "home") -> None:
        self.run(f"panal stack rm {name}")
        self.wait(lambda: not self.machines.containers(name + "_db", all=True), "the database's container is gone")
        self.wait(lambda: f"{name}_default" not in self.run("panal network ls"), "the stack's network is gone")

    def stop_database(self) -> None:
        self.deploy(db_replicas=0)
        self.wait(lambda: not self.machines.containers("home_db"), "the database has stopped")

    # --- the volumes
    def volume_status(self, name: str) -> dict[str, Any]:
        """It is empty if the volume does not exist or the manager cannot tell."""
        response = self.machines.host(MANAGER).api("GET", "/volumes/" + name)
        return dict(response.json.get("Status") or {}) if response.status == 200 else {}

    def remove_volumes(self, *names: str) -> None:
        """The swarm refuses while it still knows of a task that mounts them."""
        for name in names:
            self.wait(lambda: self.machines.shell(MANAGER, "panal volume rm -f " + name).code == 0, f"{name} can be removed")

    def backup_status(self) -> dict[str, Any]:
        return dict(self.machines.host(MANAGER).api("GET", "/panal/backups").expect().json)

    def back_up_off_site(self, extra_seconds: float = 0) -> None:
        request = self.machines.host(MANAGER).api("POST", "/panal/backups/run").expect().json
        self.wait(lambda: self.backup_status()["State"]["ServedBackup"] >= request, "the backup ends", extra_seconds)

    def primary(self) -> int:
        return number_of(self.volume_status(VOLUMES[0])["Primary"])

    def new_backup_dir(self) -> str:
        os.makedirs(self.nas, exist_ok=True)
        path = os.path.join(self.nas, str(len(os.listdir(self.nas))))
        os.mkdir(path)
        return path

    def backups(self, volume: str) -> list[str]:
        directory = self.stack.backup_dir
        return sorted(os.path.join(directory, name) for name in os.listdir(directory) if name.startswith(volume + "-") and name.endswith(".tar.zst"))
