"""Runs the commands of the tutorial and the guides exactly as they are printed. docs/internals/testing.md has the conventions."""

import glob
import os
import re
import subprocess
import tempfile
import textwrap
import unittest

import lab
from case import SwarmCase, _Case

BLOCK = re.compile(r"(?P<skipped><!-- not run: [^\n]+ -->\n)?^ *```sh\n(?P<script>.*?)^ *```\n(?:\n```text\n(?P<output>.*?)^```)?", re.S | re.M)
# The parts of the output that differ from run to run.
VARIABLE = re.compile(r"\b(?:[0-9a-z]{25}|[0-9a-z]{12}|node\d|\d+\.\d+\.\d+|(?:\d+|[Ll]ess than a|[Aa]bout a) (?:second|minute)s? ago)\b")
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

    def follow(self, path, host):
        """Every command must succeed, and the output that the page shows must appear."""
        shell = Shell(host)
        try:
            for block in self.blocks(path):
                output = "".join(shell.run(command).check().out for command in commands_of(block["script"]))
                for line in normalized(block["output"] or ""):
                    self.assertIn(line, normalized(output), f"$ {block['script']}{output}")
        finally:
            shell.close()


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
        pages = [page for page in sorted(glob.glob(os.path.join(lab.REPO, "docs", "guides", "*.md"))) if self.blocks(page)]
        pages.remove(os.path.join(lab.REPO, "docs", "guides", "internet.md"))  # It starts a lab; test_internet.py runs it.
        pages.remove(os.path.join(lab.REPO, "docs", "guides", "volumes.md"))  # It starts a lab; test_cluster_volumes.py runs it.
        pages.remove(os.path.join(lab.REPO, "docs", "guides", "ci.md"))  # It needs a second machine; test_ci.py runs it.
        pages.remove(os.path.join(lab.REPO, "docs", "guides", "compose-to-swarm.md"))  # It needs Redis; test_compose_to_swarm.py runs it.
        pages.append(os.path.join(lab.REPO, "docs", "reference", "manual-backup.md"))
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
