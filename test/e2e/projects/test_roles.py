"""`panal deploy` as a user who connects over TLS."""

import os

from projects.fixture import ProjectCase, compose_file, containers, runs, service
from users import User


class RolesTest(ProjectCase):
    def user(self, name, *flags):
        user = User(self.cluster, name, *flags)
        self.addCleanup(self.panal, "user", "rm", name)
        return user

    def test_only_an_admin_has_containers_at_home(self):
        pipeline, admin = self.user("ci", "--role", "deploy", "--stack", "shop"), self.user("owner", "--role", "admin")
        for user in (pipeline, admin):
            user.write("shop/compose.yaml", compose_file(web=service(environment={"KEY": "${KEY:-none}"})))
        self.assertFails(pipeline.panal("deploy", "-f", "shop/compose.yaml"), "need an admin: add --swarm")
        self.assertEqual(containers(self.manager), {})
        self.assertFalse(os.path.exists(self.manager.data_root + "/projects"))
        pipeline.panal("deploy", "-f", "shop/compose.yaml", "--swarm").check()
        pipeline.panal("stack", "rm", "shop").check()

        admin.panal("deploy", "-f", "shop/compose.yaml", "-e", "KEY=confidential").check()
        admin.panal("deploy", "-f", "shop/compose.yaml", "-e", "KEY=changed").check()
        before = runs(self.manager)
        for words in (["deploy", "-f", "shop/compose.yaml", "--swarm"], ["stack", "rollback", "shop"], ["stack", "rm", "shop"], ["stack", "source", "shop"]):
            self.assertNotEqual(pipeline.panal(*words).code, 0, words)
        for words in (["stack", "history", "shop"], ["stack", "diff", "shop", "1", "2"]):
            shown = pipeline.panal(*words)
            self.assertNotIn("confidential", shown.out + shown.err)
        for route in ("revisions", "revisions/1", "deployments", "project"):
            self.assertNotIn(b"confidential", pipeline.api("GET", "/panal/stacks/shop/" + route).body)
        self.assertEqual(runs(self.manager), before)
