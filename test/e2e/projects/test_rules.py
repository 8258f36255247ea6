"""The rules of a project hold when a person copies, renames and edits it, and runs other tools in between."""

import os
import shutil

from git.base import GitCase
from projects.fixture import Copy, ProjectCase, compose_file, containers, runs, service

DATA = {"volumes": {"data": {}}}


class RulesCase(ProjectCase):
    managers, workers = 1, 1

    def read(self, script, name="shop-web-1"):
        return self.manager.exec(name, "sh", "-c", script).check().out.strip()

    def build(self, version, instructions=""):
        image = self.copy(1, "/home/user/image")
        image.write("Dockerfile", f"FROM alpine\nENV VERSION={version}\n{instructions}")
        image.panal("build", "-q", "-t", "app", ".").check()
        self.addCleanup(self.docker, "rmi", "-f", "app")


class DirectoryTest(RulesCase):
    def test_a_copy_with_data_is_named_and_the_last_run_decides(self):
        shop = self.copy()
        shop.describe(web=service(volumes=["./data:/data"]))
        shop.write("data/orders", "old")
        shop.deploy().check()
        shop.panal("compose", "down").check()
        copy = self.copy(1, "/home/user/disk/shop")
        shop.run("cp", "-a", ".", copy.directory).check()
        self.assertFails(copy.deploy("--yes"), "runs from /home/user/shop", "--directory /home/user/disk/shop")

        copy.panal("compose", "up", "-d").check()
        self.read("echo new > /data/orders")
        copy.deploy().check()
        self.assertFails(shop.deploy("--yes"), "runs from /home/user/disk/shop")
        shutil.rmtree(shop.path(""))
        self.panal("stack", "rollback", "shop", "1").check()
        self.assertEqual(self.read("cat /data/orders"), "new")

    def test_a_move_changes_the_mounts_and_no_value(self):
        shop = self.copy()
        for command in ("sleep 1", "sleep 2"):
            shop.describe(web=service(command + "000", volumes=["./data:/home/user/shop/data"], environment={"DATA": "/home/user/shop/data"}))
            shop.deploy().check()
        self.read("echo 42 > $DATA/orders")
        moved = self.copy(1, "/home/user/disk")
        moved.run("mv", shop.directory, ".").check()
        self.copy(1, "/home/user/disk/shop").deploy("--directory", ".").check()
        self.panal("stack", "rollback", "shop", "1").check()
        self.assertEqual(self.read("echo $DATA $(cat $DATA/orders)"), "/home/user/shop/data 42")

    def test_a_move_checks_the_swarms_part_before_it_removes_a_container(self):
        laptop = self.copy(2)
        laptop.host.load("alpine")
        laptop.describe(web=service())
        laptop.deploy().check()
        before = runs(self.manager)
        laptop.describe({"secrets": {"token": {"external": True}}}, web=service(), api=service(deploy={"replicas": 2}, secrets=["token"]))
        self.assertFails(laptop.deploy("--yes", "--node", "node2"), 'secret "token"')
        self.assertEqual(runs(self.manager), before)

    def test_a_project_does_not_stay_in_the_volume_of_another_tool(self):
        self.docker("volume", "create", "checkouts").check()
        self.addCleanup(self.docker, "volume", "rm", "checkouts")
        checkout = Copy(self.manager, self.manager.inspect("checkouts", "volume")["Mountpoint"] + "/shop")
        laptop = self.copy(2)
        for copy in (checkout, laptop):
            copy.describe(web=service(volumes=["./data:/data"]))
        checkout.panal("compose", "up", "-d").check()
        self.addCleanup(checkout.panal, "compose", "down")
        self.read("echo 42 > /data/orders")
        self.assertFails(laptop.deploy("--yes"), "has its data in the volume checkouts")


