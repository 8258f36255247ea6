"""Generates Compose and stack projects by walking the schema of the Compose Specification.

Every field can occur in each of its forms, and also empty, null, through a variable, and overridden by a second file. Inputs for which
differences.toml lists an intended difference are left out, so that the list hides nothing here; fixed cases cover them.
"""

import json
import os
import random
from dataclasses import dataclass, field
from typing import Any, Callable

from . import values
from .values import Plain

with open(os.path.join(os.path.dirname(os.path.realpath(__file__)), "compose-spec.schema.json")) as schema_file:
    SCHEMA = json.load(schema_file)

Path = tuple[str, ...]
Schema = dict[str, Any]

# Docker Compose runs other programs for the first two. Panal rejects all three.
UNSUPPORTED = {"provider", "models", "use_api_socket"}

# The fields that `docker stack deploy` accepts, where they are fewer than the schema's.
STACK_FIELDS = {
    "service": """build cap_add cap_drop cgroup_parent command configs container_name depends_on deploy devices dns dns_search domainname entrypoint env_file
        environment expose external_links extra_hosts healthcheck hostname image init ipc isolation labels links logging mac_address network_mode networks
        oom_score_adj pid ports privileged read_only restart secrets security_opt shm_size stdin_open stop_grace_period stop_signal sysctls tmpfs tty ulimits user
        userns_mode volumes working_dir""",
    "build": "context dockerfile args labels cache_from cache_to network target tags",
    "networks.*": "aliases driver_opts ipv4_address ipv6_address",
    "ports": "mode target published protocol",
    "volumes": "type source target read_only consistency bind volume tmpfs",
    "reservations": "cpus memory generic_resources",
    "network": "name driver driver_opts ipam external internal attachable labels",
    "ipam": "driver config", "ipam.config": "subnet",
    "secret": "name file external labels template_driver", "config": "name file external labels template_driver",
}
STACK_SHORT_FORM_ONLY = {"depends_on", "devices", "env_file"}
STACK_TYPES = {"cpus": "string", "memory": "string", "size": "integer", "mode": "integer", "value": "integer", "init": "boolean",
               "create_host_path": "boolean", "pids": "integer", "oom_score_adj": "integer", "shm_size": "string"}
COMPOSE_ONLY_VALUES = ["shell.env", "8091-8092", "${BLANK}", ""]  # The empty string is invalid only as a published port.


@dataclass
class Tagged:
    tag: str
    value: Any


@dataclass
class Project:
    files: dict[str, str]  # by relative path
    compose_files: list[str]
    options: list[str] = field(default_factory=list)  # of `compose`, before the command


def to_yaml(value: Any, indent: str = "") -> str:
    """Returns the text that follows a key's colon or a list item's dash."""
    if isinstance(value, Tagged):
        return " " + value.tag + to_yaml(value.value, indent)
    if isinstance(value, dict) and value:
        return "\n" + "".join(f"{indent}{key}:{to_yaml(item, indent + '  ')}" for key, item in value.items())
    if isinstance(value, list) and value:
        return "\n" + "".join(f"{indent}-{to_yaml(item, indent + '  ')}" for item in value)
    if value is None:
        return "\n"
    return " " + (value if isinstance(value, Plain) else json.dumps(value, ensure_ascii=False)) + "\n"


def resolve(schema: Schema) -> Schema:
    return resolve(SCHEMA["definitions"][schema["$ref"].rpartition("/")[2]]) if "$ref" in schema else schema


def types_of(schema: Schema) -> list[str]:
    return [schema["type"]] if isinstance(schema["type"], str) else list(schema["type"])


def is_number(value: Any) -> bool:
    return isinstance(value, (int, float)) or (isinstance(value, Plain) and value.lstrip("-")[0].isdigit() and ":" not in value)


