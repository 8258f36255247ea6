"""The client's help: it is complete, uses standard terms, has working examples, and matches the CLI reference."""

import os
import re
import shlex
import subprocess
import unittest

import lab
from case import _Case

PANAL = os.path.join(lab.BIN, "panal")
ENVIRONMENT = {"PATH": "", "HOME": "/nonexistent", "DOCKER_CONFIG": "/nonexistent", "DOCKER_HOST": "unix:///nonexistent"}
# An indented row: the name of a command or flag, and its description after at least two spaces.
ROW = re.compile(r"^ {2,6}(?P<name>[a-z-]\S*(?: \S+)*) *(?P<description>.*)$")
NONSTANDARD = re.compile(
    r"\b(wish(es|ed)?|anew|mend(s|ed)?|somebody|nobody|whoever|folders?|processors?|control groups?|signs? of life|timetables?"
    r"|patience|halt(s|ed)?|rehears\w*|surroundings|manners|fewest|tells?|told|pieces?|playground|authority|in vain|so (many|much))\b", re.I)


def panal(*words):
    return subprocess.run([PANAL, *words], env=ENVIRONMENT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)


def rows(page):
    """The rows of a help page that name a command or flag."""
    body = re.sub(r"^Aliases:\n.*\n", "", page, flags=re.M)
    return [row for row in map(ROW.match, body.splitlines()) if row]


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own client")
class HelpTest(_Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.front = panal("--help").stdout
        reference = panal("__reference").stdout
        groups = set(re.findall(r"^Usage:  panal (\w+) [a-z]", reference, re.M)) - {"compose"} | {"lab", "builder", "system", "stack data"}
        cls.pages = [cls.front, *re.split(r"^(?=Usage:  )", reference, flags=re.M)[1:], *(panal(*group.split(), "--help").stdout for group in sorted(groups))]

    def test_every_command_and_flag_has_a_description(self):
        self.assertGreater(len(self.pages), 140)
        self.assertGreater(sum(len(rows(page)) for page in self.pages), 900)
        for page in self.pages:
            usage, _, summary = page.splitlines()[:3]
            with self.subTest(usage):
                self.assertRegex(summary, r"^[A-Z]\S* \S+")
                self.assertEqual([row[0] for row in rows(page) if not re.match(r"[A-Z]\S* \S+", row["description"])], [])

    def test_help_uses_standard_terms(self):
        self.assertEqual([line for page in self.pages for line in page.splitlines() if NONSTANDARD.search(line)], [])

    def test_the_front_page_groups_every_command_by_task(self):
        sections = re.findall(r"^([A-Z].*):$", self.front, re.M)
        self.assertEqual(sections[0], "Common commands")
        self.assertNotIn("Other commands", sections, "add the new command to a section in src/cli/command/help.cc")

    def test_the_examples_are_valid_command_lines(self):
        examples = [(page, line) for page in self.pages for line in re.findall(r"^  \$ (.*)", page, re.M) if not line.startswith("panal lab")]
        self.assertGreater(len({page for page, _ in examples}), 25)
        for page, line in examples:
            command = re.match(r"Usage:  panal((?: [a-z][\w-]*)+)", page)[1].split()
            words = shlex.split(re.sub(r" [<>] \S+$", "", line))[1:]
            with self.subTest(line):
                self.assertEqual(words[:len(command)], command)
                # The client parses all flags and their values before it acts on --help.
                done = panal(*command, "--help", *words[len(command):])
                self.assertEqual((done.stderr, done.stdout.strip()), ("", page.strip()))

    def test_help_after_a_lab_command_does_not_run_it(self):
        for command in ("up", "down", "rm"):
            self.assertEqual(panal("lab", "--name", "help-test", command, "--help").stdout, panal("lab", "--help").stdout)

    def test_the_reference_page_is_current(self):
        with open(os.path.join(lab.REPO, "docs", "reference", "cli.md"), encoding="utf-8") as page:
            self.assertEqual(page.read().splitlines(), panal("__reference", "markdown").stdout.splitlines(),
                             "run: build/bin/panal __reference markdown > docs/reference/cli.md")
