"""samples/: files that use what is easily read wrongly. `panal compose` reads them as the stock client does."""

import json
import os
import shutil

from compose.test_projects import PanalComposeCase

CASES = os.path.join(os.path.dirname(os.path.realpath(__file__)), "samples")

# Where, the flags before `config`, and variables.
READ = (
    (".", "-f 01-names.yaml", {}),
    (".", "-f 01-names.yaml -p App", {}),
    (".", "-f 02-interpolation.yaml", {"A": "a", "B": ""}),
    ("03-dotenv", "", {"SHELL_WINS": "shell"}),
    ("04-env-file", "", {"SHELLV": "s", "PASS": "p"}),
    ("05-merge", "", {}),
    ("06-extends", "", {}),
    ("07-include", "", {}),
    (".", "-f 08-profiles.yaml --profile debug", {}),
    (".", "-f 09-recreate.yaml", {"SE": "1"}),
    (".", "-f 10-depends.yaml", {}),
    (".", "-f 12-hooks-restart.yaml", {}),
    ("13-build", "", {}),
    (".", "-f 14-stack.yaml", {}),
    (".", "--env-file 15-x.env -f 15-labels.yaml -f 15-more.yaml", {}),
    ("16-watch", "", {}),
    ("hash", "", {}),
)


# What the flags of `config` leave out or print instead, for files that differ in each.
RAW = """
name: v
x-more: ${HERE:+there}
services:
  a:
    image: ${IMG:-alpine}
    command: echo ${A} "$$x"
    env_file: [e.env, {path: none.env, required: false}]
    environment: [X=1, "Z=${ZED-z}"]
    label_file: [l.env]
    volumes: ["./d:/d", "~/h:/h"]
    depends_on: {b: {condition: service_healthy}}
    networks: [none]
  b: {build: {dockerfile_inline: FROM alpine}, container_name: one, networks: {n: }, profiles: [p], models: [m]}
networks: {n: }
secrets: {s: {file: ./s}}
models: {m: {model: ai/small}}
"""


class ConfigFlagsTest(PanalComposeCase):
    def setUp(self):
        super().setUp()
        self.write({"compose.yaml": RAW, "e.env": "E=1\n", "l.env": "L=1\n"})

    def test_they_leave_out_what_those_of_the_stock_client_do(self):
        for flags in ("--no-consistency", "--no-consistency --no-path-resolution", "--no-consistency --no-normalize", "--no-consistency --models"):
            with self.subTest(flags):
                ours, stock = (command("--profile", "p", "config", *flags.split(), A="a").check() for command in (self.panal, self.stock))
                self.assertEqual(ours.out, stock.out)
        self.assertFails(self.panal("--profile", "p", "config"), "refers to undefined network none")
        self.write({"compose.yaml": RAW.replace("networks: [none]", "container_name: one")})
        self.assertFails(self.panal("--profile", "p", "config"), 'already uses the container name "one"')

    def test_what_is_not_filled_in_can_be_read_again(self):
        self.write({"compose.yaml": RAW.replace("[none]", "[n]")})
        self.write({"raw.yaml": self.panal("config", "--no-interpolate").check().out})
        whole = self.panal("--profile", "p", "config", A="a").check().out
        self.assertIn("- $$x", whole)
        self.assertEqual(self.panal("-f", "raw.yaml", "--profile", "p", "config", A="a").check().out, whole)
        named = self.panal("config", "--no-env-resolution").check().out
        self.assertIn("- path: " + self.folder + "/e.env", named)
        self.assertNotIn("E: ", named)

    def test_variables_that_the_files_ask_for(self):
        ours, stock = (command("config", "--variables", "--format", "json").check().out for command in (self.panal, self.stock))
        self.assertEqual(json.loads(ours), json.loads(stock))
        self.assertEqual(self.panal("config", "--variables").check().lines[-1].split(), ["ZED", "false", "z"])


class SampleFilesTest(PanalComposeCase):
    def test_they_are_read_as_the_stock_client_reads_them(self):
        top = self.folder
        shutil.copytree(CASES, top, dirs_exist_ok=True)
        for folder, flags, variables in READ:
            with self.subTest(folder + " " + flags):
                self.folder = os.path.normpath(os.path.join(top, folder))
                ours, stock = (command(*flags.split(), "config", **variables) for command in (self.panal, self.stock))
                self.assertEqual((ours.code, ours.out), (stock.code, stock.out), f"{ours}\n{stock}")
                if stock.code:
                    self.assertIn(stock.err.strip().splitlines()[-1], ours.err)
