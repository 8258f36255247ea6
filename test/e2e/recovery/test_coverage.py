"""Which mounts a target covers, and that containers get them back."""

import os
import shutil

from hanging_share import HangingShare, SilentShare
from panal_cli import PANAL
from recovery.test_containers import ContainerCase
from talk import Terminal


class CoverageCase(ContainerCase):
    def directory(self, name, size=0):
        path = self.storage.directory(name).directory
        self.storage.write(name + "/file", name)
        if size:
            os.truncate(path + "/file", size)
        return path

    def create(self, name, *arguments):
        self.panal("create", "--name", name, *arguments, "alpine", "true").check()

    def covered(self):
        return {name for name, row in self.items().items() if row["Kind"] != "image" and not row["Vanished"]}

    def uncovered(self):
        return "\n".join(self.status()["State"]["Last"]["Uncovered"])

    def anonymous_volume(self, container, node=1):
        return next(mount["Name"] for mount in self.cluster.host(node).inspect(container)["Mounts"] if mount["Type"] == "volume")


class CoverageTest(CoverageCase):
    managers, workers = 1, 0

    def test_a_share_or_a_large_mount_needs_consent(self):
        host = self.cluster.host(1)
        small, films, music = self.directory("small"), self.directory("films", 200 * 10**9), self.directory("music", 60 * 10**9)
        target = self.storage.directory()
        with HangingShare(host):
            self.create("app", "-v", small + ":/small:ro", "-v", films + ":/films", "-v", "/mnt/nas:/nas:ro", "-v", "/etc/passwd:/users:ro",
                        "-v", "/dev/null:/null", "-v", host.socket + ":/socket")
            first = self.panal("backup", "target", target.url).check()
            self.assertRegex(first.err, rf"5B +yes +bind mount {small} of container app")
            self.assertRegex(first.err, rf"200GB +no +bind mount {films} of container app")
            self.assertIn('"panal backup target --include /mnt/nas" includes it', first.err)
            self.assertEqual(len(first.lines), 1)
            self.back_up()
            self.assertEqual((self.covered(), len(self.uncovered().splitlines()), self.problems()), ({small}, 2, {}))

            terminal = Terminal([PANAL, "backup", "target"], host.environment())
            self.addCleanup(terminal.stop)
            terminal.read_until("Also back up bind mount /mnt/nas")
            terminal.send("y\n")
            terminal.read_until("Also back up bind mount " + films)
            terminal.send("n\n")
            self.assertIn("now include /mnt/nas.", terminal.finish().check().out)
            self.create("later", "-v", music + ":/music", "-v", self.directory("notes") + ":/notes")
            self.back_up()
            self.assertEqual(self.covered(), {small, "/mnt/nas", self.storage.root + "/notes"})
            self.assertIn(f"--include {music}", self.uncovered())

            # The backups are paused, so that none reads the file.
            self.panal("backup", "pause").check()
            os.truncate(small + "/file", 200 * 10**9)
            self.assertRegex(self.panal("backup", "target").check().err, rf"200GB +yes +bind mount {small} ")
        self.assertFails(self.panal("backup", "target", "--include", "./films"), "absolute path")
        self.assertIn("--include /typo has no effect", self.panal("backup", "target", "--include", "/typo").check().err)

    def test_a_share_that_hangs_delays_no_other_mount(self):
        small = self.directory("small")
        self.create("app", "-v", small + ":/small", "-v", "/mnt/nas/media:/media")
        with SilentShare(self.cluster.host(1), "/mnt/nas"):
            listing = self.panal("backup", "target", self.storage.directory().url).check().err
            self.assertRegex(listing, rf"unknown +no +bind mount /mnt/nas/media .*\n5B +yes +bind mount {small} ")

    def test_a_changed_target_keeps_its_coverage_and_its_warnings(self):
        data, settings = self.directory("data"), self.directory("settings")
        self.create("app", "-v", data + ":/data", "-v", settings + ":/settings:ro", "-v", "/etc")
        first = self.storage.directory()
        self.set_target(first, "--bind-mounts", "labeled")
        self.panal("backup", "target", "--rm").check()
        self.set_target(first)
        self.back_up()
        self.assertEqual(self.covered(), set())
        self.panal("backup", "target", "--bind-mounts", "all").check()
        self.back_up()
        self.assertEqual(self.covered(), {data})

        shutil.rmtree(data)
        self.back_up()
        changed = self.panal("backup", "target", self.storage.directory("second").url).check()
        self.assertIn(f"Only {first.url} has the last copy of the bind mount {data}", changed.err)
        self.assertIn("--bind-mounts all --consistency", self.panal("backup", "status").check().out)
        self.panal("backup", "target", "--all-mounts").check()
        self.back_up()
        self.assertEqual(self.covered(), {settings, self.anonymous_volume("app")})

    def test_labels_name_single_mounts(self):
        cache, consume, outer, inner, shared = map(self.directory, ("shop/cache", "consume", "outer", "outer/inner", "shared"))
        compose = ("-l", "com.docker.compose.project=shop", "-l", "com.docker.compose.project.working_dir=" + os.path.dirname(cache))
        self.create("app", *compose, "-l", f"panal.backup.exclude=./cache, thumbs,/outer/inner,{shared},/typo", "-l", "panal.backup.spool=/consume,typo",
                    "-v", cache + ":/tmp", "-v", "documents:/cache", "-v", "shop_thumbs:/thumbs", "-v", consume + ":/consume", "-v", outer + ":/outer",
                    "-v", inner + ":/outer/inner", "-v", shared + ":/shared")
        self.create("other", "-v", shared + ":/shared:ro")
        self.set_target(self.storage.directory())
        self.assertEqual(self.covered(), {"documents", consume, outer, shared})
        for text in ("volume shop_thumbs: the label panal.backup.exclude lists it", "still backed up as a part of " + outer,
                     "/typo in the label panal.backup.exclude", "typo in the label panal.backup.spool", shared + " in the label panal.backup.exclude"):
            self.assertIn(text, self.uncovered())

        self.panal("rm", "app").check()
        os.unlink(consume + "/file")
        self.back_up()
        self.assertEqual((self.covered(), self.problems()), ({"documents", consume, outer, shared}, {}))
        items = self.cluster.host(1).api("POST", "/panal/backups/show", {}).expect().json["Items"]
        self.assertEqual({item["Name"] for item in items if item.get("Spool")}, {consume})

    def test_anonymous_volumes_come_and_go_with_their_containers(self):
        self.form_swarm()
        for name in ("removed", "orphaned", "recreated"):
            self.run_container(name, "-v", "/etc", "alpine")
        self.run_container("temporary", "--rm", "-v", "/etc", "alpine")
        self.panal("service", "create", "-d", "--name", "web", "--mount", "dst=/etc", "alpine", "sleep", "1000").check()
        self.cluster.wait_tasks("web", 1)
        volumes = {name: self.anonymous_volume(name) for name in ("removed", "orphaned", "recreated")}
        self.set_target(self.storage.directory())
        self.assertEqual(self.covered(), set(volumes.values()))
        for owner in ("container temporary", "service web"):
            self.assertIn(f"the anonymous volume at /etc in {owner}: no restore can return it", self.uncovered())

        self.panal("rm", "-fv", "removed").check()
        self.panal("rm", "-f", "orphaned", "recreated", "temporary").check()
        self.panal("backup", "target", "--keep", "all").check()
        self.create("successor", "-v", volumes["recreated"] + ":/etc")
        self.back_up()
        self.assertEqual([name for name, row in self.items().items() if row["Kind"] != "image"], [volumes["recreated"]])
        self.assertNotIn("backup-data-vanished", self.problems())

        self.run_container("scratch", "-v", "/tmp", "alpine")
        for command in ("echo 1 > /tmp/pid", "rm /tmp/pid"):
            self.cluster.host(1).exec("scratch", "sh", "-c", command).check()
            self.back_up()
        self.assertNotIn("backup-data-vanished", self.problems())

        self.shell(volumes["recreated"], "find . -mindepth 1 -maxdepth 1 -exec rm -r {} +")
        self.back_up()
        self.assertIn("backup-data-vanished", self.problems())

    def test_a_target_is_never_backed_up_into_itself(self):
        disk, labeled = self.directory("disk"), self.storage.root + "/link"
        os.symlink(disk, labeled)
        self.create("app", "-l", "panal.backup.binds=/labeled", "-v", disk + ":/disk", "-v", labeled + ":/labeled")
        self.set_target(self.storage.directory())
        self.assertEqual(self.covered(), {disk, labeled})
        self.panal("backup", "target", self.storage.directory("disk/backups").url).check()
        self.back_up()
        self.assertEqual(self.covered(), set())
        for path in (disk, labeled):
            self.assertIn(f"{path} of container app: it has the backups themselves", self.uncovered())

    def test_the_bind_mount_of_a_job_is_listed_or_saved(self):
        reports, dumps = self.directory("reports"), self.directory("dumps")
        self.set_target(self.storage.directory())
        self.panal("run", "--rm", "-l", "panal.backup.binds=/dumps", "-v", reports + ":/reports", "-v", dumps + ":/dumps", "alpine", "true").check()
        self.wait(lambda: not self.states(1), "the job is removed")
        self.back_up()
        self.assertEqual(self.covered(), {dumps})
        self.assertIn(f'"panal backup target --include {reports}" includes it', self.uncovered())
        self.panal("backup", "target", "--include", reports).check()
        self.back_up()
        self.assertEqual((self.covered(), self.uncovered()), ({dumps, reports}, ""))

    def test_a_path_without_files_or_a_container_is_not_listed(self):
        moved, emptied = self.directory("moved"), self.directory("emptied")
        self.create("app", "-v", moved + ":/a", "-v", emptied + ":/b")
        self.set_target(self.storage.directory())
        self.panal("backup", "target", "--bind-mounts", "labeled").check()
        self.panal("rm", "app").check()
        self.back_up()
        self.assertEqual([path in self.uncovered() for path in (moved, emptied)], [True, True])
        shutil.rmtree(moved)
        os.unlink(emptied + "/file")
        self.back_up()
        self.assertEqual(self.uncovered(), "")


