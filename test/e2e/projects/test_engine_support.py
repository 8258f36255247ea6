"""What the engine provides for deployments: the last run of a service, shared namespaces, checkpoints and the release of images."""

import json
import os
import urllib.parse

from case import EngineCase, OwnHostCase
from projects.fixture import PROJECT_LABEL, Copy, service
from projects.pause import Pause
from talk import until

QUIET = ("--stop-timeout", "0", "alpine", "sleep", "999")


def labels(project, name, oneoff="False"):
    return ("-l", f"{PROJECT_LABEL}={project}", "-l", f"com.docker.compose.service={name}", "-l", f"com.docker.compose.oneoff={oneoff}")


class LastRunTest(OwnHostCase):
    def setUp(self):
        super().setUp()
        self.state = os.path.join(self.host.data_root, "project-state")
        os.makedirs(os.path.join(self.state, "shop"))
        self.path = os.path.join(self.state, "shop/last-run/db.json")

    def test_the_latest_run_is_recorded_whichever_is_removed_last(self):
        for name in ("old", "new"):
            self.docker("run", "--name", name, *labels("shop", "db"), "-l", "token=secret", "-v", f"{name}:/data", "alpine", "true").check()
        new = self.host.inspect("new")
        self.docker("rm", "new").check()
        self.docker("container", "prune", "-f").check()
        del new["Config"]["Labels"]["token"]
        with open(self.path) as file:
            self.assertEqual(json.load(file), {"Image": new["Image"], "Config": {"Image": "alpine", "Labels": new["Config"]["Labels"]},
                                               "Created": new["Created"], "HostConfig": {"Mounts": []}, "Mounts": new["Mounts"], "State": {"StartedAt": new["State"]["StartedAt"]}})
        self.assertEqual(os.stat(self.path).st_mode & 0o777, 0o600)

    def test_other_containers_leave_nothing(self):
        self.docker("rm", self.docker("create", *labels("shop", "db"), "alpine").check().line).check()
        for other in (labels("shop", "db", "True"), labels("blog", "db"), labels("shop", "../db"), labels("shop", ""), labels(".", "db")):
            self.docker("run", "--rm", *other, "alpine", "true").check()
        self.assertEqual([(path, files) for path, _, files in os.walk(self.state)], [(self.state, []), (self.state + "/shop", [])])

    def test_a_failed_write_does_not_fail_the_removal(self):
        os.makedirs(self.path)
        self.docker("run", "--name", "db", *labels("shop", "db"), "alpine", "true").check()
        self.docker("rm", "db").check()
        self.assertIn("failed to record the last run", self.host.engine_log())


class RejoinTest(EngineCase):
    def owner(self, name):
        return self.docker("run", "-d", "--name", name, "--hostname", name, "--dns-search", f"{name}.test", "--ipc", "shareable", *QUIET).check().line

    def joiners(self, *ids):
        query = urllib.parse.quote(json.dumps({"panal.joins": ids}))
        return sorted(c["Names"][0][1:] for c in self.host.api("GET", f"/containers/json?all=1&filters={query}").expect().json)

    def rejoin(self, name, old, new):
        return self.host.api("POST", f"/panal/containers/{name}/rejoin", {"From": old, "To": new}).status

    def test_a_restart_joins_the_new_owner(self):
        old, new = self.owner("old"), self.owner("new")
        self.docker("run", "-d", "--rm", "--name", "app", *(f"--{kind}=container:old" for kind in ("network", "pid", "ipc")), *QUIET).check()
        self.docker("create", "--name", "debug", "--pid", "container:old", "--ipc", "container:new", *QUIET).check()
        self.assertEqual((self.joiners(old), self.joiners(new), self.joiners("absent", new)), (["app", "debug"], ["debug"], ["debug"]))
        self.assertEqual([self.rejoin("app", old, to) for to in ("absent", "app", "")], [404, 400, 400])

        self.host.exec("app", "touch", "/kept").check()
        self.assertEqual(self.rejoin("app", old, new), 204)
        self.docker("restart", "app").check()
        self.docker("rm", "-f", "old").check()
        self.assertEqual(self.rejoin("debug", old, new), 204)
        self.host.kill9()
        self.host.start()
        self.docker("start", "debug").check()

        self.assertEqual((self.joiners(old), self.joiners(new)), ([], ["app", "debug"]))
        script = "cat /etc/hostname /etc/hosts /etc/resolv.conf; hostname; for kind in net pid ipc; do readlink /proc/self/ns/$kind; done"
        self.assertEqual(self.host.exec("app", "sh", "-c", script).check().out, self.host.exec("new", "sh", "-c", script).check().out)
        self.host.exec("app", "test", "-e", "/kept").check()


