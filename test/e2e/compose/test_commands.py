"""The everyday commands of `panal compose` on one project, and what `develop.watch` does with changes."""

import json
import os
import signal
import subprocess

import lab
from compose.test_projects import PANAL, PanalComposeCase
from lab import until
from talk import Terminal

PROJECT = """
name: v
services:
  a: {image: alpine, command: sh -c 'trap "exit 4" TERM; echo up > /told; while :; do sleep 0.1; done', volumes: ["d:/d"], networks: {default: {aliases: [other]}}}
  b: {image: alpine, command: sh -c 'exit 3', volumes: ["e:/e"]}
volumes: {d: , e: }
"""


class CommandTest(PanalComposeCase):
    def setUp(self):
        super().setUp()
        self.write({"compose.yaml": PROJECT})

    def test_ps_shortens_by_characters_and_rejects_unknown_filters(self):
        self.write({"compose.yaml": 'services: {a: {image: alpine, command: [echo, "' + "\u00e9" * 30 + '"]}}'})
        self.panal("create").check()
        self.assertEqual(self.panal("ps", "-a", "--format", "{{.Command}}").check().out, self.stock("ps", "-a", "--format", "{{.Command}}").check().out)
        for client in (self.stock, self.panal):
            self.assertFails(client("ps", "--filter", "name=x"), "filter")

    def test_ps_has_the_fields_of_the_stock_client(self):
        self.panal("create", "a").check()
        for flags in ([], ["--no-trunc"]):
            ours, stock = (json.loads(client("ps", "-a", "--format", "json", *flags).check().out) for client in (self.panal, self.stock))
            self.assertEqual(sorted(ours), sorted(stock))
            for field in ("Command", "CreatedAt", "ID", "LocalVolumes", "Mounts", "Networks", "Size"):
                self.assertEqual(ours[field], stock[field], field)

    def test_run_allocates_a_terminal_on_request_or_in_a_terminal(self):
        def has_terminal(name):
            return self.host.inspect(name)["Config"]["Tty"]
        for name, flags, expected in (("detached", "-d", False), ("requested", "-d --tty", True), ("output", "--tty --interactive=false", True)):
            self.panal("run", "--name", name, *flags.split(), "b", "true").check()
            self.assertEqual(has_terminal(name), expected, flags)
        piped = self.panal("run", "--tty", "b", "cat", input="text").check()
        self.assertEqual(piped.out, "text")
        self.assertIn("--tty is ignored", piped.err)
        self.host.streams.append(Terminal([PANAL, "compose", "--project-directory", self.folder, "run", "-d", "--name", "typed", "b"], self.host.environment()))
        self.host.streams[-1].finish().check()
        self.assertTrue(has_terminal("typed"))

    def test_pause_succeeds_if_the_service_is_paused_afterwards(self):
        self.panal("up", "-d", "a").check()
        for _ in range(2):
            self.panal("pause", "a").check()
            self.assertTrue(self.host.inspect("v-a-1")["State"]["Paused"])
        self.assertFails(self.panal("pause", "unknown"), "no such service")
        self.panal("unpause", "a").check()

    def test_each_does_to_the_project_what_the_engine_does_to_a_container(self):
        self.panal("up", "-d").check()
        waited = self.panal("wait", "b")
        self.assertEqual((waited.code, waited.lines[-1].rpartition('" ')[2]), (3, "exited with status code 3"), waited)
        self.panal("scale", "a=2").check()
        self.assertEqual(self.panal("ps", "--services").lines, ["a"])
        for flags in (["--services", "--format", "json"], ["--services", "-q"]):
            self.assertEqual(sorted(self.panal("ps", *flags).lines), sorted(self.stock("ps", *flags).check().lines), flags)
        self.assertEqual(len(self.panal("ps", "-q", "a").lines), 2)
        self.assertEqual(self.panal("ps", "--format", "{{.Service}} {{.Name}} {{.State}}").lines, ["a v-a-1 running", "a v-a-2 running"])
        self.assertEqual(self.panal("volumes", "-q").lines, ["v_d", "v_e"])
        self.assertEqual(self.panal("volumes", "-q", "b").lines, ["v_e"])
        self.panal("commit", "-m", "now", "--index", "2", "a", "made:1").check()
        self.assertEqual(self.docker("run", "--rm", "made:1", "cat", "/told").line, "up")
        self.panal("export", "-o", "a.tar", "a").check()
        self.assertGreater(os.path.getsize(os.path.join(self.folder, "a.tar")), 1 << 20)
        self.assertEqual([line.split()[1] for line in self.panal("stats", "--no-stream").lines[1:]], ["v-a-1", "v-a-2"])
        self.docker("rmi", "-f", "made:1")

    def test_inline_configs_keep_long_paths_modes_and_owners(self):
        target = "/" + "a" * 60 + "/" + "b" * 60
        self.write({"compose.yaml": f"""
services:
  a: {{image: alpine, configs: [{{source: c, target: {target}, mode: 0440, uid: "7", gid: "8"}}]}}
configs: {{c: {{content: hi}}}}
"""})
        shown = self.panal("run", "--rm", "a", "sh", "-c", f"stat -c '%a %u %g' {target}; cat {target}")
        self.assertEqual(shown.lines, ["440 7 8", "hi"], shown)

    def test_events_are_those_that_the_stock_client_tells(self):
        self.panal("up", "-d").check()
        self.panal("wait", "b")
        self.panal("kill", "a").check()
        until(lambda: not self.host.is_running("v-a-1"), "it has ended")
        now = self.host.api("GET", "/info").json["SystemTime"]
        ours = self.panal("events", "--json", "--since", "1", "--until", now).check().lines
        stock = self.stock("events", "--json", "--since", "1", "--until", now).lines  # it calls the end of the stream an error
        self.assertEqual([json.loads(line) for line in ours], [json.loads(line) for line in stock])
        self.assertIn("die", [json.loads(line)["action"] for line in ours])
        self.assertRegex(self.panal("events", "--since", "1", "--until", now, "b").lines[0], r"^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{6} container create \w{64} \(image=alpine, name=v-b-1\)$")

    def test_copies_reach_every_container_of_a_service(self):
        self.panal("up", "-d", "--scale", "a=2", "a").check()
        made = self.panal("run", "-d", "--name", "aside", "a").check()
        self.write({"word": "new"})
        self.assertIn("DRY-RUN MODE - Container v-a-2  Copied", self.panal("--dry-run", "cp", "word", "a:/word").check().err)
        self.panal("cp", "word", "a:/word").check()
        self.assertEqual([self.host.exec(name, "cat", "/word").out for name in ("v-a-1", "v-a-2", "aside")], ["new", "new", ""], made)
        self.panal("cp", "--all", "word", "a:/all").check()
        self.assertEqual(self.host.exec("aside", "cat", "/all").out, "new")
        self.panal("cp", "--index", "2", "a:/word", "back").check()
        with open(os.path.join(self.folder, "back")) as file:
            self.assertEqual(file.read(), "new")
        self.assertFails(self.panal("cp", "word", "other"), "SERVICE:PATH")

    def test_progress_for_programs(self):
        told = [json.loads(line) for line in self.panal("--progress", "json", "up", "-d", "a").check().err.splitlines()]
        self.assertIn({"id": "Container v-a-1", "status": "Started"}, told)
        self.assertFails(self.panal("--progress", "jsn", "ps"), "invalid value for --progress")

    def test_restarts_are_told_while_it_is_attached(self):
        self.write({"compose.yaml": "services: {r: {image: alpine, command: sh -c 'exit 2', restart: 'on-failure:1'}}"})
        self.assertEqual(self.panal("up").check().lines, ["Attaching to r-1", "r-1 exited with code 2 (restarting)", "r-1 exited with code 2"])

    def test_mistakes_are_answered_with_the_right_word(self):
        self.assertFails(self.panal("up", "--detached"), "unknown flag: --detached\nDid you mean --detach?")
        self.assertFails(self.panal("exec", "a"), "'panal compose exec' requires at least 2 arguments", "Usage:  panal compose exec [OPTIONS] SERVICE COMMAND [ARG...]")
        self.assertFails(self.panal("build", "--print"), "--print is not supported: ", "'panal compose config'")
        self.assertFails(self.panal("publish", "me/app"), "keep Compose files in version control")
        self.assertFails(self.panal("bridge", "convert"), "'panal compose up --swarm'")
        self.assertIn("--remove-orphans", self.panal("down", "--help").check().out)

    def test_a_rehearsal_tells_everything_and_changes_nothing(self):
        told = self.panal("--dry-run", "up").check().err
        for part in ("Network v_default", "Volume v_d", "Container v-a-1", "Container v-b-1"):
            self.assertIn(f"DRY-RUN MODE - {part}  ", told)
        self.assertEqual(self.ids(), {})
        self.assertEqual(self.host.api("GET", "/volumes").json["Volumes"], [])
        self.panal("up", "-d", "a").check()
        before = self.ids()
        self.assertIn("v-a-1", self.panal("down", "--dry-run").check().err)
        self.assertIn("v-a-1", self.panal("restart", "--dry-run").check().err)
        self.assertEqual(self.ids(), before)
        self.assertFails(self.panal("--dry-run", "exec", "a", "true"), "--dry-run")

    def test_scale_takes_several_services(self):
        self.assertFails(self.panal("scale", "a=4294967296"), "invalid --scale option")
        self.panal("scale", "a=2", "b=3").check()
        self.assertEqual([len(self.panal("ps", "-aq", service).lines) for service in ("a", "b")], [2, 3])
        self.assertFails(self.panal("scale"), "requires at least 1 argument")

    def test_completion_knows_verbs_flags_and_services(self):
        def after(*words):
            done = subprocess.run([PANAL, "__complete", *words], cwd=self.folder, env=self.environment(), stdout=subprocess.PIPE, text=True, check=True)
            return done.stdout.split()
        self.assertLessEqual({"up", "watch", "exec"}, {*after("compose", "")})
        self.assertNotIn("up", after("stop", "compose", ""), "a container may be named compose")
        self.assertEqual(after("compose", "up", "--no-r"), ["--no-recreate"])
        self.assertEqual(after("compose", "--project-d"), ["--project-directory"])
        self.assertEqual(after("compose", "logs", "-f", ""), ["a", "b"])
        self.assertEqual(after("compose", "scale", ""), ["a=", "b="])
        self.assertEqual(after("compose", "exec", "a", ""), [], "files, then")
        self.write({"other.yaml": "services: {c: {image: alpine}}"})
        self.assertEqual(after("compose", "-f", "other.yaml", "up", ""), ["c"])


