"""Follows the README's first service, and the guide that moves a Compose project to a swarm."""

import contextlib
import os
import unittest

import lab
from case import OwnClusterCase
from guides.test_manual import PageRunner, Shell, commands_of
from lab import until

GUIDE = os.path.join(lab.REPO, "docs", "guides", "compose-to-swarm.md")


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
        block = self.blocks(os.path.join(lab.REPO, "README.md"))[-1]
        self.assertTrue(block["script"].startswith("panal swarm init\n"), "the other blocks build and install Panal")
        self.assertIn("Welcome to nginx", self.run_blocks(block))

    def test_the_database_keeps_its_data_in_the_swarm_and_after_a_drain(self):
        project, deployment, *conversion = self.blocks(GUIDE)
        self.run_blocks(project)
        self.cluster.form_swarm()
        route = "services: {web: {deploy: {labels: {panal.ingress: shop.localhost network=default}}}}"
        preview = self.shell.run(f"echo '{route}' | panal stack deploy --dry-run -c shop.yaml -c - shop\n").out
        self.assertIn("would reject 1 of these changes", preview)
        self.assertIn("First run 'panal compose -p shop down'", preview)
        self.assertEqual(self.run_blocks(deployment), deployment["output"], "the scheduler finds the project's volume")
        self.run_blocks(*conversion)
        self.docker("node", "update", "--availability", "drain", "node1").check()
        self.cluster.wait_tasks("shop_db", 1, where=lambda row: row["Node"] == "node2")
        until(lambda: self.docker("exec", "shop_db.1", "redis-cli", "get", "order").out.strip() == "apples", "the data has moved to node2")
