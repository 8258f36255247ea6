"""Commands inside of a project's containers, and images that the project builds, with `panal compose`."""

import subprocess

from compose.test_projects import PANAL, PanalComposeCase
from lab import until

BUILT = """
services:
  web:
    build: {context: ., args: {WHO: "${WHO:-bee}"}, labels: {own: x}}
    command: sleep 100
    stop_signal: KILL
    depends_on: {db: {condition: service_healthy}}
    ports: ["127.0.0.1:8081:80"]
  db: {image: alpine, command: sleep 100, stop_signal: KILL, healthcheck: {test: "true", interval: 100ms}}
"""


class ExecAndBuildTest(PanalComposeCase):
    def setUp(self):
        super().setUp()
        self.write({"compose.yaml": BUILT, "Dockerfile": "FROM alpine\nARG WHO\nRUN echo $WHO > /who\n"})

    def test_images_are_built_when_they_are_missing_or_it_is_asked_for(self):
        self.panal("up", "-d").check()
        self.assertEqual(self.panal("exec", "-T", "web", "cat", "/who").line, "bee")
        before = self.ids()
        self.panal("up", "-d", WHO="wasp").check()
        self.assertEqual(self.ids(), before)
        self.panal("up", "-d", "--build", WHO="wasp").check()
        self.assertEqual(self.panal("exec", "-T", "web", "cat", "/who").line, "wasp")
        self.assertEqual(self.ids()["day-db-1"], before["day-db-1"])
        self.assertNotIn("Recreate", self.stock("up", "-d", WHO="wasp").check().err)

    def test_run_brings_up_what_a_command_needs(self):
        done = self.panal("run", "--rm", "-e", "MORE=1", "web", "sh", "-c", "echo $MORE; exit 4")
        self.assertEqual((done.code, done.line), (4, "1"), done)
        self.assertEqual(list(self.ids()), ["day-db-1"])
        self.panal("run", "--rm", "-d", "--name", "gone", "web", "true").check()
        until(lambda: self.host.api("GET", "/containers/gone/json").status == 404, "it has removed itself")
        asked = subprocess.Popen([PANAL, "compose", "run", "--rm", "web", "sh", "-c", "trap 'exit 3' TERM; echo up; while :; do sleep 0.05; done"],
                                 cwd=self.folder, env=self.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        self.assertEqual(asked.stdout.readline(), b"up\n")
        asked.terminate()
        self.assertEqual(asked.wait(20), 3, "the program has got the signal")
        asked.stdout.close()
        self.assertEqual(list(self.ids()), ["day-db-1"])
        name = self.panal("run", "-d", "--name", "own", "web", "sleep", "100").check().line
        self.assertEqual(self.host.inspect("own")["Id"], name)
        self.assertEqual(self.host.inspect("own")["HostConfig"]["PortBindings"] or {}, {})
        self.assertEqual(self.panal("exec", "-T", "web", "hostname").check().line, name[:12])
        self.panal("kill", "web").check()
        self.assertFails(self.panal("exec", "-T", "web", "true"), "service \"web\" is not running")
        self.assertEqual(self.panal("exec", "-T", "db", "sh", "-c", "exit 5").code, 5)
