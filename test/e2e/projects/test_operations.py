"""The status, the pruning of images, and the nodes' commands with a project that has a home."""

from typing import Any

from lab import until
from projects.fixture import Copy, ProjectCase, runs, service
from recovery.base import RecoveryCase


def reported(host: Any, section: str) -> set[str]:
    """Returns the kinds of the "Problems" or "Hints" that concern projects and their containers."""
    listed = host.api("GET", "/panal/problems").expect().json[section]
    return {item["Kind"] for item in listed if item["Object"].startswith(("stack/", "container/"))}


class StatusTest(ProjectCase):
    def test_a_change_with_compose_is_reported_until_the_next_deployment(self) -> None:
        shop = self.copy()
        shop.describe(db=service(), migrate=service("true"))
        shop.deploy().check()
        shop.panal("compose", "up", "-d", "--force-recreate", "db").check()
        until(lambda: reported(self.manager, "Hints") == {"project-changed"}, "the status has the hint")
        self.assertEqual(reported(self.manager, "Problems"), set())
        self.assertIn("panal deploy", self.panal("doctor").out)

        shop.describe(db=service(), web=service(deploy={"replicas": 1}))
        shop.deploy().check()
        self.assertEqual(reported(self.manager, "Hints") | reported(self.manager, "Problems"), set())
        self.panal("rm", "-f", "shop-db-1").check()
        until(lambda: reported(self.manager, "Problems") == {"project-changed"}, "the status has the problem")


class WorkerHomeTest(RecoveryCase):
    managers, workers = 1, 1

    def home(self) -> str:
        [project] = self.cluster.host(1).api("GET", "/panal/projects").expect().json
        return str(project["Home"]["NodeID"])

    def test_a_worker_keeps_its_images_and_its_project(self) -> None:
        self.form_swarm(2)
        manager, worker = self.cluster.host(1), self.cluster.host(2)
        worker.load("alpine")
        laptop = Copy(manager, "/home/user/shop")
        laptop.describe(db={**service(), "image": "shop-db", "build": "."}, web=service(deploy={"replicas": 1}))
        laptop.write("Dockerfile", "FROM alpine\nCOPY version /\n")
        for version in ("1", "2"):
            laptop.write("version", version)
            laptop.deploy("--node", "node2").check()
        self.panal("image", "prune", "-af", node=2).check()
        self.panal("stack", "rollback", "shop").check()
        self.assertEqual(worker.exec("shop-db-1", "cat", "/version").out.strip(), "1")

        before = runs(worker)
        self.assertIn("the home of the project shop, whose containers stay", self.panal("node", "update", "--availability", "drain", "node2").check().err)
        self.cluster.wait_tasks("shop_web", 1, where=lambda row: row["Node"] == "node1")
        self.cluster.exec("shop_web", "ping", "-c1", "-W5", "db").check()
        self.assertEqual(runs(worker), before)

        old = self.home()
        self.panal("swarm", "leave", node=2).check()
        self.wait(lambda: self.cluster.nodes()["node2"]["Status"] == "Down", "node2 is down")
        self.assertFails(self.panal("node", "rm", old), "the home of the project shop", "--force")
        self.cluster.join(2, "worker")
        self.wait(lambda: self.home() != old, "the home is back")
        self.panal("node", "rm", old).check()
        self.wait(lambda: "project-changed" in self.problems(), "the status reports the lost overlay")
        laptop.deploy().check()
        self.assertNotIn("project-changed", self.problems())
        self.cluster.exec("shop_web", "ping", "-c1", "-W5", "db").check()
        self.assertIn("node2 was the home of the project shop", self.panal("node", "rm", "--force", "node2").check().err)
        self.assertIn("project-home", self.problems())
