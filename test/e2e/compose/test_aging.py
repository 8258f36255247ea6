"""A stack is deployed and rolled back after weeks without a deployment."""

from aging import Aging
from case import OwnClusterCase
from panal_cli import panal
from projects.fixture import Copy, service


class OldStackTest(Aging, OwnClusterCase):
    managers, workers = 1, 0
    images = ("alpine",)

    def deploy(self, version):
        copy = Copy(self.cluster.host(1), "/home/user/shop")
        copy.write("Dockerfile", f"FROM alpine\nENV VERSION={version}\n")
        copy.write("password", f"secret-{version}")
        copy.describe({"secrets": {"password": {"file": "password", "name": f"password-{version}"}}}, web=service(image="shop", secrets=["password"]))
        copy.panal("build", "-q", "-t", "shop", ".").check()
        copy.panal("stack", "deploy", "--wait", "-c", "compose.yaml", "shop").check()

    def running(self):
        self.cluster.wait_tasks("shop_web", 1)
        return self.cluster.exec("shop_web", "sh", "-c", "echo $VERSION $(cat /run/secrets/password)").check().line

    def test_a_rollback_finds_its_image_and_its_secret(self):
        self.deploy(1)
        self.calendar.advance(days=2)
        self.deploy(2)
        self.assertEqual(self.running(), "2 secret-2")
        self.calendar.advance(days=31)
        panal(self.cluster.host(1), "system", "prune", "-af").check()
        panal(self.cluster.host(1), "stack", "rollback", "shop").check()
        self.assertEqual(self.running(), "1 secret-1")