class CheckpointSupportTest(OwnHostCase):
    def states(self, *names):
        return [self.host.inspect(name)["State"]["Status"] for name in names]

    def test_a_pause_lasts_as_long_as_its_connection(self):
        for name in ("db", "paused"):
            self.docker("run", "-d", "--name", name, *QUIET).check()
        self.docker("create", "--name", "stopped", *QUIET).check()
        self.docker("pause", "paused").check()
        with Pause(self.host, "db", "paused", "stopped", "removed") as pause:
            self.assertEqual(self.states("db", "paused"), ["paused", "paused"])
            start = self.host.stream("start", "stopped")
            self.docker("run", "--rm", "alpine", "true").check()
            self.assertEqual(self.states("stopped"), ["created"])
            self.assertEqual(pause.end(), "")
        start.finish()
        self.assertEqual(self.states("db", "paused", "stopped"), ["running", "paused", "running"])

        with Pause(self.host, "db"):
            pass
        until(lambda: self.states("db") == ["running"], "the end of the client resumes it")
        with Pause(self.host, "db", seconds=0.1) as pause:
            until(lambda: self.states("db") == ["running"], "the deadline resumes it")
            self.assertIsNone(pause.end())
        with Pause(self.host, "db", "paused") as pause:
            self.host.kill9()
            self.assertIsNone(pause.end())
        self.host.start()
        self.assertEqual(self.states("db", "paused"), ["running", "paused"])

        with Pause(self.host, "db") as pause:
            self.docker("unpause", "db").check()
            self.docker("pause", "db").check()
            self.assertEqual(pause.end(), "container db has not stayed paused")
        self.assertEqual(self.states("db"), ["paused"])

    def test_no_container_starts_during_an_exchange(self):
        self.docker("run", "-d", "--name", "db", "--restart", "always", *labels("shop", "db"), *QUIET).check()
        os.makedirs(state := os.path.join(self.host.data_root, "project-state/shop"))
        with open(state + "/exchange.json", "w"):
            pass
        self.host.power_off()
        self.host.power_on()
        self.host.start()
        message = "an exchange of the data of project shop is unfinished"
        until(lambda: message in self.host.inspect("db")["State"]["Error"], "the restart is refused")
        self.assertFails(self.docker("run", "--rm", *labels("shop", "db", "True"), "alpine", "true"), message, code=125)
        self.docker("run", "--rm", *labels("blog", "db"), "alpine", "true").check()
        os.remove(state + "/exchange.json")
        self.docker("start", "db").check()

    def test_the_writers_of_a_path_are_listed(self):
        os.makedirs(self.host.path("/srv/data/inner"))
        os.symlink("data", self.host.path("/srv/link"))
        self.docker("volume", "create", "-o", "type=none", "-o", "o=bind", "-o", "device=/srv/data", "bound").check()
        mounts = {"at": "/srv/data:/d", "below": "/srv/data/inner:/d", "linked": "/srv/link:/d", "bound": "bound:/d", "volume": "plain:/d",
                  "above": "/srv:/d", "beside": "/srv/database:/d", "reader": "/srv/data:/d:ro"}
        for name, mount in mounts.items():
            self.docker("create", "--name", name, "-v", mount, "alpine").check()

        def writers(*paths):
            query = urllib.parse.quote(json.dumps({"panal.writes": paths}))
            return {c["Names"][0][1:] for c in self.host.api("GET", f"/containers/json?all=1&filters={query}").expect().json}
        self.assertEqual(writers("/srv/data"), {"at", "below", "linked", "bound"})
        self.assertEqual(writers("/srv/data/inner/", self.host.inspect("plain", "volume")["Mountpoint"]), {"below", "volume"})


class ReleaseTest(OwnHostCase):
    def release(self, *ids):
        return self.host.api("POST", "/panal/images/release", {"IDs": ids})

    def test_only_images_that_nothing_needs_are_removed(self):
        shop = Copy(self.host, "/srv/shop")
        ids = {}
        for name in ("unused", "stopped", "revision", "unnamed"):
            shop.write("Dockerfile", f"FROM alpine\nLABEL name={name}\n")
            ids[name] = shop.panal("build", "-q", "-t", name, "-t", f"{name}:2", ".").check().line
        self.docker("create", "stopped").check()
        self.docker("swarm", "init", "--advertise-addr", "127.0.0.1").check()
        for image in ("revision", "alpine"):
            shop.describe(app=service(image=image))
            shop.deploy("--yes").check()

        self.assertEqual(self.release(ids["unused"], "unnamed").status, 400)
        response = self.release(ids["unused"], ids["stopped"], ids["revision"], "sha256:" + "0" * 64)
        self.assertEqual(response.expect().json, {"Kept": [ids["stopped"], ids["revision"]]})
        self.assertEqual(set(self.docker("images", "--format", "{{.Repository}}").lines), {"alpine", "stopped", "revision", "unnamed"})

    def test_the_stages_of_a_released_image_leave_the_build_cache(self):
        shop = Copy(self.host, "/srv/shop")
        shop.write("Dockerfile", "FROM alpine AS tools\nRUN cat /proc/sys/kernel/random/uuid > /tool\nFROM tools AS build\nCOPY source /source\nLABEL a=b\n"
                                 "FROM alpine\nCOPY --from=tools /tool /tool\nCOPY --from=build /source /program\n")

        def build(source):
            shop.write("source", source)
            return shop.panal("build", "-q", "-t", "app", ".").check().line

        def count_layers():
            return len(os.listdir(os.path.join(self.host.data_root, "layers")))

        without_builds = count_layers()
        old = build("1")
        with_one_build = count_layers()
        new = build("22")
        self.assertEqual(self.release(old).expect().json, {"Kept": []})
        self.assertEqual(count_layers(), with_one_build)
        self.assertEqual(build("22"), new)
        self.release(new).expect()
        self.assertEqual(count_layers(), without_builds)