class BuildTest(PanalComposeCase):
    def test_a_dockerfile_in_the_file_and_an_image_of_another_service(self):
        self.write({"word": "there", "compose.yaml": """
name: v
services:
  base: {build: {context: ., dockerfile_inline: "FROM alpine\\nCOPY word /word\\n"}}
  app:
    build: {context: ., dockerfile_inline: "FROM base\\nRUN echo $$(cat /word) and here > /word\\n", additional_contexts: {base: "service:base"}}
    command: cat /word
"""})
        self.assertEqual(self.panal("run", "--rm", "--build", "app").check().line, "there and here")
        self.assertIn("DRY-RUN MODE - Image v-app  Built", self.panal("--dry-run", "build", "app").check().err)


class MenuTest(PanalComposeCase):
    def up(self, *flags):
        self.host.streams.append(Terminal([PANAL, "compose", "--project-directory", self.folder, "up", *flags], self.host.environment()))
        return self.host.streams[-1]

    def test_keys_watch_files_and_leave_the_containers_running(self):
        self.write({"s": "1", "compose.yaml": """
name: m
services:
  w: {image: alpine, command: sh -c 'echo up; exec sleep 1000', stop_signal: KILL, develop: {watch: [{path: s, target: /s, action: sync}]}}
"""})
        screen = self.up()
        screen.read_until("d  detach   w  watch files")
        screen.send("w")
        screen.read_until("Watch enabled")
        self.write({"s": "22"})
        until(lambda: self.host.exec("m-w-1", "cat", "/s").out == "22", "the change is in the container")
        screen.send("d")
        self.assertEqual(screen.finish().code, 0)
        self.assertTrue(self.host.is_running("m-w-1"))
        again = self.up("--menu=false")
        again.read_until("up")
        again.send("\x03")
        ended = again.finish()
        self.assertEqual((ended.code, "detach" in ended.out), (130, False))
        self.assertFalse(self.host.is_running("m-w-1"))