class SchemaWalker:
    """Generates a value for one part of the schema."""

    def __init__(self, rng: random.Random, is_stack: bool) -> None:
        self.rng, self.is_stack = rng, is_stack
        self.earlier_services: list[str] = []
        self.seen: set[Path] = set()

    def chance(self, probability: float) -> bool:
        return self.rng.random() < probability

    def fields(self, schema: Schema, path: Path) -> list[str]:
        allowed = values.lookup(STACK_FIELDS, path) if self.is_stack else None
        return [name for name in schema.get("properties", ()) if name not in UNSUPPORTED and (not allowed or name in allowed.split())]

    def value(self, schema: Schema, path: Path) -> Any:
        schema = resolve(schema)
        if "oneOf" in schema:
            choices = [resolve(choice) for choice in schema["oneOf"]]
            if self.is_stack and path[-1] in STACK_SHORT_FORM_ONLY:
                choices = [choice for choice in choices if choice.get("type") != "object"]
            if self.is_stack and (path[-1] in ("command", "entrypoint") or path[-2:] == ("extra_hosts", "*")):
                choices = [choice for choice in choices if choice["type"] != ("array" if path[-1] == "*" else "null")]
            return self.value(self.rng.choice(choices), path)
        self.seen.add(path)
        types = types_of(schema)
        if "null" in types and "additional_contexts" not in path and (len(types) == 1 or self.chance(0.1)):
            return None
        if "object" in types:
            return self.mapping(schema, path)
        if "array" in types:
            return self.sequence(schema, path)
        return self.scalar(schema, [kind for kind in types if kind != "null"], path)

    def mapping(self, schema: Schema, path: Path) -> dict[str, Any]:
        if "properties" in schema:
            share = self.rng.choice([0.2, 0.5, 0.8])
            names = [name for name in self.fields(schema, path) if name in schema.get("required", ("discrete_resource_spec",)) or self.chance(share)]
            return {name: self.value(schema["properties"][name], path + (name,)) for name in names}
        inner = next(iter(schema.get("patternProperties", {"": {"type": "string"}}).values()))
        keys = self.earlier_services if path[-1] == "depends_on" else values.lookup(values.KEYS, path) or values.KEYS[""]
        return {key: self.value(inner, path + ("*",)) for key in self.rng.sample(keys, self.rng.randint(0, min(3, len(keys))))}

    def sequence(self, schema: Schema, path: Path) -> list[Any]:
        if path[-1] == "test":
            return self.rng.choice([["CMD", "true", "a b"], ["CMD-SHELL", "exit 0"], ["NONE"], []])
        if path[-1] in ("depends_on", "links") and not self.earlier_services:
            return []
        count = max(self.rng.choice([0, 1, 1, 2, 2, 3, 4]), path[-2:] == ("extra_hosts", "*"))
        items = [self.value(schema["items"], path) for _ in range(count)]
        return list({self.expanded(item): item for item in items}.values())

    @staticmethod
    def expanded(item: Any) -> str:
        """The schema wants the items of most lists to be distinct after interpolation."""
        return repr(item).replace("${NONE:-", "").replace("}", "").strip("'")

    def candidates(self, path: Path) -> list[Any]:
        references = {"depends_on": ["{}"], "links": ["{}", "{}:alias"], "volumes_from": ["{}", "{}:rw"], "network_mode": ["service:{}"],
                      "ipc": ["service:{}"], "pid": ["service:{}"]}
        known = values.lookup(values.VALUES, path) or []
        if path[-1] == "*" and not known:
            return values.VALUES["ulimits"] if path[-2] == "ulimits" else values.TEXTS
        return known + [form.format(service) for form in references.get(path[-1], ()) for service in self.earlier_services]

    def scalar(self, schema: Schema, types: list[str], path: Path) -> Any:
        if "enum" in schema:
            return self.rng.choice([word for word in schema["enum"] if word not in ("npipe", "cluster")])
        if self.is_stack and path[-1] in STACK_TYPES and path[-2] not in ("deploy", "ports") or path[-2:] == ("tmpfs", "mode"):
            types = [STACK_TYPES[path[-1]]]
        is_user_value = path[-1] == "*" and "ulimits" not in path
        if "boolean" in types and (self.chance(0.1) and not self.is_stack if is_user_value else path[-1] not in ("provenance", "sbom") or self.chance(0.5)):
            return self.rng.choice([True, True, False] + (["${YES}", "${NONE:-false}"] if "string" in types else []))
        candidates = self.candidates(path)
        if not candidates:
            raise KeyError("values.py has no values for " + ".".join(path))
        if self.is_stack:
            candidates = [item for item in candidates if item not in COMPOSE_ONLY_VALUES or path[-1] != "published" and item == ""]
        value = self.rng.choice([item for item in candidates if "string" in types or is_number(item)] or candidates)
        takes_numbers = bool({"number", "integer"} & set(types))
        if is_number(value) and not takes_numbers:
            value = str(value)
        may_be_variable = "string" in types and path[-1] != "weight" and not (is_user_value and isinstance(value, Plain))
        if may_be_variable and self.chance(0.12) and not set(str(value)) & set("${}\n"):
            return "${NONE:-" + str(value) + "}"
        return value


