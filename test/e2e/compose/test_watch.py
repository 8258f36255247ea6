"""What `panal compose watch` does to containers, and what it must never do to the user's files."""

import json
import os
import shutil
import subprocess

import lab
from compose.test_projects import PANAL, PanalComposeCase
from lab import until

IDLE = {"command": "sleep 1000", "stop_signal": "KILL", "network_mode": "none"}
SYNC = {"path": "src", "target": "/code", "action": "sync"}
CONTAINER = "day-w-1"


class WatchTest(PanalComposeCase):
    def define(self, rules, volume_definitions=None, **fields):
        image = {} if "build" in fields else {"image": "alpine"}
        self.write({"compose.yaml": json.dumps({"services": {"w": {**IDLE, **image, "develop": {"watch": rules}, **fields}}, "volumes": volume_definitions or {}})})

    def watch(self):
        """Returns what the command prints until it is ready."""
        process = subprocess.Popen([PANAL, "compose", "watch"], cwd=self.folder, env=self.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.output = lab.Stream(process, "panal compose watch")
        self.host.streams.append(self.output)
        return self.output.read_until("Watch enabled")

    def local(self, path):
        return os.path.join(self.folder, path)

    def shell(self, command):
        return self.host.exec(CONTAINER, "sh", "-c", command).out

    def state_of(self, *paths):
        """Any write or replacement changes the result."""
        return {path: (os.lstat(self.local(path)).st_ino, os.lstat(self.local(path)).st_ctime_ns) for path in paths}

    def test_bind_mounted_sources_are_never_written(self):
        self.write({"Dockerfile": "FROM alpine\nRUN ln -s /code /link", "last": "1"})
        os.symlink("src", self.local("alias"))
        bound = {"bound": {"driver_opts": {"type": "none", "o": "bind", "device": self.local("src")}}}
        targets = ("/code", "/link", "/aliased", "/project/src", "/volume")
        last = {"path": "last", "target": "/last", "action": "sync"}
        self.define([*({**SYNC, "target": target} for target in targets), last], bound, build=".",
                    volumes=["./src:/code", "./alias:/aliased", ".:/project", "bound:/volume"])
        printed = self.watch()
        self.write({"src/a": "22"})
        os.symlink("a", self.local("src/link"))
        before = self.state_of("src/a", "src/link")
        # The rules run in order, so all have seen the change once the last one has run twice.
        for text in ("22", "333"):
            self.write({"last": text})
            until(lambda text=text: self.shell("cat /last") == text, "the last rule has run")
        self.assertEqual(self.state_of("src/a", "src/link"), before)
        self.assertEqual(printed.count("because it is a bind mount"), len(targets), printed)

    def test_bind_mounts_below_the_target_are_neither_written_nor_deleted(self):
        self.write({"src/settings": "1", "src/old/a": "1", "private": "secret", "data/a": "secret"})
        self.define([SYNC], volumes=["./private:/code/settings", "./data:/code/old/data"])
        self.watch()
        before = self.state_of("private", "data/a")
        shutil.rmtree(self.local("src/old"))
        os.remove(self.local("src/settings"))
        for name in ("a", "b"):
            self.write({f"src/{name}": "22"})
            until(lambda name=name: self.shell(f"cat /code/{name}") == "22", "another file is synced")
        self.write({"src/settings": "22", "src/z": "22"})
        until(lambda: self.shell("cat /code/z") == "22", "the last file is synced")
        self.assertEqual(self.state_of("private", "data/a"), before)

    def test_a_target_in_an_unrelated_bind_mount_is_synced(self):
        os.mkdir(self.local("out"))
        self.define([{**SYNC, "x-initialSync": True}], volumes=["./out:/code"])
        self.watch()
        self.assertEqual(os.listdir(self.local("out")), ["a"])

    def test_the_image_is_built_first_and_a_rebuild_replaces_the_container(self):
        self.write({"Dockerfile": "FROM alpine\nCOPY src /code", "unused": "1"})
        self.define([SYNC, {"path": "unused", "action": "rebuild"}], build=".")
        self.panal("build").check()
        self.write({"src/a": "22"})
        self.watch()
        self.assertEqual(self.shell("cat /code/a"), "22")
        before = self.host.inspect(CONTAINER)["Id"]
        self.write({"unused": "22"})
        self.output.read_until("Started")
        self.assertNotEqual(self.host.inspect(CONTAINER)["Id"], before)

    def test_a_correction_restarts_a_crashed_service(self):
        self.write({"Dockerfile": "FROM alpine\nCOPY src /code", "src/main": "exit 1"})
        self.define([{**SYNC, "action": "sync+restart"}], build=".", command="sh /code/main")
        self.watch()
        self.host.wait_exited(CONTAINER)
        os.remove(self.local("src/a"))
        self.write({"main": "exec sleep 1000"})
        os.rename(self.local("main"), self.local("src/main"))
        self.host.wait_running(CONTAINER)
        self.output.read_until('service(s) ["w"] restarted')
        until(lambda: self.host.is_running(CONTAINER) and self.docker("exec", CONTAINER, "ls", "/code").out == "main\n", "the deletion has followed")

    def test_files_belong_to_the_containers_user_and_keep_their_type(self):
        self.write({"src/deep/private": "secret", "src/.a.swp": "", "src/a~": "", "src/deep/4913": "", "src/.#a": ""})
        os.chmod(self.local("src/deep/private"), 0o600)
        os.symlink("deep", self.local("src/link"))
        self.define([{**SYNC, "initial_sync": True}], user="1000")
        self.watch()
        self.assertEqual(self.shell("find /code | sort | xargs stat -c '%n %u %F'").splitlines(),
                         ["/code 1000 directory", "/code/a 1000 regular file", "/code/deep 1000 directory", "/code/deep/private 1000 regular file", "/code/link 1000 symbolic link"])
        os.remove(self.local("src/link"))
        self.write({"src/link/new": "22"})
        until(lambda: self.shell("cat /code/link/new") == "22", "a directory has replaced the link")
        self.assertEqual(self.shell("ls /code/deep"), "private\n")

    def test_incomplete_rules_are_rejected_before_anything_starts(self):
        for rule, message in (({"path": "src", "action": "rebuild"}, "needs a build section"), ({"path": "src", "action": "sync"}, "needs a target")):
            self.define([rule])
            for command in (["watch"], ["up", "--watch"]):
                self.assertFails(self.panal(*command), "services.w.develop.watch", message)
        self.assertEqual(self.ids(), {})
