"""`panal deploy` in a project's directory on its own node."""

import os
import socket

import net
from case import OwnHostCase
from panal_cli import PANAL
from projects.fixture import Copy, ProjectCase, containers, runs, service
from talk import until

DATA = {"volumes": {"data": {}}}
HEALTHY = {"test": "true", "interval": "100ms"}
UNHEALTHY = {"test": "echo no database; false", "interval": "100ms", "retries": 1}
MIGRATED = {"migrate": {"condition": "service_completed_successfully"}}


def commands(host):
    return {name: found["Config"]["Cmd"][2] for name, found in containers(host).items() if found["State"]["Running"]}


class AtHomeTest(ProjectCase):
    def test_a_project_is_deployed_changed_and_rolled_back(self):
        shop = self.copy()
        shop.describe(DATA, db=service(volumes=["data:/data"], container_name="db"), web=service("sleep 1000", environment={"TOKEN": "first"}))
        preview = shop.deploy("--dry-run").check().out
        self.assertIn("create container web", preview)
        self.assertIn("For db to survive the loss of node1, it must be a swarm service, but it stays with the volume data", preview)
        self.assertEqual(containers(self.manager), {})

        self.assertRegex(shop.deploy().check().out, r"db +on node1")
        first = runs(self.manager)
        self.assertEqual(set(first), {"db", "shop-web-1"})
        self.assertIn("up to date", shop.deploy().check().out)
        written = shop.read("compose.yaml")

        shop.describe(DATA, db=service(volumes=["data:/data"], container_name="db"), web=service("sleep 2000", environment={"TOKEN": "second"}))
        changed = shop.deploy().check().out
        self.assertIn("environment: changed TOKEN", changed)
        self.assertNotIn("second", changed)
        self.assertEqual(runs(self.manager)["db"], first["db"])
        self.assertEqual(self.history(), ["deploy|previous|db, web", "deploy|current|web"])
        self.assertIn("command: changed", self.panal("stack", "diff", "shop").check().out)
        self.assertRegex(self.panal("stack", "ls").check().out, r"shop +2 +node1")
        self.assertEqual(self.panal("stack", "source", "shop", "1").check().out, written)
        self.assertFails(self.panal("stack", "deploy", "-c", shop.path("compose.yaml"), "shop"), "whose home is node node1")

        self.panal("stack", "rollback", "shop").check()
        self.assertEqual(commands(self.manager), {"db": "sleep 999", "shop-web-1": "sleep 1000"})
        self.panal("stack", "rm", "shop").check()
        self.assertEqual(containers(self.manager), {})
        self.assertEqual(self.manager.api("GET", "/volumes/shop_data").status, 200)
        self.assertEqual(self.manager.api("GET", "/networks/shop_default").status, 404)

    def test_a_broken_release_is_undone_whatever_breaks(self):
        shop = self.copy()
        shop.describe(web=service(), old=service(volumes=["/cache"], container_name="cache"))
        shop.deploy().check()
        self.manager.exec("cache", "touch", "/cache/kept")
        cache = containers(self.manager)["cache"]["Id"]
        for broken, texts in ((service("echo bad config; exit 3"), ("exited with code 3", "| bad config")),
                              (service("exit 4", restart="always"), ("keeps restarting",)),
                              (service("true"), ("the previous one kept running",)),
                              (service(healthcheck=UNHEALTHY), ("health check fails", "no database")),
                              (service(entrypoint="/absent"), ("/absent",))):
            with self.subTest(texts[0]):
                shop.describe(web=broken, new=service(container_name="cache", healthcheck=HEALTHY))
                self.assertFails(shop.deploy("--yes"), *texts, code=2)
                self.assertEqual(commands(self.manager), {"cache": "sleep 999", "shop-web-1": "sleep 999"})
                self.assertEqual(containers(self.manager)["cache"]["Id"], cache)
        shop.describe(web=service())
        shop.deploy().check()
        self.assertEqual(set(containers(self.manager)), {"shop-web-1"})

    def test_adoption_restarts_nothing_and_an_undo_returns_to_what_compose_made(self):
        shop = self.copy()
        vpn, sidecar = service("sleep 1000", volumes=["/state"]), service(network_mode="service:vpn")
        shop.describe(vpn=vpn, app=sidecar)
        shop.run(self.manager.client, "compose", "up", "-d").check()
        self.manager.exec("shop-vpn-1", "touch", "/state/kept")
        before = runs(self.manager)
        self.assertIn("would adopt the containers", shop.deploy("--dry-run").check().out)
        shop.deploy().check()
        self.assertEqual(runs(self.manager), before)
        self.assertEqual(self.history(), ["existing|current|app, vpn"])

        shop.describe(vpn={**vpn, "command": ["sh", "-c", "sleep 2000"]}, app=sidecar)
        shop.panal("compose", "up", "-d").check()
        shop.describe({"networks": {"default": {"internal": True}}}, vpn=vpn, app=service("false", network_mode="service:vpn"))
        self.assertFails(shop.deploy(), "exited with code 1", code=2)
        self.assertEqual(commands(self.manager), {"shop-vpn-1": "sleep 2000", "shop-app-1": "sleep 999"})
        self.assertEqual(self.manager.exec("shop-vpn-1", "ls", "/state").out.strip(), "kept")
        self.assertFalse(self.manager.inspect("shop_default", "network")["Internal"])

    def test_an_interrupted_deployment_names_the_command_that_undoes_it(self):
        shop = self.copy()
        shop.describe(web=service())
        shop.deploy().check()
        shop.describe(web=service("sleep 1000", healthcheck={"test": "false", "start_period": "1h"}))
        output = shop.run("sh", "-c", f'{PANAL} deploy > out 2>&1 & until grep -qs "health check" out; do sleep 0.1; done; kill $!; wait; cat out').out
        self.assertIn("run: panal stack cancel shop", output)
        self.panal("stack", "cancel", "shop").check()
        until(lambda: commands(self.manager) == {"shop-web-1": "sleep 999"}, "the previous release runs")

    def test_a_removal_ends_a_deployment_that_waits_for_a_dependency(self):
        shop = self.copy()
        shop.describe(db=service(healthcheck={"test": "false", "start_period": "1h"}), web=service(depends_on={"db": {"condition": "service_healthy"}}))
        shop.run("sh", "-c", f"{PANAL} deploy > /dev/null 2>&1 &").check()
        until(lambda: "shop-db-1" in runs(self.manager), "the dependency runs")
        self.panal("stack", "rm", "shop").check()
        self.assertEqual(containers(self.manager), {})

    def test_going_back_runs_no_migration_and_keeps_a_database_that_it_cannot_downgrade(self):
        def describe(version, web="sleep 999"):
            db = service(f"[ $$(cat /data/version || echo 0) -le {version} ] && echo {version} > /data/version && sleep 99{version}", volumes=["data:/data"])
            shop.describe(DATA, db=db, migrate=service(f"echo {version} >> /data/log", volumes=["data:/data"]), web=service(web, depends_on=MIGRATED))

        shop = self.copy()
        describe(1)
        shop.deploy().check()
        describe(2, web="sleep 0.2; false")
        self.assertFails(shop.deploy(), "so db has returned to the newer one")
        self.assertTrue(commands(self.manager)["shop-db-1"].endswith("sleep 992"))
        self.assertEqual(commands(self.manager)["shop-web-1"], "sleep 999")
        self.assertEqual(self.manager.exec("shop-db-1", "cat", "/data/log").out.split(), ["1", "2"])

    def test_an_image_stays_until_a_pull_and_a_rollback_finds_it_after_a_prune(self):
        def build(version):
            shop.write("image/Dockerfile", f"FROM alpine\nENV VERSION={version}\n")
            shop.panal("build", "-q", "-t", "app", "image").check()

        def version():
            return self.manager.exec("shop-web-1", "sh", "-c", "echo $VERSION").out.strip()

        shop = self.copy()
        self.addCleanup(self.docker, "rmi", "-f", "app")
        build(1)
        shop.describe(web=service(image="app"))
        shop.deploy().check()
        build(2)
        shop.describe(web=service(image="app", labels={"edited": "yes"}))
        self.assertIn("--pull would update it", shop.deploy().check().err)
        self.assertEqual((version(), containers(self.manager)["shop-web-1"]["Config"]["Image"]), ("1", "app"))
        shop.deploy("--pull").check()
        self.assertEqual(version(), "2")
        self.docker("image", "prune", "-f").check()
        self.panal("stack", "rollback", "shop").check()
        self.assertEqual(version(), "1")

    def test_an_undo_to_adopted_containers_joins_their_namespaces_by_id(self):
        shop = self.copy()
        shop.describe(vpn=service(), app=service(network_mode="service:vpn"))
        shop.panal("compose", "up", "-d").check()
        shop.describe(vpn=service(entrypoint="/absent"), app=service(network_mode="service:vpn"))
        self.assertFails(shop.deploy(), "vpn: ", code=2)
        found = containers(self.manager)
        self.assertEqual(found["shop-app-1"]["HostConfig"]["NetworkMode"], "container:" + found["shop-vpn-1"]["Id"])

    def test_an_undo_to_adopted_containers_restores_their_inline_configs(self):
        shop = self.copy()
        web = service("grep -q valid /site && sleep 999", configs=["site"])
        shop.describe({"configs": {"site": {"content": "valid"}}}, web=web)
        shop.panal("compose", "up", "-d").check()
        shop.describe({"configs": {"site": {"content": "broken"}}}, web=web)
        self.assertFails(shop.deploy(), "returns to revision 1", code=2)
        self.assertEqual(self.manager.exec("shop-web-1", "cat", "/site").out.strip(), "valid")

    def test_a_moved_directory_keeps_its_data_when_going_back(self):
        def move(old, new):
            os.rename(old.path("").rstrip("/"), self.manager.path(new))
            return self.copy(1, new)

        def read_data():
            return self.manager.exec("shop-db-1", "cat", "/data/orders").out.strip()

        shop = self.copy()
        shop.write("data/orders", "apples")
        shop.write(".env", "COMPOSE_PROJECT_NAME=shop")
        shop.describe(db=service(volumes=["./data:/data"]))
        shop.panal("compose", "up", "-d").check()
        shop = move(shop, "/home/user/second")
        shop.describe(db=service("false", volumes=["./data:/data"]))
        self.assertFails(shop.deploy("--yes"), "/home/user/shop, which is gone", "--directory /home/user/second")
        self.assertFails(shop.deploy("--yes", "--directory", "."), "exited with code 1", code=2)
        self.assertEqual(read_data(), "apples")
        shop.describe(db=service("sleep 998", volumes=["./data:/data"]))
        shop.deploy().check()
        shop = move(shop, "/home/user/third")
        shop.deploy("--directory", ".").check()
        for revision in ([], ["1"]):
            self.panal("stack", "rollback", "shop", *revision).check()
            self.assertEqual(read_data(), "apples")
        shop.deploy().check()
        self.assertEqual(os.listdir(shop.path("..")), ["third"])

    def test_a_replaced_source_of_a_mount_is_mounted_again(self):
        shop = self.copy()
        shop.describe(web=service(volumes=["./site.conf:/site.conf:ro", "./data:/data", "./passwords:/passwords"]))
        shop.write("site.conf", "1")
        shop.deploy().check()
        self.assertNotIn("restart", shop.deploy().check().err)
        shop.write("new", "2")
        os.rename(shop.path("new"), shop.path("site.conf"))
        os.rename(shop.path("data"), shop.path("data.old"))
        shop.write("data/orders", "restored")
        self.assertFails(shop.deploy(), "data was replaced by another directory")
        self.assertIn("restart container web", shop.deploy("--yes").check().out)
        self.assertEqual(self.manager.exec("shop-web-1", "cat", "/site.conf", "/data/orders").out, "2restored")
        os.rmdir(shop.path("passwords"))
        shop.write("passwords", "secret")
        self.assertIn("recreate container", shop.deploy().check().out)
        self.assertEqual(self.manager.exec("shop-web-1", "cat", "/site.conf", "/data/orders", "/passwords").out.strip(), "2restoredsecret")

    def test_what_cannot_take_effect_is_refused_before_a_container_stops(self):
        def volumes(device):
            shop.write(device + "/orders", "")
            return {"volumes": {"data": {"driver_opts": {"type": "none", "o": "bind", "device": "./" + device}}}}

        shop = self.copy()
        shop.describe(volumes("small"), db=service(volumes=["data:/data"]))
        shop.deploy().check()
        before = runs(self.manager)
        shop.describe(volumes("large"), db=service(volumes=["data:/data"]))
        self.assertFails(shop.deploy("--yes"), "shop_data exists with other driver_opts")
        os.symlink("/absent/disk", shop.path("link"))
        shop.describe(db=service(volumes=["./link:/data"]))
        self.assertFails(shop.deploy("--yes"), "a link to nothing")
        shop.describe(db=service(deploy={"replicas": 2}, volumes=["./small:/data"], ports=["8080:80"]))
        self.assertFails(shop.deploy("--yes"), "cannot all publish port 8080", "because it uses the bind mount")
        self.assertEqual(runs(self.manager), before)

    def test_a_port_of_a_process_is_refused_before_a_container_stops(self):
        shop = self.copy()
        shop.describe(web=service(ports=["8080:80"]))
        shop.deploy().check()
        before = runs(self.manager)
        with net.make_socket(self.manager, netns="host") as server, net.make_socket(self.manager, socket.SOCK_DGRAM, "host") as resolver:
            server.bind(("127.0.0.2", 8081))
            server.listen()
            resolver.bind(("127.0.0.2", 8082))
            for port in ("8081:80", "127.0.0.2:8081:80", "8082:80/udp"):
                shop.describe(web=service(ports=["8080:80", port]))
                self.assertFails(shop.deploy("--yes"), "which a process of the node uses")
            self.assertEqual(runs(self.manager), before)
            shop.describe(web=service(ports=["8080:80", "127.0.0.1:8081:80", "8081:80/udp", "8082:80"]))
            shop.deploy().check()

    def test_likely_mistakes_need_an_answer(self):
        shop = self.copy()
        shop.describe(db=service(volumes=["${DATA:-./data}:/data"]), debug=service(profiles=["debug"]))
        shop.write("prod.yaml", "services: {db: {environment: [MODE=prod]}}")
        shop.write("real/file", "data")
        flags = ["-f", "compose.yaml", "-f", "prod.yaml", "--profile", "debug"]
        shop.deploy(*flags, DATA="./real").check()
        before = runs(self.manager)
        self.assertFails(shop.deploy(*flags), "variable DATA of a shell", "starts with nothing at /data", "--yes")
        self.assertFails(shop.deploy(*flags[4:], DATA="./real"), "prod.yaml, which this command leaves out")
        self.assertFails(shop.deploy(*flags[:4], DATA="./real"), "debug is removed")
        shop.deploy(*flags, "-e", "DATA=./real").check()
        shop.write(".env", "UNUSED=1")
        shop.deploy(*flags).check()
        os.remove(shop.path(".env"))
        self.assertFails(shop.deploy(*flags), ".env, which the node no longer has")
        shop.write("prod.yaml", "services: {db: {environment: ['MODE=${MODE}']}}")
        self.assertFails(shop.deploy(*flags), "needs the variable MODE")
        self.assertEqual(runs(self.manager), before)
        self.assertFalse(os.path.exists(shop.path("data")))


class WithoutSwarmTest(OwnHostCase):
    def test_the_first_deployment_offers_a_swarm_and_survives_a_reboot(self):
        shop = Copy(self.host, "/home/user/shop")
        shop.describe(web=service(restart="always"))
        self.assertIn("create container web", shop.deploy("--dry-run").check().out)
        self.assertFails(shop.deploy(), "swarm of one node", "--yes")
        self.assertEqual(self.host.api("GET", "/info").json["Swarm"]["LocalNodeState"], "inactive")
        shop.deploy("--yes").check()
        self.host.power_off()
        self.host.power_on()
        self.host.start()
        self.host.wait_running("shop-web-1")
        shop.describe(web=service("false"))
        self.assertFails(shop.deploy(), "returns to revision 1", code=2)
