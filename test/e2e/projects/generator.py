"""Generates a project and its edits. It adds to compose/generator.py what ties a project to one machine."""

import dataclasses
import json
from typing import Any

from compose.generator import PROJECT, SERVICES, Generator, Model
from projects.fixture import QUICK

MOUNTED_FILES = {"./site.conf:/site.conf:ro": "site.conf", "./conf:/conf:ro": "conf/"}  # what each mount exposes
DATA_MOUNTS = ("./state:/state", "./state/nested:/state")
REPOSITORY = "localhost"  # No pull leaves the node.
IMAGE_VERSIONS = (1, 2)
NEVER_HEALTHY = {"test": ["CMD", "false"], "interval": "100ms", "retries": 1}
# None of these can pass for healthy, however short the monitor period is.
FAULTS: dict[str, dict[str, Any]] = {
    "exits": {"command": ["false"], "healthcheck": {**NEVER_HEALTHY, "interval": "1h"}},
    "is unhealthy": {"command": ["sleep", "1000"], "healthcheck": NEVER_HEALTHY},
    "cannot start": {"entrypoint": ["/absent"]},
}
NETWORKS = ({}, {"internal": True}, {"name": PROJECT + "_other"}, {"labels": {"edited": "1"}}, {"name": PROJECT + "_shared", "external": True})
VOLUMES = ({}, {"name": PROJECT + "_other"}, {"labels": {"edited": "1"}}, {"name": PROJECT + "_shared", "external": True})


@dataclasses.dataclass
class Options:
    """What a service has in addition to compose.generator.Service."""
    is_renamed: bool = False
    has_container_name: bool = False
    shares_pids: bool = False  # with db
    binds: tuple[str, ...] = ()
    tagged_image: int = 1  # the version that the service's image reference names now


@dataclasses.dataclass
class Release:
    """The services are keyed by their roles, which are the names in SERVICES."""
    model: Model
    options: dict[str, Options]
    mounted: dict[str, str] = dataclasses.field(default_factory=lambda: {"site.conf": "1", "conf/main": "1"})
    fault: tuple[str, str] | None = None  # a role, and a key of FAULTS
    images: dict[str, int] = dataclasses.field(default_factory=dict)  # the versions that must run, by service name

    def name_of(self, role: str) -> str:
        return role + "2" if self.options[role].is_renamed else role

    def enabled_roles(self) -> list[str]:
        return [role for role, service in self.model.services.items() if not service.has_profile or "PROFILES" in self.model.dot_env]

    def shares_pids(self, role: str) -> bool:
        db = self.model.services.get("db")
        return role in ("app", "mail") and self.options[role].shares_pids and db is not None and db.scale == 1 and not db.has_profile

    def shares_namespace(self, role: str) -> bool:
        return self.shares_pids(role) or self.model.network_of(role) == "service:db"

    def definition(self, role: str) -> dict[str, Any]:
        options, db = self.options[role], self.name_of("db")
        result = self.model.definition(role) | {"image": f"{REPOSITORY}/{PROJECT}-{self.name_of(role)}", "deploy": QUICK}
        result["volumes"] += options.binds
        result["depends_on"] = {self.name_of(other): entry for other, entry in result["depends_on"].items()}
        if result.get("network_mode") == "service:db":
            result["network_mode"] = f"service:{db}"
        if self.shares_pids(role):
            result["pid"] = f"service:{db}"
            result["depends_on"].get(db, {})["restart"] = True
        if result["scale"] == 1:
            del result["scale"]
            result |= {"container_name": f"{PROJECT}-named-{role}"} if options.has_container_name else {}
        elif "logs:/logs" not in result["volumes"]:
            result["volumes"].append("logs:/logs")  # A local volume keeps the replicas at home.
        return result | (FAULTS[self.fault[1]] if self.fault and self.fault[0] == role else {})

    def files(self) -> dict[str, str]:
        document = self.model.document() | {"services": {self.name_of(role): self.definition(role) for role in self.model.services}}
        return {"compose.yaml": json.dumps(document), ".env": self.model.dot_env, "service.env": f"VERSION_OF_FILE={self.model.env_value}", **self.mounted}

    def tagged_images(self) -> dict[str, int]:
        return {self.name_of(role): self.options[role].tagged_image for role in self.enabled_roles()}

    def roles_that_mount(self, paths: set[str]) -> set[str]:
        return {role for role in self.enabled_roles() for bind in self.options[role].binds
                if bind in MOUNTED_FILES and any(path.startswith(MOUNTED_FILES[bind]) for path in paths)}


class ReleaseGenerator(Generator):
    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        fields = [field.name for field in dataclasses.fields(Options)]
        self.release = Release(self.model, {role: Options(**{field: self.draw_option(field) for field in fields}) for role in SERVICES})

    def return_to(self, release: Release) -> None:
        self.release, self.model = release, release.model

    def draw_option(self, field: str) -> Any:
        if field == "binds":
            return self.some(*MOUNTED_FILES, self.rng.choice(DATA_MOUNTS), share=0.45)
        return self.rng.choice(IMAGE_VERSIONS) if field == "tagged_image" else self.chance(0.25)

    def draw_fault(self) -> tuple[str, str]:
        role, fault = self.rng.choice(self.release.enabled_roles()), self.rng.choice(sorted(FAULTS))
        # As in Compose, a dependent would wait for an unhealthy job until it exits.
        return role, "exits" if (role, fault) == ("job", "is unhealthy") else fault

    def edit(self) -> str:
        kind = self.rng.choice(("compose",) * 4 + ("option",) * 3 + ("file", "file", "network"))
        if kind == "option":
            return self.edit_option()
        if kind == "file":
            return self.edit_file()
        if kind == "network":
            self.model.network = self.rng.choice([value for value in NETWORKS if value != self.model.network])
            return f"network = {self.model.network}"

        description: str = super().edit()
        # Only NAME_shared is certain to exist outside the project.
        if self.model.volume not in VOLUMES:
            self.model.volume = VOLUMES[-1]
            return f"volume = {self.model.volume}"
        if self.model.network not in NETWORKS:
            self.model.network = NETWORKS[-1]
            return f"network = {self.model.network}"
        return description

    def edit_option(self) -> str:
        role, field = self.rng.choice(sorted(self.model.services)), self.rng.choice(dataclasses.fields(Options)).name
        options = self.release.options[role]
        while (value := self.draw_option(field)) == getattr(options, field):
            pass
        setattr(options, field, value)
        return f"{role}.{field} = {value}"

    def edit_file(self) -> str:
        path, mounted = self.rng.choice(("site.conf", "conf/main", "conf/extra")), self.release.mounted
        if path == "conf/extra" and mounted.pop(path, None):
            return f"{path} is deleted"
        mounted[path] = str(self.rng.randrange(2, 1000))
        return f"{path} = {mounted[path]}"