class WatchTest(PanalComposeCase):
    def shown(self, path):
        """Empty while the container is between two lives."""
        try:
            return self.host.exec("day-w-1", "cat", path).out
        except AssertionError:
            return ""

    def test_changes_are_copied_built_or_restart_the_container(self):
        self.write({"src/a": "1", "cfg": "1", "Dockerfile": "FROM alpine\nCOPY code /code\n", "code": "1", ".dockerignore": "**/*.tmp\n", "compose.yaml": """
services:
  w:
    build: .
    command: sh -c 'trap exit TERM; cat /cfg > /seen; while :; do sleep 0.1; done'
    develop:
      watch:
        - {path: src, target: /src, action: sync+exec, exec: {command: echo synced}}
        - {path: cfg, target: /cfg, action: sync+restart}
        - {path: code, action: rebuild}
"""})
        process = subprocess.Popen([PANAL, "compose", "up", "--watch"], cwd=self.folder, env=self.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.host.streams.append(lab.Stream(process, "panal compose up --watch"))
        self.host.streams[-1].read_until("Watch enabled")
        self.write({"src/b.tmp": "2", "src/a": "22"})
        until(lambda: self.shown("/src/a") == "22", "the change is in the container")
        self.host.streams[-1].read_until("| synced")
        self.assertEqual(self.host.exec("day-w-1", "ls", "/src").out, "a\n", "what no build would see is left out")
        self.write({"cfg": "22"})
        until(lambda: self.shown("/seen") == "22", "the program has started again with it")
        before = self.host.inspect("day-w-1")["Image"]
        self.write({"code": "22"})
        until(lambda: self.shown("/code") == "22", "the container is one of the new image")
        until(lambda: self.host.api("GET", f"/images/{before}/json").status == 404, "the image in its place before is gone")
        process.send_signal(signal.SIGINT)
        process.wait()