class InputTest(RulesCase):
    def test_an_edit_of_a_mounted_file_restarts_only_its_container(self):
        shop = self.copy()
        shop.describe(web=service("cp /app.conf /loaded; sleep 999", volumes=["./app.conf:/app.conf:ro"]), db=service())
        shop.write("app.conf", "one")
        shop.deploy().check()
        before = runs(self.manager)
        shop.write("app.conf", "two")
        self.assertIn("restart container web\n  files: app.conf", shop.deploy().check().out)
        self.assertEqual((self.read("cat /loaded"), runs(self.manager)["shop-db-1"]), ("two", before["shop-db-1"]))
        self.assertIn("up to date", shop.deploy().check().out)

    def test_every_file_follows_a_sender_without_git(self):
        laptop = self.copy(2)
        for version in ("1", "2"):
            laptop.write("compose.prod", compose_file(web=service(hostname="host" + version, environment=["SIGNUPS=${SIGNUPS}"])))
            laptop.write(".env", "SIGNUPS=" + version)
            laptop.deploy("-f", "compose.prod").check()
            self.assertEqual(self.read("echo $(hostname) $SIGNUPS"), f"host{version} {version}")

    def test_a_file_goes_only_when_the_sender_removes_it(self):
        def list_files(mount):
            laptop.describe(web=service(volumes=[mount]))
            laptop.deploy("--yes").check()
            return self.read("ls /conf").split()

        shop, laptop = self.copy(), self.copy(2)
        for copy in (shop, laptop):
            copy.describe(web=service(volumes=["./conf:/conf:ro"]))
            copy.write("conf/adopted", "1")
        shop.panal("compose", "up", "-d").check()
        laptop.write("conf/key", "1")
        self.assertEqual([list_files("./conf:/conf:ro"), list_files("./conf:/conf")], [["adopted", "key"]] * 2)
        laptop.commit("compose.yaml", "conf/adopted")
        self.assertEqual(list_files("./conf:/conf:ro"), ["adopted", "key"])
        laptop.run("git", "rm", "-q", "conf/adopted").check()
        self.assertEqual(list_files("./conf:/conf:ro"), ["key"])
        self.panal("stack", "rollback", "shop").check()
        self.assertEqual(self.read("ls /conf").split(), ["adopted", "key"])

    def test_a_value_of_the_shell_does_not_silently_give_way_to_the_env_file(self):
        shop = self.copy()
        shop.describe(web=service(environment=["TAG=${TAG}"]))
        shop.write(".env", "TAG=1")
        shop.deploy(TAG="2").check()
        self.assertFails(shop.deploy(), "variable TAG of a shell")
        shop.write(".env", "TAG=3")
        shop.deploy().check()

    def test_compose_uses_the_stored_variables_while_the_project_is_deployed(self):
        for host in self.cluster.hosts:
            with self.subTest(home=host.name):
                host.load("alpine")
                shop = Copy(host, "/home/user/shop")
                laptop = shop if host is self.manager else self.copy()
                for copy in (shop, laptop):
                    copy.describe(web=service(volumes=["./data:/data"], environment=["MODE=${MODE:-default}"]))
                    copy.write(".env", "MODE=file")
                laptop.deploy("--env", "MODE=stored", "--node", host.name, "--directory", shop.directory, "--yes").check()

                def up(*flags, **variables):
                    shop.panal("compose", "up", "-d", *flags, **variables).check()
                    return host.exec("shop-web-1", "sh", "-c", "echo $MODE").check().out.strip()

                before = runs(host)
                self.assertNotIn("Recreate", shop.panal("compose", "--dry-run", "up", "-d").check().err)
                self.assertEqual((up(), runs(host)), ("stored", before))
                self.assertEqual(shop.panal("compose", "run", "--rm", "web", "sh", "-c", "echo $MODE").check().out, "stored\n")
                self.assertEqual(up(MODE="shell"), "shell")
                shop.panal("compose", "down").check()
                self.assertEqual(up(), "stored")
                self.panal("stack", "rm", "shop").check()
                self.assertEqual(up(), "file")
                shop.panal("compose", "down").check()

    def test_a_service_keeps_the_image_that_compose_last_ran(self):
        shop = self.copy()
        shop.describe(web=service(image="app"))
        self.build(1)
        shop.deploy().check()
        self.build(2)
        shop.panal("compose", "up", "-d").check()
        shop.panal("compose", "down").check()
        shop.deploy().check()
        self.assertEqual(self.read("echo $VERSION"), "2")

    def test_an_undo_returns_the_tag_and_a_network_that_was_connected_by_hand(self):
        shop = self.copy()
        shop.describe(web=service('[ $$VERSION = 1 ] && sleep 999', image="app", build="."))
        shop.write("Dockerfile", "FROM alpine\nENV VERSION=1\n")
        self.addCleanup(self.docker, "rmi", "-f", "app")
        shop.deploy().check()
        image = self.manager.inspect("app", "image")["Id"]
        self.docker("network", "create", "shared").check()
        self.addCleanup(self.docker, "network", "rm", "shared")
        self.docker("network", "connect", "shared", "shop-web-1").check()
        self.addCleanup(self.docker, "network", "disconnect", "shared", "shop-web-1")
        shop.write("Dockerfile", "FROM alpine\nENV VERSION=2\n")
        self.assertFails(shop.deploy(), "leaves the network shared", "--yes")
        self.assertEqual(self.manager.inspect("app", "image")["Id"], image)
        self.assertFails(shop.deploy("--yes"), "exited with code 1", code=2)
        self.assertEqual(self.manager.inspect("app", "image")["Id"], image)
        self.assertIn("shared", containers(self.manager)["shop-web-1"]["NetworkSettings"]["Networks"])


