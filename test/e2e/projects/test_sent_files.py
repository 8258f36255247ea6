"""What a project's home does with the files that a laptop, Git or a browser sends."""

import glob
import os
import time

from git.base import GitCase
from projects import test_browser
from projects.fixture import Copy, compose_file, service


def release(version: str) -> str:
    return compose_file(web=service(hostname=version))


class StoredContentTest(GitCase):
    def age_content(self) -> list[str]:
        paths = glob.glob(self.manager.data_root + "/project-state/*/content/*")
        week_ago = time.time() - 7 * 24 * 3600
        for path in paths:
            os.utime(path, (week_ago, week_ago))
        return paths

    def test_every_sender_deploys_to_a_project_that_is_a_week_old(self) -> None:
        laptop, browser = Copy(self.cluster.switch, "/home/user/laptop", self.manager), test_browser.Browser(self.manager.api)

        def from_laptop(version: str) -> None:
            laptop.write("compose.yaml", release(version))
            laptop.deploy("--yes").check()

        def from_git(version: str) -> None:
            self.repository.push({"apps/followed/compose.yaml": release(version)})
            (self.follow("--yes") if version == "one" else self.sync()).check()

        def from_browser(version: str) -> None:
            shown = {} if version == "one" else browser.files("pasted")["compose.yaml"]
            self.assertEqual(browser.deploy("pasted", Files=[{**shown, "Name": "compose.yaml", "Text": release(version)}]), "succeeded")

        for project, send in (("laptop", from_laptop), ("followed", from_git), ("pasted", from_browser)):
            with self.subTest(project):
                send("one")
                unused = f"{self.manager.data_root}/project-state/{project}/content/{'0' * 64}"
                with open(unused, "w", encoding="utf-8"):
                    pass
                needed = set(self.age_content()) - {unused}
                send("two")
                self.assertEqual(self.manager.exec(project + "-web-1", "hostname").line, "two")
                self.assertEqual([path for path in needed if not os.path.exists(path)], [])
                self.assertFalse(os.path.exists(unused))


KEY_MOUNT = "./tls.key:/tls.key:ro"


class PrivateFileTest(GitCase):
    def laptop(self, **services: object) -> Copy:
        laptop = Copy(self.cluster.switch, "/home/user/shop", self.manager)
        laptop.describe(**services)
        laptop.write("tls.key", "key")
        laptop.write("site.conf", "site")
        os.chmod(laptop.path("tls.key"), 0o600)
        laptop.commit()
        return laptop

    def own_directory(self) -> Copy:
        home = Copy(self.manager, "/home/user/shop")
        home.describe(web=service())
        home.deploy("--yes").check()
        return home

    def swarm_files(self) -> list[int]:
        return [len(self.panal(kind, "ls", "-q").check().lines) for kind in ("secret", "config")]

    def test_it_stays_private_in_a_persons_directory(self) -> None:
        home = self.own_directory()

        def access(name: str) -> list[str]:
            return home.run("stat", "-c", "%a %u", name).out.split()

        laptop = self.laptop(web=service(volumes=[KEY_MOUNT, "./site.conf:/site.conf:ro"]))
        laptop.deploy("--yes").check()
        self.assertEqual((access("tls.key"), access("site.conf")), (["600", "0"], ["644", "0"]))

        # A person gives the file to the container's user. It returns like that.
        home.run("chown", "70", "tls.key").check()
        laptop.describe(web=service())
        laptop.run("git", "rm", "-q", "tls.key").check()
        laptop.deploy("--yes").check()
        self.assertEqual(access("tls.key"), [])
        self.panal("stack", "rollback", "shop").check()
        self.assertEqual(access("tls.key"), ["600", "70"])

        laptop.describe(web=service(volumes=["./site.conf:/site.conf:ro"]))
        laptop.write("site.conf", "a password")
        os.chmod(laptop.path("site.conf"), 0o600)
        refused = laptop.deploy()
        self.assertIn("site.conf is private in your copy", refused.out + refused.err)
        self.assertEqual(home.read("site.conf"), "site")

    def test_it_becomes_a_secret_and_every_user_of_a_container_reads_it_in_the_data_root(self) -> None:
        reader = {"user": "70", "volumes": [KEY_MOUNT]}
        self.laptop(web=service(**reader), api=service(deploy={"replicas": 1}, **reader)).deploy("--yes").check()
        self.assertEqual(self.swarm_files(), [1, 0])
        for container in self.panal("ps", "-q", "-f", "name=shop").check().lines:
            self.assertEqual(self.manager.exec(container, "cat", "/tls.key").check().line, "key")
        as_user = self.manager.run_in("setpriv", "--reuid=70", "cat", self.manager.data_root + "/projects/shop/tls.key")
        self.assertIn("Permission denied", as_user.err)

        # This sender has no modes.
        browser = test_browser.Browser(self.manager.api)
        self.assertEqual(browser.deploy(Files=[{**browser.files()["tls.key"], "Text": "new key"}]), "succeeded")
        self.assertEqual(self.swarm_files()[1], 0)

    def test_a_key_from_git_is_open_to_its_containers_and_closed_by_its_directory(self) -> None:
        home = self.own_directory()
        home.run("chmod", "o-rx", ".").check()
        for name in ("shop", "new"):
            self.repository.push({f"apps/{name}/compose.yaml": compose_file(web=service(user="70", volumes=[KEY_MOUNT])), f"apps/{name}/tls.key": "key"})
        self.follow("--yes").check()
        for name in ("shop", "new"):
            self.assertEqual(self.manager.exec(name + "-web-1", "cat", "/tls.key").check().line, "key")
            source = self.manager.inspect(name + "-web-1")["Mounts"][0]["Source"]
            self.assertIn("Permission denied", self.manager.run_in("setpriv", "--reuid=70", "--regid=70", "--clear-groups", "cat", source).err)

    def test_an_env_file_from_git_is_private_unless_it_is_mounted(self) -> None:
        home = self.own_directory()
        web = service(env_file=[".env.production", "shared"], volumes=["./shared:/shared:ro"])
        self.repository.push({"apps/shop/compose.yaml": compose_file(web=web), "apps/shop/.env.production": "A=1", "apps/shop/shared": "B=1"})
        self.follow("--yes").check()
        self.assertEqual(home.run("stat", "-c", "%a", ".env.production", "shared").check().lines, ["600", "644"])