class CoveredRestoreTest(CoverageCase):
    managers, workers = 1, 1

    def run_applications(self, node):
        """Only `home` and `sidecar` need the directory that it returns."""
        home, settings = self.directory("home"), self.storage.write("nginx.conf", "listen 80")
        self.run_container("web", "-v", settings + ":/nginx.conf:ro", "-v", "/data", "alpine", node=node)
        self.cluster.host(node).exec("web", "sh", "-c", "echo 42 > /data/dump").check()
        self.run_container("home", "-v", home + ":/home", "alpine", node=node)
        self.run_container("sidecar", "--network", "container:home", "alpine", node=node)
        return home

    def lose(self, node, home):
        self.cluster.power_off(node)
        os.unlink(self.storage.root + "/nginx.conf")
        os.rename(home, home + ".lost")
        os.mkdir(home)
        self.storage.write("home/.bashrc", "alias")

    def check_web_is_back(self, node):
        self.assertEqual(self.states(node), {"web": "running"})
        self.assertEqual(self.cluster.host(node).exec("web", "cat", "/data/dump", "/nginx.conf").check().lines, ["42", "listen 80"])

    def check_all_is_back(self, node):
        self.assertEqual(self.states(node), dict.fromkeys(("web", "home", "sidecar"), "running"))
        self.assertEqual(self.cluster.host(node).exec("home", "cat", "/home/file").check().line, "home")
        self.panal("rm", "-fv", "web", node=node).check()
        self.assertEqual(self.panal("volume", "ls", "-q", node=node).check().lines, [])
        self.back_up(node)
        self.assertNotIn("backup-data-vanished", self.problems(node))

    def test_an_occupied_path_holds_only_its_containers(self):
        home, target = self.run_applications(1), self.storage.directory()
        key = self.set_target(target)
        self.lose(1, home)

        self.assertIn(home, self.panal("backup", "restore", target.url, "--key-file", key, node=2).check(1).out)
        self.check_web_is_back(2)
        os.unlink(home + "/.bashrc")
        self.wait(lambda: self.panal("backup", "resume", node=2).code == 0, "the restore ends")
        self.check_all_is_back(2)

    def test_an_occupied_path_holds_only_its_containers_of_a_node(self):
        self.form_swarm(2)
        self.cluster.host(2).load("alpine")
        home = self.run_applications(2)
        self.set_target(self.storage.directory())
        self.lose(2, home)
        self.wait(lambda: self.cluster.nodes()["node2"]["Status"] == "Down", "node2 is down")

        command = ("backup", "restore", "--node", "node2", "--to-node", "node1")
        self.assertFails(self.panal(*command), f"bind mount {home} is not restored")
        self.check_web_is_back(1)
        os.unlink(home + "/.bashrc")
        self.panal(*command).check()
        self.panal("node", "rm", "node2").check()
        self.check_all_is_back(1)
