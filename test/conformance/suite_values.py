"""Gives generated spellings of sizes, durations, numbers, ports and image references to Docker's clients and to Panal.

Whatever Docker accepts must mean the same to Panal. Panal may accept more, because it keeps every spelling of its earlier releases.
The generators avoid values that overflow in Go, where they wrap around.
"""

import json
import os
import random
import re
import subprocess
from collections.abc import Callable
from typing import Any

from clients import ClientSuite, decoded
from compare import Check
from compose_files import requests
from suite import PANAL, Suite, lab
from suite_files import FileSuite, Run, project_of

Generator = Callable[[random.Random], str]
Values = list[tuple[str, str]]  # the name of a flag or field, and its text
TYPO_RATE = 0.02


def digits(rng: random.Random) -> str:
    return rng.choice(["", "", "", "0"]) + str(rng.choice([1, 7, 8, 64, rng.randrange(1, 1000)]))


def decimal(rng: random.Random) -> str:
    return rng.choice(["", "", "+"]) + digits(rng)


def unsigned(rng: random.Random) -> str:
    number = rng.randrange(1000)
    return rng.choice([f"{number}", f"0{number:o}", f"0o{number:o}", f"0x{number:x}", f"0X_{number:X}", f"0b{number:_b}", f"1_{number}"])


def integer(rng: random.Random) -> str:
    return rng.choice(["", "", "+", "-"]) + unsigned(rng)


def fraction(rng: random.Random) -> str:
    decimals = rng.choice(["5", "25", "001", "500000000000", str(rng.randrange(1000))])
    return rng.choice([digits(rng), f"{digits(rng)}.{decimals}", f".{decimals}", f"{digits(rng)}."])


def real(rng: random.Random) -> str:
    forms = [fraction(rng), fraction(rng), fraction(rng) + rng.choice(["e0", "E+1", "e-2"]), f"1_{rng.randrange(10)}.5", f"0x{rng.randrange(1, 99):x}p-2"]
    return rng.choice(["", "", "+"]) + rng.choice(forms)


def cpus(rng: random.Random) -> str:
    return rng.choice([real(rng), real(rng), f"{integer(rng)}/{rng.choice(['2', '010', '0x4'])}", integer(rng)])


def size(rng: random.Random) -> str:
    unit = rng.choice(["", "b", rng.choice("kmgtp") + rng.choice(["", "b", "ib"]), rng.choice("kmg") + "b"])
    number = rng.choice(["1", "0.5", "+7."]) if unit.startswith("p") else real(rng)
    return number + rng.choice(["", " "]) + "".join(rng.choice([letter, letter.upper()]) for letter in unit)


def duration(rng: random.Random, *more_units: str) -> str:
    units = ["ns", "us", "\u00b5s", "\u03bcs", "ms", "s", "m", "h", *more_units]
    return rng.choice(["", "", "+"]) + "".join(fraction(rng) + rng.choice(units) for _ in range(rng.randint(1, 3)))


def compose_duration(rng: random.Random) -> str:
    return duration(rng, "d", "w")


def port_range(rng: random.Random, length: int) -> str:
    first = rng.choice([1, 80, 98, 8000, 65536 - length])
    ends = [first, first + length - 1] if length > 1 or rng.random() < 0.2 else [first]
    return "-".join(rng.choice(["", "", "", "0", "+"]) + str(end) for end in ends)


def protocol(rng: random.Random) -> str:
    return rng.choice(["", "", "/", "/tcp", "/UDP", "/sctp"])


def port(rng: random.Random, addresses: tuple[str, ...] = ("", "", ":", "127.0.0.1:", "[::1]:", "::1:", "[2001:db8::1]:")) -> str:
    length = rng.choice([1, 1, 3])
    host = rng.choice([port_range(rng, length), port_range(rng, 3), ""])
    return rng.choice([rng.choice(addresses) + host + ":"] * 3 + [""]) + port_range(rng, length) + protocol(rng)


def service_port(rng: random.Random) -> str:
    return port(rng, ("",))


def reference(rng: random.Random) -> str:
    def component() -> str:
        return rng.choice(["a", "app", "0"]) + rng.choice(["", "", "-b", "--b", "_b", "__b", ".b", "_b.c"])

    domain = rng.choice(["", "", "docker.io/", "index.docker.io/", "docker.io/library/", "localhost/", "localhost:5000/", "Registry/", "a.test:000443/",
                         "192.0.2.1:1/", "[2001:db8::1]/", "[::1]:5000/"])
    path = rng.choice(["/".join(component() for _ in range(rng.randint(1, 3)))] * 9 + ["a/" + "b" * rng.choice([245, 253, 254])])
    return domain + path + rng.choice(["", ":latest", ":5000", ":_V1.0-rc", ":" + "t" * 128])


