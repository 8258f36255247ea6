"""Gives the same Compose and stack files to Docker's clients and to Panal's, and compares the objects that they ask the engine to create."""

import contextlib
import json
import os
import random
import re
import shutil
import subprocess
import tempfile
from dataclasses import dataclass

from compare import Check
from compose_files import cases, generator, requests, values
from compose_files.engine import MemoryEngine
from compose_files.generator import Project, ProjectGenerator
from proxy import Exchange, Proxy
from suite import PANAL, Suite, current_clients, lab

MAX_ATTEMPTS = 20  # to generate a project that Docker accepts


@dataclass
class Run:
    code: int
    stdout: str
    stderr: str
    exchanges: list[Exchange]


def project_of(text: str, override: str | None = None, **files: str) -> Project:
    layers = {"compose.yaml": text} if override is None else {"compose.yaml": text, "override.yaml": override}
    return Project({**values.FILES, **layers, **files}, list(layers))


class FileSuite(Suite):
    is_stack = False

    def set_up(self, stack: contextlib.ExitStack) -> None:
        self.root = os.path.realpath(stack.enter_context(tempfile.TemporaryDirectory(prefix="panal-files-")))
        self.directory = os.path.join(self.root, "shop")
        self.engine = MemoryEngine(self.is_stack)
        self.proxy = stack.enter_context(Proxy(os.path.join(self.root, "docker.sock"), None, self.engine.respond))
        self.configure({})

    def configure(self, settings: dict) -> None:
        with open(os.path.join(self.root, "config.json"), "w") as file:
            json.dump(settings, file)

    def write(self, project: Project) -> None:
        shutil.rmtree(self.directory, ignore_errors=True)
        for name, text in project.files.items():
            path = os.path.join(self.directory, name)
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "w", encoding="utf-8", errors="surrogateescape", newline="") as file:
                file.write(text)

    def commands(self, project: Project) -> tuple[list[str], list[str]]:
        """Returns Docker's command and Panal's."""
        raise NotImplementedError

    def run(self, command: list[str]) -> Run:
        environment = {"PATH": os.environ["PATH"], "HOME": "/home/user", "DOCKER_HOST": self.proxy.url, "DOCKER_CONFIG": self.root, **lab.QUICK_GO, **values.ENVIRONMENT}
        done = subprocess.run(command, cwd=self.directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True, errors="replace", timeout=60 * lab.SLOW)
        return Run(done.returncode, done.stdout, done.stderr, self.proxy.take())

    def run_on_empty_engine(self, command: list[str]) -> Run:
        self.engine.reset()
        return self.run(command)

    def compare(self, check: Check, label: str, project: Project) -> bool:
        """Returns whether Docker accepted the project."""
        self.write(project)
        docker, panal = (self.run_on_empty_engine(command) for command in self.commands(project))
        known = len(check.unexpected)
        check.same(f"{label}/accepted", docker.code == 0, panal.code == 0)
        if docker.code == panal.code == 0:
            check.same(label, requests.created_objects(docker.exchanges), requests.created_objects(panal.exchanges))
        elif panal.code not in (0, 1):
            check.same(f"{label}/exit code", docker.code, panal.code)
        if len(check.unexpected) > known:
            self.describe(check, project, docker, panal)
        return docker.code == 0

    def compare_accepted(self, check: Check, label: str, project: Project) -> None:
        check.same(f"{label}/accepted by Docker", True, self.compare(check, label, project))

    @staticmethod
    def describe(check: Check, project: Project, docker: Run, panal: Run) -> None:
        for name, text in project.files.items():
            if name not in values.FILES:
                check.note(f"--- {name}\n{text}")
        check.note(f"--- options: {project.options}\n--- docker\n{docker.stderr[-600:]}\n--- panal\n{panal.stderr[-600:]}")

    def compare_generated(self, rng: random.Random, check: Check) -> Project:
        for _ in range(MAX_ATTEMPTS):
            project = ProjectGenerator(rng, self.is_stack).project()
            if self.compare(check, "generated", project):
                return project
        raise AssertionError(f"Docker rejected {MAX_ATTEMPTS} generated projects in a row")


