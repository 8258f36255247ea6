"""Generates a Compose project, and a sequence of edits and commands for it."""

import dataclasses
import random

SERVICES = ("job", "db", "app", "mail")  # A service depends only on earlier ones.
PROJECT = "${COMPOSE_PROJECT_NAME}"
IDLE = {"image": "alpine", "command": ["sleep", "1000"], "stop_signal": "KILL"}
HEALTHY_AT_ONCE = {"test": ["CMD", "true"], "interval": "1h", "start_period": "1h", "start_interval": "50ms"}
CONVERGING = ("up", "create", "scale", "run")


@dataclasses.dataclass
class Service:
    version: int = 1
    scale: int = 1
    has_profile: bool = False
    network: str = "none"  # or "default", "back" or "service:db"
    volumes: tuple = ()
    has_config: bool = False
    has_env_file: bool = False
    dependencies: dict = dataclasses.field(default_factory=dict)  # by service: whether it awaits a condition, and whether it restarts


@dataclasses.dataclass
class Model:
    services: dict = dataclasses.field(default_factory=dict)
    volume: dict = dataclasses.field(default_factory=dict)  # the definition of "data"
    network: dict = dataclasses.field(default_factory=dict)  # the definition of "back"
    content: int = 1
    env_value: int = 1  # 0 deletes the env file
    dot_env: str = ""

    def network_of(self, name):
        """A service shares the namespace of db only while the files enable exactly one such container."""
        network, db = self.services[name].network, self.services.get("db")
        return network if network != "service:db" or (db and db.scale == 1 and not db.has_profile) else "none"

    def dependencies_of(self, name):
        declared = {other for other in self.services[name].dependencies if other in self.services}
        return declared | ({"db"} if self.network_of(name) == "service:db" else set())

    def definition(self, name):
        service, network = self.services[name], self.network_of(name)
        result = {**IDLE, "environment": {"VERSION": service.version}, "scale": service.scale, "volumes": list(service.volumes), "depends_on": {}}
        result |= {"job": {"command": ["true"]}, "db": {"healthcheck": HEALTHY_AT_ONCE}}.get(name, {})
        result |= {"networks": [network]} if network in ("default", "back") else {"network_mode": network}
        for field, value, is_set in (("profiles", ["extra"], service.has_profile), ("configs", ["site"], service.has_config), ("env_file", ["service.env"], service.has_env_file)):
            if is_set:
                result[field] = value
        for other, (awaits, restarts) in service.dependencies.items():
            if other in self.services:
                condition = {"job": "service_completed_successfully", "db": "service_healthy"}.get(other) if awaits else None
                restarts |= other == "db" and network == "service:db"  # Otherwise, Docker Compose restarts both at once, which can fail.
                result["depends_on"][other] = {"condition": condition or "service_started", "restart": restarts, "required": not self.services[other].has_profile}
        return result

    def document(self):
        return {"services": {name: self.definition(name) for name in self.services}, "volumes": {"data": self.volume, "logs": {}},
                "networks": {"back": self.network}, "configs": {"site": {"content": f"version {self.content}"}}}


@dataclasses.dataclass
class Command:
    verb: str
    flags: tuple = ()
    services: tuple = ()
    arguments: tuple = ()  # "@" stands for the project's name
    scope: str = "files"  # or "profile" for --profile, or "labels" for -p in a directory without files

    def words(self, project):
        scope = {"files": [], "profile": ["--profile", "extra"], "labels": ["-p", "@"]}[self.scope]
        services = self.services if self.verb != "scale" else ()
        return [word.replace("@", project) for word in (*scope, self.verb, *self.flags, *services, *self.arguments)]