def spelled(rng: random.Random, make: Generator) -> str:
    """Returns a generated text, sometimes with a typing error. The error adds no digit, so it cannot cause an overflow."""
    text = make(rng)
    at = rng.randrange(len(text) + 1)
    return text[:at] + rng.choice(" _.+:/b") + text[at:] if rng.random() < TYPO_RATE else text


def after(prefix: str, make: Generator) -> Generator:
    return lambda rng: prefix + make(rng)


CONTAINER_FLAGS: dict[str, Generator] = {
    "memory": size, "memory-swap": size, "shm-size": size, "device-read-bps": after("/dev/a:", size), "device-read-iops": after("/dev/a:", digits),
    "mount": after("type=tmpfs,dst=/t,tmpfs-size=", size), "cpus": cpus, "cpu-shares": integer, "pids-limit": integer, "stop-timeout": integer,
    "blkio-weight": unsigned, "health-interval": duration, "health-timeout": duration, "restart": after("on-failure:", decimal),
    "ulimit": lambda rng: f"nofile={decimal(rng)}:{rng.choice(['+1000', '01000', '-1'])}", "gpus": after("count=", decimal), "publish": port,
    "expose": lambda rng: port_range(rng, rng.choice([1, 3])) + protocol(rng).lower(),  # Docker 28 does not normalize the protocol.
}
SERVICE_FLAGS: dict[str, Generator] = {
    "limit-memory": size, "limit-cpu": cpus, "reserve-cpu": cpus, "limit-pids": integer, "replicas": unsigned, "update-parallelism": unsigned,
    "update-delay": duration, "restart-window": duration, "stop-grace-period": duration, "update-max-failure-ratio": real,
    "generic-resource": after("gpu=", decimal), "publish": service_port,
}
# A key is the path of a field in a service. "0" stands for the only item of a list.
COMPOSE_FIELDS: dict[str, Generator] = {
    "shm_size": size, "mem_limit": size, "mem_reservation": size, "cpus": real, "cpu_shares": decimal, "pids_limit": decimal, "ulimits.nofile": decimal,
    "stop_grace_period": lambda rng: rng.choice(["-", ""]) + compose_duration(rng).lstrip("+"), "healthcheck.interval": compose_duration,
    "healthcheck.timeout": compose_duration, "healthcheck.retries": decimal, "restart": after("on-failure:", decimal), "ports.0": port,
}
STACK_FIELDS: dict[str, Generator] = {
    "deploy.resources.limits.memory": size, "deploy.resources.reservations.memory": size, "deploy.resources.limits.cpus": fraction,
    "deploy.update_config.delay": duration, "stop_grace_period": duration, "healthcheck.interval": duration, "ports.0": service_port,
}


def service_file(values: Values) -> str:
    service: dict[str, Any] = {"image": "alpine"}
    for path, text in values:
        *parents, key = path.removesuffix(".0").split(".")
        holder = service
        for parent in parents:
            holder = holder.setdefault(parent, {})
        holder[key] = [text] if path.endswith(".0") else text
    return json.dumps({"services": {"web": service}}, ensure_ascii=False)


