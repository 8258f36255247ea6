"""Deploys generated stacks on Panal with Docker's client, and checks that deploying the output of `stack export` changes nothing."""

import contextlib
import random
import subprocess
from typing import Any

from compare import Check
from compose_files import values
from compose_files.generator import ProjectGenerator
from suite import PANAL, lab
from suite_files import FileSuite

STACK = "Shop"
MAX_ATTEMPTS = 200  # The daemon rejects many values that the client accepts.


class StackExport(FileSuite):
    name = "stack-export"
    short_seeds = 6
    is_stack = True

    def set_up(self, stack: contextlib.ExitStack) -> None:
        super().set_up(stack)
        self.host = stack.enter_context(lab.Host())
        self.host.docker("swarm", "init", "--advertise-addr", "127.0.0.1", "--availability", "drain").check()
        for kind, keys in values.RESOURCES.items():
            for name in keys + ["existing-" + key for key in keys]:
                body = {"Name": name, "Driver": "overlay"} if kind == "networks" else {"Name": name, "Data": "eA=="}
                if name != "default":
                    self.host.api("POST", f"/{kind}/create", body).expect(201)

    def reset(self) -> None:
        self.client(PANAL, "stack", "rm", STACK)

    def client(self, *command: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        environment = {**self.host.environment(), **values.ENVIRONMENT}
        return subprocess.run(command, cwd=self.directory, env=environment, input=stdin, capture_output=True, errors="replace", timeout=60 * lab.SLOW)

    def deploy(self, program: str, *files: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return self.client(program, "stack", "deploy", "--detach=true", "--resolve-image=never", *(f"--compose-file={name}" for name in files), STACK, stdin=stdin)

    def state(self) -> dict[str, Any]:
        """Any change of a spec that is more than notation would add a revision."""
        state = {kind: sorted(item.get("ID") or item["Id"] for item in self.host.api("GET", "/" + kind).json) for kind in ("services", "networks", "secrets", "configs")}
        return {**state, "revisions": self.host.api("GET", f"/panal/stacks/{STACK}/revisions").json["Revisions"]}

    def repeats_a_reference(self) -> bool:
        """Docker's client sends two references to one secret or config in a random order, so any deployment may change them."""
        containers = [service["Spec"]["TaskTemplate"]["ContainerSpec"] for service in self.host.api("GET", "/services").json]
        lists = [[item[kind + "ID"] for item in container.get(kind + "s", [])] for container in containers for kind in ("Secret", "Config")]
        return any(len(set(ids)) < len(ids) for ids in lists)

    def generate(self, rng: random.Random, check: Check) -> None:
        for _ in range(MAX_ATTEMPTS):
            project = ProjectGenerator(rng, is_stack=True).project()
            self.write(project)
            if self.deploy(lab.DOCKER, *project.compose_files).returncode == 0:
                break
            self.reset()
        else:
            raise AssertionError(f"the daemon rejected {MAX_ATTEMPTS} generated stacks in a row")

        before = self.state()
        exported = self.client(PANAL, "stack", "export", STACK)
        check.note(exported.stdout)
        check.same("export", [0, ""], [exported.returncode, exported.stderr])
        for label, program in (("panal", PANAL), *([] if self.repeats_a_reference() else [("docker", lab.DOCKER)])):
            deployed = self.deploy(program, "-", stdin=exported.stdout)
            if "must be unique" in deployed.stderr:  # Docker's client accepts a repeated DNS server only from merged files.
                continue
            check.note(deployed.stderr + self.client(PANAL, "stack", "diff", STACK).stdout)
            check.same(f"deployed by {label}", [0, before], [deployed.returncode, self.state()])
