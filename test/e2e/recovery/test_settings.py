"""Settings survive an absent target, and damage to the objects or the older documents that store them."""

import contextlib
import json
import os
import re
import sqlite3

import cluster
from recovery.base import RecoveryCase
from recovery.offsite import Receiver


class SettingsTest(RecoveryCase):
    managers, workers = 1, 0
    images = ()

    @contextlib.contextmanager
    def database(self):
        host = self.cluster.host(1)
        host.stop()
        with contextlib.closing(sqlite3.connect(host.data_root + "/node.db")) as database, database:
            yield database
        host.start()

    def damage(self, replacements, renamed=None):
        """Stores the objects as the documents of release 0.12.0. Replaces a text in each named document and the last letter of the name
        `renamed`, and returns the documents as they were."""
        with self.database() as database:
            intact = {name: row.partition('"Value":')[2][:-1] for name, row in database.execute("SELECT id, json FROM rows WHERE kind = 'object'")}
            if users := {name.removeprefix("user."): json.loads(intact.pop(name)) for name in list(intact) if name.startswith("user.")}:
                intact["users"] = json.dumps(json.loads(intact["users"]) | {"Users": users})
            damaged = {name: intact[name].replace(old, new, 1) for name, (old, new) in replacements.items()}
            documents = {name[:-1] + "z" if name == renamed else name: text for name, text in (intact | damaged).items()}
            database.execute("DELETE FROM rows WHERE kind = 'object'")
            database.execute("INSERT INTO rows VALUES ('documents', 'all', ?)", [json.dumps(documents)])
        return intact

    def unreadable(self):
        problems = self.cluster.host(1).api("GET", "/panal/problems").expect().json["Problems"]
        return {problem["Object"].removeprefix("document/"): problem for problem in problems if problem["Kind"] == "document-unreadable"}

    def test_a_change_does_not_initialize_the_mount_point_of_an_absent_share(self):
        target = self.storage.directory()
        self.set_target(target, "--keep", "all")
        os.rename(target.url, target.url + ".away")
        os.mkdir(target.url)
        for arguments in (("--schedule", "0 4 * * *"), (target.url + "/",)):
            self.assertFails(self.panal("backup", "target", *arguments), "the backups are missing")
        self.assertEqual(os.listdir(target.url), [])
        os.rename(target.url + ".away", target.url)
        self.panal("backup", "target", "--schedule", "0 4 * * *").check()

    def test_unreadable_backup_settings_keep_the_key(self):
        host, target = self.cluster.host(1), self.storage.directory()
        key_file = self.set_target(target, "--keep", "all")
        key = self.panal("backup", "key").check().out
        self.damage({}, renamed="backup-settings")
        self.assertEqual(self.panal("backup", "key").out, key)
        self.panal("backup", "target", target.url, "--schedule", "0 4 * * *").check()
        # A newer release may add members.
        self.damage({"backup-settings": ("{", '{"Later":1,')})
        self.assertEqual(self.panal("backup", "key").out, key)

        for old, new in (('"Key":', '"Key";'), ('"Key":', '"Kez":'), ('"Schedule":', '"Schedulf":')):
            intact = self.damage({"backup-settings": (old, new)})
            for command in (("status",), ("key",), ("now",), ("target", target.url), ("target", "--rm"), ("restore", target.url, "--key-file", key_file)):
                self.assertFails(self.panal("backup", *command), "backup-settings cannot be read")
            self.assertIn("backup-settings cannot be read", host.engine_log())
            export, store = self.unreadable()["backup-settings"]["Commands"]
            for command in (export, store):
                self.assertIn(host.socket, command)
            host.run_in("sh", "-ec", f"cd {host.scratch}; {export}; sed -i 's/{new}/{old}/' backup-settings.json; {store}").check()
            self.assertEqual((self.unreadable(), self.panal("backup", "key").out), ({}, key))
        host.api("PUT", "/panal/documents/backup-settings", json.loads(intact["backup-settings"])).expect(404)
        host.api("POST", "/panal/documents/backup-settings/export").expect(404)

        self.damage({"backup-state": ("{", "[")})
        self.wait(lambda: self.status()["State"]["Last"]["ID"], "the backups go on")
        self.assertIn("Nothing expires", self.problems()["backup-check"]["Message"])
        self.panal("backup", "check").check()
        self.assertNotIn("backup-check", self.problems())

    def test_unreadable_users_and_alerts_fail_closed(self):
        host, receiver = self.cluster.host(1), self.enterContext(Receiver(self.cluster.switch, cluster.CLIENT))
        self.panal("alerts", "add", receiver.url + "/hook").check()
        host.api("POST", "/panal/users/create", {"Name": "ana", "Role": "read", "Stacks": ["shop"]}).expect(201)
        # Without her list of stacks, ana would see all of them.
        intact = self.damage({"users": ("Stacks", "Stackz"), "alert-settings": ("{", "[")})
        self.assertFails(self.panal("system", "dial-stdio", "--user", "ana"), "users cannot be read")
        for command in (("user", "ls"), ("user", "rm", "ana"), ("alerts", "ls"), ("alerts", "add", receiver.url + "/other")):
            self.assertFails(self.panal(*command), "cannot be read")
        self.form_swarm()
        self.wait(lambda: set(self.unreadable()) == {"users", "alert-settings"}, "the swarm has the documents")
        create = ("service", "create", "-d", "--no-resolve-image", "--replicas", "0")
        self.assertFails(self.panal(*create, "--mount", "type=bind,src=/srv/shop,dst=/shop", "alpine"), "users cannot be read")
        self.panal(*create, "alpine").check()

        host.api("PUT", "/panal/documents/users", {"Users": 1}).expect(400)
        host.api("PUT", "/panal/documents/users", json.loads(intact["users"].replace("Created", "Createe"))).expect(400)
        host.api("PUT", "/panal/documents/users", json.loads(intact["users"])).expect(204)
        host.api("DELETE", "/panal/documents/alert-settings").expect(204)
        self.assertEqual((self.unreadable(), host.api("GET", "/panal/users/ana").expect().json["Stacks"]), ({}, ["shop"]))
        self.panal("alerts", "add", receiver.url + "/other").check()

    def test_the_checksum_finds_a_damaged_value(self):
        host = self.cluster.host(1)
        self.set_target(self.storage.directory(), "--keep", "daily:7")
        for name in ("ana", "ben"):
            host.api("POST", "/panal/users/create", {"Name": name, "Role": "read", "Stacks": ["shop"]}).expect(201)
        with self.database() as database:
            for name, old, new in (("backup-settings", "daily:7", "daily:1"), ("user.ana", "shop", "shoq")):
                database.execute("UPDATE rows SET json = replace(json, ?, ?) WHERE kind = 'object' AND id = ?", [old, new, name])
        self.assertFails(self.panal("backup", "now"), "backup-settings cannot be read")
        self.assertFails(self.panal("system", "dial-stdio", "--user", "ben"), "users cannot be read")
        self.form_swarm()
        self.wait(lambda: set(self.unreadable()) == {"backup-settings", "user.ana"}, "the swarm has the objects")

        export, store = self.unreadable()["backup-settings"]["Commands"]
        host.run_in("sh", "-ec", f"cd {host.scratch}; {export}; sed -i 's/daily:1/daily:7/' backup-settings.json; {store}").check()
        host.run_in("sh", "-ec", self.unreadable()["user.ana"]["Fix"].split("`")[1]).check()
        self.assertEqual((self.unreadable(), self.status()["Keep"], self.panal("user", "ls", "-q").lines), ({}, "daily:7", ["ben"]))


