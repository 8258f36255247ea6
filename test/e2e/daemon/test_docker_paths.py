"""Docker's paths and its systemd unit on a host without Docker."""

import json
import os
import subprocess
import tempfile
import unittest

import lab
from case import _Case
from lab import until

ROOT = "/var/lib/docker"


@unittest.skipIf(lab.IS_DOCKERD, "they are its own paths")
class DockerRootTest(_Case):
    def setUp(self):
        self.host = lab.Host(["alpine"], ["--data-root", "/var/lib/panal"], private=("/var/lib", "/usr/local/bin"))
        self.addCleanup(self.host.close)
        self.host.__enter__()

    def shell(self, script):
        return self.host.run_in("sh", "-c", script)

    def mounts(self):
        return [line.split()[1] for line in self.shell("cat /proc/mounts").lines if ROOT in line]

    def restart(self, *flags):
        self.host.engine_flags = ["--data-root", "/var/lib/panal", *flags]
        self.host.restart()

    def test_tools_find_volumes_and_logs_and_cannot_remove_them(self):
        self.shell("mount --make-rshared /").check()  # as under systemd
        self.shell(f"umount {ROOT}/containers {ROOT}/volumes").check()
        self.restart()
        script = "echo kept | tee /data/file /own; sleep 1000"
        identity = self.host.docker("run", "-d", "--name", "box", "-v", "data:/data", "alpine", "sh", "-c", script).check().line
        until(lambda: "kept" in self.shell(f"cat {ROOT}/containers/{identity}/{identity}-json.log").out, "the line is in the JSON log")
        self.restart()
        self.assertEqual(self.mounts(), [ROOT + "/containers", ROOT + "/volumes"])
        self.assertEqual(self.shell(f"stat -c %a {ROOT}").line, "700")

        shipper = self.host.docker("run", "--rm", "--log-driver", "none", "-v", f"{ROOT}:/docker", "alpine", "sh", "-c", "cat /docker/volumes/data/_data/file /docker/containers/*/*log*").check()
        self.assertEqual([shipper.lines[0], *(json.loads(line)["log"] for line in shipper.lines[1:])], ["kept", "kept\n"])
        cadvisor = f"cd /var/lib/panal && cat $(realpath -ms overlay2/$(cat image/overlay2/layerdb/mounts/{identity}/mount-id)/diff/own)"
        self.assertEqual(self.shell(cadvisor).line, "kept")

        self.assertNotEqual(self.shell(f"rm -rf {ROOT}").code, 0)
        self.assertEqual(self.host.exec("box", "cat", "/data/file", "/own").lines, ["kept", "kept"])
        self.host.docker("rm", "-f", "box").check()

    def test_a_writable_bind_mount_of_volumes_is_writable(self):
        def run(bind, script):
            return self.host.docker("run", "--rm", "--network", "none", "-v", bind, "alpine", "sh", "-c", script)

        run("data:/d", "echo kept > /d/first").check()
        run(f"{ROOT}/volumes:/all", "mv /all/data/_data/first /all/data/_data/second").check()
        run(f"{ROOT}/volumes/data/_data/new/:/d:rprivate", "echo new > /d/file").check()
        self.assertFails(run(f"{ROOT}/volumes:/all:ro", "rm /all/data/_data/second"), "Read-only file system")
        self.assertEqual(run("data:/d", "cat /d/second /d/new/file").check().lines, ["kept", "new"])

    def test_the_setting_and_a_docker_installation_turn_it_off(self):
        self.restart("--docker-mounts=false")
        self.assertEqual(self.shell("ls /var/lib").lines, ["panal"])
        self.restart("--data-root", "/var/lib/other")
        self.assertEqual(self.shell("ls /var/lib").lines, ["other", "panal"])
        self.restart()
        self.assertEqual(len(self.mounts()), 2)

        self.shell("ln -s /bin/true /usr/local/bin/dockerd").check()
        self.restart()
        self.assertEqual(self.mounts(), [])
        self.shell(f"rm /usr/local/bin/dockerd; mkdir -p {ROOT}/volumes/of-docker").check()
        self.restart()
        self.assertEqual((self.mounts(), self.shell(f"ls {ROOT}/volumes").line), ([], "of-docker"))

    def test_an_unread_configuration_of_docker_is_reported(self):
        self.shell("mkdir /run/upper /run/work && mount -t overlay etc -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work /etc").check()
        self.shell("""mkdir -p /etc/docker /etc/panal && echo '{"labels": ["from=docker"]}' > /etc/docker/daemon.json""").check()
        self.restart()
        info = self.host.api("GET", "/info").json
        self.assertEqual(info["Labels"], [])
        self.assertIn("/etc/docker/daemon.json has no effect", str(info["Warnings"]))
        self.shell("ln -sf /etc/docker/daemon.json /etc/panal/daemon.json").check()
        self.restart()
        info = self.host.api("GET", "/info").json
        self.assertEqual(info["Labels"], ["from=docker"])
        self.assertNotIn("daemon.json", str(info["Warnings"]))

    def test_the_removal_of_the_package_undoes_it(self):
        self.shell(f"set -e; . {lab.REPO}/packaging/setup/functions; remove_docker_mounts").check()
        self.assertEqual((self.mounts(), self.shell("ls /var/lib").lines), ([], ["panal"]))


class GeneratorTest(unittest.TestCase):
    def generate(self, files):
        """Runs the generator on a root with these files. Returns the names and link targets of what it wrote."""
        with tempfile.TemporaryDirectory() as root:
            for path, text in {"usr/lib/systemd/system/panal.service": "", "late/.keep": "", **files}.items():
                os.makedirs(os.path.dirname(f"{root}/{path}"), exist_ok=True)
                with open(f"{root}/{path}", "w") as file:
                    file.write(text)
            generator = os.path.join(lab.REPO, "packaging/systemd/panal-generator")
            subprocess.run([generator, "/nonexistent", "/nonexistent", root + "/late"], env={**os.environ, "PANAL_GENERATOR_ROOT": root}, check=True)
            listing = subprocess.run(["find", root + "/late", "!", "-type", "d", "!", "-name", ".keep", "-printf", "%P %l\n"], stdout=subprocess.PIPE, text=True, check=True)
            return listing.stdout.split()

    def test_docker_service_is_an_alias_only_without_docker(self):
        self.assertEqual(self.generate({}), ["docker.service", "/usr/lib/systemd/system/panal.service"])
        for_migrations = ["docker.socket.d/panal.conf", "panal-migration.service", "multi-user.target.wants/panal-migration.service", "../panal-migration.service"]
        self.assertCountEqual(self.generate({"lib/systemd/system/docker.service": ""}), ["docker.service.d/panal.conf", *for_migrations])
        stand_in = ["docker.service", "docker.service.d/zzz-panal.conf", "panal.service.d/docker.conf"]
        self.assertCountEqual(self.generate({"etc/systemd/system/docker.service.d/override.conf": "[Service]\nExecStart=\nExecStart=/usr/bin/dockerd\n"}), stand_in)