class ProjectGenerator:
    """Generates the files of a project, and removes the combinations that Docker would reject."""

    def __init__(self, rng: random.Random, is_stack: bool) -> None:
        self.rng, self.is_stack = rng, is_stack
        self.walker = SchemaWalker(rng, is_stack)
        self.chance = self.walker.chance
        self.has_override = self.chance(0.6)
        self.external = {(section, key) for section, keys in values.RESOURCES.items() for key in keys if self.chance(0.15)}
        if not is_stack:
            self.external = {(section, key) for section, key in self.external if section in ("networks", "volumes")}

    def project(self) -> Project:
        names = values.SERVICES[:self.rng.randint(1, 3)]
        base: dict[str, Any] = {"services": {}}
        override: dict[str, Any] = {"services": {}}
        templates = {}
        for position, name in enumerate(names):
            self.walker.earlier_services = names[:position]
            first, second = self.service_layers(name)
            base["services"][name] = first
            if not self.is_stack and self.chance(0.2):
                templates[name] = first
                base["services"][name] = {"extends": {"file": "common.yaml", "service": name}, **second}
            elif self.chance(0.8):
                override["services"][name] = second
        for section, keys in values.RESOURCES.items():
            base[section] = {key: self.resource(section, key) for key in keys if key != "default" or self.chance(0.4)}
            override[section] = {key: self.resource_override(section, key, base[section][key]) for key in base[section] if self.chance(0.25)}
        if self.chance(0.3):
            base = {"version": "3.13" if self.is_stack else "3.8", "x-note": {"any": ["thing"]}, **base}
        return self.assemble(base, override, templates)

    def assemble(self, base: dict[str, Any], override: dict[str, Any], templates: dict[str, Any]) -> Project:
        project = Project(dict(values.FILES), ["compose.yaml"])
        if not self.is_stack and self.chance(0.15):
            project.files["included.yaml"] = to_yaml({"volumes": base.pop("volumes")})
            base["include"] = [self.rng.choice(["included.yaml", {"path": ["included.yaml"], "project_directory": ".", "env_file": "plain.env"}])]
        project.files["compose.yaml"] = to_yaml(base)
        if templates:
            project.files["common.yaml"] = to_yaml({"services": templates})
        if self.has_override:
            is_empty = not self.is_stack and self.chance(0.05)
            project.files["override.yaml"] = "# nothing\n" if is_empty else to_yaml(override)
            project.compose_files.append("override.yaml")
        if not self.is_stack and self.chance(0.3):
            project.files[".env"] = values.FILES["tricky.env"] + "word=from .env\n"
        if not self.is_stack and self.chance(0.15):
            project.options = ["--profile", "debug"]
        return project

    def service_layers(self, name: str) -> tuple[dict[str, Any], dict[str, Any]]:
        """Returns a service and changes to it, which mostly concern the same fields."""
        schema = SCHEMA["definitions"]["service"]
        known = [field for field in self.walker.fields(schema, ("service",)) if field not in ("extends", "image")]
        common = ["ports", "volumes", "environment", "env_file", "deploy", "networks", "secrets", "configs", "command"]
        fields = list(dict.fromkeys(self.rng.sample(known, self.rng.randint(2, 10)) + self.rng.sample(common, 3)))
        if "networks" in fields and "network_mode" in fields and not self.is_stack:
            fields.remove(self.rng.choice(["networks", "network_mode"]))
        layers = []
        for share in (0.85, 0.6):
            chosen = [field for field in fields if self.chance(share)] + (["image"] if not layers or self.chance(0.2) else [])
            layers.append({field: self.walker.value(schema["properties"][field], ("service", field)) for field in chosen})
        for layer in layers:
            self.repair_service(name, layer, fields)
        if self.is_stack:
            self.avoid_lossy_merges(*layers)
        else:
            self.avoid_repeated_items(*layers)
            self.add_merge_controls(*layers)
        return layers[0], layers[1]

    @staticmethod
    def avoid_repeated_items(first: dict[str, Any], second: dict[str, Any]) -> None:
        """Leaves out the variables, hosts and ports that "compose-repeated-items" in differences.toml describes."""
        for name in {"environment", "labels", "annotations"} & first.keys() & second.keys():
            for layer in (first, second):
                if isinstance(layer[name], list):
                    layer[name] = list({SchemaWalker.expanded(pair).partition("=")[0]: pair for pair in layer[name]}.values())
        hosts: set[str] = set()
        for layer in (first, second):
            if isinstance(layer.get("extra_hosts"), list):
                layer["extra_hosts"] = [host for host in layer["extra_hosts"] if is_new(host_entry(host), hosts)]
            elif "extra_hosts" in layer:
                for name, value in list(layer["extra_hosts"].items()):
                    addresses = [address for address in ([value] if isinstance(value, str) else value) if is_new(host_entry(f"{name}={address}"), hosts)]
                    layer["extra_hosts"][name] = addresses[0] if addresses and isinstance(value, str) else addresses
                layer["extra_hosts"] = {name: value for name, value in layer["extra_hosts"].items() if value}
        if "ports" in first and "ports" in second:
            for port in first["ports"] + second["ports"]:
                if isinstance(port, dict) and "published" in port:
                    port["published"] = str(port["published"])

    def add_merge_controls(self, first: dict[str, Any], second: dict[str, Any]) -> None:
        for name in second:
            # Docker Compose crashes on a null in place of these.
            may_be_null = first.get(name) is not None and name not in ("logging", "build", "depends_on", "networks")
            if may_be_null and self.chance(0.12):
                second[name] = None
            elif name != "image" and self.chance(0.08):
                second[name] = self.rng.choice([Tagged("!reset", Plain("null")), Tagged("!override", second[name] if second[name] is not None else [])])

    def avoid_lossy_merges(self, first: dict[str, Any], second: dict[str, Any]) -> None:
        if "test" in first.get("healthcheck", {}):
            second.get("healthcheck", {}).pop("test", None)
        if "logging" in first:
            first["logging"].setdefault("options", {"max-size": "1m"})
        # Docker rejects two entries with one target, and Panal keeps the later one.
        for name, target, key in (("volumes", mount_target, lambda mount: mount_target(mount, str)), ("secrets", file_target, file_source), ("configs", file_target, file_source)):
            taken = {target(item): key(item) for item in first.get(name, ())}
            if name in second:
                second[name] = [item for item in second[name] if taken.get(target(item), key(item)) == key(item)]
        seen: dict[str, str] = {}
        for layer in (first, second):
            if self.has_override and "ports" in layer:
                layer["ports"] = [port for port in layer["ports"] if has_own_published_port(port, seen)]

    def repair_service(self, name: str, service: dict[str, Any], fields: list[str]) -> None:
        if "container_name" in service:
            service["container_name"] += "-" + name
        if "profiles" in service and name == values.SERVICES[0]:
            service["profiles"] = ["debug", "${NONE:-}"]  # At least one service is enabled.
        if service.get("pid", "") is None and not self.is_stack:
            del service["pid"]  # Docker Compose crashes.
        for section in ("secrets", "configs"):
            if section in service:
                service[section] = self.repair_file_uses(section, service[section])
        if "volumes" in service:
            mounts = [self.repair_mount(mount) for mount in service["volumes"]]
            service["volumes"] = list({mount_target(mount): mount for mount in mounts}.values())
        if "ports" in service:
            ports = [{"target": 80, **port} if isinstance(port, dict) else port for port in service["ports"]]
            service["ports"] = list({port_mapping(port): port for port in ports}.values())
        if service.get("network_mode") == "${NONE:-}" and not self.is_stack:
            service["networks"] = ["front"]  # Otherwise Docker Compose can ask for a network without a name.
        for name, limits in service.get("blkio_config", {}).items():
            if isinstance(limits, list):
                amount = "weight" if name == "weight_device" else "rate"
                complete = ({"path": "/dev/null", amount: 300, **limit} for limit in limits)
                service["blkio_config"][name] = list({SchemaWalker.expanded(limit["path"]): limit for limit in complete}.values())
        if "devices" in service:
            service["devices"] = [{"target": "/dev/c", **device} if isinstance(device, dict) else device for device in service["devices"]]
        if isinstance(service.get("build"), dict):
            self.repair_build(service["build"])
        for rule in (service.get("develop") or {}).get("watch", ()):
            rule.setdefault("target", "/app")
        health = service.get("healthcheck", {})
        if "start_interval" in health:
            health.setdefault("start_period", "5s")
        if self.is_stack and health.get("disable"):
            health.pop("test", None)
        self.repair_deploy(service, fields)

    def repair_build(self, build: dict[str, Any]) -> None:
        if "dockerfile_inline" in build:
            build.pop("dockerfile", None)
        if "secrets" in build:
            build["secrets"] = self.repair_file_uses("secrets", build["secrets"])

    def repair_deploy(self, service: dict[str, Any], fields: list[str]) -> None:
        deploy = service.get("deploy") or {}
        if "global" in deploy.get("mode", "") or "scale" in fields:
            deploy.pop("replicas", None)
        if {"cpus", "mem_limit", "mem_reservation", "pids_limit"} & set(fields):
            deploy.pop("resources", None)
        # Docker Compose changes the service while it creates the first replica, so the hash of the others is a matter of timing.
        if not self.is_stack and {"container_name", "mac_address", "networks"} & set(fields):
            for holder, key in ((deploy, "replicas"), (service, "scale")):
                if "2" in str(holder.get(key)):
                    holder[key] = 1
        for request in deploy.get("resources", {}).get("reservations", {}).get("devices", []) + [gpu for gpu in service.get("gpus", []) if isinstance(gpu, dict)]:
            if "count" in request:
                request.pop("device_ids", None)

    def repair_file_uses(self, section: str, uses: list[Any]) -> list[Any]:
        uses = [{"source": values.RESOURCES[section][0], **use} if isinstance(use, dict) else use for use in uses]
        return list({file_target(use): use for use in uses}.values())

    def repair_mount(self, mount: Any) -> Any:
        if not isinstance(mount, dict):
            return mount
        if self.is_stack and mount["type"] == "image":
            mount["type"] = "volume"
        kind = mount["type"]
        mount = {key: value for key, value in mount.items() if key == kind or key not in ("bind", "volume", "tmpfs", "image")}
        mount.setdefault("target", "/mnt")
        if kind == "bind":
            mount.setdefault("source", "/srv")
        elif kind == "image":
            mount["source"] = "alpine"
        elif kind == "tmpfs":
            mount.pop("source", None)
        elif "source" in mount:
            mount["source"] = self.rng.choice(values.RESOURCES["volumes"])
        return mount

    def resource(self, section: str, key: str) -> Any:
        kind = section.removesuffix("s")
        if (section, key) in self.external:
            names = ["existing-" + key] + (["host", "bridge"] if self.is_stack and key == "back" else [])
            name = self.rng.choice(names)
            return self.rng.choice([{"external": True, "name": name}, {"external": {"name": name}}] + ([] if key == "default" else [{"external": True}]))
        schema = SCHEMA["definitions"][kind]
        self.walker.seen.update([(kind, "name"), (kind, "external"), (kind, "external", "name")])
        generated = {name: part for name, part in schema["properties"].items() if name not in ("name", "external")}
        resource = self.walker.value({**schema, "properties": generated}, (kind,))
        if resource is None:
            return None
        if self.chance(0.2):
            resource["name"] = "custom-" + key
        if self.chance(0.1):
            resource["external"] = False
        if kind in ("secret", "config"):
            self.repair_file(resource)
        if "config" in resource.get("ipam", {}):
            pools = ({"subnet": "10.7.0.0/24", **pool} for pool in resource["ipam"]["config"])
            resource["ipam"]["config"] = list({SchemaWalker.expanded(pool["subnet"]): pool for pool in pools}.values())
        return resource

    def repair_file(self, resource: dict[str, Any]) -> None:
        if not self.is_stack and self.chance(0.97):  # Docker Compose rejects these when a service uses the file.
            for name in ("driver", "driver_opts", "template_driver"):
                resource.pop(name, None)
        sources = [name for name in ("file", "environment", "content") if name in resource]
        for name in self.rng.sample(sources, max(0, len(sources) - 1)):
            del resource[name]
        if not sources:
            resource["file"] = "one.txt"

    def resource_override(self, section: str, key: str, earlier: Any) -> Any:
        if (section, key) in self.external:
            return earlier
        resource = self.resource(section, key)
        if not self.is_stack and section in ("secrets", "configs"):
            resource.pop("labels", None)  # Docker Compose cannot merge a list of labels with a map here.
            return {name: value for name, value in resource.items() if name in earlier or name not in ("file", "environment", "content")}
        if earlier and resource and not self.is_stack:
            self.avoid_repeated_items(earlier, resource)
        # With several subnets on either side, Docker Compose copies settings from one subnet to another.
        # After an empty list, it drops the override's subnets.
        if earlier and earlier.get("ipam", {}).get("config") == []:
            del earlier["ipam"]["config"]
        for layer in (earlier, resource):
            if layer and layer.get("ipam", {}).get("config") and not self.is_stack:
                del layer["ipam"]["config"][1:]
        return resource


