"""Shell completion, and suggestions for mistyped commands."""

import os
import re
import subprocess

import lab
from case import EngineCase, _Case
from talk import Terminal

PANAL = os.path.join(lab.BIN, "panal")
# What each shell reads first, so that it knows of completion.
SHELLS = {
    "bash": ("bash --norc --noprofile -i", "source <(panal completion bash)"),
    "zsh": ("zsh -f -i", "autoload -U compinit; compinit -u -D; source <(panal completion zsh)"),
    "fish": ("fish --no-config -i", "panal completion fish | source"),
}


def panal(*words, **options):
    return subprocess.run([PANAL, *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)


class CompletionTest(_Case):
    """Every word that completion offers is one that the program knows, and each command of its help is offered."""

    def after(self, *words):
        """What bash offers after these words."""
        ask = 'COMP_WORDS=(panal "$@" ""); COMP_CWORD=$(($# + 1)); COMP_LINE="panal $* "; COMP_POINT=${#COMP_LINE}; _panal; printf "%s\\n" "${COMPREPLY[@]}"'
        environment = {**os.environ, "PATH": lab.BIN + ":" + os.environ["PATH"]}
        shell = subprocess.run(["bash", "-c", panal("completion", "bash").stdout + ask, "bash", *words], env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, check=True)
        self.assertEqual(shell.stderr, "")
        return shell.stdout.split()

    def test_commands(self):
        commands = self.after()
        shown = re.findall(r"^  ([a-z]+) ", panal("--help").stdout, re.M)
        self.assertEqual(commands, sorted(shown))
        self.assertIn("service", commands)
        for command in commands:
            self.assertNotEqual(panal(command, "--help").stdout, panal("--help").stdout)

    def test_what_follows_a_command(self):
        self.assertLessEqual({"load", "import", "ls", "prune"}, {*self.after("image")})
        self.assertLessEqual({"ls", "update", "inspect"}, {*self.after("node")})
        self.assertIn("join-token", self.after("swarm"))
        self.assertIn("data", self.after("stack"))
        self.assertEqual(self.after("stack", "data"), ["ls", "rm"])
        self.assertLessEqual({"up", "ls", "exec", "cut", "heal", "down"}, {*self.after("lab")})
        self.assertEqual(self.after("service", "ls"), [])

    def test_a_mistyped_command_is_answered_with_the_nearest(self):
        for typed, meant in (("compse", "compose"), ("sevice", "service"), ("scale", "service scale"), ("stack dta", "stack data"), ("stack data lss", "stack data ls")):
            self.assertIn(f"Did you mean 'panal {meant}'?", panal(*typed.split()).stdout)

    def test_the_daemon_takes_each_flag_that_is_offered(self):
        flags = self.after("daemon")
        self.assertLessEqual({"--host", "--data-root", "--config-file"}, {*flags})
        for flag in flags:
            self.assertNotIn("unknown flag", panal("daemon", "--help", flag).stdout)


class LiveCompletionTest(EngineCase):
    def test_the_tabulator_key_ends_names_that_the_engine_has(self) -> None:
        self.docker("volume", "create", "saved-letters").check()
        environment = {**self.host.environment(), "PATH": lab.BIN + ":" + os.environ["PATH"], "HOME": self.host.scratch, "TERM": "dumb", "PS1": "$ "}
        for shell, (command, first) in SHELLS.items():
            with self.subTest(shell):
                terminal = Terminal(command.split(), environment)
                self.addCleanup(terminal.stop)
                terminal.send(first + "; echo rea''dy\n")
                terminal.read_until("ready")
                for typed, answer in (("volume insp\tsav\t", '"Name": "saved-letters"'), ("image inspect -f '{{.RepoTags}}' alpine:lat\t", "[alpine:latest]")):
                    terminal.send(f"panal {typed}\n")
                    terminal.read_until(answer)