class Generator:
    def __init__(self, seed):
        self.rng = random.Random(seed)
        self.model = Model()
        self.one_off_count = 0
        self.has_detached = False
        for name in SERVICES:
            if name in ("db", "app") or self.chance(0.5):
                self.add_service(name)
        self.keep_one_enabled()

    def keep_one_enabled(self):
        """In several places, Docker Compose takes an empty list of services for all services."""
        if all(service.has_profile for service in self.model.services.values()):
            next(iter(self.model.services.values())).has_profile = False

    def chance(self, share):
        return self.rng.random() < share

    def some(self, *flags, share=0.25):
        return tuple(flag for flag in flags if self.chance(share))

    def draw_field(self, name, field):
        earlier = SERVICES[:SERVICES.index(name)]
        if field == "version":
            return self.rng.randrange(1, 1000)
        if field == "scale":
            return self.rng.choice((1, 1, 1, 2))
        if field == "network":
            return self.rng.choice(("none", "default", "back", "back", *(["service:db"] if "db" in earlier else [])))
        if field == "volumes":
            return self.some("data:/data", share=0.5) + self.some("logs:/logs", "/anonymous")
        if field == "dependencies":
            return {other: (self.chance(0.4), self.chance(0.5)) for other in earlier if self.chance(0.5)}
        return self.chance(0.25)

    def add_service(self, name):
        self.model.services[name] = Service(**{field.name: self.draw_field(name, field.name) for field in dataclasses.fields(Service)})

    def edit(self):
        """Changes the model, and returns a description of the change."""
        model, name = self.model, self.rng.choice(SERVICES)
        kind = self.rng.choice(("service", "service", "service", "presence", "volume", "network", "content", "env_value", "dot_env"))
        if kind in ("service", "presence") and name not in model.services:
            self.add_service(name)
        elif kind == "presence" and len(model.services) > 1:
            del model.services[name]
        elif kind in ("service", "presence"):
            field = self.rng.choice(["version", *(field.name for field in dataclasses.fields(Service))])
            setattr(model.services[name], field, self.draw_field(name, field))
        else:
            values = {"volume": ({}, {"name": PROJECT + "_other"}, {"name": PROJECT + "_data", "external": True}, {"labels": {"edited": "1"}}),
                      "network": ({}, {"name": PROJECT + "_other"}, {"name": PROJECT + "_back", "external": True}, {"labels": {"edited": "1"}}),
                      "content": (1, 2), "env_value": (0, 1, 2), "dot_env": ("", "COMPOSE_REMOVE_ORPHANS=true", "COMPOSE_PROFILES=extra")}[kind]
            setattr(model, kind, self.rng.choice([value for value in values if value != getattr(model, kind)]))
            return f"{kind} = {getattr(model, kind)!r}"
        self.keep_one_enabled()
        return f"{name} = {model.services.get(name)}"

    def command(self, existing):
        """`existing` names the services that have containers."""
        verb = self.rng.choice(("up",) * 6 + ("create", "scale", "run", "run", "start", "start", "restart", "restart", "stop", "stop", "kill", "rm", "down", "down",
                                            "ps", "ps", "images", "exec", "volumes"))
        scope = self.rng.choice(("files",) * 4 + ("profile",) + (("labels",) * 2 if existing and verb not in CONVERGING else ()))
        names = sorted(existing if scope == "labels" else self.model.services)
        one = (self.rng.choice(names),)
        services = tuple(self.rng.sample(names, min(len(names), self.rng.choice((0, 0, 1, 1, 2)))))
        if verb == "up":
            policy = self.rng.choice(((),) * 6 + (("--force-recreate",), ("--no-recreate",), ("--always-recreate-deps",), ("--renew-anon-volumes",)))
            return Command(verb, ("-d", *policy, *self.some("--no-deps", "--remove-orphans", "--yes", share=0.15)), services, scope=scope)
        if verb == "scale":
            count = f"{one[0]}={self.rng.choice((1, 2))}"
            # Docker Compose's `scale` gives containers with an env file a wrong hash, which would show in later steps.
            if any(service.has_env_file for service in self.model.services.values()):
                return Command("up", ("-d", "--scale", count), one, scope=scope)
            return Command(verb, self.some("--no-deps"), one, (count,), scope)
        if verb == "run":
            self.one_off_count += 1
            # Only one keeps running, because Docker Compose's `exec` would pick any of several.
            kinds = [(("--rm",), ("echo", "data")), ((), ("sh", "-c", "exit 3"))] + ([] if self.has_detached else [(("-d",), ("sleep", "1000"))])
            flags, arguments = self.rng.choice(kinds)
            self.has_detached |= "-d" in flags
            return Command(verb, ("-T", f"--name=@-once-{self.one_off_count}", *flags, *self.some("--no-deps", "--remove-orphans")), one, arguments, scope)
        if verb == "exec":
            return Command(verb, ("-T",), one, ("sh", "-c", "echo $VERSION"), scope)
        flags = {"create": self.some("--remove-orphans"), "restart": self.some("--no-deps"), "kill": self.some("--remove-orphans"),
                 "rm": ("-f", *self.some("-s", "-v", share=0.5)), "down": self.some("-v", "--remove-orphans", share=0.5), "images": ("-q",), "volumes": ("-q",),
                 "ps": ("--format={{.Name}} {{.Service}} {{.State}}", *self.rng.choice(((), ("-a",), ("-a", "--orphans=false"), ("--status=running",))))}
        return Command(verb, flags.get(verb, ()), services, scope=scope)
