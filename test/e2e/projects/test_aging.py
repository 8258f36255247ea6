"""A project is deployed and rolled back after days without a deployment."""

from aging import Aging
from case import OwnClusterCase
from panal_cli import panal
from projects.fixture import Copy, compose_file, service
from projects.test_browser import Browser, files


def release(version):
    return compose_file(web=service(volumes=["./conf:/conf:ro"], environment={"VERSION": str(version)}))


class OldProjectTest(Aging, OwnClusterCase):
    managers, workers = 1, 0
    images = ("alpine",)

    def running(self):
        return self.cluster.host(1).exec("shop-web-1", "sh", "-c", "echo $VERSION $(cat /conf/text)").check().line

    def deploy(self, copy, version):
        copy.write("compose.yaml", release(version))
        copy.write("conf/text", f"text-{version}")
        copy.commit()
        copy.deploy("--yes").check()
        self.assertEqual(self.running(), f"{version} text-{version}")

    def roll_back(self):
        panal(self.cluster.host(1), "stack", "rollback", "shop").check()

    def test_at_home(self):
        home = Copy(self.cluster.host(1), "/home/user/shop")
        self.deploy(home, 1)
        self.calendar.advance(days=2)
        self.deploy(home, 2)
        self.calendar.advance(days=8)
        self.roll_back()
        self.assertEqual(self.running(), "1 text-2")  # The files of a person's directory are not the project's to change.

    def test_from_a_laptop(self):
        laptop = Copy(self.cluster.switch, "/home/user/shop", self.cluster.host(1))
        self.deploy(laptop, 1)
        self.calendar.advance(days=2)
        self.deploy(laptop, 2)
        self.calendar.advance(days=8)
        self.roll_back()
        self.assertEqual(self.running(), "1 text-1")

    def test_from_a_browser(self):
        browser = Browser(self.cluster.host(1).api)

        def stack(version):
            return compose_file(web=service(hostname=f"version-{version}"))

        self.assertEqual(browser.deploy(Files=files(compose_yaml=stack(1))), "succeeded")
        self.calendar.advance(days=2)
        self.assertEqual(browser.deploy(Files=[{**browser.files()["compose.yaml"], "Text": stack(2)}]), "succeeded")
        self.assertEqual(self.cluster.host(1).exec("shop-web-1", "hostname").check().line, "version-2")
