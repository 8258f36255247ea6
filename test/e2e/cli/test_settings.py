"""Flags and settings for which `panal` must do what the stock client does."""

import json
import os

import lab
from case import OwnHostCase
from talk import Terminal
from test_tls import make_ca

CLIENTS = (lab.DOCKER, os.path.join(lab.BIN, "panal"))


class ClientSettingsTest(OwnHostCase):
    images = ("alpine",)

    def test_the_detach_keys_of_the_config_file_replace_the_default(self):
        config = os.path.join(self.host.folder, "keys-config")
        os.mkdir(config)
        with open(os.path.join(config, "config.json"), "w") as file:
            json.dump({"detachKeys": "ctrl-x"}, file)
        self.docker("run", "--detach", "--name", "box", "alpine", "sleep", "1000").check()
        reader = ("sh", "-c", "stty raw -echo; echo ready; head -c 2 | od -An -tx1")
        for program in CLIENTS:
            for command in (("run", "--rm", "-it", "alpine"), ("exec", "-it", "box")):
                terminal = Terminal([program, *command, *reader], {**self.host.environment(), "DOCKER_CONFIG": config}, 24, 80)
                self.host.streams.append(terminal)
                terminal.read_until("ready")
                terminal.send("\x10\x11")
                self.assertIn("10 11", terminal.finish().out, (program, command))

    def test_an_unreadable_config_file_causes_a_warning_and_an_empty_one_does_not(self):
        path = os.path.join(self.host.scratch, "config.json")
        for program in CLIENTS:
            command = (program, "--config", self.host.scratch, "context", "show")
            os.symlink(path, path)
            self.assertIn("WARNING: Error loading config file", self.host.run_in(*command).check().err, program)
            os.remove(path)
            with open(path, "w") as file:
                file.write("\n")
            self.assertEqual(self.host.run_in(*command).check().err, "", program)
            os.remove(path)

    def test_a_port_without_a_target_is_rejected_by_that_name(self):
        for program in CLIENTS:
            result = self.host.run_in(program, "-H", "unix://" + self.host.socket, "service", "create", "--publish", "published=80", "alpine")
            self.assertIn("missing mandatory field 'target'", result.err, program)

    def test_an_update_replaces_the_external_cas(self):
        certificate = os.path.join(make_ca(os.path.join(self.host.folder, "ca")), "ca.pem")
        self.docker("swarm", "init").check()
        for number, program in enumerate(CLIENTS * 2):
            url = f"https://127.0.0.1:9/{number}"
            self.host.run_in(program, "-H", "unix://" + self.host.socket, "swarm", "update", "--external-ca", f"protocol=cfssl,url={url},cacert={certificate}").check()
            self.assertEqual([ca["URL"] for ca in self.host.api("GET", "/swarm").json["Spec"]["CAConfig"]["ExternalCAs"]], [url])
