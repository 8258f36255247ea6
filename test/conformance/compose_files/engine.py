"""An in-memory engine for the recording proxy. It stores what a client creates and validates nothing, so a comparison costs no container."""

import hashlib
import json
import threading
from typing import Any

from proxy import Exchange, Reply

from . import values

API_VERSION = "1.51"
NOT_FOUND = Reply(404, {"message": "not found"})


def id_of(name: str) -> str:
    """IDs depend only on names, so both clients get the same ones."""
    return hashlib.sha256(name.encode()).hexdigest()


def matches(filters: dict[str, Any], name: str, labels: dict[str, str]) -> bool:
    pairs = (label.partition("=") for label in filters.get("label", ()))
    names = [*filters.get("name", ()), *filters.get("names", ())]
    return all(labels.get(key) == value if equals else key in labels for key, equals, value in pairs) and (not names or any(part in name for part in names))


class MemoryEngine:
    def __init__(self, is_swarm: bool) -> None:
        self.is_swarm = is_swarm
        self.lock = threading.Lock()
        self.objects: dict[str, dict[str, dict[str, Any]]] = {}
        self.reset()

    def reset(self) -> None:
        """Leaves only the objects that a file can declare as external."""
        self.objects = {kind: {} for kind in ("containers", "services", *values.RESOURCES)}
        for kind, keys in values.RESOURCES.items():
            for name in keys + ["existing-" + key for key in keys]:
                self.create(kind, name, {"Name": name})

    def respond(self, exchange: Exchange) -> Reply:
        kind, _, rest = exchange.path[1:].partition("/")
        if kind == "_ping":
            return Reply(200, b"OK", {"Api-Version": API_VERSION, "Ostype": "linux"})
        if kind == "version":
            components = [{"Name": "Panal", "Version": "0.22.0"}] if self.is_swarm else []  # Loopback ports of services need it.
            return Reply(200, {"ApiVersion": API_VERSION, "MinAPIVersion": "1.24", "Version": "28.5.2", "Os": "linux", "Arch": "amd64", "Components": components})
        if kind == "info":
            return Reply(200, {"OSType": "linux", "Swarm": {"LocalNodeState": "active" if self.is_swarm else "inactive", "ControlAvailable": self.is_swarm}})
        if kind == "nodes":  # No node offers devices to services.
            return Reply(200, [])
        if kind == "images":
            image = {"Id": "sha256:" + id_of("image"), "Os": "linux", "Architecture": "amd64", "RepoTags": [], "RepoDigests": [], "Config": {}}
            return Reply(200, b"" if rest == "create" else image)
        if kind not in self.objects:
            return NOT_FOUND
        with self.lock:
            return self.respond_for(kind, rest, exchange)

    def respond_for(self, kind: str, rest: str, exchange: Exchange) -> Reply:
        if rest == "create":
            name = exchange.query["name"][0] if kind == "containers" else exchange.json["Name"]
            return Reply(201, self.create(kind, name, exchange.json))
        if rest in ("", "json"):
            filters = json.loads(exchange.query.get("filters", ["{}"])[0])
            found = [self.summary(kind, item) for name, item in self.objects[kind].items() if matches(filters, name, item["Labels"])]
            return Reply(200, {"Volumes": found} if kind == "volumes" else found)
        reference = rest.partition("/")[0]
        name = next((name for name in self.objects[kind] if reference in (name, id_of(name))), None)
        if name is None:
            return NOT_FOUND
        if exchange.method == "DELETE":
            del self.objects[kind][name]
        return Reply(200, self.objects[kind].get(name, {}) if exchange.method == "GET" else {})

    def create(self, kind: str, name: str, body: dict[str, Any]) -> dict[str, Any]:
        item = {"Name": name, "Labels": body.get("Labels") or {}}
        if kind in ("services", "secrets", "configs"):
            item.update(ID=id_of(name), Version={"Index": 1}, Spec=body)
        elif kind == "networks":
            item.update(Id=id_of(name), Scope="swarm" if self.is_swarm else "local")
        elif kind == "containers":
            item.update(Id=id_of(name), Name="/" + name, State={"Status": "created"}, Config={"Labels": item["Labels"]}, NetworkSettings={"Networks": {}})
        self.objects[kind][name] = item
        return item

    @staticmethod
    def summary(kind: str, item: dict[str, Any]) -> dict[str, Any]:
        if kind != "containers":
            return item
        return {"Id": item["Id"], "Names": [item["Name"]], "Labels": item["Labels"], "State": "created", "NetworkSettings": item["NetworkSettings"]}
