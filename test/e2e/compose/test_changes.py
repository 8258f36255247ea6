"""What the second command on a project does, where the generated sequences do not reach, and where its inputs come from."""

import json
import signal
import subprocess

import lab
from compose.test_projects import PANAL, PanalComposeCase
from lab import until

IDLE = {"image": "alpine", "command": "sleep 1000", "stop_signal": "KILL", "network_mode": "none"}
NETWORKED = {"image": "alpine", "command": "sleep 1000", "stop_signal": "KILL"}


class ChangeTest(PanalComposeCase):
    def define(self, services, path="compose.yaml", **sections):
        self.write({path: json.dumps({"name": "day", "services": services, **sections})})

    def background(self, *arguments):
        process = subprocess.Popen([PANAL, "compose", *arguments], cwd=self.folder, env=self.environment(),
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.host.streams.append(lab.Stream(process, "panal compose " + " ".join(arguments)))
        return self.host.streams[-1]

    def test_up_completes_an_interrupted_replacement(self):
        for is_old_removed in (False, True):
            with self.subTest(is_old_removed=is_old_removed):
                # The process ignores the stop signal, so the replacement waits until it is interrupted.
                service = {**IDLE, "stop_signal": "WINCH", "stop_grace_period": "1h", "container_name": "db"}
                self.define({"db": service})
                self.panal("up", "-d").check()
                self.define({"db": {**IDLE, "container_name": "db", "hostname": "new"}})
                replacing = self.background("up", "-d")
                until(lambda: len(self.host.containers()) == 2, "the replacement exists")
                replacing.process.send_signal(signal.SIGHUP)
                replacing.process.wait()
                self.docker(*(["rm", "-f"] if is_old_removed else ["kill"]), "db").check()
                self.panal("up", "-d").check()
                self.assertEqual(list(self.ids()), ["db"])
                self.assertEqual(self.host.exec("db", "hostname").line, "new")
                self.panal("down").check()

    def test_start_interval_without_start_period_causes_a_warning(self):
        self.define({"db": {**IDLE, "healthcheck": {"test": "true", "start_interval": "1s"}}})
        self.assertIn("services.db.healthcheck.start_interval has no effect without start_period", self.panal("create").check().err)

    def test_edited_secrets_and_configs_are_applied(self):
        def define(key):
            self.define({"app": {**IDLE, "configs": ["site"], "secrets": ["word", "key"]}}, configs={"site": {"content": "$SITE"}},
                        secrets={"word": {"environment": "WORD"}, "key": {"file": key}})

        def up(site, word):
            self.panal("up", "-d", SITE=site, WORD=word).check()
            return self.host.exec("day-app-1", "cat", "/site", "/run/secrets/word", "/run/secrets/key").out
        self.write({"first": "a", "second": "b"})
        define("first")
        self.stock("up", "-d", SITE="1", WORD="1").check()
        before = self.ids()
        self.assertEqual((up("1", "1"), self.ids()), ("11a", before))
        self.assertEqual(up("2", "1"), "21a")
        self.assertEqual(up("2", "22"), "222a")
        define("second")
        self.assertEqual(up("2", "22"), "222b")
        self.host.exec("day-app-1", "sh", "-c", "echo -n own > /site").check()
        self.assertEqual(up("2", "22"), "own22b", "a container may rewrite its config")

    def test_scale_keeps_anonymous_volumes(self):
        self.define({"app": {**IDLE, "volumes": ["/data"]}})
        self.panal("up", "-d").check()
        self.host.exec("day-app-1", "touch", "/data/row").check()
        self.define({"app": {**IDLE, "volumes": ["/data"], "working_dir": "/data"}})
        self.panal("scale", "app=1").check()
        self.assertEqual(self.host.exec("day-app-1", "ls").line, "row")

    def test_a_container_follows_its_volume_network_and_mounted_image(self):
        def up(volume):
            mounts = ["data:/data", {"type": "image", "source": "files", "target": "/files"}]
            self.define({"app": {**NETWORKED, "volumes": mounts}}, volumes={"data": {"name": volume}})
            self.panal("up", "-d").check()
            return self.host.inspect("day-app-1")
        self.host.api("POST", "/images/alpine/tag?repo=files").expect()
        first = up("one")
        self.assertEqual(up("one")["Id"], first["Id"])
        self.assertIn("two", [mount["Name"] for mount in up("two")["Mounts"]])
        self.host.api("POST", "/networks/day_default/disconnect", {"Container": "day-app-1"}).expect()
        self.assertEqual(list(up("two")["NetworkSettings"]["Networks"]), ["day_default"])
        self.host.exec("day-app-1", "touch", "/new").check()
        self.host.api("POST", "/commit?container=day-app-1&repo=files", {}).expect()
        up("two")
        self.host.exec("day-app-1", "ls", "/files/new").check()

    def test_a_changed_network_does_not_stop_other_services(self):
        def define(version):
            self.define({"app": NETWORKED, "db": NETWORKED}, networks={"default": {"labels": {"version": version}}})
        define("1")
        self.panal("up", "-d").check()
        define("2")
        self.assertFails(self.panal("up", "-d", "db"), "cannot replace network day_default", "day-app-1")
        self.assertTrue(self.host.is_running("day-app-1") and self.host.is_running("day-db-1"))
        self.panal("stop", "app").check()
        self.panal("up", "-d", "db").check()
        self.panal("up", "-d").check()
        self.host.exec("day-app-1", "nslookup", "db").check()

    def test_a_foreground_up_leaves_dependencies_running(self):
        self.define({"db": IDLE, "job": {**IDLE, "command": "sh -c 'exit 3'", "depends_on": ["db"]}, "app": {**IDLE, "command": "sh -c 'echo ready; sleep 1000'", "depends_on": ["db"]}})
        self.assertCode(self.panal("up", "--exit-code-from", "job", "job"), 3)
        self.panal("up", "--attach-dependencies", "job").check()
        stream = self.background("up", "app")
        stream.read_until("ready")
        stream.process.send_signal(signal.SIGINT)
        self.assertEqual(stream.finish().code, 130)
        self.assertEqual([self.host.is_running(name) for name in ("day-db-1", "day-app-1")], [True, False])

    def test_restart_waits_for_a_healthy_dependency(self):
        check = {"test": "echo checked >> /data/log", "interval": "1h", "start_period": "1h", "start_interval": "300ms"}
        self.define({"db": {**IDLE, "volumes": ["data:/data"], "healthcheck": check},
                     "app": {**IDLE, "volumes": ["data:/data"], "command": "sh -c 'echo app >> /data/log; sleep 1000'",
                             "depends_on": {"db": {"condition": "service_healthy", "restart": True}}}}, volumes={"data": {}})

        def log():
            return self.host.exec("day-db-1", "cat", "/data/log").lines
        self.panal("up", "-d").check()
        until(lambda: "app" in log(), "the app has started")
        self.panal("-p", "day", "--project-directory", self.host.scratch, "restart", "db").check()
        until(lambda: log().count("app") == 2, "the app has restarted")
        self.assertEqual(log(), ["checked", "app"] * 2)

    def test_one_off_containers_are_listed_and_cleaned_up(self):
        self.define({"app": IDLE})
        self.write({".env": "COMPOSE_REMOVE_ORPHANS=true"})
        self.panal("run", "--name", "once", "app", "true").check()
        self.assertEqual([self.panal("ps", *flags, "--format", "{{.Name}}").lines for flags in ([], ["-a"])], [[], ["once"]])
        images = self.panal("images")
        self.assertTable(images, "CONTAINER", "REPOSITORY", "TAG", "PLATFORM", "IMAGE ID", "SIZE", "CREATED")
        self.assertEqual(images.lines[1].split()[:3], ["once", "alpine", "latest"])
        self.assertIn("Found orphan containers ([once])", self.panal("create").check().err)
        self.panal("up", "--no-start").check()
        self.assertEqual(list(self.ids()), ["day-app-1"])

    def test_a_service_that_cannot_be_created_blocks_only_itself(self):
        self.define({"web": {**NETWORKED, "ports": ["127.0.0.1::443", "127.0.0.1::80"]}, "mail": {**IDLE, "env_file": "lost.env"},
                     "hooked": {**IDLE, "pre_start": [{"command": "true"}]}, "side": {**IDLE, "network_mode": "service:mail"}})
        self.assertFails(self.panal("up", "-d", "mail"), "lost.env not found")
        self.assertFails(self.panal("up", "-d", "hooked"), "pre_start: this hook is not supported")
        self.assertFails(self.panal("up", "-d", "--no-deps", "side"), "service mail: container missing")
        self.panal("--verbose", "up", "-d", "web").check()
        row = json.loads(self.panal("ps", "--format", "json").check().out)
        self.assertEqual([port["TargetPort"] for port in row["Publishers"]], [80, 443])
        self.assertRegex(row["Ports"], "->80/tcp.*->443/tcp")
        for command in ("logs", "down"):
            self.panal(command).check()
        self.define({}, volumes={"data": {}})
        self.panal("--all-resources", "up").check()
        self.host.inspect("day_data", "volume")

    def test_paths_on_the_command_line_start_at_the_working_directory(self):
        self.define({"app": IDLE}, path="sub/compose.yaml")
        self.write({"vars": "A=here", "sub/vars": "A=there"})
        done = self.panal("-f", "sub/compose.yaml", "run", "--rm", "--env-from-file", "vars", "--volumes", "./vars:/vars", "app", "sh", "-c", "echo $A; cat /vars")
        self.assertEqual(done.check().lines, ["here", "A=here"])

    def test_a_build_gets_the_values_of_dot_env_and_can_be_interrupted(self):
        self.define({"app": {"build": {"context": ".", "secrets": ["token"], "network": "none"}}}, secrets={"token": {"environment": "TOKEN"}})
        self.write({".env": "TOKEN=abc", "Dockerfile": "FROM alpine\nARG TOKEN\nRUN --mount=type=secret,id=token echo got $TOKEN $(cat /run/secrets/token)\n"})
        built = self.panal("build", "--build-arg", "TOKEN").check()
        self.assertIn("got abc abc", built.out)
        self.assertRegex(built.err, "day-app +Built")
        self.write({"Dockerfile": "FROM alpine\nRUN echo $((6 * 7)) seconds && sleep 1000\n"})
        stream = self.background("build")
        stream.read_until("42 seconds")
        stream.process.terminate()
        self.assertEqual(stream.finish().code, 130)
