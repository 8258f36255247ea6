"""Follows the README's first service, the guide that deploys a Compose project, and the same steps with `stack deploy`."""

import contextlib
import os
import unittest

import lab
from case import OwnClusterCase
from guides.test_manual import PageRunner, Shell, commands_of, normalized
from lab import until
from panal_cli import panal

FIRST_GUIDE = os.path.join(lab.REPO, "docs", "guides", "one-server.md")
GUIDE = os.path.join(lab.REPO, "docs", "guides", "compose-to-swarm.md")
REFERENCE = os.path.join(lab.REPO, "docs", "reference", "compose.md")
AVAILABLE = "{services: {web: {deploy: {replicas: 2, update_config: {order: start-first}}}}, volumes: {data: {driver: panal}}}"


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own manual")
class FirstStackTest(OwnClusterCase, PageRunner):
    managers, workers = 1, 1
    images = ("nginx", "redis")
    formed = False

    def setUp(self):
        super().setUp()
        self.shell = self.enterContext(contextlib.closing(Shell(self.cluster.host(1))))

    def run_blocks(self, *blocks):
        """Returns the output of the last command."""
        return [self.shell.run(command).check().out for block in blocks for command in commands_of(block["script"])][-1]

    def test_the_readme_ends_with_a_response(self):
        block = self.blocks(os.path.join(lab.REPO, "README.md"))[0]
        self.assertIn("panal deploy", block["script"], "the other blocks build Panal")
        self.assertIn("Welcome to nginx", self.run_blocks(block))

    def test_the_references_stack_ends_with_a_response(self) -> None:
        self.assertIn("Welcome to nginx", self.run_blocks(*self.blocks(REFERENCE)))

    def assert_data_survives_a_drain(self) -> None:
        self.docker("node", "update", "--availability", "drain", "node1").check()
        self.cluster.wait_tasks("shop_db", 1, where=lambda row: row["Node"] == "node2")
        until(lambda: self.docker("exec", "shop_db.1", "redis-cli", "get", "order").out.strip() == "apples", "the data has moved to node2")

    def test_the_guide_adds_availability_and_keeps_the_data(self) -> None:
        def database() -> str:
            return self.docker("inspect", "--format", "{{.Id}} {{.State.StartedAt}}", "shop-db-1").check().line

        project, deployment = self.blocks(FIRST_GUIDE)[:2]
        replicas, conversion = self.blocks(GUIDE)
        self.run_blocks(project)
        started = database()
        self.run_blocks(deployment)
        token = panal(self.cluster.host(1), "swarm", "join-token", "-q", "worker").check().line
        self.docker("swarm", "join", "--token", token, self.cluster.address(1) + ":2377", node=2).check()
        self.assertLessEqual(set(normalized(replicas["output"])), set(normalized(self.run_blocks(replicas))))
        self.assertIn("Welcome to nginx", self.cluster.get_when_up(2, 8080))
        self.assertEqual(database(), started)
        self.assertEqual(self.run_blocks(conversion), conversion["output"])
        self.assert_data_survives_a_drain()

    def test_a_stack_that_replaces_the_project_keeps_the_data(self) -> None:
        self.run_blocks(self.blocks(FIRST_GUIDE)[0])
        self.cluster.form_swarm()
        route = "services: {web: {deploy: {labels: {panal.ingress: shop.localhost network=default}}}}"
        preview = self.shell.run(f"echo '{route}' | panal stack deploy --dry-run -c compose.yaml -c - shop\n").out
        self.assertIn("would reject 1 of these changes", preview)
        self.assertIn("First run 'panal compose -p shop down'", preview)
        self.shell.run("panal compose down && panal stack deploy --atomic -c compose.yaml shop\n").check()
        self.assertEqual(self.docker("exec", "shop_db.1", "redis-cli", "get", "order").out, "apples\n", "the scheduler finds the project's volume")
        self.shell.run("panal volume adopt shop_data\n").check()
        self.shell.run(f"echo '{AVAILABLE}' | panal stack deploy --atomic -c compose.yaml -c - shop\n").check()
        self.assert_data_survives_a_drain()
