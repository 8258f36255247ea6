"""Runs the commands of the tutorial and the guides exactly as they are printed. docs/internals/testing.md has the conventions."""

import contextlib
import glob
import os
import re
import signal
import subprocess
import tempfile
import textwrap
import unittest

import lab
from case import SwarmCase, _Case

BLOCK = re.compile(r"(?P<skipped><!-- not run: [^\n]+ -->\n)?^ *```sh\n(?P<script>.*?)^ *```\n(?:\n```text\n(?P<output>.*?)^```)?", re.S | re.M)
# The parts of the output that differ from run to run.
VARIABLE = re.compile(r"\b(?:[0-9a-z]{25}|[0-9a-z]{12}|node\d|\d+\.\d+\.\d+|(?:\d+|[Ll]ess than a|[Aa]bout a) (?:second|minute)s? ago)\b")
GUIDES = os.path.join(lab.REPO, "docs", "guides")
FIRST_SERVER = ("one-server.md", "https.md", "backup.md", "monitoring.md")  # Each continues the one before it.
STATUS = "exit status of the command: "


def normalized(text):
    return [" ".join(VARIABLE.sub("*", line).split()) for line in text.splitlines()]


def commands_of(script):
    """Splits a block into commands, keeping continued lines and here-documents together."""
    command = ""
    for line in textwrap.dedent(script).splitlines(keepends=True):
        command += line
        in_document = "<<'END'" in command and line != "END\n"
        if not in_document and not line.endswith(("\\\n", "|\n")):
            yield command
            command = ""


class Shell:
    """A shell on a test host that reads commands from a pipe, so that `panal lab shell` and `exit` work as they do for a user."""

    def __init__(self, host):
        directory = tempfile.mkdtemp(dir=host.scratch)
        # Under another name, `panal lab shell` does not make bash interactive. Unlike dash, bash does not read ahead in a pipe.
        shell = os.path.join(host.scratch, "shell")
        if not os.path.exists(shell):
            os.symlink("/bin/bash", shell)
        environment = {"PATH": lab.BIN + ":" + os.environ["PATH"], "HOME": directory, "TMPDIR": directory, "SHELL": shell, "DOCKER_HOST": "unix://" + host.socket}
        enter = ["nsenter", "-t", str(host.init_pid), "-m", "-n", "-u", "-i", "-p", "-C", "--", "env", "-C", directory, shell]
        self.process = subprocess.Popen(enter, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=environment, text=True)

    def run(self, command):
        self.process.stdin.write(f'{command}echo "{STATUS}$?"\n')
        self.process.stdin.flush()
        output = ""
        for line in self.process.stdout:
            before, found, code = line.partition(STATUS)
            output += before
            if found:
                return lab.Result([command.strip()], int(code), output, "")
        raise AssertionError(f"the shell exited during: {command}{output}")

    def close(self):
        self.process.stdin.close()
        self.process.stdout.close()
        self.process.kill()
        self.process.wait()


class PageRunner:
    @staticmethod
    def blocks(path):
        with open(path, encoding="utf-8") as file:
            return [block for block in BLOCK.finditer(file.read()) if not block["skipped"]]

    def type_page(self, path, shell, stand_ins=None):
        """Every command must succeed, and the output that the page shows must appear."""
        for block in self.blocks(path):
            script = block["script"]
            for printed, typed in (stand_ins or {}).items():
                script = script.replace(printed, typed)
            output = "".join(shell.run(command).check().out for command in commands_of(script))
            for line in normalized(block["output"] or ""):
                self.assertIn(line, normalized(output), f"$ {script}{output}")

    def follow(self, path, host):
        with contextlib.closing(Shell(host)) as shell:
            self.type_page(path, shell)


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own manual")
class FirstServerTest(_Case, PageRunner):
    deadline = 300
    stand_ins = {
        "s3:https://s3.example.org/bucket --credentials s3-keys": "/mnt",
        "--at yesterday": "--yes",
        "https://ntfy.example.org": "http://127.0.0.1:9000",
        "https://hc.example.org": "http://127.0.0.1:9000",
    }

    def setUp(self):
        # Without a route, the status does not report that no name server responds.
        self.host = self.enterContext(lab.Host(("nginx", "redis", "echo"), wired=False))

    def order(self):
        return self.host.docker("exec", "shop-db-1", "redis-cli", "get", "order").out

    def test_the_pages_in_order_and_a_reboot(self):
        self.host.docker("run", "-d", "-p", "127.0.0.1:9000:3000", "echo").check()
        with contextlib.closing(Shell(self.host)) as shell:
            for page in FIRST_SERVER:
                self.type_page(os.path.join(GUIDES, page), shell, self.stand_ins)
            self.assertIn("Everything is working.", shell.run("panal status\n").out)
        self.assertEqual(self.order(), "apples\n")

        self.host._signal_engine(signal.SIGPWR)  # as the service manager does at shutdown
        self.host.power_off()
        self.host.power_on()
        self.host.start()
        lab.until(lambda: self.order() == "apples\n", "the database has started with its data")
        lab.until(lambda: "Welcome to nginx" in self.host.run_in("curl", "-s", "http://shop.localhost/").out, "the site has returned")


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own manual")
class TutorialTest(_Case, PageRunner):
    deadline = 180

    def test_getting_started(self):
        page = os.path.join(lab.REPO, "docs", "getting-started.md")
        self.assertGreater(sum(bool(block["output"]) for block in self.blocks(page)), 5)
        os.makedirs("/var/lib/panal-lab", exist_ok=True)
        with lab.Host(private=["/var/lib/panal-lab"]) as host:
            self.follow(page, host)
            self.assertEqual(host.run_in("ls", "/var/lib/panal-lab").out, "", "the tutorial removes its lab")


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own manual")
class GuidesTest(SwarmCase, PageRunner):
    managers, workers = 1, 1
    images = ("alpine", "nginx")

    def test_extensions(self):
        page = os.path.join(lab.REPO, "docs", "extensions.md")
        self.assertGreater(len(self.blocks(page)), 5)
        self.follow(page, self.cluster.host(1))

    def test_guides(self):
        own_tests = {
            *FIRST_SERVER,
            "internet.md",  # It starts a lab; test_internet.py runs it.
            "volumes.md",  # It starts a lab; test_cluster_volumes.py runs it.
            "ci.md",  # It needs a second machine; test_ci.py runs it.
            "compose-to-swarm.md",  # It needs Redis; test_compose_to_swarm.py runs it.
        }
        pages = [page for page in sorted(glob.glob(os.path.join(GUIDES, "*.md"))) if self.blocks(page) and os.path.basename(page) not in own_tests]
        pages += [os.path.join(lab.REPO, "docs", page) for page in ("troubleshooting.md", "reference/manual-backup.md", "reference/http-ingress.md")]
        self.assertGreater(len(pages), 5)
        for page in pages:
            with self.subTest(os.path.basename(page)):
                self.follow(page, self.cluster.host(1))


class NoticesTest(_Case):
    def test_the_package_names_the_code_that_it_embeds(self):
        def read(path):
            with open(os.path.join(lab.REPO, path), encoding="utf-8") as file:
                return file.read()

        static = re.findall(r"find_library\(\w+ (lib[\w-]+)\.a\b", read("cmake/dependencies.cmake"))
        bundled = re.findall(r"^(@[\w/-]+|[a-z][\w-]*)$", read("ui/built/licenses.txt"), re.M)
        self.assertIn("libraft", static)
        self.assertIn("preact", bundled)
        notices = read("packaging/deb/copyright")
        self.assertEqual([name for name in static + bundled if f"\n{name} " not in notices], [])
