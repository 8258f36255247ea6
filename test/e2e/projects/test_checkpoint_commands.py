"""The flags, commands and routes with which people control checkpoints."""

import json

from git.base import GitCase
from projects.fixture import ProjectCase, compose_file, service
from projects.test_browser import Browser
from users import User

VOLUME = {"volumes": {"data": {}}}


def app(version):
    """Each start appends its version to the data."""
    return service("cat /version >> /data/log; sleep 999", image=f"app:{version}", volumes=["data:/data"])


def build_versions(case, host, count):
    for version in range(1, count + 1):
        host.docker("run", "--name", "maker", "alpine", "sh", "-c", f"printf {version} > /version").check()
        host.docker("commit", "maker", f"app:{version}").check()
        host.docker("rm", "maker").check()
        case.addCleanup(host.docker, "rmi", "-f", f"app:{version}")


def list_data(case, *project):
    return [json.loads(line) for line in case.panal("stack", "data", "ls", "--format", "json", *project).check().lines]


class CheckpointCommandsTest(ProjectCase):
    workers = 1

    def setUp(self):
        super().setUp()
        self.home = self.cluster.host(2)
        self.home.load("alpine")
        self.addCleanup(self.home.remove_images)
        build_versions(self, self.home, 3)
        self.addCleanup(self.home.docker, "volume", "rm", "shop_data")
        self.addCleanup(self.remove_projects)
        self.shop = self.copy()
        self.deploy(1, "--node", "node2").check()

    def deploy(self, version, *flags):
        self.shop.describe(VOLUME, app=app(version))
        return self.shop.deploy(*flags)

    def log(self):
        return self.home.exec("shop-app-1", "cat", "/data/log").out

    def test_one_flag_skips_one_checkpoint_and_the_other_is_stored(self):
        copy = r"copy shop_data \(\S+B\) to a checkpoint"
        self.assertFails(self.deploy(2, "--checkpoints", "no"), "must be on or off")
        self.assertNotRegex(self.deploy(2, "--no-checkpoint").check().out, copy)
        self.assertRegex(self.deploy(3, "--dry-run").check().out, copy)
        self.deploy(2, "--checkpoints", "off").check()
        self.assertNotRegex(self.deploy(3).check().out, copy)
        self.assertEqual(list_data(self), [])
        self.assertRegex(self.deploy(1, "--checkpoints", "on").check().out, copy)
        self.assertEqual([row["Kind"] for row in list_data(self)], ["checkpoint"])

    def test_data_returns_only_on_request_and_what_it_replaces_outlasts_the_project(self):
        self.deploy(2).check()
        self.assertRegex(self.panal("stack", "rollback", "shop").check().out, "does not touch volume data.*add --data")
        self.assertEqual(self.log(), "121")
        asked = self.panal("stack", "rollback", "--data", "shop", "3")
        self.assertFails(asked, "add --yes")
        self.assertIn("return the data of shop_data", asked.out)
        self.assertEqual(self.log(), "121")
        self.assertNotIn("does not touch", self.panal("stack", "rollback", "--data", "--yes", "shop", "3").check().out)
        self.assertEqual(self.log(), "11")

        self.panal("stack", "rm", "shop").check()
        [aside] = [row for row in list_data(self, "shop") if row["Kind"] == "set-aside"]
        self.assertEqual((aside["Project"], aside["Node"], aside["Mounts"]), ("shop", "node2", "shop_data"))
        self.assertEqual(list_data(self, "other"), [])
        self.assertFails(self.panal("stack", "data", "rm", "shop", aside["ID"]), "only copy", "add --force")
        self.assertFails(self.panal("stack", "data", "rm", "--force", "shop", aside["ID"], "typo"), "nothing was deleted")
        self.assertEqual(self.panal("stack", "data", "rm", "--force", "shop", aside["ID"]).check().line, aside["ID"])
        self.assertNotIn(aside["ID"], self.panal("stack", "data", "ls", "-q").check().lines)

    def test_the_list_names_a_node_that_does_not_respond(self):
        self.cluster.power_off(2)
        self.addCleanup(self.cluster.wait_nodes, 2)
        self.addCleanup(self.cluster.power_on, 2)
        self.assertIn("node node2 has not listed its data", self.panal("stack", "data", "ls").check().err)

    def test_a_rollback_that_cannot_return_data_changes_nothing(self):
        self.deploy(2, "--no-checkpoint").check()
        self.assertFails(self.panal("stack", "rollback", "--data", "--yes", "shop"), "roll back without --data")
        self.assertEqual(self.log(), "12")
        self.shop.describe(web=service())
        self.shop.deploy("--swarm", "-p", "site").check()
        self.assertFails(self.panal("stack", "rollback", "--data", "site", "1"), "only containers at a project's home")

    def test_an_admin_returns_and_removes_data_in_the_browser(self):
        user = User(self.cluster, "owner", "--role", "admin")
        self.addCleanup(self.panal, "user", "rm", "owner")
        admin = Browser(user.api)
        edit = [{**admin.files()["compose.yaml"], "Text": compose_file(VOLUME, app=app(2))}]
        self.assertEqual(admin.check("preview", Files=edit, NoCheckpoint=True)["DataChanges"], [])
        preview = admin.check("preview", Files=edit)
        self.assertEqual([(change["Action"], change["Source"]) for change in preview["DataChanges"]], [("copy", "shop_data")])
        self.assertEqual(admin.deploy(Files=edit, Shown=preview["Digest"]), "succeeded")

        plain = admin.check("preview", To=1)
        self.assertTrue(plain["CanReturnData"])
        self.assertTrue(admin.check("deploy", To=1, Data=True, Shown=plain["Digest"])["Stale"])
        plan = admin.check("preview", To=1, Data=True)
        self.assertEqual(admin.check("deploy", To=1, Data=True, Shown=plan["Digest"], Accepted=plan["Questions"])["Questions"], [])
        self.assertEqual((admin.roll_back(1), self.log()), ("succeeded", "11"))

        listed = json.loads(user.api("POST", "/panal/projects/data", {}).expect().body.splitlines()[-1])["Result"]
        [aside] = [found for found in listed["Data"] if found["Kind"] == "set-aside"]
        admin.check("remove-data", NodeID=aside["NodeID"], ID=aside["ID"])
        self.assertNotIn(aside["ID"], [row["ID"] for row in list_data(self)])


