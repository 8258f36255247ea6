"""The README's commands on other systems than Debian, and scripts/package-in-container with a stand-in for the compilation."""

import concurrent.futures
import os
import shutil

import lab
from case import EngineCase

CLONE = "/home/my clone"
OWNER = 1234
SYSTEMS = {
    "Ubuntu 24.04.1 LTS": 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"\nVERSION_CODENAME=noble\n',
    "Fedora Linux 41": "ID=fedora\nVERSION_ID=41\n",
    "Arch Linux": "ID=arch\n",
    "Debian GNU/Linux 11 (bullseye)": 'ID=debian\nVERSION_ID="11"\nVERSION_CODENAME=bullseye\n',
}
PACKAGE = """#!/usr/bin/env bash
set -e
cd "$(dirname "$0")/.."
[ ! -e build/CMakeCache.txt ]
if touch VERSION 2> /dev/null; then exit 1; fi
mkdir -p build/log
echo run >> build/log/package.log
[ ! -e fail ]
[ ! -e hang ] || { echo compiling && sleep 900; }
[ -z "$1" ] || touch build-arm64/object
echo "$SOURCE_DATE_EPOCH" | tee build/panal-2.0.0-linux-${1:-amd64}.tar.gz{,.sha256} > build/panal_2.0.0_${1:-amd64}.deb
"""
TOOLS = "bash basename dirname id stat chown mkdir mv cat".split()


class OtherSystemsTest(EngineCase):
    images = ("debian-slim",)

    def setUp(self):
        super().setUp()
        self.docker("tag", "debian:12-slim", "debian:12").check()
        self.clone = self.host.path(CLONE)
        shutil.copytree(os.path.join(lab.REPO, "scripts"), self.clone + "/scripts")
        self.addCleanup(shutil.rmtree, self.clone)
        self.write("VERSION", "2.0.0\n")
        os.chown(self.clone, OWNER, OWNER)
        os.mkdir(self.clone + "/path")
        for tool in TOOLS:
            os.symlink(shutil.which(tool), f"{self.clone}/path/{tool}")

    def write(self, name, text=""):
        path = os.path.join(self.clone, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w") as file:
            file.write(text)
        os.chmod(path, 0o755)

    def read(self, name):
        with open(os.path.join(self.clone, name)) as file:
            return file.read()

    def add_engine(self, name, client=os.path.join(lab.BIN, "panal"), socket=None):
        self.write("path/" + name, f'#!/bin/sh\necho "{name} $*" >> "{CLONE}/calls"\nexec {client} -H unix://{socket or self.host.socket} "$@"\n')

    def command(self, script, *arguments):
        return ["env", f"PATH={CLONE}/path", "SOURCE_DATE_EPOCH=77", f"{CLONE}/scripts/{script}", *arguments]

    def build(self, *arguments):
        self.write("scripts/package", PACKAGE)
        return self.host.run_in(*self.command("package-in-container", *arguments))

    def owners(self):
        return set(self.host.run_in("sh", "-c", 'find "$0"/build* -printf "%U:%G\n"', CLONE).check().lines)

    def test_the_commands_refuse_at_once_and_name_the_script(self):
        for name, fields in SYSTEMS.items():
            self.write("os-release", f'PRETTY_NAME="{name}"\n{fields}')
            for script in ("demo", "test", "package", "setup"):
                with self.subTest(system=name, script=script):
                    result = self.host.run_in("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/os-release && exec "$@"', CLONE + "/os-release", *self.command(script))
                    self.assertFails(result, f"but this is {name}.", "scripts/package-in-container")
                    self.assertEqual(result.out, "")
        self.assertFalse(os.path.exists(self.clone + "/build"))

    def test_the_results_belong_to_the_owner_of_the_clone(self):
        self.add_engine("docker", lab.DOCKER)
        self.add_engine("panal")
        self.assertIn("container with docker", self.build().check().out)
        self.assertIn("Wrote build/panal-2.0.0-linux-arm64.tar.gz\n", self.build("arm64").check().out)

        self.assertEqual(self.read("build/panal-2.0.0-linux-amd64.tar.gz"), "77\n")
        self.assertEqual(self.read("build/container/log/package.log"), "run\nrun\n", "the second build continues the first")
        self.assertEqual(os.listdir(self.clone + "/build/container-arm64"), ["object"])
        self.assertEqual(self.owners(), {f"{OWNER}:{OWNER}"})
        self.assertIn(f"--volume {CLONE}:/panal:ro,z --volume {CLONE}/build/container:/panal/build:z ", self.read("calls"))
        self.assertEqual(self.host.containers(), [])

    def test_the_hosts_build_and_an_earlier_release_are_kept(self):
        self.add_engine("panal")
        self.write("build/CMakeCache.txt")
        self.write("build/panal_1.0.0_amd64.deb")
        self.build().check()

        results = {"panal-2.0.0-linux-amd64.tar.gz", "panal-2.0.0-linux-amd64.tar.gz.sha256", "panal_2.0.0_amd64.deb"}
        self.assertEqual(set(os.listdir(self.clone + "/build")), results | {"CMakeCache.txt", "container", "other-releases"})
        self.assertEqual(os.listdir(self.clone + "/build/other-releases"), ["panal_1.0.0_amd64.deb"])

    def test_it_takes_the_first_engine_that_responds(self):
        self.assertFails(self.build(), "needs Docker, Podman or Panal")
        self.add_engine("docker", socket="/run/absent.sock")
        self.assertFails(self.build(), "no container engine responds", "docker: ", "/run/absent.sock")
        self.assertFails(self.build("riscv64"), "usage:", code=2)
        self.assertFalse(os.path.exists(self.clone + "/build"))
        self.add_engine("podman")
        self.add_engine("panal")
        self.assertIn("container with podman", self.build().check().out)

    def test_a_failed_build_leaves_its_log(self):
        self.add_engine("panal")
        self.write("fail")
        self.assertFails(self.build(), "build/container/log")
        self.assertEqual(self.read("build/container/log/package.log"), "run\n")
        self.assertEqual(self.owners(), {f"{OWNER}:{OWNER}"})

    def test_an_interrupted_build_ends_its_container(self):
        self.add_engine("panal")
        self.write("hang")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            build = pool.submit(self.build)
            container = lab.until(lambda: self.host.containers(all=False), "the container runs")[0]["Id"]
            self.host.wait_logs(container, "compiling")
            self.docker("kill", "--signal", "INT", container).check()
            self.assertFails(build.result(), "the build has failed")
        self.assertEqual(self.owners(), {f"{OWNER}:{OWNER}"})
