"""What the package promises beyond the engine: the machine's end, completion, manual; and /var/run/docker.sock in a playground's nodes."""

import os
import re
import signal
import subprocess
import unittest

import lab
from case import EngineCase, OwnHostCase, _Case
from lab import until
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


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own signal")
class MachineEndsTest(OwnHostCase):
    def test_containers_end_in_order_and_run_again(self):
        script = "trap 'echo told; exit' TERM; echo up; while :; do sleep 0.05; done"
        self.docker("run", "-d", "--name", "box", "--restart", "unless-stopped", "alpine", "sh", "-c", script).check()
        self.host.wait_logs("box", "up")
        self.host._signal_engine(signal.SIGPWR)
        self.assertEqual(self.host.run_in("pgrep", "-f", "trap").out, "")
        self.host.start()
        self.host.wait_running("box")
        until(lambda: self.docker("logs", "box").out == "up\ntold\nup\n", "the container was told to end, and runs again")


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
        self.assertLessEqual({"up", "ls", "exec", "cut", "heal", "down"}, {*self.after("lab")})
        self.assertEqual(self.after("service", "ls"), [])

    def test_a_mistyped_command_is_answered_with_the_nearest(self):
        for typed, meant in (("compse", "compose"), ("sevice", "service"), ("scale", "service scale")):
            self.assertIn(f"Did you mean 'panal {meant}'?", panal(typed).stdout)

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


class StartTest(_Case):
    def test_a_short_command_loads_no_cryptography(self):
        """Loading it takes longer than all that `panal ps` does."""
        needed = subprocess.run(["readelf", "-d", PANAL], stdout=subprocess.PIPE, text=True, check=True).stdout
        self.assertIn("libc.so.6", needed)
        self.assertNotRegex(needed, "libssl|libcrypto")


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own command")
class PlaygroundTest(_Case):
    def test_a_service_has_the_docker_socket_of_its_node(self):
        name = f"e2e{os.getpid()}"
        machine = os.path.lexists("/run/docker.sock")
        self.addCleanup(panal, "lab", "--name", name, "down")
        up = panal("lab", "--name", name, "up", "--managers", "1", "--workers", "1")
        self.assertEqual(up.returncode, 0, up.stdout)
        self.assertEqual(os.path.lexists("/run/docker.sock"), machine)

        def docker(*words, node="node1"):
            environment = ["env", "-u", "DOCKER_HOST"]  # as somebody who has never heard of it
            result = panal("lab", "--name", name, "exec", node, *environment, lab.DOCKER, *words)
            self.assertEqual(result.returncode, 0, result.stdout)
            return result.stdout.strip()
        self.assertEqual([docker("info", "-f", "{{.Name}}", node=node) for node in ("node1", "node2")], ["node1", "node2"])
        docker("load", "-i", lab.image_archive("alpine"))
        docker("service", "create", "--name", "viz", "--constraint=node.role==manager",
               "--mount=type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock", "alpine", "sh", "-c", "stat -c %d:%i /var/run/docker.sock; sleep 99")
        socket = panal("lab", "--name", name, "exec", "node1", "stat", "-L", "-c", "%d:%i", "/var/run/docker.sock").stdout
        until(lambda: socket.strip() in docker("service", "logs", "viz"), "the task has the socket of its node's daemon")
