"""The base of the tests of deployments from Git."""

import json
import os
from typing import Any

import cluster
from git.servers import TOKEN, HttpsServer, Repository
from projects.fixture import Copy
from recovery.base import RecoveryCase
from talk import Result


class GitCase(RecoveryCase):
    """The hosts start outside a swarm, and trust the server."""
    managers, workers = 1, 0

    def setUp(self) -> None:
        super().setUp()
        self.root = self.storage.root + "/git"
        self.repository = Repository(self.root)
        self.server = self.enterContext(HttpsServer(self.cluster.switch, cluster.CLIENT, self.root))
        for host in self.cluster.hosts:
            self.server.trust(host)
        self.manager = self.cluster.host(1)
        self.url = self.server.url + "/home.git"
        self.token_file = self.storage.write("token", "\ufeff" + TOKEN + "\r\n")

    def follow(self, *flags: str, pattern: str = "apps/*") -> Result:
        return self.panal("deploy", "--follow", f"{self.url}#main:{pattern}", "--token-file", self.token_file, *flags)

    def sync(self, node: int = 1) -> Result:
        return self.panal("git", "sync", node=node)

    def projects(self, node: int = 1) -> dict[str, dict[str, str]]:
        return {row["Name"]: row for row in map(json.loads, self.panal("git", "ls", "--format", "json", node=node).check().lines)}

    def states(self, node: int = 1) -> dict[str, str]:
        return {name: row["State"] for name, row in self.projects(node).items()}

    def deployments(self, project: str, node: int = 1) -> list[Any]:
        return list(self.cluster.host(node).api("GET", f"/panal/stacks/{project}/deployments").expect().json)

    def deployment_problems(self, node: int = 1) -> list[dict[str, Any]]:
        return [problem for problem in self.cluster.host(node).api("GET", "/panal/problems").expect().json["Problems"]
                if problem["Check"] in ("git", "deployment")]

    def clone(self, directory: str = "/home/user/home") -> Copy:
        """Puts a checkout on the first node, as a person who runs Compose has."""
        copy = Copy(self.manager, os.path.dirname(directory))
        copy.run("git", "clone", "-q", self.repository.path, directory).check()
        return Copy(self.manager, directory)