class LeftSwarmTest(RecoveryCase):
    long = True
    managers, workers = 2, 0

    def hints(self, node=1):
        return " ".join(hint["Message"] for hint in self.cluster.host(node).api("GET", "/panal/problems").expect().json.get("Hints", ()))

    def test_the_last_manager_keeps_the_key(self):
        target = self.storage.directory()
        self.form_swarm(managers=(2,))
        self.set_target(target, "--keep", "all")
        key = self.panal("backup", "key").check().line
        self.assertIn("WARNING: The backups have stopped", self.panal("swarm", "leave", "--force", node=2).check().err)
        self.assertFails(self.panal("backup", "key", node=2), "no recovery key")
        self.panal("backup", "target", "--rm", node=2).check()
        self.assertNotIn("left its swarm", self.hints(2))

        self.cluster.host(1).api("POST", "/swarm/leave?force=1").expect()
        self.assertIn("left its swarm", self.hints())
        self.assertIn("no longer cover it", self.cluster.host(1).engine_log(200))
        self.assertEqual((self.panal("backup", "key").check().line, self.status()["Target"]), (key, ""))
        self.set_target(target)
        self.back_up()
        self.assertEqual(self.status()["Keep"], "all")
        self.assertNotIn("left its swarm", self.hints())

    def test_a_locked_manager_keeps_the_state_with_the_key(self):
        host, target = self.cluster.host(1), self.storage.directory()
        self.form_swarm(flags=("--autolock",))
        key_file = self.set_target(target, "--keep", "all")
        key, unlock_key = self.panal("backup", "key").check().line, self.panal("swarm", "unlock-key", "-q").check().line
        host.restart()
        [kept] = re.findall(r"/\S+/locked-swarm-\d+", self.panal("swarm", "leave", "--force").check().err)
        self.assertEqual(os.stat(kept).st_mode & 0o077, 0)
        self.panal("backup", "target", target.url, "--key-file", key_file).check()
        self.back_up()
        self.assertNotIn("another swarm", self.panal("backup", "ls").check().out)

        host.stop()
        os.rename(kept, os.path.dirname(kept) + "/swarm")
        host.start()
        self.panal("swarm", "unlock", stdin=unlock_key + "\n").check()
        self.cluster.wait_manager(1)
        self.assertEqual(self.panal("backup", "key").check().line, key)

    def test_a_last_manager_with_its_own_key_keeps_both(self):
        self.panal("backup", "target", self.storage.directory("own").url, node=2).check()
        own_key = self.panal("backup", "key", node=2).check().line
        self.form_swarm(managers=(2,))
        self.set_target(self.storage.directory())
        key = self.panal("backup", "key").check().line
        self.panal("swarm", "leave", "--force").check()
        command = self.panal("swarm", "leave", "--force", node=2).check().err.splitlines()[-1]
        self.assertEqual(self.cluster.host(2).run_in("sh", "-c", command).check().line, key)
        self.assertEqual(self.panal("backup", "key", node=2).check().line, own_key)