class ValueSuite(FileSuite):
    """Sends all values of a seed in one command, and halves the list while a client rejects it."""

    def run_both(self, form: str, values: Values) -> tuple[Run, Run]:
        raise NotImplementedError

    def created(self, form: str, run: Run) -> Any:
        return requests.created_objects(run.exchanges)

    def compare_values(self, check: Check, form: str, values: Values) -> None:
        docker, panal = self.run_both(form, values)
        is_same = docker.code == panal.code == 0 and self.created(form, docker) == self.created(form, panal)
        if not is_same and len(values) > 1:
            self.compare_values(check, form, values[:len(values) // 2])
            self.compare_values(check, form, values[len(values) // 2:])
            return
        label = f"{form}/{values[0][0]}={values[0][1]}"
        if docker.code != 0:
            check.same(f"{label}/ends normally", True, panal.code in (0, 1, 125))
        elif check.same(f"{label}/error", "", panal.stderr if panal.code else ""):
            check.same(label, self.created(form, docker), self.created(form, panal))

    def compare_fields(self, rng: random.Random, check: Check, form: str, fields: dict[str, Generator]) -> None:
        self.compare_values(check, form, [(name, spelled(rng, make)) for name, make in fields.items()])


class FlagValues(ValueSuite):
    name = "flag-values"
    short_seeds = 6
    is_stack = True

    def run_both(self, form: str, values: Values) -> tuple[Run, Run]:
        self.write(project_of(""))
        arguments = [*form.split(), *(f"--{flag}={text}" for flag, text in values), "alpine"]
        return self.run_on_empty_engine([lab.DOCKER, *arguments]), self.run_on_empty_engine([PANAL, *arguments])

    def created(self, form: str, run: Run) -> Any:
        return [decoded(exchange.json) for exchange in run.exchanges if exchange.path.endswith("/create")]

    def generate(self, rng: random.Random, check: Check) -> None:
        self.compare_fields(rng, check, "create --name=web", CONTAINER_FLAGS)
        self.compare_fields(rng, check, "service create --name=web --detach --no-resolve-image", SERVICE_FLAGS)

    def case_unknown_protocol(self, check: Check) -> None:
        self.compare_values(check, "create --name=web", [("expose", "80/tpc")])

    def case_second_slash_in_a_port(self, check: Check) -> None:
        for form in ("create --name=web", "service create --name=web --detach --no-resolve-image"):
            self.compare_values(check, form, [("publish", "53:53//udp")])


class ComposeValues(ValueSuite):
    name = "compose-values"
    short_seeds = 4

    def run_both(self, form: str, values: Values) -> tuple[Run, Run]:
        self.write(project_of(service_file(values)))
        compose = os.path.join(lab.CLIENTS, lab.PLUGINS, "docker-compose")
        return self.run_on_empty_engine([compose, "create"]), self.run_on_empty_engine([PANAL, "compose", "create"])

    def generate(self, rng: random.Random, check: Check) -> None:
        self.compare_fields(rng, check, "file", COMPOSE_FIELDS)

    def case_space_before_a_unit(self, check: Check) -> None:
        self.compare_values(check, "file", [("shm_size", "512 MB")])

    def case_invalid_restart_count(self, check: Check) -> None:
        self.compare_values(check, "file", [("restart", "on-failure:5x")])

    def case_unknown_restart_policy(self, check: Check) -> None:
        self.compare_values(check, "file", [("restart", "on-failur:5")])

    def case_second_slash_in_a_port(self, check: Check) -> None:
        self.compare_values(check, "file", [("ports.0", "53:53//udp")])

    def case_tiny_share_of_a_cpu(self, check: Check) -> None:
        for text in ("0.000015", "0.00000015"):
            self.compare_values(check, "file", [("cpus", text)])


class StackValues(ValueSuite):
    name = "stack-values"
    short_seeds = 6
    is_stack = True

    def run_both(self, form: str, values: Values) -> tuple[Run, Run]:
        self.write(project_of(service_file(values)))
        arguments = ["stack", "deploy", "--detach=true", "--resolve-image=never", "--compose-file=compose.yaml", "shop"]
        return self.run_on_empty_engine([lab.DOCKER, *arguments]), self.run_on_empty_engine([PANAL, *arguments])

    def generate(self, rng: random.Random, check: Check) -> None:
        self.compare_fields(rng, check, "file", STACK_FIELDS)

    def case_second_slash_in_a_port(self, check: Check) -> None:
        self.compare_values(check, "file", [("ports.0", "53:53//udp")])


class References(ClientSuite):
    """Docker's client parses a reference with the same code as dockerd, and sends a request only if it is valid."""
    name = "reference-values"
    short_seeds = 5

    def generate(self, rng: random.Random, check: Check) -> None:
        for _ in range(6):
            text = spelled(rng, reference)
            self.proxy.take()
            self.run("docker", ["tag", "--", "alpine", text])
            sent = [exchange for exchange in self.proxy.take() if exchange.path.endswith("/tag")]
            if not sent:
                continue
            name = f"{sent[0].query['repo'][0]}:{sent[0].query['tag'][0]}"
            check.same(f"{text}/status", 201, sent[0].status)
            self.host.api("DELETE", "/images/" + name)
            self.run("panal", ["tag", "--", "alpine", text])
            short = re.sub(r"^docker\.io/(library/(?=[^/]*$))?", "", name)
            listed = self.run("panal", ["images", "--format", "{{.Repository}}:{{.Tag}}", "--filter", "reference=" + short.replace("[", "\\[")])
            check.same(f"{text}/listed", [short], listed.stdout.split())
            self.host.api("DELETE", "/images/" + name)


class DaemonSettings(Suite):
    name = "settings"

    def case_every_flag_of_dockerd_is_known(self, check: Check) -> None:
        """The daemon knows each flag, and its reference names each setting. With --help, neither daemon starts."""
        def output(*command: str) -> str:
            return subprocess.run([*command, "--help"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60 * lab.SLOW).stdout

        with open(os.path.join(lab.REPO, "docs", "reference", "daemon.md"), encoding="utf-8") as file:
            page = file.read()
        flags = sorted(set(re.findall(r"^ +(?:-\w, )?--([\w-]+)", output(lab.DOCKERD), re.M)) - {"help", "version"})
        check.same("found flags", True, len(flags) > 70)
        check.same("unknown flags", [], [flag for flag in flags if "unknown flag" in output(lab.ENGINE, f"--{flag}=1")])
        keys = {"add-runtime": "runtimes", "insecure-registry": "insecure-registries"}
        check.same("undocumented", [], [flag for flag in flags if not re.search(rf"[`-]{keys.get(flag, flag)}s?`", page)])
