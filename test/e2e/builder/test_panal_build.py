"""`panal build` by BuildKit's protocol: beside the stock client over one engine, and what it hands over to a build."""

import io
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import tarfile

import lab
from builder.test_buildkit import APP, BuildKitCase
from cli.test_commands import called_docker
from lab import until
from talk import Terminal

UNTIDY = "from alpine as Base\nMAINTAINER me\nENV key value\nCMD echo hi\n"


def shape(text: str) -> list[str]:
    """What a build says, step by step in the order of their names, without numbers, times, sizes and colours."""
    plain = re.sub(r"\x1b\[\d*m", "", text).replace("docker --debug", "--debug")
    plain = re.sub(r"^#0 building with .*\n+", "", plain)
    numbers = dict(re.findall(r"^#(\d+) (\[.*|exporting .*|importing .*)$", plain, re.M))
    steps = [re.sub(r"^#(\d+) ", lambda found: numbers.get(found[1], found[1]) + ": ", line) for line in plain.splitlines()]
    steps = [re.sub(r" [\d.]+(kB|MB|B)?s?\b( [\d.]+s)?( done)?$", " N", re.sub(r"\b\d+\.\d+ ", "", line)) for line in steps]
    return sorted({line for line in steps if not line.endswith(": ...")})


class BuildCommandTest(BuildKitCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.program = called_docker(cls.host.folder)

    def panal(self, *words: str, input: str | bytes | None = None, **more: str) -> lab.Result:
        data = input.encode() if isinstance(input, str) else input
        source = {"stdin": subprocess.DEVNULL} if data is None else {"input": data}
        done = subprocess.run([self.program, *words], env={**self.host.environment(), **more}, stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=60, **source)
        return lab.Result(list(words), done.returncode, done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace"), done.stdout)

    def test_beside_the_stock_client(self) -> None:
        app = self.folder(APP)
        untidy = self.folder({"Dockerfile": UNTIDY}, "untidy")
        fails = self.folder({"Dockerfile": "FROM alpine\nRUN echo before; echo there >&2; exit 3\nRUN never\n"}, "fails")
        wrong = self.folder({"Dockerfile": "FROM alpine\nRUNN echo hi\n"}, "wrong")
        self.build(app).check()
        for words in (["-t", "bk/a:1", "-t", "bk/a:2", app], ["--target", "builder", "--build-arg", "GREETING=hello", app], [untidy], [fails], [wrong], ["--target", "no", app],
                      ["-f", fails + "/none", app], [app + "/none"], ["--check", untidy], ["--check", app], ["--call=outline", app], ["--call=targets", app]):
            with self.subTest(words):
                theirs, ours = self.build(*words), self.panal("build", "--progress=plain", *words)
                self.assertEqual((ours.code, ours.out, shape(ours.err)), (theirs.code, theirs.out, shape(theirs.err)), ours.err + "\n--- theirs\n" + theirs.err)
        self.assertEqual(self.panal("build", "-q", app).check().out, self.docker("build", "-q", app).check().out)

    def test_lint_warnings_come_with_an_update_of_their_step(self) -> None:
        """Otherwise the stock client omits them from the plain progress, if it has already printed that step."""
        built = self.docker("build", "--progress=rawjson", self.folder({"Dockerfile": UNTIDY})).check()
        messages = [json.loads(line) for line in built.err.splitlines() if line.startswith("{")]
        [message] = [message for message in messages if message.get("warnings")]
        completed = {vertex["digest"] for vertex in message.get("vertexes", []) if "completed" in vertex}
        self.assertLessEqual({warning["vertex"] for warning in message["warnings"]}, completed)

    def test_what_a_build_gets_from_its_client(self) -> None:
        app = self.folder({"Dockerfile": """FROM alpine AS made
ARG WORD
COPY . /all
COPY --from=lib tool /all/tool
RUN --mount=type=secret,id=file --mount=type=secret,id=variable,env=V wc -c < /run/secrets/file > /all/secrets && echo -n $V | wc -c >> /all/secrets
RUN --mount=type=ssh test -S $SSH_AUTH_SOCK && echo $WORD > /all/word && find /all | sort > /list && mv /list /all
FROM scratch
COPY --from=made /all /
""", ".dockerignore": "left\n!left/in\n*.log\n", "left/in": "", "left/out/x": "", "a.log": "", "kept": "one\n"})
        lib = self.folder({"tool": "a tool\n"}, "lib")
        os.symlink("kept", app + "/link")
        os.link(app + "/kept", app + "/same")
        file = os.path.join(self.host.folder, "secret")
        with open(file, "w") as out:
            out.write("12345")
        agent = socket.socket(socket.AF_UNIX)
        self.addCleanup(agent.close)
        agent.bind(os.path.join(self.host.scratch, "agent"))
        agent.listen()
        result = os.path.join(self.host.scratch, "result")
        built = self.panal("build", "--secret", f"id=file,src={file}", "--secret", "id=variable,env=TOKEN", "--ssh", f"default={self.host.scratch}/agent", "--build-arg", "WORD=said",
                           "--build-context", f"lib={lib}", "-o", result, app, TOKEN="123").check()
        found = {name: open(os.path.join(result, name)).read() for name in ("secrets", "word", "tool", "same", "list")}
        self.assertEqual(found["secrets"].split(), ["5", "3"])
        self.assertEqual((found["word"], found["tool"], found["same"], os.readlink(result + "/link")), ("said\n", "a tool\n", "one\n", "kept"), built.err)
        self.assertEqual(found["list"].split(), ["/all"] + ["/all/" + name for name in (".dockerignore", "Dockerfile", "kept", "left", "left/in", "link", "same", "secrets", "tool", "word")])
        packed = self.panal("build", "-o", "-", "-", input="FROM scratch\nCOPY <<there /a\nx\nthere\n").check()
        self.assertIn(b"x\n", packed.out_bytes)

    def test_keys_from_files_for_ssh(self) -> None:
        app = self.folder({"Dockerfile": "FROM alpine\nCOPY . /c\nRUN --mount=type=ssh,id=deploy /c/ld --library-path /c /c/ssh-add -l\n"})
        tool = shutil.which("ssh-add")
        for library in re.findall(r"/\S+", subprocess.run(["ldd", tool], stdout=subprocess.PIPE, text=True, check=True).stdout):
            shutil.copy(library, app + ("/ld" if "/ld-" in library else ""))
        shutil.copy(tool, app)
        key = os.path.join(self.host.scratch, "key")
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "bees", "-f", key], check=True)
        built = self.panal("build", "--progress=plain", "--ssh", "deploy=" + key, app).check()
        self.assertRegex(built.err, r"256 SHA256:\S+ bees \(ED25519\)")
        self.assertNotIn(key, self.host.run_in("ps", "-eo", "args").out)
        # A key that CI writes from a variable may be readable by others, and lack its last newline.
        os.chmod(key, 0o644)
        os.truncate(key, os.path.getsize(key) - 1)
        self.assertIn("bees (ED25519)", self.panal("build", "--no-cache", "--progress=plain", "--ssh", "deploy=" + key, app).check().err)

    def test_annotations_are_in_the_manifest(self) -> None:
        app = self.folder(APP)
        for build in (self.panal, self.docker):
            build("build", "--load", "--annotation", "org.bees=many", "--annotation", "manifest:kind=wild", "-t", "noted", app).check()
            saved = subprocess.run([lab.DOCKER, "save", "noted"], env=self.host.environment(), stdout=subprocess.PIPE, check=True).stdout
            with tarfile.open(fileobj=io.BytesIO(saved)) as archive:
                digest = json.load(archive.extractfile("index.json"))["manifests"][0]["digest"]
                manifest = json.load(archive.extractfile("blobs/" + digest.replace(":", "/")))
            self.assertEqual(manifest["annotations"], {"org.bees": "many", "kind": "wild"})

    def test_only_what_changed_is_sent(self) -> None:
        app = self.folder(APP)
        self.panal("build", "-t", "bk/app:1", app).check()
        again = self.panal("build", "--progress=plain", "--metadata-file", app + ".json", "--iidfile", app + ".id", "-t", "bk/app:1", app).check()
        sent = re.search(r"transferring context: ([\d.]+)(\w+)", again.err.split("load build context")[1])
        self.assertEqual(sent[2], "B", again.err)
        identity = open(app + ".id").read()
        self.assertIn(identity, open(app + ".json").read())
        self.assertEqual(self.host.inspect("bk/app:1", "image")["Id"], identity)

    def test_from_standard_input(self) -> None:
        app = self.folder(APP)
        packed = subprocess.run(["tar", "-cz", "-C", app, "."], stdout=subprocess.PIPE, check=True).stdout
        self.panal("build", "-t", "x", "-", input=packed).check()
        self.assertEqual(self.docker("run", "--rm", "x").check().out, "hello\none\n")
        self.panal("build", "-t", "y", "-f", "-", app, input="FROM alpine\nCOPY src/main.txt /m\n").check()
        self.assertEqual(self.docker("run", "--rm", "y", "cat", "/m").check().out, "one\n")
        self.assertFails(self.panal("build", "-f", "-", "-", input=""), "can't use stdin for both build context and dockerfile")

    def test_a_resized_terminal_does_not_cancel_the_build(self) -> None:
        app = self.folder({"Dockerfile": "FROM alpine\nRUN echo begun && sleep 2\n"})
        screen = Terminal([self.program, "build", "--no-cache", app], self.host.environment(), 30, 100)
        self.host.streams.append(screen)
        screen.read_until("# begun")
        screen.process.send_signal(signal.SIGWINCH)
        ended = screen.finish()
        self.assertEqual(ended.code, 0, ended.out)

    def test_interrupted_on_a_terminal(self) -> None:
        app = self.folder({"Dockerfile": "FROM alpine\nRUN echo begun && sleep 977\n"})
        screen = Terminal([self.program, "build", app], self.host.environment(), 30, 100)
        self.host.streams.append(screen)
        screen.read_until("# begun")
        screen.send("\x03")
        ended = screen.finish()
        self.assertEqual(ended.code, 130)
        self.assertIn("CANCELED", ended.out)
        until(lambda: "sleep 977" not in self.host.run_in("ps", "-eo", "args").out, "the command has ended")

    def test_the_classic_builder_has_limits(self) -> None:
        app = self.folder({"Dockerfile": "FROM alpine\nRUN cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null\n"})
        self.assertIn("67108864", self.panal("build", "--memory", "64m", "--memory-swap", "64m", app).out)
        self.assertFails(self.panal("build", "--memory", "64m", "--push", app), "--push requires BuildKit, but --memory requires the classic builder")