class VolumeStatusTest(RecoveryCase):
    long = True
    managers, workers = 1, 0

    def test_only_a_copied_volume_has_a_last_backup(self):
        self.form_swarm()
        for name, flags in (("copied", ()), ("skipped", ("--label", "panal.backup=skip"))):
            self.panal("volume", "create", "-d", "panal", *flags, name).check()
            self.panal("service", "create", "--name", name, "--mount", f"src={name},dst=/v,volume-driver=panal", "alpine", "sleep", "1d").check()
        self.set_target(self.storage.directory())
        self.assertRegex(self.panal("volume", "status", "--format", "{{.Name}} {{.LastBackup}}").check().out, "copied .* ago\nskipped -")


class JoinedSettingsTest(RecoveryCase):
    managers, workers = 2, 0
    images = ()

    def test_own_users_are_dormant_and_writes_keep_the_version_of_the_swarm(self):
        follower, user = self.cluster.host(2), {"Name": "ana", "Role": "read"}

        def hints():
            return {hint["Kind"] for hint in follower.api("GET", "/panal/problems").expect().json.get("Hints", ())}

        follower.api("POST", "/panal/users/create", user).expect(201)
        self.form_swarm(managers=(2,))
        self.wait(lambda: "dormant-users" in hints(), "doctor has the hint")
        self.wait(lambda: "own users have had no access" in follower.engine_log(200), "the daemon warns")

        self.set_target(self.storage.directory())
        version = follower.api("GET", "/swarm").expect().json["Version"]
        follower.api("POST", "/panal/users/create", user).expect(201)
        self.back_up(node=2)
        self.assertEqual(follower.api("GET", "/swarm").expect().json["Version"], version)
        self.wait(lambda: "dormant-users" not in hints(), "the swarm has the user, too")

    def test_own_users_stay_dormant_on_the_last_node_of_a_joined_swarm(self):
        joined = self.cluster.host(2)
        joined.api("POST", "/panal/users/create", {"Name": "own", "Role": "admin"}).expect(201)
        self.form_swarm(managers=(2,))
        self.wait(lambda: self.docker("node", "demote", "node1", node=2).code == 0, "the first node is demoted")
        self.wait(lambda: self.docker("node", "rm", "--force", "node1", node=2).code == 0, "the first node is removed")
        hints = joined.api("GET", "/panal/problems").expect().json["Hints"]
        self.assertIn("dormant-users", {hint["Kind"] for hint in hints})
        self.assertEqual(self.panal("user", "ls", "-q", node=2).check().lines, [])
