"""Runs the same commands with two Compose clients, each on its own project, and compares what they do."""

import dataclasses
import json
import os
import re
import subprocess

import lab
from compose.differences import excused_keys
from compose.generator import Command, Generator
from lab import until

LABEL = "com.docker.compose."
CLIENTS = {"docker": [os.path.join(lab.CLIENTS, lab.PLUGINS, "docker-compose")], "panal": [os.path.join(lab.BIN, "panal"), "compose"]}
PRINTS_DATA = ("ps", "images", "exec", "volumes", "run")


@dataclasses.dataclass
class Container:
    id: str
    service: str
    state: str
    started: str
    is_one_off: bool
    depends_on: str
    variables: list
    networks: list
    mounts: dict


class Project:
    """One client's copy of the project. In all that it reports, "@" stands for the project's name."""

    def __init__(self, host, name):
        self.host, self.name, self.folder = host, name, os.path.join(host.scratch, name)
        os.makedirs(self.folder, exist_ok=True)
        self.containers, self.anonymous_volumes = {}, set()

    def write(self, model):
        for name, text in (("compose.yaml", json.dumps(model.document())), (".env", model.dot_env), ("service.env", f"VERSION_OF_FILE={model.env_value}")):
            with open(os.path.join(self.folder, name), "w") as file:
                file.write(text)
        if not model.env_value:
            os.remove(os.path.join(self.folder, "service.env"))

    def start(self, client, command):
        folder = self.host.scratch if command.scope == "labels" else self.folder
        return subprocess.Popen([*CLIENTS[client], *command.words(self.name)], cwd=folder, env=self.host.environment(), text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def generic(self, text):
        return text.replace(self.name, "@")

    def own(self, items):
        return sorted(self.generic(item["Name"]) for item in items if item["Name"].startswith(self.name))

    def listed(self):
        return [item for item in self.host.containers() if item["Labels"][LABEL + "project"] == self.name]

    def read_containers(self):
        def has_settled():
            return not any(item["State"] == "removing" or (item["State"] == "running" and item["Command"] == "true") for item in self.listed())
        until(has_settled, "the jobs have exited")
        found = {}
        for details in (self.host.inspect(item["Id"]) for item in self.listed()):
            labels = details["Config"]["Labels"]
            found[self.generic(details["Name"][1:])] = Container(
                details["Id"], labels[LABEL + "service"], details["State"]["Status"], details["State"]["StartedAt"], labels[LABEL + "oneoff"] == "True",
                ",".join(sorted(labels[LABEL + "depends_on"].split(","))), sorted(item for item in details["Config"]["Env"] if item.startswith("VERSION")),
                sorted(map(self.generic, details["NetworkSettings"]["Networks"])), {mount["Destination"]: self.generic(mount["Name"]) for mount in details["Mounts"]})
        return found

    def observe(self):
        """Returns what exists now, and what has happened to each container since the last call."""
        before, self.containers = self.containers, self.read_containers()
        volumes = self.host.api("GET", "/volumes").json["Volumes"]
        facts = {"networks": self.own(self.host.api("GET", "/networks").json), "volumes": self.own(volumes)}
        for name, now in self.containers.items():
            old = before.get(name)
            anonymous = now.mounts.get("/anonymous")
            change = "created" if not old else "recreated" if old.id != now.id else "started" if old.started != now.started else "kept"
            facts[f"{name}/change"] = change + (" with new data" if anonymous and anonymous not in self.anonymous_volumes else "")
            facts |= {f"{name}/state": now.state, f"{name}/variables": now.variables, f"{name}/networks": now.networks,
                      f"{name}/mounts": {path: "anonymous" if source == anonymous else source for path, source in now.mounts.items()}}
        self.anonymous_volumes |= {container.mounts.get("/anonymous") for container in self.containers.values()}
        self.anonymous_volumes &= {volume["Name"] for volume in volumes}
        return facts | {"anonymous volumes": len(self.anonymous_volumes)}


@dataclasses.dataclass
class Step:
    """What the rules in differences.py may look at. The last three fields hold one entry for each client."""
    model: object
    command: Command
    has_edited_content: bool
    before: dict  # the containers
    facts: dict
    errors: dict


class Comparison:
    def __init__(self, host, seed):
        self.host, self.generator = host, Generator(seed)
        self.projects = {"docker": Project(host, "left"), "panal": Project(host, "right")}
        self.has_edited_content = False
        self.history = [f"{name} = {service}" for name, service in self.generator.model.services.items()]
        self.problems = []

    def run(self, steps):
        """Returns a description of each difference that differences.py does not excuse."""
        generator = self.generator
        for _ in range(steps):
            existing = {container.service for container in self.projects["docker"].containers.values() if not container.is_one_off}
            while existing and generator.chance(0.45):
                self.history.append(generator.edit())
                self.has_edited_content |= generator.model.content != 1
            if existing and generator.chance(0.1):
                self.history.append("the clients swap their projects")
                self.projects = {"docker": self.projects["panal"], "panal": self.projects["docker"]}
            is_empty = not existing and generator.chance(0.7)
            self.step(Command("up", ("-d",), scope="profile") if is_empty else generator.command(existing))
        return self.problems

    def step(self, command):
        self.history.append("$ compose " + " ".join(command.words("@")))
        step = Step(self.generator.model, command, self.has_edited_content, {client: project.containers for client, project in self.projects.items()}, {}, {})
        for project in self.projects.values():
            project.write(step.model)
        processes = {client: project.start(client, command) for client, project in self.projects.items()}
        for client, project in self.projects.items():
            try:
                output, step.errors[client] = processes[client].communicate(timeout=60 * lab.SLOW)
            finally:
                processes[client].kill()
            step.facts[client] = {"exit code": processes[client].returncode}
            if command.verb in PRINTS_DATA and "-d" not in command.flags:
                step.facts[client]["output"] = sorted(project.generic(output).splitlines())
        for client, project in self.projects.items():
            step.facts[client] |= project.observe()
        self.judge(step)

    def judge(self, step):
        docker, panal = step.facts["docker"], step.facts["panal"]
        differing = sorted(key for key in docker.keys() | panal.keys() if docker.get(key) != panal.get(key))
        # Docker Compose works on services concurrently, so what a failed command has completed is left to chance.
        have_both_failed = docker["exit code"] == panal["exit code"] == 1
        excused = excused_keys(step)
        unexpected = [key for key in differing if not have_both_failed and not any(re.fullmatch(pattern, key) for pattern in excused)]
        if unexpected:
            lines = [f"{key}: docker {docker.get(key)}, panal {panal.get(key)}" for key in unexpected]
            self.problems.append("\n".join([*self.history, *lines, *(f"--- {client}\n{text[-600:]}" for client, text in step.errors.items())]))
        if set(differing) - {"exit code", "output"}:
            self.history.append("the projects have diverged, and are removed")
            self.host.remove_everything()
            for project in self.projects.values():
                project.observe()
