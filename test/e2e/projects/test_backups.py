"""Backups of a project that Panal keeps in its data root, and its restore on another machine."""

import glob
import json
import os
import shutil
from typing import Any

from hanging_share import HangingShare, SilentShare
from projects.fixture import Copy, compose_file, containers, runs, service
from projects.test_browser import Browser, files
from recovery.base import RecoveryCase


class ProjectBackupTest(RecoveryCase):
    managers, workers = 1, 1

    def deploy_shop(self, laptop: Copy, *flags: str) -> None:
        """Its second revision has a built image, a sent file, a data directory and a swarm service."""
        db = {**service(volumes=["./data:/data", "./db.conf:/db.conf:ro"]), "image": "shop-db", "build": "."}
        laptop.describe(db=db, web=service(deploy={"replicas": 1, "placement": {"constraints": ["node.role==manager"]}}))
        for text in ("first", "second"):
            laptop.write("Dockerfile", f"FROM alpine\nCOPY Dockerfile /built\n# {text}\n")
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
        laptop.deploy().check()
        self.assertEqual(runs(home), before)
        self.panal("stack", "rollback", "shop").check()
        self.assertRegex(home.exec("shop-db-1", "cat", "/db.conf", "/built").out, "(?s)^first.*# first")

        laptop.write("db.conf", "third")
        laptop.deploy().check()
        self.assertEqual(home.exec("shop-db-1", "cat", "/db.conf", "/data/orders").out.strip(), "third42")
        self.panal("stack", "rollback", "shop").check()
        self.assertEqual(home.exec("shop-db-1", "cat", "/db.conf").out.strip(), "first")

    def test_the_machine_that_restores_a_swarm_is_the_home(self) -> None:
        self.form_swarm()
        home = self.cluster.host(1)
        laptop = Copy(self.cluster.host(2), "/home/user/shop", home)
        self.deploy_shop(laptop)
        home.exec("shop-db-1", "sh", "-c", "echo 42 > /data/orders")
        target = self.storage.directory()
        key = self.set_target(target)
        self.assertNotIn("bind mount", self.panal("backup", "status").check().out)
        self.assertIn("the home of project shop is now node1", self.restore_on_empty_disk(target, key))
        self.check_restored(laptop, home)

    def test_the_successor_of_a_worker_is_the_home(self) -> None:
        self.form_swarm(2)
        self.cluster.host(2).load("alpine")
        laptop = Copy(self.cluster.host(1), "/home/user/shop")
        self.deploy_shop(laptop, "--node", "node2")
        self.cluster.host(2).exec("shop-db-1", "sh", "-c", "echo 42 > /data/orders")
        self.set_target(self.storage.directory())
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

    def restore_on_new_machine(self, target: Any, key: str) -> str:
        self.cluster.power_off(1)
        restored = self.panal("backup", "restore", *target.arguments, "--key-file", key, "--advertise-addr", self.cluster.address(2), node=2).check()
        return str(restored.out + restored.err)

    def restore_on_empty_disk(self, target: Any, key: str) -> str:
        """Each test host has its data root at another path, which all of them see."""
        self.lose(1)
        self.cluster.power_on(1)
        restored = self.panal("backup", "restore", *target.arguments, "--key-file", key, "--advertise-addr", self.cluster.address(1)).check()
        return str(restored.out + restored.err)

    def write_own_shop(self) -> Copy:
        """It belongs to a person, and has an env file, a build, an inline config and a private mounted file."""
        shop = Copy(self.cluster.host(1), "/home/user/shop")
        db = service(volumes=["data:/data", "./conf/key:/key:ro"], env_file=[".env", "../common.env"], configs=["inline"], environment={"COLOR": "${COLOR:?}"})
        shop.describe({"volumes": {"data": {}}, "configs": {"inline": {"content": "text"}}}, db={**db, "image": "shop-db", "build": "db"},
                      web=service(depends_on=["db"]))
        texts = {".env": "PASSWORD=secret", "../common.env": "ZONE=east", "conf/key": "key", "db/Dockerfile": "FROM alpine\nCOPY job /", "db/job": "true"}
        for name, text in texts.items():
            shop.write(name, text)
        shop.run("sh", "-ec", "chown -R 1234:1235 ..; chmod 600 .env conf/key; chmod 750 . db/job").check()
        shop.deploy("--env", "COLOR=red").check()
        return shop

    def list_files(self, shop: Copy) -> list[str]:
        script = "find .. -printf '%p %U:%G %m\\n'; find .. -type f -exec md5sum {} +"
        return sorted(shop.run("sh", "-ec", script).check().lines)

    def test_a_new_machine_gets_the_directory(self) -> None:
        self.form_swarm()
        shop = self.write_own_shop()
        self.cluster.host(1).exec("shop-db-1", "touch", "/data/orders").check()
        shop.write("compose.yaml", shop.read("compose.yaml") + "\n# an edit since the deployment")
        listed, ids = self.list_files(shop), {name: run[0] for name, run in runs(shop.host).items()}
        target = self.storage.directory()
        key = self.set_target(target, "--bind-mounts", "labeled")
        self.assertEqual(sorted(name for name in self.items() if "/" in name), [])
        self.assertNotIn("copied into", self.panal("backup", "status").check().out)
        first = self.status()["State"]["Last"]["ID"]
        self.back_up()
        self.panal("backup", "rm", first).check()
        self.assertEqual(len(glob.glob(target.directory + "/projects-*/snapshots/*")), 1)
        self.panal("backup", "check").check()

        self.assertNotIn("lacks", self.restore_on_new_machine(target, key))
        home = self.cluster.host(2)
        shop = Copy(home, shop.directory)
        self.assertEqual(self.list_files(shop), listed)
        before = runs(home)
        self.assertEqual({name: run[0] for name, run in before.items()}, ids)
        self.assertEqual(home.exec("shop-db-1", "cat", "/inline", "/key", "/data/orders").check().out, "textkey")
        shop.deploy().check()
        self.assertEqual(runs(home), before)
        shop.write("db/job", "false")
        shop.deploy().check()
        self.assertEqual(home.exec("shop-db-1", "sh", "-c", "cat /job; echo $PASSWORD $ZONE $COLOR").line, "falsesecret east red")

    def test_the_env_file_of_the_node_stays_its_own(self) -> None:
        self.form_swarm()
        laptop = Copy(self.cluster.host(2), "/home/user/shop", self.cluster.host(1))
        laptop.describe(db=service(env_file=".env"))
        laptop.write(".env", "PASSWORD=example")
        laptop.deploy("--directory", "/home/admin/shop").check()
        Copy(self.cluster.host(1), "/home/admin/shop").write(".env", "PASSWORD=real")
        laptop.deploy().check()
        target = self.storage.directory()
        self.restore_on_new_machine(target, self.set_target(target))
        restored = Copy(self.cluster.host(2), "/home/admin/shop")
        self.assertEqual((restored.read(".env"), os.stat(restored.path(".env")).st_mode & 0o077), ("PASSWORD=real", 0))
        laptop.daemon = laptop.host
        before = runs(laptop.host)
        laptop.deploy().check()
        self.assertEqual((restored.read(".env"), runs(laptop.host)), ("PASSWORD=real", before))

    def test_files_do_not_pass_for_data_that_the_backup_lacks(self) -> None:
        self.form_swarm()
        laptop = Copy(self.cluster.host(2), "/home/user/shop", self.cluster.host(1))
        laptop.describe(db=service(volumes=["./data:/data"]))
        laptop.write("data/settings", "tracked")
        laptop.commit()
        laptop.deploy().check()
        target = self.storage.directory()
        output = self.restore_on_empty_disk(target, self.set_target(target, "--bind-mounts", "labeled"))
        self.assertIn("data/settings belongs to a writable mount", output)
        self.assertEqual(runs(self.cluster.host(1)), {})

    def test_a_project_returns_after_its_removal_and_that_of_its_directory(self) -> None:
        self.form_swarm()
        shop = self.write_own_shop()
        home = shop.host
        home.exec("shop-db-1", "touch", "/data/orders").check()
        listed = self.list_files(shop)
        self.set_target(self.storage.directory())
        self.panal("stack", "rm", "shop").check()
        self.panal("volume", "rm", "shop_data").check()
        shutil.rmtree(home.path("/home/user"))

        self.panal("backup", "restore", "--project", "shop", "--yes").check()
        self.assertEqual(self.list_files(shop), listed)
        self.assertEqual(home.exec("shop-db-1", "cat", "/inline", "/key", "/data/orders").check().out, "textkey")
        before = runs(home)
        self.assertEqual(set(before), {"shop-db-1", "shop-web-1"})
        shop.deploy().check()
        self.assertEqual(runs(home), before)

    def test_a_project_returns_to_a_release_whose_files_the_node_has_lost(self) -> None:
        self.form_swarm()
        home = self.cluster.host(1)
        laptop = Copy(self.cluster.host(2), "/home/user/shop", home)

        def deploy(text: str) -> None:
            laptop.describe(db=service(volumes=["./db.conf:/db.conf:ro"], environment={"V": text}), mailer=service(restart="unless-stopped"))
            laptop.write("db.conf", text)
            laptop.deploy().check()

        def observe() -> tuple[str, set[str]]:
            return home.exec("shop-db-1", "sh", "-c", "echo $V $(cat /db.conf)").line, set(runs(home))

        deploy("1")
        self.panal("stop", "shop-mailer-1").check()
        self.set_target(self.storage.directory())
        self.panal("stack", "rm", "shop").check()
        deploy("2")
        self.panal("backup", "restore", "--project", "shop", "--yes").check()
        self.assertEqual(observe(), ("1 1", {"shop-db-1"}))
        self.assertEqual(set(containers(home)), {"shop-db-1", "shop-mailer-1"})
        source = json.loads(self.panal("stack", "source", "shop").check().out)
        self.assertEqual(source["services"]["db"]["environment"], {"V": "1"})

        self.panal("backup", "restore", "--project", "shop", "--undo", "--yes").check()
        self.assertEqual(observe(), ("2 2", {"shop-db-1", "shop-mailer-1"}))
        self.panal("backup", "restore", "--project", "shop", "--yes").check()
        deploy("2")
        self.assertEqual(observe(), ("2 2", {"shop-db-1", "shop-mailer-1"}))

    def test_a_project_of_the_browser_can_be_edited_after_a_restore(self) -> None:
        self.form_swarm()
        browser = Browser(self.cluster.host(1).api)
        text = compose_file(db={**service(env_file=".env", environment={"COLOR": "${COLOR:?}"}), "image": "shop-db", "build": "."})
        self.assertEqual(browser.deploy(Files=files(compose_yaml=text, _env="A=1", Dockerfile="FROM alpine"), Variables={"COLOR": "red"}), "succeeded")
        source = browser.files()
        target = self.storage.directory()
        self.restore_on_empty_disk(target, self.set_target(target))
        home = self.cluster.host(1)
        home.load("alpine")  # It stands for the registry of the build's base image.
        self.assertEqual(browser.files(), source)
        self.assertEqual(browser.deploy(Files=[{**source[".env"], "Text": "A=2"}]), "succeeded")
        self.assertEqual(home.exec("shop-db-1", "sh", "-c", "echo $A $COLOR").line, "2 red")

        shutil.rmtree(home.data_root + "/projects")
        self.panal("backup", "resume").check()
        self.panal("backup", "restore", "--project", "shop", "--yes").check()
        self.assertEqual(browser.files(), source)

    def test_a_directory_on_a_share(self) -> None:
        self.form_swarm()
        shop = Copy(self.cluster.host(1), "/mnt/nas/shop")
        shop.describe(db=service())
        shop.deploy().check()
        target = self.storage.directory()
        key = self.set_target(target)
        with SilentShare(shop.host, "/mnt/nas"):
            self.back_up()
            self.assertIn("the share of /mnt/nas/shop does not respond", self.panal("backup", "status").check().out)
        with HangingShare(self.cluster.host(2)) as share:
            rehearsal = self.panal("backup", "restore", *target.arguments, "--key-file", key, "--test", "--advertise-addr", self.cluster.address(2), node=2).check()
            self.assertIn("project shop gets no files", rehearsal.out)
            self.assertEqual(os.listdir(share.storage), [])
