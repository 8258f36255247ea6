"""Measures how long a command line client takes for short commands."""

import os
import subprocess
from dataclasses import dataclass

import lab
from engines import Engine, Failed
from measures import interleave, timed
from table import Row


@dataclass
class Client:
    name: str
    program: str
    engine: Engine

    def must(self, *words: str) -> None:
        done = subprocess.run([self.program, *words], env=self.engine.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode != 0:
            raise Failed(f"{words[0]}: {done.stdout.decode(errors='replace')}"[:160])


def compare(both: list[Client], rounds: int) -> list[Row]:
    def row(what: str, *words: str) -> Row:
        for client in both:
            client.must(*words)  # warm
        first, second = interleave(both, rounds, lambda client: timed(client.must, *words))
        return Row(what, "ms", first, second)

    return [row("client: --version", "--version"), row("client: ps", "ps"), row("client: run --rm alpine true", "run", "--rm", "alpine", "true")]


def clients(engines: list[Engine], rounds: int) -> list[Row]:
    """Compares the stock client, in the column of Docker, with `panal`. Both use Panal's daemon."""
    engine = engines[-1]
    return compare([Client("Docker", lab.DOCKER, engine), Client("Panal", os.path.join(lab.BIN, "panal"), engine)], rounds)


def own_clients(engines: list[Engine], rounds: int) -> list[Row]:
    """Compares the `panal` clients of two builds, each with the daemon of its own build."""
    return compare([Client(engine.name, os.path.join(os.path.dirname(engine.engine), "panal"), engine) for engine in engines], rounds)
