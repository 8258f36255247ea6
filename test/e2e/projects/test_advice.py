"""The advice of an error or a problem leads to a deployment that works."""

import re

from case import OwnClusterCase
from projects.fixture import Copy, runs, service
from talk import until
from volumes.test_storage_faults import FILL, use_small_disk


class AdviceTest(OwnClusterCase):
    managers, workers, formed = 1, 0, False
    images = ()

    def setUp(self) -> None:
        super().setUp()
        self.node = self.cluster.host(1)
        self.shop = Copy(self.node, "/home/user/shop")

    def test_a_container_gets_its_passwords_from_a_file(self) -> None:
        self.node.load("alpine")
        web = service("nc -ll -p 80 -e true", labels={"panal.ingress": "shop.localhost port=80 tls=off auth=admins"})
        self.shop.write("admins", "ana:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=\n")
        self.shop.describe(web=web)
        self.assertIn('mounts no file at "/run/secrets/admins"', self.shop.deploy("--yes").err)
        self.shop.describe({"secrets": {"admins": {"file": "admins"}}}, web={**web, "secrets": ["admins"]})
        self.shop.deploy("--yes").check()

    def use_small_disk(self) -> None:
        use_small_disk(self.node, "64M")
        self.node.load("alpine")

    def fill_the_disk_and_remove(self, container: str) -> None:
        """Follows the advice as far as it is the same for every container."""
        self.node.exec(container, "sh", "-c", "echo kept > /data/file; sync /data/file").check()
        self.node.exec(container, "sh", "-c", "yes $(seq -s x 250) | head -c 200000000 > /proc/1/fd/1")
        self.node.run_in("sh", "-c", FILL, "sh", self.node.data_root).check()

        def advice() -> str:
            text = " ".join(self.shop.panal("doctor").out.split())
            return text if "largest: " + container in text else ""
        self.assertRegex(until(advice, "the disk is measured"), "--log-opt max-size.*--log-driver.*first remove the container with panal rm -f")
        self.shop.panal("rm", "-f", container).check()

    def assert_is_limited(self, container: str) -> None:
        self.assertEqual(self.node.inspect(container)["HostConfig"]["LogConfig"]["Config"]["max-size"], "1m")
        self.assertEqual(self.node.exec(container, "cat", "/data/file").line, "kept")

    def test_an_undo_that_fails_is_repeated_and_the_status_names_its_service(self) -> None:
        self.node.load("alpine")
        self.shop.write("../flags/ready", "")
        db = service("test -e /flags/ready && sleep 999", volumes=["/home/user/flags:/flags:ro"], healthcheck={"test": "test -e /flags/ready", "interval": "100ms"})
        self.shop.describe(db=db, web=service(depends_on={"db": {"condition": "service_healthy"}}))
        progress = self.shop.deploy("--yes").check().err
        self.assertRegex(progress, "(?m)^web: running$")
        self.assertNotRegex(progress, "converged|shop_web")

        self.shop.run("rm", "../flags/ready").check()
        self.shop.describe(db=service(), web=service("false"))
        self.assertFails(self.shop.deploy("--yes"), "it is repeated for up to 10 minutes")
        until(lambda: "The service web of the project shop is down" in self.shop.panal("doctor").out, "the service is a problem")
        until(lambda: re.search("shop/web .*failing", self.shop.panal("status").out), "the status has the service")
        self.assertNotIn("outside a deployment", self.shop.panal("doctor").out)

        self.shop.write("../flags/ready", "")
        self.shop.panal("stack", "rollback", "shop", "1").check()
        self.assertEqual(set(runs(self.node)), {"shop-db-1", "shop-web-1"})

    def test_a_log_that_has_filled_the_disk_gets_a_limit(self) -> None:
        self.use_small_disk()
        self.shop.describe({"volumes": {"data": {}}}, web=service(volumes=["data:/data"]))
        self.shop.deploy("--yes").check()
        self.fill_the_disk_and_remove("shop-web-1")
        self.shop.describe({"volumes": {"data": {}}}, web=service(volumes=["data:/data"], logging={"options": {"max-size": "1m"}}))
        self.shop.deploy().check()
        self.assert_is_limited("shop-web-1")

    def test_a_tasks_log_that_has_filled_the_disk_gets_a_limit(self) -> None:
        self.use_small_disk()
        self.shop.panal("swarm", "init", "--advertise-addr", self.cluster.address(1)).check()
        self.shop.panal("service", "create", "-q", "--name", "web", "--no-resolve-image", "--stop-signal", "KILL", "--restart-delay", "100ms",
                        "--update-monitor", "300ms", "--log-driver", "json-file", "--mount", "src=data,dst=/data", "alpine", "sleep", "999").check()

        def task() -> str:
            return str(self.shop.panal("ps", "--format", "{{.Names}}").check().line)
        self.fill_the_disk_and_remove(task())
        self.shop.panal("service", "update", "-q", "--log-driver", "json-file", "--log-opt", "max-size=1m", "web").check()
        self.assert_is_limited(task())