class DataTest(RulesCase):
    def deploy_with_data(self, shop, **fields):
        shop.describe(DATA, web=service(volumes=["data:/data"], **fields))
        shop.deploy().check()
        self.addCleanup(self.docker, "volume", "rm", "-f", "shop_data")
        self.addCleanup(self.panal, "stack", "rm", "shop")
        self.read("echo 42 > /data/orders")
        return runs(self.manager)

    def test_yes_does_not_accept_a_deleted_mount_or_a_renamed_project(self):
        shop = self.copy()
        before = self.deploy_with_data(shop)
        shop.describe(web=service())
        self.assertFails(shop.deploy("--yes"), "no longer mounts shop_data", "--abandon-data")
        shop.describe(DATA, web=service(volumes=["data:/data"]))
        os.rename(shop.path("").rstrip("/"), self.manager.path("/home/user/store"))
        self.assertFails(self.copy(1, "/home/user/store").deploy("--yes"), "shop_data belongs to the project shop", "--abandon-data")
        self.assertEqual((runs(self.manager), containers(self.manager, "store")), (before, {}))

    def test_another_subpath_is_other_storage(self):
        shop = self.copy()
        self.deploy_with_data(shop)
        self.read("mkdir /data/full /data/empty && cp -p /data/orders /data/full")

        def deploy(subpath):
            shop.describe(DATA, web=service(volumes=[{"type": "volume", "source": "data", "target": "/data", "volume": {"subpath": subpath}}]))
            return shop.deploy("--yes")

        self.assertFails(deploy("empty"), "moves from shop_data to shop_data/empty", "--abandon-data")
        deploy("full").check()
        self.assertFails(deploy("empty"), "moves from shop_data/full to shop_data/empty")
        shop.panal("compose", "down").check()
        self.assertFails(deploy("empty"), "moves from shop_data/full to shop_data/empty")
        self.assertNotIn("starts with", deploy("full").check().err)
        self.assertEqual(self.read("cat /data/orders"), "42")

    def test_another_user_of_the_data_does_not_hide_a_lost_mount(self):
        shop = self.copy()
        self.deploy_with_data(shop)
        shop.describe(DATA, web=service(), backup=service(volumes=["data:/source:ro"]))
        self.assertFails(shop.deploy("--yes"), "no longer mounts shop_data")
        shop.describe(DATA, web=service(volumes=["data:/date"]))
        self.assertFails(shop.deploy(), "now mounts shop_data at /date", "add --yes")

    def test_a_sent_project_is_recognized_under_a_new_name(self):
        laptop = self.copy(2)
        self.deploy_with_data(laptop)
        os.rename(laptop.path("").rstrip("/"), laptop.host.path("/home/user/store"))
        self.assertFails(self.copy(2, "/home/user/store").deploy("--yes"), "shop_data belongs to the project shop")
        self.copy(2).describe({**DATA, "name": "store"}, web=service(volumes=["data:/data"]))
        self.assertFails(laptop.deploy("--yes"), "shop_data belongs to the project shop")

    def test_one_common_service_does_not_make_a_renamed_project(self):
        shop, photos = self.copy(), self.copy(1, "/home/user/photos")
        self.deploy_with_data(shop)
        shutil.rmtree(shop.path(""))
        photos.describe(web=service(volumes=["./data:/data"]), thumbnails=service())
        self.assertNotIn("shop", photos.deploy().check().err)

    def test_a_new_volume_of_the_image_may_hide_the_data(self):
        shop = self.copy()
        self.build(1)
        before = self.deploy_with_data(shop, image="app")
        self.build(2, "VOLUME /var/lib/db")
        self.assertFails(shop.deploy("--pull", "--yes"), "nothing at /var/lib/db", "--abandon-data")
        self.assertEqual(runs(self.manager), before)

    def test_a_rollback_to_a_deleted_path_needs_an_answer(self):
        shop = self.copy()
        for disk in ("/home/user/old", "/home/user/new"):
            self.copy(1, disk).write("orders", "42")
            shop.describe(web=service(volumes=[disk + ":/data"]))
            shop.deploy().check()
        shutil.rmtree(self.manager.path("/home/user/old"))
        self.assertFails(self.panal("stack", "rollback", "--yes", "shop"), "moves from /home/user/new to /home/user/old")
        self.assertEqual(self.read("cat /data/orders"), "42")
        self.panal("stack", "rollback", "--abandon-data", "shop").check()
        self.assertEqual(self.read("ls /data"), "")

    def test_yes_starts_a_removed_project_afresh(self):
        shop = self.copy()
        shop.describe(web=service(volumes=["./data:/data", "./logs:/logs"]))
        shop.deploy().check()
        self.read("touch /data/orders /logs/access")
        self.panal("stack", "rm", "shop").check()
        shutil.rmtree(shop.path("data"))
        self.assertIn("data has vanished", shop.deploy("--yes").check().err)

    def test_yes_does_not_start_a_removed_project_without_its_disk(self):
        def mount():
            self.manager.run_in("mount", "--bind", "/home/user/device", "/home/user/disk").check()

        self.copy(1, "/home/user/disk")
        self.copy(1, "/home/user/device").write("data/orders", "42")
        mount()
        shop = self.copy()
        shop.describe(web=service(volumes=["/home/user/disk/data:/data"], environment=["PASSWORD=${PASSWORD:?}"]))
        shop.deploy("--env", "PASSWORD=secret").check()
        self.manager.run_in("umount", "/home/user/disk").check()
        self.panal("stack", "rm", "shop").check()
        self.assertFails(shop.deploy("--yes"), "its disk is not mounted", "--abandon-data")
        mount()
        self.addCleanup(self.manager.run_in, "umount", "/home/user/disk")
        shop.deploy().check()
        self.assertEqual(self.read("cat /data/orders; echo $PASSWORD"), "42secret")

    def test_stored_variables_stay_with_the_data_of_a_removed_project(self):
        shop = self.copy()
        shop.describe(web=service(volumes=["./data:/data"], environment=["PASSWORD=${PASSWORD:?}"]))
        shop.deploy("--env", "PASSWORD=secret").check()
        self.read("echo 42 > /data/orders")
        self.panal("stack", "rm", "shop").check()
        shop.deploy().check()
        self.assertEqual(self.read("echo $PASSWORD"), "secret")


