"""The undo of an upgrade returns the data with the release, unless that would rewind a promised write."""

import os

from projects.fixture import QUICK, containers, runs, service
from projects.upgrades import HEALTH_CHECK, POSTGRES, UpgradeCase, application, postgres

SQLITE = {"SQL": "sqlite3 /data/app.db"}


class CheckpointTest(UpgradeCase):
    def start(self, sections=None, volume="./data:/data", **others):
        self.build("app:1", 1)
        shop = self.copy()
        self.describe = lambda image, **more: shop.describe(sections, web=application(image, environment=SQLITE, volumes=[volume], healthcheck=HEALTH_CHECK),
                                                            **{**others, **more})
        self.describe("app:1")
        shop.deploy().check()
        self.add(1)
        return shop

    def test_a_crash_after_the_migration_returns_the_data_and_a_retry_works(self):
        shop = self.start({"volumes": {"data": {}}}, "data:/data")
        self.build("app:2", 2, "crash")
        self.describe("app:2")
        self.assertIn("shop_data", shop.deploy("--dry-run").check().out)
        report = shop.deploy().check(2).err
        self.assertIn("has returned to its checkpoint", report)
        self.assertNotIn("keep their current data", report)
        self.assertEqual(self.served(), ("app:1", ["1"]))

        self.add(2)
        self.docker("system", "prune", "-f", "--volumes").check()
        self.build("app:3", 2)
        self.describe("app:3")
        shop.deploy().check()
        self.assertEqual((self.served(), self.list_kinds()), (("app:3", ["1", "2"]), ["set-aside", "checkpoint"]))

    def test_a_rollback_returns_the_data_on_request_and_goes_forward_again(self):
        shop = self.start()
        self.build("app:2", 2)
        self.describe("app:2")
        shop.deploy().check()
        self.add(2)
        self.assertFails(self.panal("stack", "rollback", "shop"), "returned to the newer one")
        self.assertFails(self.panal("stack", "rollback", "--data", "shop", "1"), "It lacks what web wrote", "--yes")
        self.assertEqual(self.served(), ("app:2", ["1", "2"]))

        self.panal("stack", "rollback", "--data", "--yes", "shop", "1").check()
        self.assertEqual(self.served(), ("app:1", ["1"]))
        self.panal("stack", "rollback", "--data", "--yes", "shop", "2").check()
        self.assertEqual(self.served(), ("app:2", ["1", "2"]))

    def test_a_failed_rollback_leaves_the_release_that_worked_with_its_data(self):
        shop = self.start()
        self.manager.exec("shop-web-1", "sqlite3", "/data/app.db", "insert into versions values (2); alter table orders1 rename to orders2").check()
        self.build("app:2", 2)
        self.describe("app:2")
        shop.deploy().check()
        self.add(2)
        self.assertFails(self.panal("stack", "rollback", "--data", "--yes", "shop", "1"), "returned to the newer one")
        self.assertEqual(self.served(), ("app:2", ["1", "2"]))

    def test_a_version_that_has_worked_stays_when_another_service_fails(self):
        shop = self.start(side=service())
        self.build("app:2", 2)
        self.describe("app:2", side=service("sleep 3; exit 1", deploy={"update_config": {"monitor": "60s"}}))
        failed = shop.deploy()
        self.assertFails(failed, "the new release of web stays")
        self.assertEqual(self.served(), ("app:2", ["1"]))
        self.assertIn("shop-side-1", runs(self.manager))
        self.assertIn("panal stack rollback --data shop 1", self.panal("doctor").out)
        self.follow_advice(failed).check()
        self.assertEqual(self.served(), ("app:1", ["1"]))
        self.assertNotIn("rollback --data", self.panal("doctor").out)

    def test_a_large_working_directory_is_copied_or_asked_about(self):
        self.build("app:1", 1)
        self.build("app:2", 2, "crash")
        shop = self.copy()
        fields = {"environment": {"MARKER": "/html/version"}, "volumes": ["./html:/html"], "working_dir": "/html", "healthcheck": HEALTH_CHECK}
        shop.describe(web=application(**fields))
        shop.deploy().check()
        shop.describe(web=application("app:2", **fields))
        shop.write("html/photos", "")
        os.truncate(shop.path("html/photos"), 30 << 30)
        self.assertFails(shop.deploy(), "too large for a checkpoint", "--yes")
        os.truncate(shop.path("html/photos"), 2 << 30)
        shop.deploy().check(2)
        self.assertEqual(shop.read("html/version"), "1\n")

    def test_a_reverted_tag_keeps_the_checkpoint_of_its_version(self):
        shop = self.start()
        self.build("app:2", 2)
        for image, code in (("app:2", 0), ("app:1", 2)):
            self.describe(image)
            shop.deploy().check(code)
        self.panal("stack", "rollback", "--data", "--yes", "shop", "1").check()
        self.assertEqual(self.served(), ("app:1", ["1"]))

    def test_a_failed_rollback_leaves_no_mixture(self):
        shop = self.start(worker=application("app:1", "worker"))
        self.build("app:2", 2)
        self.describe("app:2", worker=application("app:2", "worker"), search={**service(), "image": "app:2"})
        shop.deploy().check()
        self.assertFails(self.panal("stack", "rollback", "shop"), "returned to the newer one")
        self.assertEqual([found["Config"]["Image"] for found in containers(self.manager).values()], ["app:2"] * 3)
        self.assertEqual(len(runs(self.manager)), 3)
        self.panal("stack", "rollback", "--data", "--yes", "shop").check()
        self.assertEqual(self.served(), ("app:1", ["1"]))

    def test_what_arrives_in_an_empty_directory_stays(self):
        self.build("app:1", 1)
        self.build("app:2", 2, "crash")
        shop = self.copy()
        for image, code in (("app:1", 0), ("app:2", 2)):
            # The second version stands for a scanner that delivers a file during the upgrade.
            shop.describe(web=application(image, environment={**SQLITE, "MARKER": "/consume/scan" * (image == "app:2")},
                                          volumes=["./data:/data", "./consume:/consume"], healthcheck=HEALTH_CHECK))
            shop.deploy().check(code)
        self.assertEqual((self.served(), shop.read("consume/scan")), (("app:1", []), "2\n"))

    def test_a_renamed_service_gets_its_data_back(self):
        shop = self.start()
        self.build("app:2", 2, "crash")
        shop.describe(server=application("app:2", environment=SQLITE, volumes=["./data:/data"], healthcheck=HEALTH_CHECK))
        shop.deploy().check(2)
        self.assertEqual(self.served(), ("app:1", ["1"]))

    def test_an_unhealthy_version_keeps_what_it_has_accepted(self):
        shop = self.start()
        self.build("app:2", 2, "unhealthy")
        # Its health check connects to it, which the daemon cannot tell from a request.
        check = {**HEALTH_CHECK, "test": ["CMD", "wget", "-qO-", "127.0.0.1/ready"]}
        shop.describe(web=application("app:2", environment=SQLITE, volumes=["./data:/data"], healthcheck=check))
        failed = shop.deploy("--timeout", "10s")
        self.assertFails(failed, "the data of web has stayed")
        self.follow_advice(failed).check()
        self.assertEqual(self.served(), ("app:1", ["1"]))

    def test_a_migration_without_a_new_image_names_the_restore(self):
        shop = self.start()
        shop.describe(web=application(environment={**SQLITE, "VERSION": "2", "FAULT": "crash"}, volumes=["./data:/data"], healthcheck=HEALTH_CHECK))
        self.assertFails(shop.deploy(), "panal backup restore --project shop")

    def test_a_waived_checkpoint_copies_nothing(self):
        shop = self.start()
        self.build("app:2", 2)
        self.describe("app:2")
        shop.deploy("--no-checkpoint").check()
        self.assertFalse(os.path.exists(self.manager.data_root + "/project-state/shop/data"))
        self.assertFails(self.panal("stack", "rollback", "--data", "--yes", "shop", "1"), "has no data")

    def test_a_disk_of_its_own_is_refused_when_full_and_returns_otherwise(self):
        self.manager.run_in("sh", "-c", "mkdir -p /srv/disk && mount -t tmpfs -o size=16m disk /srv/disk").check()
        self.addCleanup(self.manager.run_in, "umount", "-l", "/srv/disk")
        shop = self.start(volume="/srv/disk:/data")
        self.manager.exec("shop-web-1", "dd", "if=/dev/urandom", "of=/data/blob", "bs=1M", "count=10").check()
        before = runs(self.manager)
        self.build("app:2", 2, "crash")
        self.describe("app:2")
        self.assertFails(shop.deploy(), "needs 10", "--no-checkpoint")
        self.assertEqual(runs(self.manager), before)

        self.manager.exec("shop-web-1", "rm", "/data/blob").check()
        shop.deploy().check(2)
        self.assertEqual(self.served(), ("app:1", ["1"]))

    def test_the_files_of_a_project_that_mounts_its_directory_stay(self):
        shop = self.start(volume=".:/data")
        self.build("app:2", 2)
        self.describe("app:2")
        shop.deploy().check()
        shop.write("compose.yaml", edited := shop.read("compose.yaml") + "\n# an edit\n")
        self.panal("stack", "rollback", "--data", "--yes", "shop", "1").check()
        self.assertEqual((self.served(), shop.read("compose.yaml")), (("app:1", ["1"]), edited))


