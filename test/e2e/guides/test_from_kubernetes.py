"""Runs the commands of docs/guides/from-kubernetes.md."""

import os
import re

import lab
from case import SwarmCase


class FromKubernetesTest(SwarmCase):
    def test_commands_of_the_page_for_people_from_kubernetes(self):
        """Typed as they stand there, but for the client's wait after each change of a service."""
        with open(os.path.join(lab.REPO, "docs", "guides", "from-kubernetes.md")) as page:
            commands = [line.strip() for line in page if line.startswith("panal ")]
        self.assertGreater(len(commands), 5)
        self.cluster.host(1).load("nginx")
        self.addCleanup(lambda: [self.docker("rmi", "-f", "nginx", node=number) for number in self.cluster.numbers])
        for command in commands:
            result = self.docker(*re.sub(r"^(service (create|scale|update|rollback))", r"\1 -d", command.removeprefix("panal ")).split()).check()
            if " rollback " in command:
                self.assertIn("nginx", self.cluster.get_when_up(5, 8080))
            if " logs " in command:
                self.assertIn("web.", result.out + result.err)