class GrowthTest(RulesCase):
    def test_images_and_copies_go_with_their_revisions(self):
        def count():
            content = self.manager.data_root + "/project-state/shop/content"
            return len(self.manager.api("GET", "/images/json").expect().json), len(os.listdir(content))

        laptop, counts = self.copy(2), []
        laptop.describe(web=service(image="app", build="."))
        self.addCleanup(self.docker, "rmi", "-f", "app")
        for version in range(16):
            laptop.write("Dockerfile", f"FROM alpine\nENV VERSION={version}\n")
            laptop.deploy().check()
            counts.append(count())
        self.assertEqual(counts[-1], counts[-3], counts)
        self.panal("stack", "rollback", "shop", "8").check()
        self.assertEqual(self.read("echo $VERSION"), "7")


class FollowedTest(GitCase):
    def test_a_tilde_is_the_home_of_the_person_who_set_the_source_up(self):
        ana = Copy(self.manager, "/home/ana")
        ana.write("data/orders", "42")
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service(volumes=["~/data:/data"]))})
        ana.deploy("--follow", f"{self.url}#main:apps/*", "--token-file", self.token_file, "--yes", HOME="/home/ana").check()
        self.assertEqual(self.manager.exec("site-web-1", "cat", "/data/orders").out, "42")

    def test_a_commit_follows_a_deployment_that_ran_during_its_build(self):
        def release(version, step):
            return {"compose.yaml": compose_file(web=service(image="site", build=".", hostname=version)), "Dockerfile": f"FROM alpine\nRUN {step}\n"}

        def push(files):
            self.repository.push({"apps/site/" + name: text for name, text in files.items()})

        push(release("one", "true"))
        self.follow("--yes").check()
        push(release("three", "sleep 4321; true"))
        self.manager.api("POST", "/panal/git/sync").expect()
        self.wait(lambda: self.manager.run_in("pgrep", "-fx", "sleep 4321").code == 0, "the build runs")
        laptop = Copy(self.cluster.switch, "/home/user/site", self.manager)
        for name, text in release("two", "true").items():
            laptop.write(name, text)
        laptop.deploy("--yes").check()
        self.manager.run_in("kill", self.manager.run_in("pgrep", "-fx", "sleep 4321").line).check()
        self.sync().check()
        self.assertEqual(self.manager.exec("site-web-1", "hostname").line, "three")

    def test_files_behind_a_linked_directory_are_loaded_and_restart_their_container(self):
        laptop = Copy(self.cluster.switch, "/home/user/home/apps/site", self.manager)
        repository = Copy(self.cluster.switch, "/home/user/home", self.manager)
        laptop.describe(web=service("cp /app.conf /loaded; sleep 999", env_file="shared/app.env", volumes=["./shared/app.conf:/app.conf:ro"]))
        os.symlink("../../common", laptop.path("shared"))
        repository.write("common/app.env", "MODE=prod")
        for version in ("one", "two"):
            repository.write("common/app.conf", version)
            repository.commit()
            laptop.deploy("--yes").check()
            self.assertEqual(self.manager.exec("site-web-1", "sh", "-c", "echo $MODE $(cat /loaded)").line, "prod " + version)
