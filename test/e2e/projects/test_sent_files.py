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
