"""`docker build`, buildx, bake and Compose as they are installed today, without any setting: they speak BuildKit's protocol."""

import hashlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import tarfile
import threading
import time

from case import EngineCase
from lab import until

APP = {
    "Dockerfile": """FROM alpine AS builder
ARG GREETING=hello
WORKDIR /work
COPY src ./src
COPY data/blob.bin .
RUN echo "$GREETING" > out.txt && cat src/main.txt >> out.txt && echo built && echo oops >&2
FROM alpine
COPY --from=builder /work/out.txt /out.txt
CMD ["cat", "/out.txt"]
""",
    ".dockerignore": "*.log\ndocs\n!docs/keep.md\n",
    "src/main.txt": "one\n", "src/a.log": "x\n", "noise.log": "x" * 100000, "docs/keep.md": "k\n", "data/blob.bin": "b" * 100000,
}


class BuildKitCase(EngineCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        plain = cls.host.environment
        cls.host.environment = lambda: {key: value for key, value in plain().items() if key != "DOCKER_BUILDKIT"}

    def folder(self, files, name="app"):
        root = os.path.join(self.host.scratch, name)
        shutil.rmtree(root, ignore_errors=True)
        for path, content in files.items():
            full = os.path.join(root, path)
            os.makedirs(os.path.dirname(full), exist_ok=True)
            with open(full, "w") as file:
                file.write(content)
        return root

    def build(self, *arguments, **options):
        return self.docker("build", "--progress=plain", *arguments, **options)

    def steps(self, result):
        """{text of a step: "DONE", "CACHED", "ERROR", "CANCELED"}"""
        names = dict(re.findall(r"^#(\d+) (\[.*|exporting .*)$", result.err, re.M))
        ends = dict(re.findall(r"^#(\d+) (DONE|CACHED|ERROR|CANCELED)", result.err, re.M))
        return {name: ends.get(number) for number, name in names.items()}


class BuildTest(BuildKitCase):
    def test_two_stages_then_nothing_new_then_one_file(self):
        app = self.folder(APP)
        first = self.build("--no-cache", "-t", "bk/app:1", "-t", "bk/app:2", app).check()
        steps = self.steps(first)
        for step in ("[builder 1/5] FROM alpine AS builder", "[builder 2/5] WORKDIR /work", "[builder 3/5] COPY src ./src", "[stage-1 2/2] COPY --from=builder /work/out.txt /out.txt"):
            self.assertEqual(steps.get(step), "DONE", first.err)
        self.assertRegex(first.err, r"#\d+ [\d.]+ built\n")
        self.assertIn("naming to docker.io/bk/app:1", first.err)
        self.assertEqual(self.docker("run", "--rm", "bk/app:2").check().out, "hello\none\n")

        again = self.build("-t", "bk/app:1", app).check()
        self.assertEqual({end for step, end in self.steps(again).items() if re.match(r"\[(builder|stage-1) [2-5]/", step)}, {"CACHED"}, again.err)
        sent = re.search(r"transferring context: ([\d.]+)(\w+)", again.err.split("load build context")[1])
        self.assertEqual(sent[2], "B", f"only the list goes over the wire: {sent[0]}")

        with open(os.path.join(app, "src", "main.txt"), "w") as file:
            file.write("two\n")
        changed = self.build("-t", "bk/app:1", app).check()
        self.assertEqual(self.steps(changed)["[builder 2/5] WORKDIR /work"], "CACHED")
        self.assertEqual(self.docker("run", "--rm", "bk/app:1").check().out, "hello\ntwo\n")

    def test_files_that_span_write_batches_arrive_intact(self) -> None:
        app = self.folder({"Dockerfile": "FROM alpine\nCOPY d /batches\n", **{f"d/{n}": str(n) for n in range(600)}})
        data = os.path.join(app, "d")

        def write_large(name: str) -> None:
            with open(os.path.join(data, name), "wb") as file:
                file.write(os.urandom(5_000_001))

        def build_and_compare(expected_end: str) -> None:
            result = self.build("-t", "batches", app).check()
            self.assertEqual(self.steps(result)["[2/2] COPY d /batches"], expected_end, result.err)
            expected = []
            for name in os.listdir(data):
                with open(os.path.join(data, name), "rb") as file:
                    expected.append(f"{hashlib.sha256(file.read()).hexdigest()}  {name}")
            found = self.docker("run", "--rm", "-w", "/batches", "batches", "sh", "-c", "sha256sum *").check().lines
            self.assertCountEqual(found, expected)

        write_large("1")
        write_large("300")
        build_and_compare("DONE")
        build_and_compare("CACHED")
        os.utime(os.path.join(data, "2"))  # The digest resumes after the first large file.
        build_and_compare("CACHED")
        write_large("300")
        os.remove(os.path.join(data, "2"))
        build_and_compare("DONE")

    def test_what_is_ignored_does_not_come(self):
        app = self.folder({**APP, "Dockerfile": "FROM alpine\nCOPY . /all\n"})
        self.build("-t", "all", app).check()
        found = self.docker("run", "--rm", "all", "find", "/all", "-type", "f").check().lines
        self.assertEqual(sorted(found), ["/all/.dockerignore", "/all/Dockerfile", "/all/data/blob.bin", "/all/docs/keep.md", "/all/src/a.log", "/all/src/main.txt"])

    def test_files_of_all_kinds(self):
        app = self.folder({"Dockerfile": "FROM alpine\nCOPY . /all\n", "tool": "#!/bin/sh\n", "deep/er/x": "x"})
        os.chmod(os.path.join(app, "tool"), 0o4755)
        os.symlink("tool", os.path.join(app, "link"))
        os.link(os.path.join(app, "tool"), os.path.join(app, "hard"))
        os.mkfifo(os.path.join(app, "pipe"))
        self.build("-t", "all", app).check()
        listed = self.docker("run", "--rm", "all", "stat", "-c", "%n %a %F %s", "/all/tool", "/all/link", "/all/hard", "/all/pipe", "/all/deep/er/x").check().lines
        self.assertEqual(listed, ["/all/tool 4755 regular file 10", "/all/link 777 symbolic link 4", "/all/hard 4755 regular file 10", "/all/pipe 644 fifo 0", "/all/deep/er/x 644 regular file 1"])

    def test_a_file_does_not_inherit_the_group_of_its_directory(self):
        script = "mkdir /d && touch /d/f && chmod 2666 /d/f && chgrp 7 /d && chmod 2775 /d"
        self.build("-t", "setgid", self.folder({"Dockerfile": f"FROM alpine\nRUN {script}\n"})).check()
        self.assertEqual(self.docker("run", "--rm", "setgid", "stat", "-c", "%a %g", "/d", "/d/f").check().lines, ["2775 7", "2666 0"])

    def test_target_and_arguments(self):
        app = self.folder(APP)
        result = self.build("--target", "builder", "--build-arg", "GREETING=salut", "-t", "b:1", "--label", "who=me", app).check()
        self.assertIn('RUN echo "salut" > out.txt', result.err)
        self.assertNotIn("stage-1", result.err)
        self.assertEqual(self.docker("run", "--rm", "b:1", "cat", "/work/out.txt").check().out, "salut\none\n")
        self.assertEqual(self.host.inspect("b:1", "image")["Config"]["Labels"], {"who": "me"})

    def test_quiet_and_id_file(self):
        app = self.folder(APP)
        file = os.path.join(self.host.scratch, "id")
        identity = self.docker("build", "-q", "--iidfile", file, app).check().line
        self.assertRegex(identity, r"^sha256:[0-9a-f]{64}$")
        with open(file) as stored:
            self.assertEqual(stored.read(), identity)
        self.assertEqual(self.host.inspect(identity, "image")["Id"], identity)

    def test_dockerfile_from_standard_input(self):
        app = self.folder(APP)
        self.build("-t", "x", "-f", "-", app, input="FROM alpine\nCOPY src/main.txt /m\n").check()
        self.assertEqual(self.docker("run", "--rm", "x", "cat", "/m").check().out, "one\n")
        self.build("-t", "y", "-", input="FROM alpine\nRUN echo hi > /y\n").check()
        self.assertEqual(self.docker("run", "--rm", "y", "cat", "/y").check().out, "hi\n")

    def test_context_from_standard_input(self):
        app = self.folder(APP)
        packed = subprocess.run(["tar", "-c", "-C", app, "."], stdout=subprocess.PIPE, check=True).stdout
        self.build("-t", "x", "-", input=packed).check()
        self.assertEqual(self.docker("run", "--rm", "x").check().out, "hello\none\n")

    def test_other_folders_by_name(self):
        app = self.folder({"Dockerfile": "FROM base\nCOPY --from=lib tool /tool\n"})
        lib = self.folder({"tool": "a tool\n"}, "lib")
        self.build("-t", "x", "--build-context", f"lib={lib}", "--build-context", "base=docker-image://alpine", app).check()
        self.assertEqual(self.docker("run", "--rm", "x", "cat", "/tool").check().out, "a tool\n")
        begun = self.folder({"Dockerfile": "FROM lib\nCOPY --from=alpine /bin/busybox /cat\nCMD [\"/cat\", \"/tool\"]\n"}, "begun")
        self.build("-t", "y", "--build-context", f"lib={lib}", begun).check()
        self.assertEqual(self.docker("run", "--rm", "y").check().out, "a tool\n")

    def test_files_as_the_result(self):
        app = self.folder({"Dockerfile": "FROM alpine AS made\nRUN mkdir /d && cd /d && echo hi > hi && chmod 755 hi && ln -s hi there\nFROM scratch\nCOPY --from=made /d /\n"})
        out, before = os.path.join(self.host.scratch, "out"), self.docker("images", "-q", "-f", "dangling=true").check().lines
        self.build("-o", f"type=local,dest={out}", app).check()
        self.assertEqual((sorted(os.listdir(out)), os.stat(out + "/hi").st_mode & 0o777, os.readlink(out + "/there")), (["hi", "there"], 0o755, "hi"))
        self.build("-o", f"type=tar,dest={out}.tar", app).check()
        with tarfile.open(out + ".tar") as packed:
            self.assertEqual(packed.extractfile("hi").read(), b"hi\n")
        self.assertEqual(self.docker("images", "-q", "-f", "dangling=true").check().lines, before, "no image is left of it")


class SecretTest(BuildKitCase):
    def test_a_secret_is_there_while_a_command_runs_and_nowhere_else(self):
        secret = "s3cret-" + "q7" * 20
        app = self.folder({"Dockerfile": "FROM alpine\nRUN --mount=type=secret,id=tok wc -c < /run/secrets/tok > /len\nRUN --mount=type=secret,id=tok,target=/t,mode=0444 test -s /t\n"
                           "RUN --mount=type=secret,id=tok,env=TOKEN echo -n $TOKEN | wc -c > /variable && test ! -e /run/secrets/tok\n"})
        file = os.path.join(self.host.folder, "tok")
        with open(file, "w") as out:
            out.write(secret)
        result = self.build("--secret", f"id=tok,src={file}", "-t", "sec", app).check()
        os.unlink(file)
        self.assertEqual(self.docker("run", "--rm", "sec", "cat", "/len").check().line.strip(), str(len(secret)))
        self.assertEqual(self.docker("run", "--rm", "sec", "cat", "/variable").check().line.strip(), str(len(secret)))
        found = subprocess.run(["grep", "-rlaF", "--exclude-dir=proc", secret, self.host.folder], stdout=subprocess.PIPE).stdout
        self.assertEqual(found, b"", "in no layer, database or log")
        self.assertNotIn(secret, result.err)
        missing = self.build("--no-cache", app)
        self.assertFails(missing, "can't open")


class FailureTest(BuildKitCase):
    def test_a_command_that_fails(self):
        app = self.folder({"Dockerfile": "FROM alpine\n# a comment\nRUN echo before; exit 3\n"})
        result = self.build(app)
        self.assertFails(result, 'ERROR: failed to build: failed to solve: process "/bin/sh -c echo before; exit 3" did not complete successfully: exit code: 3',
                         "Dockerfile:3", "   3 | >>> RUN echo before; exit 3", "before\n")

    def test_what_is_no_dockerfile(self):
        app = self.folder({"Dockerfile": "FROM alpine\nRUNN echo hi\n"})
        self.assertFails(self.build(app), "dockerfile parse error on line 2: unknown instruction: RUNN", "   2 | >>> RUNN echo hi")
        app = self.folder({"Dockerfile": "FROM alpine\n"})
        self.assertFails(self.build("--target", "nope", app), 'target stage "nope" could not be found')
        self.assertFails(self.build("-f", os.path.join(app, "nothing"), app), "nothing: no such file or directory")

    def test_a_file_that_is_not_there(self):
        app = self.folder({"Dockerfile": "FROM alpine\nCOPY nope /\n"})
        self.assertFails(self.build(app), "nope", "   2 | >>> COPY nope /")

    def test_interrupted(self):
        app = self.folder({"Dockerfile": "FROM alpine\nRUN echo begun && sleep 977\n"})
        for how in (signal.SIGINT, signal.SIGKILL):
            stream = self.host.stream("build", "--progress=plain", app)
            stream.read_until("begun\n", "err")
            stream.process.send_signal(how)
            began = time.monotonic()
            if how == signal.SIGINT:
                self.assertEqual(stream.process.wait(), 130)
            until(lambda: "sleep 977" not in self.host.run_in("ps", "-eo", "args").out, "the command has ended")
            self.assertLess(time.monotonic() - began, 5)
            until(lambda: self.host.api("GET", "/containers/json?all=1").json == [], "no container is left")


class SeveralBuildsTest(BuildKitCase):
    COMPOSE = """services:
  web:
    build: {context: ., args: {WHO: compose}}
  api:
    build: {context: ., dockerfile_inline: "FROM alpine\\nCOPY Dockerfile /mine\\nCMD cat /mine"}
"""

    def test_compose(self):
        app = self.folder({"Dockerfile": "FROM alpine\nARG WHO\nRUN echo $WHO > /who\nCMD cat /who\n", "compose.yaml": self.COMPOSE}, "comp")
        self.docker("compose", "--progress=plain", "build", cwd=app).check()
        self.assertEqual(self.docker("run", "--rm", "comp-web").check().out, "compose\n")
        self.docker("compose", "up", "--build", "-d", cwd=app).check()
        until(lambda: "FROM alpine" in self.docker("compose", "logs", "api", cwd=app).out, "it runs")
        self.docker("compose", "down", cwd=app).check()

    def test_bake(self):
        app = self.folder({"Dockerfile": "FROM alpine AS base\nRUN echo base > /base\nFROM base AS tool\nCMD cat /base\n", "app/Dockerfile": "FROM base\nCMD cat /base\n",
                           "docker-bake.json": json.dumps({"group": {"default": {"targets": ["tool", "app"]}}, "target": {
                               "base": {"context": ".", "target": "base"}, "tool": {"context": ".", "target": "tool", "tags": ["tool:1"]},
                               "app": {"context": "app", "contexts": {"base": "target:base"}, "tags": ["app:1"]}}})}, "bake")
        self.docker("buildx", "bake", "--progress=plain", cwd=app).check()
        for name in ("tool:1", "app:1"):
            self.assertEqual(self.docker("run", "--rm", name).check().out, "base\n")


class CacheTest(BuildKitCase):
    def test_what_is_kept_is_listed_and_goes(self):
        self.build("-t", "x", self.folder(APP)).check()
        self.assertRegex(self.docker("buildx", "du").check().out, r"Total:\s+\d")
        self.assertIn("source.local", self.docker("buildx", "du", "--verbose").check().out)
        self.assertRegex(self.docker("builder", "prune", "-af").check().out, r"Total:\s+[1-9]")
        self.assertRegex(self.docker("buildx", "du").check().out, r"Total:\s+0B")
        self.assertEqual(self.docker("run", "--rm", "x").check().out, "hello\none\n")

    def test_cache_of_an_image(self):
        app = self.folder(APP)
        self.build("--no-cache", "--cache-to", "type=inline", "-t", "mine:1", app).check()
        self.docker("builder", "prune", "-af").check()
        again = self.build("--cache-from", "mine:1", "--target", "builder", app).check()
        self.assertNotIn("no such", again.err)
        last = self.build("--cache-from", "mine:1", app).check()
        self.assertEqual(self.steps(last)["[stage-1 2/2] COPY --from=builder /work/out.txt /out.txt"], "CACHED", last.err)

    def test_the_builder_is_listed(self):
        self.assertRegex(self.docker("buildx", "ls").check().out, r"default .*running .*linux/")


class CheckTest(BuildKitCase):
    UNTIDY = "from alpine as Base\nMAINTAINER me\nENV key value\nCMD echo hi\n"

    def test_style(self):
        app = self.folder({"Dockerfile": self.UNTIDY})
        result = self.build(app).check()
        for text in ("StageNameCasing: Stage name 'Base' should be lowercase (line 1)", "JSONArgsRecommended: JSON arguments recommended for CMD to prevent unintended behavior related to OS signals (line 4)", "6 warnings found"):
            self.assertIn(text, result.err)
        checked = self.docker("build", "--progress=plain", "--check", app)
        self.assertEqual(checked.code, 1, checked.err)
        self.assertIn("Check complete, 6 warnings have been found!", checked.out + checked.err)
        self.assertIn("   3 | >>> ENV key value", checked.out + checked.err)
        clean = self.docker("build", "--check", self.folder({"Dockerfile": "FROM alpine AS base\n"})).check()
        self.assertIn("Check complete, no warnings found.", clean.out + clean.err)
        strict = self.build(self.folder({"Dockerfile": "# check=error=true\nFROM alpine as base\n"}))
        self.assertFails(strict, "lint violation found for rules: FromAsCasing")


class SshAgentTest(BuildKitCase):
    PROGRAM = """#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
int main(void) {
  struct sockaddr_un a = {AF_UNIX, ""};
  strcpy(a.sun_path, getenv("SSH_AUTH_SOCK"));
  int s = socket(AF_UNIX, SOCK_STREAM, 0);
  if (connect(s, (struct sockaddr *)&a, sizeof a)) return perror("connect"), 1;
  char text[64] = "", question[] = "\\0\\0\\0\\1\\13";
  write(s, question, 5);
  int n = 0, more;
  while (n < 9 && (more = read(s, text + n, sizeof text - n)) > 0) n += more;
  return printf("%s got %d bytes, %d\\n", a.sun_path, n, text[4]), 0;
}
"""

    def test_the_clients_agent_answers(self):
        app = self.folder({"Dockerfile": "FROM alpine\nCOPY ask /ask\nRUN --mount=type=ssh /ask\n", "ask.c": self.PROGRAM})
        subprocess.run(["clang-19", "-static", "-O1", "-w", "-o", os.path.join(app, "ask"), os.path.join(app, "ask.c")], check=True)
        agent = socket.socket(socket.AF_UNIX)
        self.addCleanup(agent.close)
        agent.bind(os.path.join(self.host.scratch, "agent"))
        agent.listen()

        def answer():
            while True:
                try:
                    client = agent.accept()[0]
                except OSError:
                    return
                if client.recv(5) == bytes([0, 0, 0, 1, 11]):  # which keys are there?
                    client.sendall(bytes([0, 0, 0, 5, 12, 0, 0, 0, 0]))  # none
                client.close()
        thread = threading.Thread(target=answer, daemon=True)
        thread.start()
        # close() does not end accept(). A signal would restart it on whichever socket has the descriptor's number by then.
        self.addCleanup(thread.join, 10)
        self.addCleanup(agent.shutdown, socket.SHUT_RDWR)
        result = self.build("--ssh", f"default={self.host.scratch}/agent", app).check()
        self.assertIn("/run/buildkit/ssh_agent.0 got 9 bytes, 12", result.err)
        self.assertFails(self.build("--no-cache", self.folder({"Dockerfile": "FROM alpine\nRUN --mount=type=ssh,required true\n"})), 'no SSH key "default" forwarded from the client')
