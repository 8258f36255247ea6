"""The command line beside the stock client: the same words over one engine give the same output and exit codes."""

import base64
import concurrent.futures
import http.server
import json
import os
import re
import shlex
import socketserver
import subprocess
import tempfile
import threading
import unittest

import lab
from case import EngineCase, _Case
from talk import Terminal

HERE = os.path.dirname(os.path.realpath(__file__))
PANAL = os.path.join(lab.BIN, "panal")


def called_docker(folder):
    """A link by which Panal speaks of itself as docker, as an alias would have it."""
    link = os.path.join(folder, "as", "docker")
    os.makedirs(os.path.dirname(link), exist_ok=True)
    if not os.path.lexists(link):
        os.symlink(PANAL, link)
    return link


def run(program, *words, environment, input=None):
    given = {"stdin": subprocess.DEVNULL} if input is None else {"input": input}
    return subprocess.run([program, *words], env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=60, **given)


def shown(result):
    """What may differ: times that pass meanwhile, the hint after an error, a suggestion."""
    text = (result.stdout + b"\n--- stderr\n" + result.stderr).decode()
    text = re.sub(r"(Less than a second|About a minute|About an hour|\d+ \w+|less than a second|about a minute) ago", "T ago", text)
    text = re.sub(r"Up (Less than a second|About a minute|\d+ \w+)", "Up T", text)
    text = re.sub(r"\n+Usage:.*", "", text, flags=re.S) if result.returncode in (1, 125) else text
    text = re.sub(r"\nDid you mean.*", "", text)
    return re.sub(r"[ -]+\n", "\n", re.sub(r"  +", "  ", text)).rstrip() + f"\n--- code {result.returncode}"


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own client")
class SideBySideTest(EngineCase):
    deadline = 180

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.panal_program = called_docker(cls.host.folder)

    def panal(self, *words, input=None):
        done = run(self.panal_program, *words, environment=self.host.environment(), input=input)
        return lab.Result(list(words), done.returncode, done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace"), done.stdout)

    def test_lines(self):
        for line in ("swarm init --advertise-addr 127.0.0.1", "volume create data", "run --name ex alpine sh -c 'exit 3'",
                     "run -d --name web -l x.a-b=1 -p 8080:80 -p 9000-9001:9000-9001 alpine sh -c 'echo one; echo two; sleep 1000'",
                     "service create -d --name idle --replicas 0 -p 7000-7001:70-71 -l a=b alpine true"):
            self.docker(*shlex.split(line)).check(3 if "exit 3" in line else 0)
        self.addCleanup(self.docker, "swarm", "leave", "--force")
        for kind, name in (("secret", "key"), ("config", "file")):
            self.docker(kind, "create", name, "-", input="text\n").check()
        self.host.wait_logs("web", "two")
        with open(os.path.join(HERE, "lines.txt")) as file:
            lines = [line.strip() for line in file if line.strip() and not line.startswith("#")]

        def both(line):
            words = shlex.split(line)
            return [shown(run(program, *words, environment=self.host.environment())) for program in (lab.REFERENCE_CLI, self.panal_program)]
        execs = [line for line in lines if line.startswith("exec ")]  # Run apart, because `top` and `stats` would see their processes.
        updates = [line for line in lines if line.startswith("service update ")]  # Run first, so that both clients inspect the same spec.
        for batch in (updates, [line for line in lines if line not in updates + execs], execs):
            with concurrent.futures.ThreadPoolExecutor(4) as pool:
                for line, (theirs, ours) in zip(batch, pool.map(both, batch)):
                    with self.subTest(line):
                        self.assertEqual(ours, theirs)

    def test_a_day(self):
        """What people type, one after the other."""
        self.assertEqual(self.panal("run", "--rm", "alpine", "sh", "-c", "echo a; exit 7").check(7).out, "a\n")
        self.assertEqual(self.panal("run", "--rm", "-i", "alpine", "cat", input=b"in\0side").check().out_bytes, b"in\0side")
        self.assertEqual(self.panal("run", "--rm", "-t", "alpine", "echo", "hi").check().out_bytes, b"hi\r\n")
        identity = self.panal("run", "-d", "--name", "box", "alpine", "sleep", "1000").check().line
        self.assertRegex(identity, "^[0-9a-f]{64}$")
        self.assertFails(self.panal("run", "-d", "--name", "box", "alpine"), "docker: Error response from daemon: Conflict.", code=125)
        self.assertFails(self.panal("run", "--rm", "alpine", "nope"), "executable file not found", code=127)
        here = os.path.join(self.host.scratch, "tree")
        os.makedirs(here + "/in ner")
        with open(here + "/in ner/file", "w") as file:
            file.write("text")
        self.panal("cp", here, "box:/copy").check()
        self.assertEqual(self.panal("exec", "box", "cat", "/copy/in ner/file").check().out, "text")
        self.panal("cp", "box:/copy/.", here + "/back").check()
        with open(here + "/back/in ner/file") as file:
            self.assertEqual(file.read(), "text")
        self.assertEqual(self.panal("cp", "box:/copy/in ner/file", "-").check().out_bytes[:4], b"file")
        self.assertEqual(self.panal("commit", "-m", "x", "box", "kept:1").check().line[:7], "sha256:")
        self.assertEqual(self.panal("run", "--rm", "kept:1", "cat", "/copy/in ner/file").check().out, "text")
        self.assertEqual(self.panal("stop", "-t", "0", "box").check().line, "box")
        self.assertEqual(self.panal("start", "box").check().line, "box")
        self.assertEqual(self.panal("rm", "-f", "box", "nope").check().line, "box")
        self.panal("rmi", "kept:1").check()

    def test_build(self):
        folder = os.path.join(self.host.scratch, "context")
        os.makedirs(folder + "/left/out")
        files = {"Dockerfile": "FROM alpine\nARG WORD\nCOPY . /all\nRUN echo $WORD > /word\n", ".dockerignore": "left\n!left/in\n*.log\n",
                 "left/in": "", "left/out/x": "", "a.log": "", "kept": ""}
        for name, text in files.items():
            with open(os.path.join(folder, name), "w") as file:
                file.write(text)
        built = self.panal("build", "-t", "made:1", "--build-arg", "WORD=said", "--iidfile", folder + "/id", folder).check()
        self.assertIn("Step 4/4 : RUN echo $WORD", built.out)
        self.assertEqual(self.panal("run", "--rm", "made:1", "sh", "-c", "cat /word; cd /all; find . -type f | sort").out.split(),
                         ["said", "./.dockerignore", "./Dockerfile", "./kept", "./left/in"])
        self.assertFails(self.panal("build", "-", input=b"FROM alpine\nRUN exit 9\n"), "returned a non-zero code: 9", code=9)
        self.panal("rmi", "made:1").check()

    def test_terminal(self):
        def terminal(*words):
            self.host.streams.append(Terminal([self.panal_program, *words], self.host.environment(), 33, 99))
            return self.host.streams[-1]
        box = terminal("run", "--name", "box", "-it", "alpine", "sh")
        box.read_until("#")
        box.send("stty size\n")
        box.read_until("33 99")
        box.resize(44, 88)
        lab.until(lambda: (box.send("stty size\n"), "44 88" in box.read_until("#"))[1], "the program knows the new size")
        box.send("\x10\x11")
        self.assertEqual(box.finish().code, 0)
        again = terminal("attach", "--detach-keys", "a,b", "box")
        again.send("echo $((20+22))\n")
        again.read_until("42")
        again.send("ab")
        left = again.finish()
        self.assertEqual((left.code, "read escape sequence" in left.out), (1, True))
        inside = terminal("exec", "-it", "box", "sh", "-c", "read line; exit 4")
        inside.send("x\n")
        self.assertEqual(inside.finish().code, 4)

    def test_a_container_may_speak_to_its_engine(self):
        config = os.path.join(self.host.scratch, "login")
        os.makedirs(config)
        with open(config + "/config.json", "w") as file:
            json.dump({"auths": {"registry.example": {"auth": base64.b64encode(b"bee:honey").decode()}}}, file)
        asked = self.panal("--config", config, "run", "--rm", "--use-api-socket", "alpine", "sh", "-c", "stat -c %i /var/run/docker.sock; cat $DOCKER_CONFIG/config.json")
        socket, known = asked.check().lines
        self.assertEqual(int(socket), os.stat(self.host.socket).st_ino)
        self.assertEqual(json.loads(known)["auths"]["registry.example"]["password"], "honey")

    def test_mistyped_words_do_nothing(self):
        for line, wanted in (("scale s=2", "service scale"), ("service update --update-pararellism 1 s", "--update-parallelism"), ("pul alpine", "pull"),
                             ("service crate alpine", "service create"), ("service create --constraint=node.role=manager alpine", "node.role==manager")):
            with self.subTest(line):
                result = self.panal(*shlex.split(line))
                self.assertIn(result.code, (1, 125))
                self.assertRegex(result.err, f"[Dd]id you mean .*{wanted}")

    def test_what_is_left_out_says_why(self):
        self.assertFails(self.panal("volume", "create", "--type", "mount", "v"), "--type is not supported: ", "nfs", code=125)
        self.assertFails(self.panal("trust", "sign", "alpine"), "does not verify image signatures")
        self.assertFails(self.panal("volume", "update", "v"), " volume update is not supported: ")

    def test_push_rejects_a_digest(self):
        for name in ("localhost:1/alpine", "localhost:1/alpine:3"):
            self.assertFails(self.panal("push", f"{name}@sha256:{'a' * 64}"), "cannot push a digest reference")

    def test_a_command_that_helps_is_one_that_is_there(self):
        for program, name in ((PANAL, "panal"), (self.panal_program, "docker")):
            self.assertIn(f'Use "{name} swarm init"', run(program, "node", "ls", environment=self.host.environment()).stderr.decode())

    def test_what_others_write_is_shown_not_obeyed(self):
        self.panal("run", "-d", "--name", "box", "-l", "x=\x1b]0;owned\x07", "alpine", "sleep", "1000").check()
        screen = Terminal([self.panal_program, "ps", "--format", "{{.Labels}}"], self.host.environment())
        self.host.streams.append(screen)
        self.assertEqual(screen.finish().out, "x=\\x1b]0;owned\\x07\r\n")
        self.assertEqual(self.panal("ps", "--format", "{{.Labels}}").out, "x=\x1b]0;owned\x07\n")  # a program gets what there is


class Recorder(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    """An engine that writes down what it is asked to make, and refuses."""
    daemon_threads = True

    class Answers(http.server.BaseHTTPRequestHandler):
        def answer(self, status, body):
            self.send_response(status)
            for name, value in (("Api-Version", "1.51"), ("Ostype", "linux"), ("Content-Type", "application/json"), ("Content-Length", str(len(body)))):
                self.send_header(name, value)
            self.end_headers()
            if self.command != "HEAD":
                self.wfile.write(body)

        def do_GET(self):
            self.answer(200, self.server.images if "/images/json" in self.path else b"OK")
        do_HEAD = do_GET

        def do_POST(self):
            self.server.bodies.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.answer(400, b'{"message": "recorded"}')

        def log_message(self, *_):
            pass

        def address_string(self):
            return "client"


def bare(value):
    """Without what says nothing; lists in order, but for those whose order has no meaning."""
    if isinstance(value, dict):
        found = {key: bare(item) for key, item in value.items()}
        return {key: item for key, item in found.items() if item not in (None, "", 0, [], {}, False)}
    return sorted(map(bare, value), key=str) if isinstance(value, list) else value


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own client")
class CommandCoverageTest(_Case):
    def test_every_word_of_dockers_client_is_here_or_says_why_not(self):
        with open(os.path.join(HERE, "docker_words.txt")) as file:
            lines = [line.split(":") for line in file if not line.startswith("#")]

        def panal(*words):
            done = run(PANAL, *words, environment={"PATH": "", "HOME": "/nonexistent", "DOCKER_CONFIG": "/nonexistent"})
            return (done.stdout + done.stderr).decode()
        for command, flags in lines:
            words = [] if command == "docker" else command.split()
            shown = panal(*words, "--help")
            with self.subTest(command):
                if "is not supported: " in shown:
                    continue
                for flag, _, letter in (flag.partition("/") for flag in flags.split()):
                    if not re.search(rf"--{flag}\b", shown):
                        self.assertIn(f"--{flag} is not supported: ", panal(*words, "--" + flag))
                    elif letter:
                        self.assertRegex(shown, rf"-{letter}, --{flag}\b")

    def test_the_compatibility_page_has_what_is_left_out(self):
        done = subprocess.run([os.path.join(lab.REPO, "scripts", "left-out"), PANAL], capture_output=True, text=True, check=True)
        with open(os.path.join(lab.REPO, "docs", "compatibility.md")) as page:
            self.assertIn(done.stdout, page.read())


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own client")
class SentRequestsTest(_Case):
    """What flags become in a request is what the stock client makes of them."""
    LINES = (
        "create --name t -p 127.0.0.1:80:80 -p 90-91:90-91/udp -p 7000-7005:70 -P --expose 99 -v /a/b:/c:ro -v vol:/d -v /anon --tmpfs /x:size=1m alpine",
        "create --mount type=bind,src=/tmp,dst=/y,ro,bind-propagation=rslave --mount type=tmpfs,dst=/z,tmpfs-size=1m,tmpfs-mode=700 alpine",
        "create --mount 'type=volume,src=v,dst=/v,volume-nocopy,\"volume-opt=o=a,b\",volume-label=x=y' alpine",
        "create --network red --ip 172.18.0.9 --network-alias x --network name=blue,alias=y,driver-opt=a=b --link web:w alpine",
        "create -e A=1 -e B= -l b=c --add-host a=1.2.3.4 --dns 9.9.9.9 --dns-search x --domainname d --hostname h --mac-address 02:42:ac:11:00:99 alpine",
        "create --device /dev/null:/dev/zero:r --device-read-bps /dev/vda:1mb --device-write-iops /dev/vda:9 --blkio-weight-device /dev/vda:10 alpine",
        "create --gpus all --gpus '\"device=0,1\",capabilities=utility' --ulimit nofile=10:20 --sysctl net.core.somaxconn=10 alpine",
        "create --health-cmd true --health-interval 5s --health-retries 3 --entrypoint sh --log-driver json-file --log-opt max-size=1m alpine echo hi",
        "create --security-opt no-new-privileges --rm -it --group-add 5 --init --stop-signal 9 --stop-timeout 3 --storage-opt size=1G alpine",
        "create --pids-limit 5 --annotation a=b --volumes-from web --cap-add NET_ADMIN --cap-drop all --userns host --pid host --ipc host alpine",
        "create --memory 1g --memory-swap -1 --memory-reservation 10m --cpus 1.5 --cpu-shares 5 --cpuset-cpus 0,1 --shm-size 1g --restart on-failure:3 alpine",
        "create -a stdout --no-healthcheck --read-only --privileged --oom-score-adj 5 --oom-kill-disable --runtime x --uts host --cgroupns private alpine",
        "service create --no-resolve-image --name s --replicas 2 -e A=1 -l a=b --container-label c=d -p 7000-7001:70-71 alpine x y",
        "service create --no-resolve-image -p published=99,target=98,mode=host,protocol=udp --mount type=volume,src=v1,dst=/v --constraint node.role==manager alpine",
        "service create --no-resolve-image --placement-pref spread=node.labels.x --limit-cpu 0.5 --limit-memory 64m --limit-pids 9 --reserve-cpu .1 alpine",
        "service create --no-resolve-image --reserve-memory 10m --generic-resource gpu=1 --update-delay 1s --restart-condition on-failure alpine",
        "service create --no-resolve-image --restart-max-attempts 3 --rollback-order start-first --health-cmd true --hostname h --host a:1.2.3.4 alpine",
        "service create --no-resolve-image --dns 1.1.1.1 --dns-search x --dns-option y --group 5 --user 5 --workdir /x --stop-grace-period 3s alpine",
        "service create --no-resolve-image --stop-signal INT --tty --read-only --init --cap-add NET_ADMIN --cap-drop KILL --sysctl a=5 alpine",
        "service create --no-resolve-image --ulimit nofile=5 --ulimit core=0 --log-driver x --log-opt y=z --entrypoint 'sh -c \"a b\"' --replicas-max-per-node 2 alpine",
        "service create --no-resolve-image --mode replicated-job --replicas 3 --max-concurrent 2 alpine",
        "service create --no-resolve-image --mode global --endpoint-mode dnsrr --update-parallelism 0 --update-max-failure-ratio 0.25 alpine",
        "network create --subnet 10.9.0.0/16 --gateway 10.9.0.1 --ip-range 10.9.1.0/24 --aux-address a=10.9.0.5 -o x=y --label a=b --internal --ipv6 n",
        "volume create --label a=b -d local -o type=tmpfs -o device=tmpfs v",
        "network connect --alias a,b --ip 10.0.0.5 --driver-opt x=y net box",
        "update --memory 100m --cpus 2 --restart always box",
        "swarm init --advertise-addr 127.0.0.1 --default-addr-pool 10.1.0.0/16 --default-addr-pool-mask-length 26 --availability drain",
    )

    def recorder(self, images=b"[]"):
        """Such an engine, and the environment that leads to it."""
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        folder = scratch.name
        server = Recorder(folder + "/sock", Recorder.Answers)
        server.bodies, server.images = [], images
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server, {"PATH": os.environ["PATH"], "HOME": folder, "DOCKER_HOST": f"unix://{folder}/sock", "DOCKER_CONFIG": folder, **lab.QUICK_GO}

    def test_images_as_a_tree(self):
        """Of an engine that keeps several platforms of an image."""
        def manifest(kind, machine, size, containers=()):
            return {"ID": "sha256:" + machine * 8, "Kind": kind, "Available": True, "Size": {"Total": size * 3, "Content": size}, "AttestationData": {"For": "sha256:x"},
                    "ImageData": {"Platform": {"os": "linux", "architecture": machine, "variant": ""}, "Containers": list(containers)}}
        images = [{"Id": "sha256:" + "a" * 64, "RepoTags": ["some/quite/long:name", "short:1"], "RepoDigests": [], "Created": 5, "Size": 3000000, "Containers": 0,
                   "Manifests": [manifest("image", "amd64", 500000, ["x"]), manifest("image", "arm64", 400000), manifest("attestation", "none", 9)]},
                  {"Id": "sha256:" + "b" * 64, "RepoTags": ["other:1"], "RepoDigests": [], "Created": 9, "Size": 42, "Containers": 0},
                  {"Id": "sha256:" + "c" * 64, "RepoTags": [], "RepoDigests": [], "Created": 9, "Size": 42, "Containers": 0}]
        environment = self.recorder(json.dumps(images).encode())[1]

        def tree(program):
            done = run(program, "images", "--tree", environment=environment)
            text = re.sub(r"\x1b\[[\d;]*m", "", done.stdout.decode())
            self.assertIn("IMAGE ", text, done.stderr)
            return [line.rstrip() for line in text[text.index("IMAGE "):].splitlines() if line.strip()]
        ours = tree(PANAL)
        self.assertEqual(ours, tree(lab.REFERENCE_CLI))
        self.assertRegex(ours[-2], "├─ linux/amd64 +amd64amd64am +1.5MB +500kB +U")

    def test_requests(self):
        server, environment = self.recorder()
        for line in self.LINES:
            sent = []
            for program in (lab.REFERENCE_CLI, PANAL):
                result = run(program, *shlex.split(line), environment=environment)
                self.assertIn(b"recorded", result.stderr, line)
                sent.append([bare(body) for body in server.bodies])
                server.bodies.clear()
            with self.subTest(line):
                self.assertEqual(sent[1], sent[0])
