"""What `panal compose down` removes. Docker Compose runs the same cases."""

import json

from compose.test_projects import PanalComposeCase

APP = {"image": "alpine", "network_mode": "none"}
DB = {"image": "alpine", "volumes": ["data:/data", "/anonymous"]}
PROJECT = {"services": {"app": APP, "db": DB}, "volumes": {"data": {}}}
WITH_PROFILE = {**PROJECT, "services": {"app": APP, "db": {**DB, "profiles": ["db"]}}}
ALL_OF_DB = {"day-db-1", "day_data", "day_default", "anonymous"}


class DownTest(PanalComposeCase):
    def define(self, project):
        self.write({"compose.yaml": json.dumps(project)})

    def remaining(self):
        volumes = [volume["Name"] for volume in self.host.api("GET", "/volumes").json["Volumes"]]
        networks = [network["Name"] for network in self.host.api("GET", "/networks").json]
        return {*self.ids(), *networks, *("anonymous" if len(name) == 64 else name for name in volumes)} - {"bridge", "host", "none"}

    def assertLeaves(self, edited, command, expected):
        for client in (self.stock, self.panal):
            with self.subTest(client=client.__name__, command=command):
                self.host.remove_everything()
                self.define(PROJECT)
                self.panal("create").check()
                self.define(edited)
                client(*command.split()).check()
                self.assertEqual(self.remaining(), expected)

    def test_the_active_model_is_removed(self):
        self.assertLeaves(WITH_PROFILE, "--profile db down -v", set())

    def test_external_resources_stay(self):
        external = {"volumes": {"data": {"external": True, "name": "day_data"}}, "networks": {"default": {"external": True, "name": "day_default"}}}
        self.assertLeaves({**PROJECT, **external}, "down -v", {"day_data", "day_default"})

    def test_a_replaced_volume_stays(self):
        self.assertLeaves({**PROJECT, "volumes": {"data": {"name": "new"}}}, "down -v", {"day_data"})

    def test_the_data_of_an_orphan_stays(self):
        self.assertLeaves({**PROJECT, "services": {"app": APP}}, "down -v --remove-orphans", ALL_OF_DB - {"day-db-1"})

    def test_an_inactive_profile_stays(self):
        for command in ("down -v", "down -v --remove-orphans", "rm -fv"):
            self.assertLeaves(WITH_PROFILE, command, ALL_OF_DB)

    def test_a_project_name_alone_selects_by_labels(self):
        self.assertLeaves(WITH_PROFILE, f"-p day --project-directory {self.host.scratch} down -v", set())

    def test_a_project_name_alone_selects_both_names_of_a_renamed_resource(self):
        for client, count in ((self.stock, 2), (self.panal, 0)):
            self.host.remove_everything()
            for name in ("old", "new"):
                self.define({**PROJECT, "volumes": {"data": {"name": name}}, "networks": {"default": {"name": name + "-network"}}})
                self.panal("create").check()
            client("-p", "day", "--project-directory", self.host.scratch, "down", "-v").check()
            self.assertEqual(len(self.remaining() - {"anonymous"}), count, self.remaining())

    def test_only_the_images_of_active_services_are_removed(self):
        self.define({"services": {"app": {"build": "."}, "db": {"build": ".", "profiles": ["db"]}}})
        for client in (self.stock, self.panal):
            for name in ("day-app", "day-db"):
                self.host.api("POST", f"/images/alpine/tag?repo={name}").expect()
            client("down", "--rmi", "all").check()
            self.assertEqual([self.host.api("GET", f"/images/{name}/json").status for name in ("day-app", "day-db")], [404, 200])

    def test_labels_do_not_replace_files_that_fail_to_load(self):
        self.define(PROJECT)
        self.panal("create").check()
        self.assertFails(self.panal("down", "-v", COMPOSE_PROJECT_NAME="day", COMPOSE_FILE="compose.yaml:lost.yaml"), "lost.yaml")
        self.assertFails(self.panal("-p", "day", "--env-file", "lost.env", "down", "-v"), "lost.env")
        self.assertEqual(self.remaining(), ALL_OF_DB | {"day-app-1"})
        self.panal("-p", "day", "--env-file", "lost.env", "down").check()
        self.assertEqual(self.remaining(), ALL_OF_DB - {"day-db-1"})