class ComposeFiles(FileSuite):
    name = "compose-files"
    short_seeds = 12

    @staticmethod
    def arguments(project: Project) -> list[str]:
        return [*project.options, *(f"--file={name}" for name in project.compose_files), "create", "--no-build"]

    def commands(self, project: Project) -> tuple[list[str], list[str]]:
        return [os.path.join(lab.CLIENTS, lab.PLUGINS, "docker-compose"), *self.arguments(project)], [PANAL, "compose", *self.arguments(project)]

    def generate(self, rng: random.Random, check: Check) -> None:
        project = self.compare_generated(rng, check)
        self.take_over(check, "generated", project, major=2)
        if os.path.exists(lab.CURRENT_CLIENTS):
            self.take_over(check, "generated", project)

    def take_over(self, check: Check, label: str, project: Project, major: int = 5) -> bool:
        """Checks that Panal changes nothing after that Compose has created the project. Returns whether Compose accepted it."""
        self.write(project)
        docker = self.run_on_empty_engine([os.path.join(current_clients() if major == 5 else lab.CLIENTS, lab.PLUGINS, "docker-compose"), *self.arguments(project)])
        if docker.code != 0:
            return False
        if re.search(r"Container \S+-2 ", docker.stderr) and re.search(r"service:\w|volumes_from", "".join(project.files.values())):
            return True  # Compose resolves a reference to a scaled service to whichever replica it has created first.
        panal = self.run(self.commands(project)[1])
        if not check.same(f"{label}/after Compose {major}", [0, []], [panal.code, requests.writes(panal.exchanges)]):
            self.describe(check, project, docker, panal)
        return True

    def compare_and_take_over(self, check: Check, label: str, project: Project) -> None:
        self.compare_accepted(check, label, project)
        self.take_over(check, label, project, major=2)
        if os.path.exists(lab.CURRENT_CLIENTS):
            check.same(f"{label}/accepted by Compose 5", True, self.take_over(check, label, project))

    def case_rare_fields(self, check: Check) -> None:
        self.compare_and_take_over(check, "rare fields", project_of(cases.RARE_FIELDS))

    def case_overrides(self, check: Check) -> None:
        self.compare_accepted(check, "overrides", project_of(*cases.OVERRIDES))
        self.compare_accepted(check, "empty override", project_of(cases.MINIMAL, "# Nothing yet.\n"))

    def case_repeated_items(self, check: Check) -> None:
        files = {"a.env": "A='1'\n", "b.env": "A=2\n"}
        for label, (first, second) in cases.REPEATED_ITEMS.items():
            base = "services: {web: {image: alpine, %s}}\n" % first
            override = "services: {web: {%s}}\n" % second
            extension = "services: {web: {extends: {file: common.yaml, service: web}, %s}}\n" % second
            projects = {"override": project_of(base, override, **files),
                        "extends": project_of(extension, **files, **{"common.yaml": base}),
                        "include": project_of("include: [common.yaml]\n", override, **files, **{"common.yaml": base})}
            for route, project in projects.items():
                self.compare_and_take_over(check, f"{label} through {route}", project)

    def case_env_files(self, check: Check) -> None:
        self.compare_accepted(check, ".env directory", project_of(cases.MINIMAL, **{".env/pyvenv.cfg": ""}))
        latin1 = "# caf\udce9\nA=1\nCOLOR=#ff0000\n"
        project = project_of(cases.VARIABLES, **{"first.env": latin1, "second.env": "B=${A}2\n"})
        project.options = ["--env-file=first.env", "--env-file=second.env"]
        self.compare_accepted(check, "env files", project)

    def case_proxy_settings(self, check: Check) -> None:
        self.configure({"proxies": {"default": {"httpProxy": "http://proxy.example:3128", "noProxy": "localhost"}}})
        try:
            self.compare_accepted(check, "proxies", project_of("services: {web: {image: alpine, environment: [no_proxy=db]}}"))
        finally:
            self.configure({})

    def case_printed_hashes(self, check: Check) -> None:
        # For these forms of a bind mount, Panal prints Compose 5's hash, which compose.test_current_compose compares.
        project = project_of(cases.RARE_FIELDS.replace('"/srv/data/:/data", ', "").replace(", bind: {create_host_path: false}", ""))
        self.write(project)
        docker, panal = (self.run(command[:-2] + ["config", "--hash=*"]) for command in self.commands(project))
        check.same("printed hashes", [0, docker.stdout.splitlines()], [panal.code or docker.code, panal.stdout.splitlines()])

    def case_intended_differences(self, check: Check) -> None:
        for label, layers in cases.COMPOSE_DIFFERENCES.items():
            self.compare_accepted(check, label, project_of(*layers))
        for label, line in (("text after a quote", 'A="1" B=2\n'), ("Latin-1 value", "A=caf\udce9\n")):
            self.compare_accepted(check, label, project_of(cases.MINIMAL, **{".env": line}))

    def case_every_field_is_generated(self, check: Check) -> None:
        seen = {("service", "extends"), ("service", "extends", "file"), ("service", "extends", "service"), ("service",)}
        for seed in range(1, 501):
            projects = ProjectGenerator(random.Random(seed), is_stack=False)
            projects.project()
            seen |= projects.walker.seen
        kinds = ("service", "network", "volume", "secret", "config")
        wanted = set().union(*(generator.schema_paths(generator.SCHEMA["definitions"][kind], (kind,)) for kind in kinds))
        check.same("fields that 500 seeds miss", [], sorted(".".join(path) for path in wanted - seen))


class StackFiles(FileSuite):
    name = "stack-files"
    short_seeds = 20
    is_stack = True

    def commands(self, project: Project) -> tuple[list[str], list[str]]:
        arguments = ["stack", "deploy", "--detach=true", "--resolve-image=never", *(f"--compose-file={name}" for name in project.compose_files), "Shop"]
        return [lab.DOCKER, *arguments], [PANAL, *arguments]

    def generate(self, rng: random.Random, check: Check) -> None:
        self.compare_generated(rng, check)

    def case_config_output(self, check: Check) -> None:
        """Docker's client deploys the output of `panal stack config` like the original file."""
        for label, project in (("dialect", project_of(cases.STACK_DIALECT)), ("overrides", project_of(*cases.STACK_OVERRIDES))):
            self.write(project)
            original = self.run_on_empty_engine(self.commands(project)[0])
            printed = project_of(self.run([PANAL, "stack", "config", *(f"--compose-file={name}" for name in project.compose_files)]).stdout)
            self.write(printed)
            again = self.run_on_empty_engine(self.commands(printed)[0])
            check.note(again.stderr)
            check.same(f"config of {label}", requests.created_objects(original.exchanges), requests.created_objects(again.exchanges))

    def case_dialect(self, check: Check) -> None:
        self.compare_accepted(check, "dialect", project_of(cases.STACK_DIALECT))

    def case_overrides(self, check: Check) -> None:
        self.compare_accepted(check, "overrides", project_of(*cases.STACK_OVERRIDES))

    def case_intended_differences(self, check: Check) -> None:
        for label, layers in cases.STACK_DIFFERENCES.items():
            self.compare_accepted(check, label, project_of(*layers))
        self.compare_accepted(check, ".env", project_of('services: {web: {image: alpine, hostname: "${HOST:-default}"}}', **{".env": "HOST=own\n"}))