class FollowedCheckpointsTest(GitCase):
    def test_only_the_stored_flag_applies_to_later_commits(self):
        build_versions(self, self.manager, 3)

        def push(version):
            self.repository.push({"apps/shop/compose.yaml": compose_file(VOLUME, app=app(version))})

        push(1)
        self.assertFails(self.follow("--yes", "--no-checkpoint"), "applies to one deployment")
        self.follow("--yes", "--checkpoints", "off").check()
        push(2)
        self.sync().check()
        self.assertEqual(list_data(self), [])
        self.follow("--checkpoints", "on").check()
        push(3)
        self.sync().check()
        self.assertEqual([row["Kind"] for row in list_data(self)], ["checkpoint"])

    def test_every_report_names_the_command_for_a_release_that_has_stayed(self):
        build_versions(self, self.manager, 2)
        self.repository.push({"apps/shop/compose.yaml": compose_file(VOLUME, app=app(1), side=service())})
        self.follow("--yes").check()
        server = {**app(2), "command": ["sh", "-c", "cat /version >> /data/log; httpd -f -h /etc"]}
        side = service("until wget -qO- http://app/hostname; do sleep 0.1; done; sleep 3; exit 1", deploy={"update_config": {"monitor": "60s"}})
        self.repository.push({"apps/shop/compose.yaml": compose_file(VOLUME, app=server, side=side)})
        synced = self.sync().check(1)
        [problem] = self.deployment_problems()
        for report in (synced.out, self.panal("stack", "history", "shop").check().out, problem["Message"]):
            self.assertRegex(report, 'undo is incomplete: the new release of app stays.*"panal stack rollback --data shop 1"')
        self.panal("stack", "rollback", "--data", "--yes", "shop", "1").check()
        self.assertEqual(self.manager.exec("shop-app-1", "cat", "/data/log").out, "11")
