"""`docker compose`: today's plugin, with an application of two services that uses what most files use."""

import os
import subprocess

import lab
from case import EngineCase

FILE = """
services:
  db:
    image: redis:7-alpine
    volumes: [data:/data]
    healthcheck:
      test: [CMD, redis-cli, ping]
      interval: 1s
  web:
    build:
      context: .
      args: {GREETING: hola}
    image: web:local
    depends_on:
      db: {condition: service_healthy}
    ports: ["127.0.0.1::80"]
    configs: [{source: hello, target: /etc/hello}]
    secrets: [word]
    networks: [default, back]
    stop_signal: KILL
networks: {back: {internal: true}}
volumes: {data: {}}
configs: {hello: {content: hello}}
secrets: {word: {file: ./word}}
"""
DOCKERFILE = """FROM alpine
ARG GREETING
RUN echo $GREETING > /greeting
CMD ["sleep", "1000"]
"""


class PluginTest(EngineCase):
    images = ("alpine", "redis")

    def setUp(self):
        super().setUp()
        self.folder = os.path.join(self.host.scratch, "demo")
        os.makedirs(self.folder, exist_ok=True)
        for name, text in {"compose.yaml": FILE, "Dockerfile": DOCKERFILE, "word": "secret"}.items():
            with open(os.path.join(self.folder, name), "w") as file:
                file.write(text)

    def compose(self, *arguments):
        done = subprocess.run([lab.DOCKER, "compose", *arguments], cwd=self.folder, env=self.host.environment(), stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=60 * lab.SLOW)
        return lab.Result(["docker", "compose", *arguments], done.returncode, done.stdout, done.stderr).check()

    def test_an_application_lives(self):
        self.compose("up", "-d", "--build", "--wait")
        web = self.compose("ps", "-q", "web").line
        seen = self.compose("exec", "-T", "web", "sh", "-c", "cat /greeting /etc/hello /run/secrets/word; nslookup db >/dev/null && echo; echo found")
        self.assertEqual(seen.lines, ["hola", "hellosecret", "found"])
        self.assertRegex(self.compose("port", "web", "80").line, r"^127\.0\.0\.1:\d+$")
        self.compose("up", "-d", "--scale", "web=3")
        boxes = self.compose("ps", "-q", "web").lines
        self.assertEqual(len(boxes), 3)
        self.assertIn(web, boxes, "what has not changed is not replaced")
        self.assertEqual(self.compose("run", "--rm", "-T", "--no-deps", "web", "hostname", "-i").code, 0)
        self.compose("restart", "db")
        self.assertIn("Ready to accept connections", self.compose("logs", "db").out)
        self.compose("down", "-v")
        self.assertEqual(self.docker("ps", "-aq").lines, [])
        self.assertEqual([name for name in self.docker("network", "ls", "--format", "{{.Name}}").lines if name.startswith("demo")], [])
        self.assertEqual(self.docker("volume", "ls", "-q").lines, [])
