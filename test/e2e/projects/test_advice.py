"""The advice of an error or a problem leads to a deployment that works."""

import cluster
from case import OwnClusterCase
from daemon.test_disk_space import fill, use_small_disk
from projects.fixture import Copy, service
from talk import until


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

    def test_a_log_that_has_filled_the_disk_gets_a_limit(self) -> None:
        use_small_disk(self.node, 40)
        self.node.load("alpine")
        self.shop.describe(web=service())
        self.shop.deploy("--yes").check()
        self.node.exec("shop-web-1", "sh", "-c", "{ yes $(seq -s x 250) | head -c 22000000; echo; echo end; } > /proc/1/fd/1").check()
        until(lambda: "end" in self.shop.panal("logs", "--tail", "1", "shop-web-1").out, "the log is written", cluster.PATIENCE)
        fill(self.node, leave_bytes=0)

        def fixes() -> list[str]:
            problems = self.node.api("GET", "/panal/doctor").expect().json["Problems"]
            return [problem["Fix"] for problem in problems if "largest: shop-web-1" in problem["Message"]]
        self.assertIn("first remove the container with panal rm -f", until(fixes, "the disk is measured")[0])
        self.shop.panal("rm", "-f", "shop-web-1").check()
        self.shop.describe(web=service(logging={"options": {"max-size": "1m"}}))
        self.shop.deploy().check()
