"""A client that may only send GET requests, as through a read-only socket proxy, obtains no secret."""

import base64
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

import lab
from case import OwnHostCase

VALUE = b"the value of the secret"


class BackupRoutesTest(OwnHostCase):
    images = ()

    def configure(self, settings):
        path = os.path.join(self.host.scratch, "daemon.json")
        with open(path, "w") as file:
            json.dump(settings, file)
        return path

    def test_no_get_request_returns_a_secret(self):
        self.host.engine_flags = [*self.host.engine_flags, "--config-file", self.configure({"allow-backup-get": True})]
        self.host.restart()
        self.docker("swarm", "init", "--advertise-addr", lab.HOST_ADDRESS).check()
        self.docker("secret", "create", "password", "-", input=VALUE).check()
        self.assertIn("use a client of Panal 0.22.0 or later", self.host.api("GET", "/v1.41/swarm/backup").message)
        self.assertEqual([self.host.api(method, path).status for method, path in (("HEAD", "/swarm/backup"), ("GET", "/panal/swarm/backup"))], [501, 404])
        for path in ("/info", "/swarm", "/nodes", "/secrets", "/secrets/password", "/system/df", "/panal/ingress/settings"):
            body = self.host.api("GET", path).expect().body
            self.assertEqual([text for text in (VALUE, base64.b64encode(VALUE), b"PRIVATE KEY") if text in body], [], path)

        self.assertIn(b"CAKey", self.host.api("POST", "/panal/swarm/backup").expect().body)
        backup = os.path.join(self.host.scratch, "backup")
        self.host.run_in(os.path.join(lab.BIN, "panal"), "-H", "unix://" + self.host.socket, "swarm", "backup", backup).check()
        self.assertGreater(os.path.getsize(backup), 0)


class PackageSettingsTest(unittest.TestCase):
    def settings_after(self, before, *arguments, has_data=False):
        """Runs the package's postinst on a settings file of its own, with no programs that change the machine."""
        with tempfile.TemporaryDirectory() as directory:
            path = os.path.join(directory, "daemon.json")
            with open(path, "w") as file:
                file.write(before)
            packaging = pathlib.Path(lab.REPO, "packaging")
            script = (packaging / "deb/postinst").read_text().replace(". /usr/lib/panal/setup/functions", (packaging / "setup/functions").read_text())
            script = script.replace("/etc/panal/daemon.json", path).replace("/run/systemd/system", directory + "/absent")
            script = script.replace("/var/lib/panal", directory if has_data else directory + "/absent")
            for program in ("getent", "deb-systemd-helper"):
                os.symlink("/bin/true", os.path.join(directory, program))
            subprocess.run(["/bin/sh", "-c", script, "postinst", *arguments], env={"PATH": directory}, check=True)
            with open(path) as file:
                return json.load(file)

    def test_only_a_first_installation_limits_the_logs(self):
        with open(os.path.join(lab.REPO, "packaging", "daemon.json")) as file:
            packaged = file.read()
        self.assertEqual(self.settings_after(packaged, "configure", ""), {"limit-logs": True})
        self.assertEqual(self.settings_after(packaged, "configure", "", has_data=True), {})
        self.assertEqual(self.settings_after(packaged, "configure", "0.8.2"), {})
        self.assertEqual(self.settings_after('{"debug": true}', "configure", ""), {"debug": True})
