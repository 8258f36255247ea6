"""A project returns to the data and the release of a backup, and from there to where it was."""

import glob
import json
import os
import re
import subprocess

from panal_cli import PANAL
from projects.fixture import Copy, compose_file, containers, runs, service
from recovery.base import RecoveryCase

# Each start logs the release and the data that it finds, and migrates that. A stop waits while the file `gate` exists.
APP = ("echo $$V on $$(cat /db/schema) >> /log/starts; echo $$V > /db/schema; trap 'while [ -e /log/gate ]; do sleep 0.1; done; exit' TERM; "
       "while :; do sleep 0.1; done")


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read().strip()


def find_data_id(result):
    """Returns the ID that the closing message of a restore or an undo names."""
    return re.search(r'"panal stack data rm \w+ (\S+)"', result.check().out)[1]


class ProjectRestoreCase(RecoveryCase):
    managers, workers = 1, 0

    def setUp(self):
        super().setUp()
        self.host = self.cluster.host(1)
        self.log = self.storage.directory("log").directory
        self.storage.write("log/starts", "")
        self.panal("create", "--name", "reader", "-v", self.log + ":/log", "alpine").check()

    def app(self, version, *volumes, **fields):
        return service(APP, stop_signal="TERM", stop_grace_period="2m", environment={"V": version}, volumes=[self.log + ":/log", *volumes], **fields)

    def wait_starts(self, *expected):
        self.wait(lambda: len(read(self.log + "/starts").splitlines()) >= len(expected), "the application starts")
        self.assertEqual(tuple(read(self.log + "/starts").splitlines()), expected)

    def restore(self, *flags):
        return self.panal("backup", "restore", "--project", "shop", *flags)

    def answer(self, text, *flags):
        """Returns the exit code of a restore on a terminal."""
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, text.encode() + b"\n")
        return subprocess.run([PANAL, "backup", "restore", "--project", "shop", *flags], env=self.host.environment(), stdin=terminal,
                              capture_output=True).returncode

    def list_data(self, *project):
        """Returns the rows of the list of checkpoints and data that was set aside, by ID."""
        rows = map(json.loads, self.panal("stack", "data", "ls", "--format", "json", *project).check().lines)
        return {row["ID"]: row for row in rows}

    def remove_data(self, identifier, project="shop"):
        return self.panal("stack", "data", "rm", "--force", project, identifier)

    def progress(self):
        return self.host.api("GET", "/panal/backups/projects/shop").expect().json

    def begin_and_wait_in_stop(self, *flags):
        self.storage.write("log/gate", "")
        client = subprocess.Popen([PANAL, "backup", "restore", "--project", "shop", "--yes", *flags], env=self.host.environment(),
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.wait(lambda: self.progress()["Step"] == "stop", "the project stops")
        client.kill()
        client.wait()


class ComposeTest(ProjectRestoreCase):
    def up(self, version, *volumes):
        self.storage.write("shop/compose.yaml", compose_file({"volumes": {"db": {}}}, app=self.app(version, *volumes, restart="always")))
        self.panal("compose", "-f", self.shop + "/compose.yaml", "up", "-d").check()

    def upgrade_badly(self):
        self.shop = self.storage.directory("shop").directory
        for name in ("uploads", "media"):
            self.storage.directory("shop/" + name)
            self.storage.write(f"shop/{name}/file", "old")
        os.chown(self.shop + "/uploads", 33, 33)
        self.panal("create", "--name", "player", "-l", "panal.backup=skip", "-v", self.shop + "/media:/media", "alpine").check()
        mounts = ("db:/db", ".:/app", "./uploads:/uploads")
        self.up("v1", *mounts)
        self.wait_starts("v1 on")
        self.set_target(self.storage.directory(), "--bind-mounts", "all")
        self.up("v2", *mounts)
        self.wait_starts("v1 on", "v2 on v1")
        for name in ("uploads", "media"):
            self.storage.write(f"shop/{name}/file", "new")

    def files(self):
        version = json.loads(read(self.shop + "/compose.yaml"))["services"]["app"]["environment"]["V"]
        return version, read(self.shop + "/uploads/file"), read(self.shop + "/media/file")

    def test_a_bad_upgrade_and_the_undo(self):
        self.upgrade_badly()
        before, inode = runs(self.host), os.stat(self.shop).st_ino
        asked = self.restore()
        self.assertFails(asked, "add --yes", "/log keeps its present data, because others use it")
        for text in ("shop_db on", self.shop + "/uploads on", "container shop-app-1"):
            self.assertIn(text, asked.out)
        self.assertFails(self.restore("--undo", "--yes"), "no restore to undo")
        self.assertFails(self.restore("--at", "yesterday", "--yes"), "backup")
        self.assertFails(self.restore("--include", "other", "--yes"), "has no item other")
        self.assertFails(self.panal("backup", "restore", "--project", "blog", "--yes"), "no container or service of project blog")
        self.assertEqual((self.answer("n"), runs(self.host)), (1, before))

        done = self.restore("--at", "today", "--yes").check()
        self.wait_starts("v1 on", "v2 on v1", "v1 on v1")
        self.assertEqual((self.files(), os.stat(self.shop).st_ino, os.stat(self.shop + "/uploads").st_uid), (("v1", "old", "new"), inode, 33))
        self.assertEqual(self.shell(re.search(r"kept as (shop_db-before-restore-[\d-]+)", done.out)[1], "cat schema"), "v2")
        self.assertEqual((glob.glob(self.storage.root + "/**/*.panal-restore*", recursive=True), self.status()["Paused"]), ([], False))
        self.back_up()
        self.assertEqual(self.problems(), {})

        self.assertEqual(self.answer("y", "--undo"), 0)
        self.wait_starts("v1 on", "v2 on v1", "v1 on v1", "v2 on v2")
        self.assertEqual(self.files(), ("v2", "new", "new"))
        self.assertEqual(read(glob.glob(self.shop + "/uploads.after-restore-*/file")[0]), "old")
        self.assertNotIn("before-restore", self.panal("volume", "ls").out)

    def test_a_mount_has_its_name_in_the_file(self):
        self.upgrade_badly()
        for name in ("./db", "uploads", "../uploads"):
            self.assertFails(self.restore("--exclude", name, "--yes"), "has no item " + name)
        self.assertIn(self.log + " on", self.restore("--include", "../log").out)
        self.restore("--exclude", "./uploads/", "--exclude", "db", "--exclude", "shop_db", "--yes").check()
        self.wait_starts("v1 on", "v2 on v1", "v1 on v2")
        self.assertEqual(self.files(), ("v1", "new", "new"))

    def test_what_it_sets_aside_is_listed_until_a_person_removes_it(self):
        self.upgrade_badly()
        self.storage.write("shop/uploads/large", "x" * 50_000)
        before = find_data_id(self.restore("--yes"))
        [row] = self.list_data().values()
        self.assertEqual((row["ID"], row["Project"], row["Kind"]), (before, "shop", "set-aside"))
        self.assertEqual(set(row["Mounts"].split(", ")), {"shop_db", self.shop, self.shop + "/uploads"})
        self.assertRegex(row["Size"] + " " + row["CreatedSince"], r"^5\d(\.\d)?kB .*(second|minute)")
        self.back_up()
        self.assertEqual(([name for name in self.items() if "restore" in name], self.problems()), ([], {}))
        files = self.panal("backup", "files", "--volume", self.shop, "-q").check().out
        self.assertEqual(("uploads/file" in files, before in files), (True, False))

        after = find_data_id(self.restore("--undo", "--yes"))
        self.assertEqual((list(self.list_data()), self.files()), ([after], ("v2", "new", "new")))
        before = find_data_id(self.restore("--yes"))
        self.panal("system", "prune", "--volumes", "-f").check()
        self.panal("volume", "prune", "-af").check()
        self.assertEqual(set(self.list_data()), {before, after})

        self.panal("create", "--name", "viewer", "-v", f"{self.shop}/uploads.{before}:/old", "alpine").check()
        self.assertFails(self.remove_data(before), "container viewer mounts")
        self.assertEqual(self.shell("shop_db-" + before, "cat schema"), "v2")
        self.panal("rm", "viewer").check()
        self.remove_data(before).check()
        self.assertEqual((list(self.list_data()), glob.glob(self.storage.root + "/**/*before-restore*", recursive=True)), ([after], []))
        self.assertNotIn(before, self.panal("volume", "ls").out)
        started = runs(self.host)
        refused = self.restore("--undo", "--yes")
        self.assertFails(refused, before + ", was removed")
        self.assertIn("cannot be undone. Nothing was changed.", refused.out)
        self.assertEqual((runs(self.host), self.files()), (started, ("v1", "old", "new")))
        self.back_up()
        self.assertEqual(self.problems(), {})

    def test_the_data_stays_while_an_undo_needs_it(self):
        self.upgrade_badly()
        before = find_data_id(self.restore("--yes"))
        self.wait_starts("v1 on", "v2 on v1", "v1 on v1")
        self.begin_and_wait_in_stop("--undo")
        self.assertFails(self.remove_data(before), "has not ended, and needs " + before)
        os.remove(self.log + "/gate")
        self.wait_starts("v1 on", "v2 on v1", "v1 on v1", "v2 on v2")
        self.wait(lambda: self.progress()["Step"] == "ended", "the undo ends")

    def test_it_survives_the_client_and_the_daemon(self):
        self.upgrade_badly()
        self.begin_and_wait_in_stop()
        self.assertFails(self.panal("backup", "resume"), "the restore of project shop")
        self.assertEqual({"restore", "backup-paused"} & set(self.problems()), {"restore"})
        self.host.kill9()
        os.remove(self.log + "/gate")
        self.host.start()
        self.wait(lambda: self.progress()["Step"] == "ended", "the restore ends")
        self.wait(lambda: read(self.log + "/starts").endswith("v1 on v1"), "the application starts")
        # The restart policy may have started the later release once more, on its own data.
        self.assertEqual([line for line in read(self.log + "/starts").splitlines() if line != "v2 on v2"], ["v1 on", "v2 on v1", "v1 on v1"])
        self.assertEqual((self.files(), self.progress()["Failure"]), (("v1", "old", "new"), ""))

    def test_a_failure_half_way_returns_to_the_previous_state(self):
        self.upgrade_badly()
        self.begin_and_wait_in_stop()
        self.panal("run", "-d", "--name", "intruder", "-v", self.shop + "/uploads:/v:ro", "--stop-timeout", "0", "alpine", "sleep", "999").check()
        os.remove(self.log + "/gate")
        self.wait(lambda: self.progress()["Step"] == "ended", "the restore ends")
        self.wait_starts("v1 on", "v2 on v1", "v2 on v2")
        self.assertIn("container intruder is using", self.progress()["Failure"])
        self.assertEqual((self.files(), self.status()["Paused"]), (("v2", "new", "new"), False))

    def test_a_failed_restore_leaves_the_undo_of_the_one_before(self) -> None:
        self.upgrade_badly()
        self.restore("--yes").check()
        self.wait_starts("v1 on", "v2 on v1", "v1 on v1")
        self.begin_and_wait_in_stop()
        self.panal("run", "-d", "--name", "intruder", "-v", self.shop + "/uploads:/v:ro", "alpine", "sleep", "999").check()
        os.remove(self.log + "/gate")
        self.wait(lambda: self.progress()["Step"] == "ended", "the restore ends")
        self.assertIn("container intruder is using", self.progress()["Failure"])
        self.panal("rm", "-f", "intruder").check()
        self.wait_starts("v1 on", "v2 on v1", "v1 on v1", "v1 on v1")

        self.assertTrue(self.progress().get("CanUndo"))
        self.restore("--undo", "--yes").check()
        self.assertNotIn("CanUndo", self.progress())
        self.wait_starts("v1 on", "v2 on v1", "v1 on v1", "v1 on v1", "v2 on v2")
        self.assertEqual(self.files(), ("v2", "new", "new"))
        self.assertFails(self.restore("--undo", "--yes"), "no restore to undo")

    def test_a_dead_data_disk(self):
        self.shop = self.storage.directory("shop").directory
        disk = self.storage.directory("disk").directory

        def on_host(script):
            return self.host.run_in("nsenter", "-m", "-t", str(self.host.engine_pid), "sh", "-ec", script).check().out.strip()

        def replace_disk(size):
            self.panal("stop", "shop-app-1").check()
            on_host(f"umount {disk}; mount -t tmpfs -o size={size} none {disk}")
            self.panal("start", "shop-app-1").check()
        on_host(f"mount -t tmpfs none {disk}; seq 100000 > {disk}/orders")
        self.up("v1", disk + ":/db")
        self.wait_starts("v1 on")
        self.set_target(self.storage.directory(), "--bind-mounts", "all")
        replace_disk("100k")
        before = runs(self.host)
        self.assertFails(self.restore("--yes"), "beside the present data")
        self.assertEqual(runs(self.host), before)

        replace_disk("10m")
        self.wait_starts("v1 on", "v1 on", "v1 on")
        self.back_up()
        asked = self.restore("--yes")
        self.assertFails(asked, "Choose its data", "--at")
        self.restore("--include", re.search(r"--include (\w+) takes its last copy", asked.err)[1], "--yes").check()
        self.wait_starts("v1 on", "v1 on", "v1 on", "v1 on v1")
        self.assertEqual(on_host(f"tail -1 {disk}/orders; ls {disk}/.before-restore-*"), "100000\nschema")
        self.back_up()
        self.assertEqual(self.problems(), {})


class CheckpointTest(ProjectRestoreCase):
    def setUp(self):
        super().setUp()
        self.form_swarm()
        self.shop = Copy(self.host, self.storage.directory("shop").directory)
        self.disk = self.storage.directory("disk").directory
        self.on_host(f"mount -t tmpfs none {self.disk}")
        for version in ("v1", "v2"):
            self.build_image("shop:" + version, version)
        self.deploy("v1").check()
        self.wait_starts("v1 on")
        self.set_target(self.storage.directory(), "--bind-mounts", "all")

    def on_host(self, script):
        return self.host.run_in("nsenter", "-m", "-t", str(self.host.engine_pid), "sh", "-ec", script).check().out.strip()

    def deploy(self, version):
        app = {**self.app(version, self.disk + ":/db", "files:/files"), "image": "shop:" + version, "labels": {"panal.checkpoint": "-/log"}}
        self.shop.describe({"volumes": {"files": {}}}, app=app)
        return self.shop.deploy("--yes")

    def last_start(self):
        return read(self.log + "/starts").splitlines()[-1]

    def test_each_leaves_the_files_of_the_other_in_place(self):
        self.host.exec("shop-app-1", "sh", "-c", "echo later > /db/order").check()
        self.deploy("v2").check()
        [checkpoint] = self.list_data()
        # A volume with a quota has its checkpoints there.
        self.shell("shop_files", "mkdir .panal-data; touch .panal-data/copy")
        self.host.exec("shop-app-1", "sh", "-c", "head -c 5000000 /dev/zero > /db/large").check()
        before = find_data_id(self.restore("--yes"))
        self.assertEqual((self.last_start(), self.on_host("ls " + self.disk)), ("v1 on v1", "schema"))
        self.assertEqual((set(self.list_data()), self.shell("shop_files", "ls .panal-data")), ({checkpoint, before}, "copy"))

        self.panal("stack", "rollback", "--data", "--yes", "shop", "1").check()
        self.assertEqual(self.on_host(f"cd {self.disk}; cat order; ls .{before}").split(), ["later", "large", "order", "schema"])
        self.deploy("v2").check()
        [size] = [row["Size"] for row in self.list_data().values() if row["Kind"] == "checkpoint"]
        self.assertEqual((size, self.on_host(f"find {self.disk}/.panal-data -name '*restore*'")), ("9B", ""))

        self.restore("--undo", "--yes").check()
        self.assertEqual((self.last_start(), self.on_host("ls " + self.disk).split()), ("v2 on v2", ["large", "order", "schema"]))
        self.panal("stack", "rollback", "--data", "--yes", "shop", "1").check()
        self.assertEqual((self.last_start(), self.on_host("ls " + self.disk).split()), ("v1 on v1", ["order", "schema"]))

    def test_neither_begins_during_the_other(self):
        self.deploy("v2").check()
        journal = self.host.api("GET", "/info").expect().json["DockerRootDir"] + "/project-state/shop/exchange.json"
        self.on_host(f"echo [] > {journal}")
        started = runs(self.host)
        self.assertFails(self.restore("--yes"), "an exchange of the data of project shop is unfinished")
        self.assertEqual(runs(self.host), started)
        self.on_host("rm " + journal)

        self.begin_and_wait_in_stop()
        for refused in (self.deploy("v1"), self.panal("stack", "rollback", "--data", "--yes", "shop", "1")):
            self.assertFails(refused, "project shop is being restored")
        os.remove(self.log + "/gate")
        self.wait(lambda: self.progress()["Step"] == "ended", "the restore ends")
        self.assertEqual((self.last_start(), self.progress()["Failure"]), ("v1 on v1", ""))


class NeighborTest(ProjectRestoreCase):
    long = True

    def up(self, **services):
        self.panal("compose", "-f", self.storage.write("shop/compose.yaml", compose_file(**services)), "up", "-d").check()

    def test_it_replaces_all_of_the_project_and_nothing_of_others(self):
        data, home = (self.storage.directory(name).directory for name in ("disk/data", "home"))
        for name in ("shop", "disk/data/db"):
            self.storage.directory(name)
        self.storage.write("home/letter", "old")
        self.panal("tag", "alpine", "shop").check()
        app = {**self.app("v1", data + ":/data", home + ":/home:ro"), "image": "shop"}
        app["command"] = ["sh", "-c", APP.replace("/db/", "/data/db/")]
        self.up(app=app)
        self.wait_starts("v1 on")
        self.set_target(self.storage.directory())
        self.build_image("shop", "v2")
        self.up(app={**app, "environment": {"V": "v2"}}, sidecar=service(volumes=[data + "/db:/db:ro", "/scratch"]))
        self.wait_starts("v1 on", "v2 on v1")
        self.storage.write("home/letter", "new")

        self.panal("run", "-d", "--name", "files", "-v", os.path.dirname(data) + ":/disk", "alpine", "sleep", "1000").check()
        self.assertFails(self.restore("--yes"), "container files can write to " + data)
        self.panal("rm", "-f", "files").check()
        notes = self.restore("--yes").check().err
        self.wait_starts("v1 on", "v2 on v1", "v1 on v1")
        self.assertEqual(read(home + "/letter"), "new")
        for text in (home + " keeps its present data, because the project only reads it", "shop names another image"):
            self.assertIn(text, notes)

        self.panal("volume", "prune", "-f").check()
        self.assertFails(self.restore("--undo", "--yes"), "the volume at /scratch of container shop-sidecar-1 was removed")
        self.assertEqual(list(runs(self.host)), ["shop-app-1"])


class MovedTaskTest(ProjectRestoreCase):
    long = True
    managers, workers = 1, 1

    def test_a_task_follows_the_restored_data_and_returns_with_the_undo(self):
        def node():
            self.cluster.wait_tasks("shop_app", 1)
            return list(dict(self.cluster.containers("shop_app")))

        def set_availability(name, availability):
            self.panal("node", "update", "--availability", availability, name).check()
        self.form_swarm(2)
        self.cluster.host(2).load("alpine")
        set_availability("node2", "pause")
        app = service(volumes=["db:/db"], deploy={"labels": {"panal.volume-affinity": "preferred"}})
        stack = self.storage.write("stack.yaml", compose_file({"volumes": {"db": {}}}, app=app))
        self.panal("stack", "deploy", "--detach=false", "-c", stack, "shop").check()
        self.cluster.exec("shop_app", "sh", "-c", "echo old > /db/orders").check()
        self.set_target(self.storage.directory())
        set_availability("node2", "active")
        set_availability("node1", "drain")
        self.wait(lambda: node() == [2], "the task has moved")
        self.cluster.exec("shop_app", "sh", "-c", "echo new > /db/orders").check()

        self.assertFails(self.restore("--yes"), "node1, which cannot run service shop_app")
        set_availability("node1", "active")
        for flags, expected in (((), ([1], "old")), (("--undo",), ([2], "new"))):
            self.restore("--yes", *flags).check()
            self.assertEqual((node(), self.cluster.exec("shop_app", "cat", "/db/orders").line), expected)


class SwarmTest(ProjectRestoreCase):
    managers, workers = 1, 1

    def deploy_stack(self, version):
        self.storage.write(version, version)
        app = self.app(version, "db:/db", "pooled:/pooled", secrets=[version],
                       deploy={"placement": {"constraints": ["node.role==worker"]}, "labels": {"panal.follow-tag": "every=24h"}})
        sections = {"volumes": {"db": {}, "pooled": {"driver": "panal", "driver_opts": {"replicas": "0"}}}, "secrets": {version: {"file": version}}}
        self.panal("stack", "deploy", "--detach=false", "-c", self.storage.write("stack.yaml", compose_file(sections, app=app)), "shop").check()
        self.cluster.exec("shop_app", "sh", "-c", f"echo {version} > /pooled/note").check()

    def state(self):
        self.cluster.wait_tasks("shop_app", 1)
        labels = self.host.inspect("shop_app", "service")["Spec"]["Labels"]
        return self.cluster.exec("shop_app", "sh", "-c", "cat /pooled/note /run/secrets/*").check().out.split(), "panal.follow-tag" in labels

    def test_a_stack_on_a_worker(self):
        self.form_swarm(2)
        self.cluster.host(2).load("alpine")
        self.panal("create", "--name", "reader", "-v", self.log + ":/log", "alpine", node=2).check()
        self.deploy_stack("v1")
        self.set_target(self.storage.directory())
        self.deploy_stack("v2")
        self.panal("secret", "rm", "shop_v1").check()
        plan = self.restore("--exclude", "db", "--include", "./log").out
        self.assertNotIn("shop_db on", plan)
        self.assertIn(self.log + " on node2", plan)
        self.assertIn("automatic updates pause", self.restore("--yes").check().err)
        self.wait_starts("v1 on", "v2 on v1", "v1 on v1")
        self.assertEqual(self.state(), (["v1", "v1"], False))

        self.restore("--undo", "--yes").check()
        self.wait_starts("v1 on", "v2 on v1", "v1 on v1", "v2 on v2")
        self.assertEqual(self.state(), (["v2", "v2"], True))

        self.panal("stack", "rm", "shop").check()
        [(after, row)] = self.list_data().items()
        self.assertEqual((row["Node"], row["Mounts"]), ("node2", "shop_db"))
        self.remove_data(after).check()
        self.assertNotIn(after, self.panal("volume", "ls", node=2).out)
        self.restore("--yes").check()
        self.wait_starts("v1 on", "v2 on v1", "v1 on v1", "v2 on v2", "v1 on v1")
        self.assertEqual(self.state(), (["v1", "v1"], False))

    def test_a_deployed_project_with_both_kinds_of_service(self):
        self.form_swarm()
        laptop = Copy(self.cluster.host(2), "/home/user/shop", self.host)

        def deploy(version):
            laptop.write("Dockerfile", f"FROM alpine\nRUN echo {version} > /built\n")
            laptop.write("app.conf", version)
            app = {**self.app(version, "./db:/db", "./app.conf:/app.conf:ro"), "image": "shop-app", "build": "."}
            laptop.describe(app=app, web=service(environment={"V": version}, deploy={"replicas": 2}))
            laptop.commit()
            laptop.deploy("--yes").check()

        def check(version):
            self.assertEqual(self.host.exec("shop-app-1", "cat", "/built", "/app.conf").out.split(), [version] * 2)
            self.cluster.wait_tasks("shop_web", 2)
            self.assertEqual(self.cluster.exec("shop_web", "sh", "-c", "ping -c1 app > /dev/null && echo $V").line, version)
            self.assertEqual(json.loads(self.panal("stack", "source", "shop").check().out)["services"]["app"]["environment"]["V"], version)
            self.wait(lambda: set(self.problems()) <= {"dns"}, "only the missing DNS server is a problem")
            self.assertNotIn("project shop", self.panal("doctor").out)
        deploy("v1")
        self.set_target(self.storage.directory(), "--bind-mounts", "all")
        deploy("v2")
        self.assertEqual(["/db on" in self.restore(*flags).out for flags in ((), ("--exclude", "./db"))], [True, False])
        self.restore("--yes").check()
        check("v1")
        self.restore("--undo", "--yes").check()
        check("v2")
        starts = read(self.log + "/starts").splitlines()
        self.assertEqual([line for i, line in enumerate(starts) if line not in starts[:i]], ["v1 on", "v2 on v1", "v1 on v1", "v2 on v2"])
        self.assertEqual((starts.count("v2 on v1"), list(containers(self.host))), (1, ["shop-app-1"]))
        deploy("v3")
        check("v3")
        self.panal("stack", "rm", "shop").check()
        [row] = [row for row in self.list_data("shop").values() if "after-restore" in row["ID"]]
        self.assertIn("/db", row["Mounts"])