def is_new(key: str, seen: set[str]) -> bool:
    known = key in seen
    seen.add(key)
    return not known


def host_entry(text: str) -> str:
    return SchemaWalker.expanded(text).replace("=", ":").replace("[", "").replace("]", "")


def file_source(use: Any) -> str:
    return SchemaWalker.expanded(use["source"] if isinstance(use, dict) else use)


def file_target(use: Any) -> str:
    return SchemaWalker.expanded(use["target"]) if isinstance(use, dict) and "target" in use else file_source(use)


def mount_target(mount: Any, clean: Callable[[str], str] = os.path.normpath) -> str:
    parts = [mount["target"]] if isinstance(mount, dict) else mount.replace("${NONE:-", "").split(":")
    return clean(parts[min(1, len(parts) - 1)].replace("${NONE:-", "").replace("}", ""))


def port_mapping(port: Any) -> tuple[str, str, str]:
    """Returns the published port, the target and the protocol."""
    text = f"{port.get('published', '')}:{port['target']}/{port.get('protocol', 'tcp')}" if isinstance(port, dict) else str(port)
    address, _, protocol = text.replace("${NONE:-", "").replace("}", "").lower().partition("/")
    *_, published, target = [""] + address.split(":")
    return published, target, protocol or "tcp"


def has_own_published_port(port: Any, seen: dict[str, str]) -> bool:
    """Whether the port is published, and its number is not in use with another protocol."""
    published, _, protocol = port_mapping(port)
    return bool(published) and seen.setdefault(published, protocol) == protocol


def schema_paths(schema: Schema, path: Path) -> set[Path]:
    """Returns the path of every field below a part of the schema, except the unsupported ones."""
    schema = resolve(schema)
    children = [(child, path) for child in schema.get("oneOf", [])] + ([(schema["items"], path)] if "items" in schema else [])
    children += [(child, path + (name,)) for name, child in schema.get("properties", {}).items() if name not in UNSUPPORTED]
    children += [(child, path + ("*",)) for pattern, child in schema.get("patternProperties", {}).items() if pattern != "^x-"]
    return {path}.union(*(schema_paths(*child) for child in children))
