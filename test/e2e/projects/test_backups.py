"""Backups of a project that Panal keeps in its data root, and its restore on another machine."""

import shutil
from typing import Any

from projects.fixture import Copy, runs, service
from recovery.base import RecoveryCase


class ProjectBackupTest(RecoveryCase):
    managers, workers = 1, 1

    def deploy_shop(self, laptop: Copy, *flags: str) -> None:
        """Its second revision has a built image, a sent file, a data directory and a swarm service."""
        laptop.write("Dockerfile", "FROM alpine\nCOPY Dockerfile /built\n")
        db = {**service(volumes=["./data:/data", "./db.conf:/db.conf:ro"]), "image": "shop-db", "build": "."}
        laptop.describe(db=db, web=service(deploy={"replicas": 1, "placement": {"constraints": ["node.role==manager"]}}))
        for text in ("first", "second"):
            laptop.write("db.conf", text)
            laptop.commit()
            laptop.deploy(*flags).check()

    def lose(self, number: int) -> None:
        self.cluster.power_off(number)
        shutil.rmtree(self.cluster.host(number).data_root)

    def check_restored(self, laptop: Copy, home: Any) -> None:
        self.assertEqual(home.exec("shop-db-1", "sh", "-c", "cat /db.conf /data/orders; test -e /built").out.strip(), "second42")
        self.cluster.wait_tasks("shop_web", 1)
        self.wait(lambda: self.cluster.exec("shop_web", "ping", "-c1", "-W1", "db").code == 0, "the service reaches the container")
        self.assertEqual(self.panal("stack", "source", "shop").check().out, laptop.read("compose.yaml"))
        self.assertEqual(len(self.panal("stack", "history", "--format", "{{.Cause}}", "shop").check().lines), 2)
        self.wait(lambda: not {"project-changed", "project-home"} & set(self.problems()), "the project has no problem")
        before = runs(home)
        self.assertFails(self.panal("stack", "rollback", "shop"), "no longer has the files of that revision")
        self.assertEqual(runs(home), before)

        laptop.write("db.conf", "third")
        laptop.deploy("--yes").check()
        self.assertEqual(home.exec("shop-db-1", "cat", "/db.conf", "/data/orders").out.strip(), "third42")
        self.panal("stack", "rollback", "shop").check()
        self.assertEqual(home.exec("shop-db-1", "cat", "/db.conf").out.strip(), "second")

    def test_the_machine_that_restores_a_swarm_is_the_home(self) -> None:
        self.form_swarm()
        home = self.cluster.host(1)
        laptop = Copy(self.cluster.host(2), "/home/user/shop", home)
        self.deploy_shop(laptop)
        home.exec("shop-db-1", "sh", "-c", "echo 42 > /data/orders")
        target = self.storage.directory()
        key = self.set_target(target, "--bind-mounts", "all")
        self.assertNotIn("bind mount", self.panal("backup", "status").check().out)
        self.lose(1)
        self.cluster.power_on(1)
        restored = self.panal("backup", "restore", *target.arguments, "--key-file", key, "--advertise-addr", self.cluster.address(1)).check()
        self.assertIn("the home of project shop is now node1", restored.out)
        self.check_restored(laptop, home)

    def test_the_successor_of_a_worker_is_the_home(self) -> None:
        self.form_swarm(2)
        self.cluster.host(2).load("alpine")
        laptop = Copy(self.cluster.host(1), "/home/user/shop")
        self.deploy_shop(laptop, "--node", "node2")
        self.cluster.host(2).exec("shop-db-1", "sh", "-c", "echo 42 > /data/orders")
        self.set_target(self.storage.directory(), "--bind-mounts", "all")
        self.lose(2)
        self.wait(lambda: self.cluster.nodes()["node2"]["Status"] == "Down", "node2 is down")
        self.panal("backup", "restore", "--node", "node2", "--to-node", "node1").check()
        self.panal("node", "rm", "node2").check()
        self.check_restored(laptop, self.cluster.host(1))

    def test_a_replaced_home_returns_with_an_old_copy(self) -> None:
        self.form_swarm(2)
        worker, successor = self.cluster.host(2), self.cluster.host(1)
        worker.load("alpine")
        laptop = Copy(successor, "/home/user/shop")
        laptop.describe({"volumes": {"data": {}}}, db=service(volumes=["data:/data"], restart="always"))
        laptop.deploy("--node", "node2").check()
        worker.exec("shop-db-1", "sh", "-c", "echo old > /data/orders").check()
        target = self.storage.directory()
        key = self.set_target(target)
        self.panal("swarm", "leave", node=2).check()
        self.wait(lambda: self.cluster.nodes()["node2"]["Status"] == "Down", "node2 is down")
        self.panal("node", "rm", "--force", "node2").check()
        self.panal("backup", "restore", "--node", "node2", "--to-node", "node1").check()
        successor.exec("shop-db-1", "sh", "-c", "echo new > /data/orders").check()

        self.cluster.join(2, "worker")
        problem = self.wait(lambda: self.problems().get("project-home"), "the old copy is reported")
        self.assertIn("also runs on node2", problem["Message"])
        self.back_up()
        self.panal(*problem["Fix"].split("`")[1].split()[1:], node=2).check()
        self.wait(lambda: "project-home" not in self.problems(), "the report ends")

        # The name makes this machine the successor of the node with the old copy.
        for number in (1, 2):
            self.lose(number)
        self.cluster.power_on(2)
        worker.load("alpine")
        self.panal("backup", "restore", *target.arguments, "--key-file", key, "--advertise-addr", self.cluster.address(2), node=2)
        self.wait(lambda: any(entry["Step"] == "done" and entry["Item"]["Name"] == "shop_data" for entry in self.status(2)["Restore"]["Items"]), "the volume is back")
        self.assertEqual(self.shell("shop_data", "cat orders", node=2), "new")

    def test_sent_files_are_covered_until_a_deployment_deletes_them(self) -> None:
        self.form_swarm()
        home = self.cluster.host(1)
        laptop = Copy(self.cluster.host(2), "/home/user/shop", home)
        laptop.write("db.conf", "first")
        laptop.describe(db=service(volumes=["./data:/data", "./db.conf:/db.conf:ro"]))
        laptop.commit()
        laptop.deploy().check()
        self.set_target(self.storage.directory(), "--bind-mounts", "labeled")
        self.assertEqual([name for name in self.items() if "/projects/" in name], [home.data_root + "/projects/shop/db.conf"])
        self.assertIn("--bind-mounts all", self.panal("backup", "status").check().out)

        laptop.run("git", "rm", "-q", "db.conf").check()
        laptop.describe(db=service(volumes=["./data:/data"]))
        laptop.deploy().check()
        self.back_up()
        self.assertEqual([name for name in self.items() if "/projects/" in name], [])

    def test_a_rehearsal_has_a_home_of_its_own(self) -> None:
        self.form_swarm()
        original, spare = self.cluster.host(1), self.cluster.host(2)
        shop = Copy(original, "/home/user/shop")
        shop.describe({"volumes": {"data": {}}}, db=service(volumes=["data:/data"]))
        shop.deploy().check()
        before = runs(original)
        target = self.storage.directory()
        key = self.set_target(target)
        self.panal("backup", "restore", *target.arguments, "--key-file", key, "--test", "--advertise-addr", self.cluster.address(2), node=2).check()
        self.assertEqual(set(runs(spare)), {"shop-db-1"})
        self.assertIn("on node2", self.panal("stack", "rm", "shop", node=2).check().out)
        self.assertEqual((runs(spare), runs(original)), ({}, before))
