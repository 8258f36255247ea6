"""Runs one scenario against dockerd and against Panal, and compares the two transcripts.

A scenario is a function of a Side. Whatever it does through Side's recording methods becomes an entry of the transcript. Error messages are
not recorded: Panal has its own wording, and the end-to-end tests check the messages that clients parse.
"""

import json
import os
import re
import shlex
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import inside
from normalize import Normalizer
from proxy import Proxy, parse_json
from suite import Suite, lab
from talk import LONGEST_WAIT, SLOW, until

import cluster

ENGINES = (lab.DOCKERD, lab.ENGINE)
COLLECTION_ROUTES = {"json", "create", "prune", "load", "get", "search", "df", "init", "join", "leave", "update", "unlock", "unlockkey"}
GROUPS = {"builder", "compose", "config", "container", "image", "network", "node", "secret", "service", "stack", "swarm", "system", "volume"}
GENERATED_NAME = re.compile(r"[a-z]+_[a-z]+")
TASK_SUFFIX = re.compile(r"(\.[0-9a-z]{25})+$")


def route(method, path):
    """GET /containers/web/json?size=1 becomes GET /containers/X/json."""
    parts = re.sub(r"^/v\d+\.\d+", "", path).partition("?")[0].split("/")
    if len(parts) > 2 and parts[2] not in COLLECTION_ROUTES:
        parts[2] = "X"
    return f"{method} {'/'.join(parts)}"


def in_any_order(items):
    return sorted(items, key=lambda item: json.dumps(item, sort_keys=True))


def without_implicit_unpause(actions):
    """Docker emits `unpause` at a random point while it stops a paused container. See "stop-paused-event" in differences.toml."""
    return [action for index, action in enumerate(actions)
            if action != "unpause" or not {"kill", "die", "stop"} & set(actions[max(index - 1, 0):index + 2])]


