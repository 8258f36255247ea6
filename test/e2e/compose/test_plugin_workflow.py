"""A developer's workflow with the current Compose plugin and its default builder."""

import os
import shutil
import subprocess

import lab
from case import EngineCase
from lab import until


class ComposeCase(EngineCase):
    """Compose's files lie in `self.folder`, the project is `day`."""

    def setUp(self):
        super().setUp()
        self.folder = os.path.join(self.host.scratch, "day")
        shutil.rmtree(self.folder, ignore_errors=True)

    def write(self, files):
        for name, text in files.items():
            path = os.path.join(self.folder, name)
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "w") as file:
                file.write(text)

    def environment(self, **more):
        return {**{key: value for key, value in self.host.environment().items() if key != "DOCKER_BUILDKIT"}, **more}

    def compose(self, *arguments, environment=None, input=""):
        command = [lab.DOCKER, "compose", "--progress=plain", *arguments]
        done = subprocess.run(command, cwd=self.folder, env=self.environment(**environment or {}), input=input, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=60 * lab.SLOW)
        return lab.Result(command, done.returncode, done.stdout, done.stderr)

    def follow(self, *arguments):
        process = subprocess.Popen([lab.DOCKER, "compose", "--progress=plain", *arguments], cwd=self.folder, env=self.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.host.streams.append(lab.Stream(process, "docker compose " + " ".join(arguments)))
        return self.host.streams[-1]

    def inside(self, service, command):
        return self.compose("exec", "-T", service, "sh", "-c", command).out


APPLICATION = """
services:
  setup:
    image: alpine
    command: sh -c 'echo made > /data/it'
    volumes: [data:/data]
  web:
    build: {context: ., args: {WHO: bee}}
    command: sh -c 'trap exit TERM; touch /ready; while :; do sleep 0.1; done'
    healthcheck: {test: test -e /ready, interval: 30s, start_period: 20s, start_interval: 200ms}
    depends_on:
      setup: {condition: service_completed_successfully}
    expose: ["80", "90"]
    environment: [LEVEL]
    env_file: [{path: web.env}, {path: none.env, required: false}]
    volumes: [data:/data:ro]
    secrets: [word, {source: key, target: /etc/key}]
    configs:
      - {source: greeting, target: /etc/greeting}
      - {source: shape, target: /etc/shape}
  after:
    image: alpine
    command: sleep 1000
    stop_signal: KILL
    depends_on:
      web: {condition: service_healthy}
  tool:
    image: alpine
    profiles: [tools]
    command: echo a tool
volumes: {data: {}}
secrets:
  word: {file: word}
  key: {environment: KEY}
configs:
  greeting: {content: "hello ${KEY}"}
  shape: {file: shape}
"""


class WorkflowTest(ComposeCase):
    def test_up_use_and_down(self):
        self.write({"compose.yaml": APPLICATION, "Dockerfile": "FROM alpine\nARG WHO\nRUN echo $WHO > /who\nEXPOSE 80\n", "word": "honey\n", "shape": "six\n", "web.env": "FROM_FILE=yes\n"})
        given = {"KEY": "wax", "LEVEL": "high"}
        self.compose("up", "--build", "-d", "--wait", "--wait-timeout", "50", "web", "after", environment=given).check()
        self.assertEqual(self.inside("web", "cat /who /data/it /run/secrets/word /etc/key; echo; cat /etc/greeting; echo; cat /etc/shape; echo $LEVEL $FROM_FILE").split(),
                         ["bee", "made", "honey", "wax", "hello", "wax", "six", "high", "yes"])
        self.assertEqual(sorted(self.compose("ps", "--services").lines), ["after", "web"], "no tool without its profile")
        self.assertEqual(self.compose("ps", "--format", "{{.Ports}}", "web").line, "80/tcp, 90/tcp", "one port is one, whoever exposes it")
        self.assertEqual(self.compose("run", "--rm", "-T", "tool").check().out, "a tool\n")
        self.assertEqual(self.compose("run", "--rm", "-T", "-e", "A=b", "web", "sh", "-c", "cat; echo $A; exit 3", input="typed\n", environment=given).check(3).out, "typed\nb\n")
        before = self.compose("ps", "-q").lines
        self.assertNotIn("Recreate", self.compose("up", "-d", "web", "after", environment=given).check().err)
        self.assertEqual(self.compose("ps", "-q").lines, before, "nothing has changed, so nothing is replaced")
        self.compose("down", "-v", "--rmi", "local", environment=given).check()
        self.assertEqual((self.docker("ps", "-aq").lines, self.docker("volume", "ls", "-q").lines, self.docker("images", "-q", "day-web").lines), ([], [], []))


class WatchTest(ComposeCase):
    FILE = """
services:
  web:
    build: .
    init: true
    command: sleep 1000
    develop:
      watch:
        - {action: sync, path: ./src, target: /app/src, ignore: ["*.tmp"]}
        - {action: sync+restart, path: ./etc, target: /app/etc}
        - {action: rebuild, path: needs}
"""

    def test_what_is_saved_arrives(self):
        self.write({"compose.yaml": self.FILE, "Dockerfile": "FROM alpine\nCOPY . /app\n", "src/page": "one", "etc/setting": "1", "needs": "a"})
        watching = self.follow("up", "--watch")
        watching.read_until("Watch enabled")
        first = self.compose("ps", "-q", "web").line
        self.write({"src/new/page": "two", "src/note.tmp": "x"})
        until(lambda: self.inside("web", "cat /app/src/new/page") == "two", "a new file is there")
        shutil.rmtree(os.path.join(self.folder, "src", "new"))
        self.write({"src/late": "three"})
        until(lambda: self.inside("web", "ls -A /app/src").split() == ["late", "page"], "what was removed is gone, what came with it is there, and what is ignored is not")
        begun = self.host.inspect(first)["State"]["StartedAt"]
        self.write({"etc/setting": "2"})
        until(lambda: self.host.inspect(first)["State"]["StartedAt"] != begun and self.inside("web", "cat /app/etc/setting") == "2", "it was restarted with the new setting")
        self.write({"needs": "b"})
        until(lambda: self.inside("web", "cat /app/needs") == "b", "the image is built anew and its container replaced")
        self.assertNotEqual(self.compose("ps", "-q", "web").line, first)

    def test_a_command_that_is_attached_to_and_then_started(self):
        """So Compose removes files in a container; what it copies after that must not be lost."""
        box = self.docker("run", "-d", "--init", "alpine", "sleep", "1000").check().line
        made = self.host.api("POST", f"/containers/{box}/exec", {"Cmd": ["touch", "/here"], "AttachStderr": True}).expect().json["Id"]
        answers = [self.host.api("POST", f"/exec/{made}/start", {"Detach": detached}) for detached in (False, False, True)]
        self.assertEqual([answer.status for answer in answers], [200, 200, 409])
        self.assertIn(b"has already run", answers[1].body)
        self.assertEqual(self.docker("exec", box, "ls", "/here").check().line, "/here")
