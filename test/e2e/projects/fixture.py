"""Projects in the users' directories of test hosts, which no other host sees."""

import json
import os
import shlex
import shutil
import subprocess

import lab
from case import SwarmCase
from panal_cli import PANAL, panal

QUICK = {"update_config": {"monitor": "300ms"}}
PROJECT_LABEL = "com.docker.compose.project"


def service(command="sleep 999", deploy=None, **fields):
    """A service that stops at once, and is verified soon."""
    return {"image": "alpine", "command": ["sh", "-c", command], "stop_signal": "KILL", "deploy": {**QUICK, **(deploy or {})}, **fields}


def compose_file(sections=None, **services):
    return json.dumps({"services": services, **(sections or {})})


class Copy:
    """A directory on `host`, whose user runs clients that connect to `daemon`."""
    timeout = lab.LONGEST_WAIT

    def __init__(self, host, directory, daemon=None):
        self.host, self.directory, self.daemon = host, directory, daemon or host
        os.makedirs(self.path(""), exist_ok=True)

    def path(self, name):
        return self.host.path(os.path.join(self.directory, name))

    def write(self, name, text):
        os.makedirs(os.path.dirname(self.path(name)), exist_ok=True)
        with open(self.path(name), "w") as file:
            file.write(text)

    def read(self, name):
        with open(self.path(name)) as file:
            return file.read()

    def describe(self, sections=None, **services):
        self.write("compose.yaml", compose_file(sections, **services))

    def command(self, *words):
        script = f"cd {shlex.quote(self.directory)} && exec {shlex.join(words)}"
        return ["nsenter", "-t", str(self.host.init_pid), "-m", "-u", "-p", "--", "sh", "-c", script]

    def run(self, *words, **variables):
        done = subprocess.run(self.command(*words), env={**self.daemon.environment(), **variables}, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=self.timeout * lab.SLOW)
        return lab.Result(list(words), done.returncode, done.stdout, done.stderr)

    def panal(self, *words, **variables):
        return self.run(PANAL, *words, **variables)

    def deploy(self, *flags, **variables):
        return self.panal("deploy", *flags, **variables)

    def commit(self, *paths):
        if not os.path.exists(self.path(".git")):
            self.run("git", "init", "-q").check()
        self.run("git", "add", *(paths or ["."])).check()
        self.run("git", "-c", "user.name=User", "-c", "user.email=user@example.org", "commit", "-qm", "Update").check()


def containers(host, project="shop"):
    """Returns the inspected containers of a project by their names."""
    listed = [item for item in host.containers() if item["Labels"].get(PROJECT_LABEL) == project]
    return {item["Names"][0][1:]: host.inspect(item["Id"]) for item in listed}


def runs(host, project="shop"):
    """Identifies the run of each running container."""
    return {name: (found["Id"], found["State"]["StartedAt"]) for name, found in containers(host, project).items() if found["State"]["Running"]}


class ProjectCase(SwarmCase):
    managers, workers = 1, 2

    def setUp(self):
        super().setUp()
        self.manager = self.cluster.host(1)
        self.addCleanup(self.remove_projects)

    def remove_projects(self):
        for name in self.panal("stack", "ls", "--format", "{{.Name}}").check().out.split():
            self.panal("stack", "rm", name).check()
        for host in self.cluster.hosts:
            for path in (host.path("/home/user"), host.data_root + "/projects", host.data_root + "/project-state"):
                shutil.rmtree(path, ignore_errors=True)

    def panal(self, *words):
        return panal(self.manager, *words)

    def copy(self, node=1, directory="/home/user/shop"):
        """The manager's own copy is at home. Another node stands for a laptop."""
        return Copy(self.cluster.host(node), directory, self.manager)

    def history(self, project="shop"):
        return self.panal("stack", "history", "--format", "{{.Cause}}|{{.State}}|{{.Changed}}", project).check().out.splitlines()