class Side:
    """One engine, or one swarm, with the stock client in front of it."""

    def __init__(self, hosts, stack):
        self.hosts = hosts
        self.proxies = [stack.enter_context(Proxy(os.path.join(host.folder, "proxy.sock"), host.socket)) for host in hosts]
        self.begin()

    def begin(self):
        self.transcript, self.normalizer = [], Normalizer()
        self._events_since, self._created = time.time(), set()

    def get(self, path, node=1):
        """Reads from the API without recording."""
        return self.hosts[node - 1].api("GET", path).json

    def record(self, label, value, step="", arrange=None):
        """arrange: a function that puts the normalized value in a canonical order, or drops what cannot be compared."""
        if re.search(r"[0-9a-z]{12}|\d\.\d+\.\d", json.dumps(value)):
            self._learn_names()
        value = self.normalizer.value(value)
        self.transcript.append((label, step or label, arrange(value) if arrange else value))

    def _learn_names(self):
        for node in range(len(self.hosts), 0, -1):
            for network in self.get("/networks", node):
                self.normalizer.add_network(network)
            for container in self.get("/containers/json?all=1", node):
                name = min(container["Names"], key=len)[1:]  # The other names are links.
                self.normalizer.name(container["Id"], "container" if GENERATED_NAME.fullmatch(name) else TASK_SUFFIX.sub("", name))
        if len(self.hosts) > 1:
            for kind in ("services", "secrets", "configs"):
                for item in self.get("/" + kind):
                    self.normalizer.name(item["ID"], item["Spec"]["Name"])
            for item in self.get("/nodes"):
                self.normalizer.name(item["ID"], "node")

    def write(self, name, text):
        """Writes a file below the directory in which the client runs, and returns its path."""
        path = os.path.join(self.hosts[0].scratch, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w") as file:
            file.write(text)
        os.utime(path, (1_700_000_000, 1_700_000_000))
        return path

    def use_clients(self, prefix):
        for host in self.hosts:
            host.use_clients(prefix)

    def run(self, command, node=1, input=b""):
        """Runs a command line of the stock client without recording."""
        host = self.hosts[node - 1]
        environment = {**host.environment(), "DOCKER_HOST": self.proxies[node - 1].url}
        del environment["DOCKER_BUILDKIT"]
        return subprocess.run([host.client, *shlex.split(command)], input=input, capture_output=True, env=environment, cwd=host.scratch, timeout=LONGEST_WAIT * SLOW)

    def docker(self, command, output=list, node=1, input=b""):
        """Like attempt(), for a command that must succeed. Otherwise a mistake in a scenario would only compare two failures."""
        done = self.attempt(command, output, node, input)
        assert done.returncode == 0, f"docker {command}: {done.stderr.decode(errors='replace')[-500:]}"

    def attempt(self, command, output=list, node=1, input=b""):
        """Records the exit code, the status of each request that changes something, and output(lines of stdout)."""
        self.proxies[node - 1].take()
        done = self.run(command, node, input)
        text = done.stdout.decode(errors="replace")
        requests = {f"{route(each.method, each.path)} {each.status}" for each in self.proxies[node - 1].take()
                    if each.method in ("POST", "PUT", "DELETE") and each.status and each.path not in ("/grpc", "/session")}
        words = command.split()
        label = "docker " + " ".join(words[:2] if words[0] in GROUPS else words[:1])
        value = {"exit code": done.returncode, "requests": sorted(requests), "output": [" ".join(line.split()) for line in text.splitlines()] if output else []}
        step = f"docker {command}" + (f"  # {' '.join(done.stderr.decode(errors='replace').split())[-300:]}" if done.returncode else "")
        self.record(label, value, step, lambda value: {**value, "output": output(value["output"])} if output else value)
        return done

    def api(self, method, path, body=None, arrange=None, node=1):
        """Records the status and, for a success, the JSON body. Returns the body."""
        response = self.hosts[node - 1].api(method, path, body)
        parsed = parse_json(response.body)
        succeeded = response.status < 300
        step = f"{method} {path} {json.dumps(body) if body is not None else ''}" + ("" if succeeded else f"  # {response.body[:300]}")
        value = {"status": response.status, "body": parsed if succeeded else isinstance(parsed, dict) and bool(parsed.get("message"))}
        self.record(route(method, path), value, step, lambda value: {**value, "body": arrange(value["body"])} if arrange and succeeded else value)
        return parsed

    def look_inside(self, container, node=1, without=()):
        view = inside.parse(self.hosts[node - 1].exec(container, "sh", "-c", inside.SCRIPT).out)
        self.record("inside", view, f"inside {container}", lambda view: {key: value for key, value in inside.canonical(view).items() if key not in without})

    def lookup(self, container, name, node=1, kind="A"):
        return inside.dns_answers(self.hosts[node - 1].exec(container, *inside.lookup_command(name, kind)).out)

    def resolve(self, container, name, node=1, kind="A"):
        self.record("dns", self.lookup(container, name, node, kind), f"{container} resolves {name} ({kind})", sorted)

    def resolve_all(self, container, names):
        """Like resolve() for each name, in one exec."""
        script = "; ".join(shlex.join(inside.lookup_command(name, "A")) + "; echo ---" for name in names)
        outputs = self.hosts[0].exec(container, "sh", "-c", script).out.split("---\n")
        for name, output in zip(names, outputs[:-1], strict=True):
            self.record("dns", inside.dns_answers(output), f"{container} resolves {name} (A)", sorted)

    def take_events(self):
        """Returns the events since the last call. Docker remembers only 256."""
        now = time.time()
        response = self.hosts[0].api("GET", f"/events?since={self._events_since:.9f}&until={now:.9f}").expect()
        self._events_since = now
        return [json.loads(line) for line in response.body.splitlines()]

    def events(self, ignored=()):
        """Records, for each object, its events since the last call in their order, except for the ignored actions."""
        by_object = {}
        for event in self.take_events():
            if event["Action"] in ignored:
                continue
            if event["Type"] == "container" and event["Action"] == "create":
                self._created.add(event["Actor"]["ID"])
            elif event["Type"] == "container" and event["Action"] == "destroy" and event["Actor"]["ID"] not in self._created:
                continue  # See "failed-create-event" in differences.toml.
            name = event["Actor"]["Attributes"].get("name") or event["Actor"]["ID"]
            actions = by_object.setdefault(f"{event['Type']} {name}", [])
            actions.append(event["Action"])
            if actions[-2:] == ["stop", "die"]:  # Docker emits these two from different goroutines, in either order.
                actions[-2:] = ["die", "stop"]
        self.record("events", {name: without_implicit_unpause(actions) for name, actions in by_object.items()})

    def wait_until_consistent(self):
        """Docker can respond to `kill` before it has processed the exit, and updates its container list after its containers."""
        def consistent():
            for listed in self.get("/containers/json?all=1"):
                state = self.get(f"/containers/{listed['Id']}/json")["State"]
                if state["Status"] != listed["State"] or state["Running"] and not os.path.exists(f"/proc/{self.hosts[0].init_pid}/root/proc/{state['Pid']}/cwd"):
                    return False
            return True
        self.wait_for(consistent, "the state of each container matches its process")

    def wait_for(self, condition, what):
        return until(condition, what, 20)


class EngineSuite(Suite):
    """Methods named scenario_NAME(self, side) become the fixed cases."""
    images = ("alpine",)
    nodes = 1

    def __init__(self):
        for name in dir(self):
            if name.startswith("scenario_"):
                setattr(self, "case_" + name[9:], lambda check, scenario=getattr(self, name): self.compare(check, scenario))

    def set_up(self, stack):
        self.machines = [stack.enter_context(self._machine(engine)) for engine in ENGINES]
        self.sides = [Side(getattr(machine, "hosts", [machine]), stack) for machine in self.machines]
        for machine, side in zip(self.machines, self.sides):
            if self.nodes > 1:
                machine.form_swarm()
            for host in side.hosts:
                for image in self.images:
                    host.load(image)

    def _machine(self, engine):
        return lab.Host(engine=engine) if self.nodes == 1 else cluster.Cluster(1, self.nodes - 1, engine=engine)

    def reset(self):
        with ThreadPoolExecutor() as pool:
            list(pool.map(self._reset, self.machines, self.sides))

    def _reset(self, machine, side):
        machine.remove_everything()
        side.use_clients(lab.CLIENTS)
        for host in side.hosts:
            host.client = lab.DOCKER  # PANAL_E2E_CLIENTS may select another CLI than the one beside the plugins.
            host.remove_images(keep=[image + ":latest" for image in self.images])

    def compare(self, check, scenario):
        def play(side):
            side.begin()
            try:
                scenario(side)
            except (AssertionError, subprocess.TimeoutExpired) as error:
                return str(error)

        with ThreadPoolExecutor() as pool:
            errors = list(pool.map(play, self.sides))
        docker, panal = (side.transcript for side in self.sides)
        for (label, docker_step, expected), (_, panal_step, actual) in zip(docker, panal):
            known = len(check.unexpected)
            check.same(label, expected, actual)
            for difference in check.unexpected[known:]:
                difference.step = panal_step if "  # " in panal_step else docker_step
        if any(errors) or len(docker) != len(panal):
            raise AssertionError(f"the scenario stopped after {len(docker)} steps on Docker ({errors[0]}) and {len(panal)} on Panal ({errors[1]})")