class SharedDatabaseTest(UpgradeCase):
    images = ("alpine", "sql-clients", "postgres", "redis")

    def upgrade_beside_redis(self, **others):
        """Returns the result of an upgrade that crashes, once Redis has a key that it has not saved."""
        self.build("app:1", 1)
        self.build("app:2", 2, "crash")
        shop = self.copy()
        cache = {"image": "redis:7-alpine", "deploy": QUICK}
        shop.describe(web=application(environment={"REDIS": "cache"}, healthcheck=HEALTH_CHECK), cache=cache, **others)
        shop.deploy().check()
        self.manager.exec("shop-cache-1", "redis-cli", "set", "job", "queued").check()
        shop.describe(web=application("app:2", environment={"REDIS": "cache"}, healthcheck=HEALTH_CHECK), cache=cache, **others)
        return shop.deploy()

    def test_a_checkpoint_has_what_redis_had_only_in_memory(self):
        self.upgrade_beside_redis().check(2)
        self.assertEqual(self.manager.exec("shop-cache-1", "redis-cli", "mget", "job", "version").out.split(), ["queued", "1"])

    def test_a_version_that_has_migrated_a_foreign_database_returns_after_the_undo(self):
        self.build("app:1", 1)
        self.build("app:2", 2)
        self.docker("network", "create", "shared").check()
        self.docker("run", "-d", "--name", "cache", "--network", "shared", "redis:7-alpine").check()
        shop = self.copy()
        network = {"networks": {"default": {"name": "shared", "external": True}}}
        for image, side, code in (("app:1", service(), 0), ("app:2", service("sleep 3; exit 1", deploy={"update_config": {"monitor": "60s"}}), 1)):
            shop.describe(network, web=application(image, environment={"REDIS": "cache"}, healthcheck=HEALTH_CHECK), side=side)
            shop.deploy().check(code)
        self.wait_until_ready("shop-web-1")
        self.assertEqual(self.manager.inspect("shop-web-1")["Config"]["Image"], "app:2")

    def test_an_unrelated_neighbor_of_the_database_may_be_its_client(self):
        self.assertFails(self.upgrade_beside_redis(blog=service()), "the data of web has stayed")

    def test_the_other_application_loses_no_write(self):
        self.build("app:1", 1)
        self.build("app:2", 2, "crash")
        shop = self.copy()
        # It prints each row once the database has committed it.
        writes = f"until {POSTGRES} 'create table if not exists visits (id int)'; do sleep 0.2; done; " \
                 f"for i in $$(seq 99999); do {POSTGRES} \"insert into visits values ($$i)\" && echo $$i; sleep 0.05; done"
        blog = {**service(writes), "image": "sql-clients", "depends_on": ["db"]}
        for image in ("app:1", "app:2"):
            shop.describe(web=application(image, environment={"SQL": POSTGRES}, healthcheck=HEALTH_CHECK), blog=blog, db=postgres("./db"))
            result = shop.deploy()
            if image == "app:1":
                result.check()
                self.add(1)
        self.assertFails(result, "the data of web has stayed")
        promised = set(self.docker("logs", "shop-blog-1").out.split())
        stored = self.manager.exec("shop-db-1", "psql", "-U", "postgres", "-tAc", "select id from visits").check().out.split()
        self.assertTrue(promised and promised <= set(stored))

        # A retry keeps the checkpoint from before the migration.
        self.follow_advice(shop.deploy()).check()
        self.assertEqual(self.served(), ("app:1", ["1"]))
