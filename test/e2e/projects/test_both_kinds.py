"""Projects with swarm services beside their containers at home."""

from lab import until
from load import Load
from projects.fixture import Copy, ProjectCase, containers, runs, service

DATA = {"volumes": {"data": {}}}
AFTER_DB = {"db": {"condition": "service_healthy"}}
HEALTHY = {"test": "true", "interval": "100ms"}
DB = service(volumes=["data:/data"], healthcheck=HEALTHY)


def web(version, replicas=None, **fields):
    deploy = {"update_config": {"monitor": "300ms"}, "restart_policy": {"delay": "100ms"}, **({"replicas": replicas} if replicas else {})}
    if not replicas:
        del deploy["restart_policy"]
    return {"image": "hostname", "ports": ["8080:3000"], "environment": {"VERSION": version}, "depends_on": AFTER_DB, "deploy": deploy, **fields}


class BothKindsTest(ProjectCase):
    def versions(self):
        return self.inspect("shop_web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"]

    def test_a_server_gains_replicas_serves_through_updates_and_is_undone_with_its_database(self):
        shop = self.copy()
        shop.describe(DATA, db=DB, web=web("1"))
        shop.deploy().check()
        database = runs(self.manager)["shop-db-1"]

        shop.describe(DATA, db=DB, web=web("1", 2))
        done = shop.deploy().check()
        self.assertRegex(done.out, r"web +in the swarm, because it has deploy.replicas")
        self.assertNotIn("in use", done.err)
        self.assertEqual(runs(self.manager), {"shop-db-1": database})
        self.assertFails(shop.panal("compose", "up", "-d"), "run in the swarm")
        with Load(self.cluster, 8080) as load:
            shop.describe(DATA, db=DB, web=web("2", 2))
            shop.deploy().check()
            shop.describe(DATA, db={**DB, "environment": {"NEW": "yes"}}, web=web("3", 2, entrypoint="/absent"))
            self.assertFails(shop.deploy(), "service web", code=2)
            self.assertNotIn("NEW=yes", containers(self.manager)["shop-db-1"]["Config"]["Env"])
            shop.describe(DATA, db=service("false", volumes=["data:/data"], healthcheck=HEALTHY), web=web("4", 2))
            self.assertFails(shop.deploy(), "service db", code=2)
        self.assertEqual((load.failures, self.versions(), set(runs(self.manager))), ([], ["VERSION=2"], {"shop-db-1"}))
        self.assertTrue(load.answered)

        self.panal("stack", "rollback", "shop", "1").check()
        self.assertEqual(set(runs(self.manager)), {"shop-db-1", "shop-web-1"})
        self.assertEqual(self.docker("service", "ls", "-q").check().out, "")
        self.cluster.get_when_up(1, 8080)

    def test_a_migration_in_the_swarm_precedes_a_container_at_home(self):
        shop = self.copy()
        shop.describe(migrate=service("true", deploy={"replicas": 1}), app=service(depends_on={"migrate": {"condition": "service_completed_successfully"}}))
        shop.deploy().check()
        self.assertIn("ReplicatedJob", self.inspect("shop_migrate")["Spec"]["Mode"])
        self.assertEqual(set(runs(self.manager)), {"shop-app-1"})

    def test_a_service_leaves_its_data_only_after_an_answer(self):
        def describe(node=None, name="cache"):
            deploy = {"placement": {"constraints": ["node.hostname == " + node]}} if node else {}
            shop.describe(DATA, db=service("touch /data/orders; sleep 999", deploy, volumes=["data:/data"]),
                          **{name: service("touch /cache/keys; sleep 999", volumes=["/cache"])})

        shop = self.copy()
        describe("node2")
        shop.deploy().check()
        describe()
        self.assertFails(shop.deploy("--yes"), "this one has none in shop_data", "--abandon-data")
        shop.deploy("--abandon-data").check()
        describe(name="renamed")
        self.assertFails(shop.deploy(), "renamed starts with nothing at /cache", "anonymous volume")
        describe("node3")
        self.assertFails(shop.deploy(), "another node than the one that has shop_data")
        describe("node1")
        self.assertNotIn("corrupt", shop.deploy().check().err)

    def test_both_kinds_reach_each_other_and_a_service_gets_its_files(self):
        shop = self.copy(3)
        shop.write("app.conf", "first")
        shop.write("sites/one.conf", "site")
        mounts = ["./app.conf:/app.conf:ro", "./sites:/etc/apk:ro"]
        shop.describe(DATA, db=service(volumes=["data:/data"], container_name="postgres"), app=service(deploy={"replicas": 3}, volumes=mounts),
                      cache=service(deploy={"replicas": 2}, volumes=["data:/data"]))
        self.assertRegex(shop.deploy().check().out, r"cache +on node1, because it uses the volume data")
        for number in self.cluster.numbers:
            script = "ping -c1 -W5 db > /dev/null && ping -c1 -W5 postgres > /dev/null && cat /app.conf && ls /etc/apk"
            self.assertEqual(self.cluster.exec("shop_app", "sh", "-c", script, number=number).out.strip(), "firstone.conf")
        until(lambda: self.manager.docker("exec", "postgres", "nslookup", "app.").code == 0, "the container finds the service")
        shop.write("app.conf", "second")
        shop.deploy().check()
        self.assertEqual(self.cluster.exec("shop_app", "cat", "/app.conf", number=2).out, "second")
        self.panal("stack", "rm", "shop").check()
        self.assertEqual(self.docker("network", "ls", "-q", "-f", "name=shop").check().out, "")

    def test_what_a_swarm_service_cannot_honor_is_refused_by_name(self):
        shop = self.copy()
        shop.describe(DATA, db=DB, agent=service(deploy={"mode": "global"}, volumes=["data:/data"], pid="host"),
                      job=service(deploy={"mode": "replicated-job"}, volumes=["./out:/out"]))
        self.assertFails(shop.deploy(), "services.agent.pid", "its own volume data", "services.job.volumes: other nodes may lack")
        self.docker("run", "-d", "--name", "other", "--stop-signal", "KILL", "-p", "8080:80", "alpine", "sleep", "999").check()
        self.addCleanup(self.docker, "rm", "-f", "other")
        shop.describe(DATA, db=DB, web=web("1", 2))
        self.assertFails(shop.deploy(), "port 8080, which the container other uses")

    def test_a_stack_needs_the_form_without_a_home_once(self):
        shop = self.copy()
        shop.describe(web=service())
        shop.panal("stack", "deploy", "-c", "compose.yaml", "shop").check()
        self.assertFails(shop.deploy(), "add --swarm")
        shop.deploy("--swarm").check()
        shop.describe(web=service("sleep 5000"))
        shop.deploy().check()
        self.assertEqual((containers(self.manager), len(self.cluster.tasks("shop_web"))), ({}, 1))

    def test_a_worker_builds_a_swarm_service_and_refuses_a_second_copy_of_it(self):
        worker, laptop = self.cluster.host(2), self.copy(3)
        worker.load("alpine")
        self.addCleanup(worker.remove_images)
        self.addCleanup(self.remove_projects)
        for version in "12":
            laptop.write("app/Dockerfile", f"FROM alpine\nRUN echo {version} > /version\n")
            laptop.describe(db=service(), app={**service(deploy={"replicas": 3}), "image": "shop-app", "build": "app"})
            laptop.deploy("--node", "node2").check()
            self.assertEqual(self.cluster.exec("shop_app", "cat", "/version", number=3).out.strip(), version)
        self.assertFails(Copy(worker, worker.data_root + "/projects/shop").panal("compose", "up", "-d"), "run in the swarm")
