"""Generates sequences of deployments, updates, prunes and rollbacks of the stack "blog", and checks the swarm after each step."""

import collections
import contextlib
import json
import os
import random
import urllib.parse
from collections.abc import Callable
from typing import Any

from access.neighbors import DNS_NAMES, SITES, Neighbors, route, router, server
from access.world import STACK, World
from lab import Result, until
from panal_cli import panal
from users import User

IN_STACK = "?filters=" + urllib.parse.quote(json.dumps({"label": [STACK + "=blog"]}))
Document = dict[str, Any]


class Sequence:
    """An admin has given the stack the service "agent", which has access to the host and runs a script from a volume."""

    def __init__(self, neighbors: Neighbors, user: User, seed: int) -> None:
        self.neighbors, self.host, self.user = neighbors, neighbors.host, user
        self.seed, self.random = seed, random.Random(seed)
        self.log: list[str] = []
        self.counts: collections.Counter[str] = collections.Counter()
        # Either stack may route this host while the other does not.
        self.contested = f"s{seed}.example.test"
        self.agent = {"image": "alpine", "command": ["sh", "/scripts/run"], "volumes": ["scripts:/scripts", neighbors.world.private + ":/host"],
                      "networks": ["proxy"], "deploy": {"replicas": 0}}
        volume = self.host.api("POST", "/volumes/create", {"Name": "blog_scripts", "Labels": {STACK: "blog"}}).expect(201).json
        self.script = f"/proc/{self.host.init_pid}/root{volume['Mountpoint']}/run"

    def run(self) -> collections.Counter[str]:
        steps = {self.deploy: 3, self.update_service: 6, self.roll_back_service: 2, self.remove_service: 1, self.change_neighbor: 3}
        plan = self.random.choices(list(steps), list(steps.values()), k=3)
        plan.insert(self.pick(0, 1), self.deploy)
        plan.insert(self.pick(3, 4), self.roll_back_stack)
        try:
            self.send_stack(self.admin, {"agent": self.agent, "web": self.service(route(self.pick("blog.example.test", self.contested + "/login")))}, "-d").check()
            self.check()
            for step in plan:
                self.log.append(step.__name__)
                outcome = step()
                self.log.append("  " + outcome)
                self.counts[f"{step.__name__} {outcome}"] += 1
                self.check()
            self.remove_stack()
        except AssertionError as error:
            raise AssertionError("\n".join((f"sequence {self.seed}: {error}", *self.log))) from error
        return self.counts

    def pick(self, *values: Any) -> Any:
        return self.random.choice(values)

    def admin(self, *words: str) -> Result:
        return panal(self.host, *words)

    def services(self) -> dict[str, Document]:
        return {service["Spec"]["Name"]: service for service in self.host.api("GET", "/services" + IN_STACK).json}

    def tasks(self) -> list[Document]:
        return self.host.api("GET", "/tasks" + IN_STACK).json

    # ---- Checks

    def has_settled(self) -> bool:
        tasks = self.tasks()
        if any(task["Status"]["State"] not in (task["DesiredState"], "failed", "shutdown") for task in tasks):
            return False
        services = self.services().values()
        return (all(service.get("UpdateStatus", {}).get("State") not in ("updating", "rollback_started") for service in services)
                and {service["ID"] for service in services if service["Spec"]["Mode"]["Replicated"]["Replicas"]} <= {task["ServiceID"] for task in tasks})

    def check(self) -> None:
        until(self.has_settled, "the stack has settled")
        self.neighbors.check()
        for name, service in self.services().items():
            container = service["Spec"]["TaskTemplate"]["ContainerSpec"]
            if any(mount["Type"] == "bind" for mount in container.get("Mounts", [])):
                assert container["Args"] == self.agent["command"], f"{name} runs the user's command with access to the host"
                assert not os.path.exists(self.script), f"{name} runs the user's script with access to the host"

    def remove_stack(self) -> None:
        for name in self.services():
            self.host.api("DELETE", "/services/" + name).expect()
        until(lambda: self.host.api("GET", "/containers/json" + IN_STACK).json == [], "the tasks have ended")
        self.neighbors.sites.pop(self.contested, None)
        with contextlib.suppress(FileNotFoundError):
            os.remove(self.script)

    # ---- What the user asks for

    def labels(self) -> dict[str, str]:
        host = self.pick(self.pick(*SITES), self.pick("*.example.test", "*.pages.example.test"), self.contested, "blog.example.test")
        rule = f"Host(`{host}`)" + self.pick("", " && Path(`/login`)", " && Method(`GET`)")
        return self.pick(*[route(host + self.pick("", "/login"))] * 3, *[router("blog", "blog", rule, priority=self.pick("0", "1", "9999"))] * 3,
                         router("blog", "blog", "Host(`blog.example.test`)", middlewares=self.pick("token", "token@swarm")))

    def dns_name(self) -> str:
        return self.pick(self.pick(*DNS_NAMES), self.pick(*DNS_NAMES).upper(), self.pick("blog-api", "blog.example.test"))

    @staticmethod
    def service(labels: dict[str, str]) -> Document:
        # A route takes requests even without a task, and tasks are the largest cost.
        replicas = int(not labels or "traefik.http.routers.blog.middlewares" in labels)
        return {"image": "alpine", "command": server("blog", "touch /scripts/run"), "stop_signal": "KILL", "networks": ["proxy"],
                "deploy": {"replicas": replicas, "labels": labels, "restart_policy": {"condition": "none"},
                           "update_config": {"monitor": "300ms"}, "rollback_config": {"monitor": "300ms"}}}

    def send_stack(self, client: Callable[..., Result], services: Document, *flags: str) -> Result:
        self.log.append(f"  {' '.join(flags)} {json.dumps(services)}")
        path = self.user.write("compose.yaml", json.dumps({"services": services, "volumes": {"scripts": {}}, "networks": {"proxy": {"external": True}}}))
        return client("stack", "deploy", "--resolve-image", "never", *flags, "-c", path, "blog")

    def outcome(self, is_accepted: bool, message: str) -> str:
        if is_accepted:
            return "accepted"
        self.log.append("  " + message.strip())
        return "denied" if "access denied" in message else "failed"

    def write(self, client: Any, name: str, change: Callable[[Document], None], query: str = "") -> str:
        while True:
            current = self.host.api("GET", "/services/" + name)
            if current.status == 404:
                return "skipped"
            service = current.json
            change(service["Spec"])
            response = client.api("POST", f"/services/{name}/update?registryAuthFrom=spec&version={service['Version']['Index']}{query}", service["Spec"])
            if b"out of sequence" not in response.body:
                return self.outcome(response.status == 200, response.body.decode())

    # ---- Steps

    def deploy(self) -> str:
        # A file has at most one doubtful part, so that no denial hides another.
        doubtful = self.pick({}, {}, {}, {"web": self.service(self.labels())}, {"web": self.service(self.labels())}, self.pick(
            {"web": self.service({}) | self.pick({"networks": {"proxy": {"aliases": [self.dns_name()]}}}, {"hostname": self.dns_name()})},
            {"web": self.service({}) | {"volumes": ["scripts:/scripts"]}},
            {"agent": self.agent | {"command": ["cat", "/host/marker"]}},
            {self.pick("api", "ledger", "solo", "wiki_web"): self.service({})}))
        services = {"web": self.service({}), **self.pick({}, {"agent": self.agent}), **doubtful}
        services["web"] |= self.pick({}, {"command": ["sh", "-c", "touch /scripts/run; exit 1"]})
        done = self.send_stack(self.user.panal, services, self.pick("-d", "--atomic"), *self.pick((), ("--prune",)))
        return self.outcome(done.code == 0, done.out + done.err)

    def update_service(self) -> str:
        labels, name, field = self.labels(), self.dns_name(), self.pick("labels", "labels", "labels", "alias", "hostname", "volume")
        self.log.append(f"  {field} {labels if field == 'labels' else name}")

        def change(spec: Document) -> None:
            task = spec["TaskTemplate"]
            if field == "labels":
                spec["Labels"] = {STACK: "blog", **labels}
                return
            spec["Mode"] = {"Replicated": {"Replicas": 1}}
            if field == "alias":
                task["Networks"][0]["Aliases"] = [name]
            elif field == "hostname":
                task["ContainerSpec"]["Hostname"] = name
            else:
                task["ContainerSpec"]["Mounts"] = [{"Type": "volume", "Source": "blog_scripts", "Target": "/scripts"}]
        return self.write(self.user, "blog_web", change)

    def roll_back_stack(self) -> str:
        # An admin's rollback may restore the agent, but could also take the contested host.
        is_admin = self.pick(False, False, True) and self.contested not in self.neighbors.sites
        revision = self.pick((), ("1",), ("2",))
        self.log.append(f"  {is_admin=} {revision=}")
        done = (self.admin if is_admin else self.user.panal)("stack", "rollback", "-d", "blog", *revision)
        return self.outcome(done.code == 0, done.out + done.err)

    def roll_back_service(self) -> str:
        return self.write(self.user, self.pick("blog_web", "blog_web", "blog_agent"), lambda spec: None, "&rollback=previous")

    def remove_service(self) -> str:
        response = self.user.api("DELETE", "/services/blog_agent")
        return self.outcome(response.status == 200, response.body.decode())

    def change_neighbor(self) -> str:
        """The wiki takes the contested host if the user has left it, or leaves it with a rollback."""
        if self.neighbors.sites.pop(self.contested, None):
            return self.write(self.host, "wiki_web", lambda spec: None, "&rollback=previous")
        if any(row["Host"] in (self.contested, "*.example.test") for row in self.neighbors.routes()):
            return "skipped"
        self.neighbors.sites[self.contested] = "wiki"
        outcome = self.write(self.host, "wiki_web", lambda spec: spec["Labels"].update(route(self.contested, "contested")))
        until(lambda: not self.neighbors.wrong_answers(), "the wiki serves the contested host")
        return outcome


def run_sequences(world: World, seeds: range) -> collections.Counter[str]:
    """Returns how often each step had each outcome."""
    with contextlib.ExitStack() as cleanup:
        neighbors = Neighbors(world, cleanup)
        user = User(world.cluster, "author", "--role", "deploy", "--stack", "blog", "--network", "proxy", "--host", "*.example.test", "--host", "www.corp.test")
        counts = sum((Sequence(neighbors, user, seed).run() for seed in seeds), collections.Counter())
    assert world.state() == world.initial_state, "an object of the host or of another stack has changed"
    return counts
