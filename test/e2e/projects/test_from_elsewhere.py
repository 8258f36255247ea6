"""`panal deploy` on a machine that is not the project's home."""

import os

from projects.fixture import Copy, ProjectCase, compose_file, containers, runs, service

WEB = service("grep -q valid /site.conf && sleep 999", volumes=["./site.conf:/site.conf:ro", "../shared:/shared:ro"])
DB = service(volumes=["./data:/data"])


class FromElsewhereTest(ProjectCase):
    def setUp(self):
        super().setUp()
        self.worker = self.cluster.host(2)
        self.worker.load("alpine")
        self.addCleanup(self.worker.remove_images)
        self.addCleanup(self.remove_projects)

    def repository(self, node, root):
        repository = self.copy(node, root)
        for name, text in {"shop/compose.yaml": compose_file(web=WEB, db=DB), "shop/site.conf": "valid 1", "shop/data/.gitkeep": "",
                           "shared/logo": "logo", "other/compose.yaml": "unused"}.items():
            repository.write(name, text)
        repository.commit()
        return repository, self.copy(node, root + "/shop")

    def test_tracked_files_reach_a_worker_and_an_undo_restores_them(self):
        repository, laptop = self.repository(3, "/home/user/home")
        laptop.write("data/laptop.db", "private")
        home = self.worker.data_root + "/projects/home"
        self.assertIn(f"write {home}/shop/site.conf", laptop.deploy("--node", "node2", "--dry-run").check().out)
        self.assertFalse(os.path.exists(home))
        laptop.deploy("--node", "node2").check()
        self.assertEqual(sorted(os.listdir(home)), ["shared", "shop"])
        self.assertEqual(self.worker.exec("shop-db-1", "ls", "/data").out, "")
        first = runs(self.worker)
        self.assertIn("up to date", laptop.deploy().check().out)

        laptop.write("site.conf", "valid 2")
        self.assertIn("restart container web", laptop.deploy().check().out)
        self.assertEqual(self.worker.exec("shop-web-1", "cat", "/site.conf").out.strip(), "valid 2")
        self.assertEqual(runs(self.worker)["shop-db-1"], first["shop-db-1"])
        laptop.write("site.conf", "broken")
        self.assertFails(laptop.deploy(), "exited with code 1", code=2)
        self.assertEqual(self.worker.exec("shop-web-1", "cat", "/site.conf").out.strip(), "valid 2")
        self.panal("stack", "rollback", "shop").check()
        self.assertEqual(self.worker.exec("shop-web-1", "cat", "/site.conf").out.strip(), "valid 1")

        self.worker.exec("shop-db-1", "touch", "/data/orders")
        self.assertFails(laptop.deploy("--node", "node1", "--yes"), "its data is on another node", "--abandon-data")
        self.worker.docker("volume", "create", "shop_orders").check()
        self.addCleanup(self.worker.docker, "volume", "rm", "shop_orders")
        laptop.describe({"volumes": {"orders": {"driver": "panal"}}}, db=service(volumes=["orders:/orders"]))
        self.assertFails(laptop.deploy("--yes"), "panal volume adopt")
        repository.write("shop/compose.yaml", compose_file(db=service(volumes=["../../../escape:/data"])))
        self.assertFails(laptop.deploy("--yes"), "outside the repository")
        self.panal("stack", "rm", "shop").check()
        self.assertEqual(containers(self.worker), {})
        self.assertTrue(os.path.exists(home + "/shop/data/orders"))

    def test_a_persons_directory_keeps_its_untracked_files_and_its_owner(self):
        _, server = self.repository(1, "/home/user/checkout")
        server.write(".env", "MODE=production")
        server.write("compose.override.yaml", "services: {db: {environment: ['MODE=${MODE}']}}")
        server.write("site.conf", "valid, edited on the server")
        server.run("chown", "-R", "1000:1000", "..").check()
        server.panal("compose", "up", "-d").check()
        before = runs(self.manager)
        _, laptop = self.repository(3, "/home/user/home")
        laptop.write(".env", "MODE=development")

        self.assertFails(laptop.deploy(), "lives in /home/user/checkout/shop", "--yes")
        saved = laptop.deploy("--yes").check().err.split("is kept as ")[1].split(".\n")[0]
        with open(saved) as file:
            self.assertEqual(file.read(), "valid, edited on the server")
        self.assertEqual((server.read("site.conf"), os.stat(server.path("site.conf")).st_uid), ("valid 1", 1000))
        self.assertEqual(self.manager.exec("shop-db-1", "sh", "-c", "echo $MODE").out.strip(), "production")
        self.assertEqual(runs(self.manager)["shop-db-1"], before["shop-db-1"])
        self.panal("stack", "rollback", "shop").check()
        self.assertEqual(self.manager.exec("shop-web-1", "cat", "/site.conf").out.strip(), "valid, edited on the server")

        os.rename(server.path("../shared"), self.manager.path("/home/user/elsewhere"))
        os.symlink("/home/user/elsewhere", server.path("../shared"))
        laptop.write("../shared/logo", "new")
        self.assertFails(laptop.deploy(), "leads out of /home/user/checkout")

    def test_a_tracked_env_file_is_updated_until_someone_edits_it_at_home(self):
        laptop = self.copy(3)
        at_home = Copy(self.manager, self.manager.data_root + "/projects/shop")

        def deploy_with(text, *flags):
            laptop.write(".env", text)
            laptop.commit()
            warnings = laptop.deploy(*flags).check().err
            return self.manager.exec("shop-web-1", "sh", "-c", "echo $TOKEN").out.strip(), "keeps its own version" in warnings

        laptop.describe(web=service(environment={"TOKEN": "${TOKEN}"}))
        self.assertEqual([deploy_with("TOKEN=one"), deploy_with("TOKEN=two")], [("one", False), ("two", False)])
        at_home.write(".env", "TOKEN=real")
        self.assertEqual(deploy_with("TOKEN=three", "--yes"), ("real", True))
        self.panal("stack", "rollback", "shop", "1").check()
        self.assertEqual(at_home.read(".env"), "TOKEN=real")
        os.remove(at_home.path(".env"))
        self.assertEqual(deploy_with("TOKEN=four"), ("four", False))
        laptop.run("git", "rm", "-q", "--cached", ".env").check()
        laptop.deploy().check()
        self.assertEqual(at_home.read(".env"), "TOKEN=four")

    def test_a_copy_that_lacks_the_deployed_commit_or_services_needs_an_answer(self):
        first = self.copy(3, "/home/user/first/shop")
        first.describe(web=service())
        first.commit()
        first.run("git", "clone", "-q", ".", "/home/user/second/shop").check()
        first.describe(web=service(), db=service())
        first.commit()
        first.deploy().check()
        second, other = self.copy(3, "/home/user/second/shop"), self.copy(3, "/home/user/other/shop")
        second.write("README", "later")
        second.commit()
        self.assertFails(second.deploy(), "lacks the commit")
        other.describe(blog=service())
        self.assertFails(other.deploy(), "none of the services")

    def test_a_mounted_file_that_git_tracks_only_later_arrives(self):
        laptop = self.copy(3)
        laptop.describe(web=service(volumes=["./site.conf:/site.conf:ro"]))
        laptop.commit()
        laptop.write("site.conf", "forgotten")
        self.assertIn("Git does not track", laptop.deploy().check().err)
        laptop.commit()
        laptop.deploy().check()
        self.assertEqual(self.manager.exec("shop-web-1", "cat", "/site.conf").out.strip(), "forgotten")

    def test_an_undo_restores_a_file_that_has_become_a_directory(self):
        laptop = self.copy(3)
        laptop.describe(web=service("test -f /conf/site && sleep 999", volumes=["./conf:/conf:ro"]))
        laptop.write("conf/site", "file")
        laptop.commit()
        laptop.deploy().check()
        os.remove(laptop.path("conf/site"))
        laptop.write("conf/site/enabled/main", "below")
        laptop.commit()
        self.assertFails(laptop.deploy(), "returns to revision 1", code=2)
        self.assertEqual(self.manager.exec("shop-web-1", "cat", "/conf/site").out.strip(), "file")

    def test_a_containers_own_edit_and_an_absent_submodule_stay(self):
        server, laptop = self.copy(), self.copy(3)
        for copy, settings in ((server, "written by the application"), (laptop, "template")):
            copy.describe(web=service(volumes=["./data:/data"]))
            copy.write("data/settings", settings)
        server.deploy().check()
        theme = self.copy(3, "/home/user/shop/data/theme")
        theme.write("style.css", "style")
        theme.commit()
        laptop.write(".gitmodules", '[submodule "theme"]\npath = data/theme\nurl = ./data/theme\n')
        laptop.commit()
        laptop.run("git", "submodule", "init").check()
        self.assertIn("data/settings, which differs from your copy", laptop.deploy("--yes").check().err)
        laptop.run("git", "clone", "-q", ".", "/home/user/pipeline/shop").check()
        self.assertFails(self.copy(3, "/home/user/pipeline/shop").deploy("--yes"), "cannot send data/theme")
        self.assertEqual((server.read("data/settings"), server.read("data/theme/style.css")), ("written by the application", "style"))

    def test_without_git_it_builds_and_writes_mounts_only_where_they_are_absent(self):
        laptop = self.copy(3)
        built = {**service(volumes=["./data:/data"], environment={"KEY": "${KEY}"}), "build": "app"}
        del built["image"]
        laptop.describe(web=built)
        laptop.write("app/Dockerfile", "FROM alpine\nCOPY version /\n")
        laptop.write("app/version", "1")
        laptop.write("data/seed", "first")
        self.assertFails(laptop.deploy("--node", "node2", KEY="from the shell"), "needs the variable KEY")
        laptop.deploy("--node", "node2", "-e", "KEY", KEY="stored").check()
        laptop.write("app/version", "2")
        laptop.write("data/seed", "second")
        self.assertIn("stays as it is", laptop.deploy().check().err)
        self.assertEqual(self.worker.exec("shop-web-1", "sh", "-c", "cat /version /data/seed; echo $KEY").out.strip(), "2firststored")

        stale = Copy(self.cluster.host(3), "/home/user/old/shop", self.manager)
        stale.describe(web=service(volumes=["./data:/data"]))
        os.utime(stale.path("compose.yaml"), (0, 0))
        self.assertFails(stale.deploy(), "Your copy is older")

    def test_a_project_without_data_moves(self):
        shop = self.copy()
        shop.describe(web=service())
        shop.deploy().check()
        shop.write(".env", "PASSWORD=real")
        shop.commit("compose.yaml")
        shop.deploy().check()
        self.assertFails(shop.deploy("--node", "node2", "--yes"), "runs with /home/user/shop/.env")
        Copy(self.worker, self.worker.data_root + "/projects/shop").write(".env", "PASSWORD=real")
        self.assertFails(shop.deploy("--node", "node2"), "are removed before")
        shop.deploy("--node", "node2", "--yes").check()
        self.assertEqual((set(runs(self.manager)), set(runs(self.worker))), (set(), {"shop-web-1"}))
