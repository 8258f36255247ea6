"""Builds, as people run them: `docker build` with BuildKit's protocol, and Compose. The client takes half a second before it says its first
word to an engine, whichever that is; so each build is also measured with one that costs nothing (buildkit.py)."""

import os
import subprocess
import tempfile
from collections.abc import Callable

from engines import Engine, Failed, lab  # first: it fetches what buildkit needs
import buildkit
import floors
from measures import interleave, timed
from table import Row

DOCKERFILE = """FROM alpine AS make
WORKDIR /src
COPY small /src
RUN echo one > a
RUN cat a a > b
RUN mkdir -p /out/bin && cp b /out/bin/tool
FROM alpine
COPY --from=make /out /usr/local
RUN test -e /usr/local/bin/tool
CMD ["tool"]
"""
FILES, BYTES = 20000, 200 << 20
LONG = 300  # seconds

COMPOSE = """services:
  web: {build: web, ports: ["8081:80"], stop_signal: KILL, depends_on: [api]}
  api: {build: api, stop_signal: KILL, depends_on: [store]}
  store: {build: store, stop_signal: KILL, volumes: ["data:/data"]}
volumes: {data: {}}
"""
SERVICE = """FROM alpine
COPY . /srv
RUN ls /srv > /list
CMD ["sleep", "900"]
"""

Prepare = Callable[[Engine], None]


def write(root: str, files: dict[str, str]) -> str:
    for path, text in files.items():
        full = os.path.join(root, path)
        os.makedirs(os.path.dirname(full), exist_ok=True)
        with open(full, "w") as file:
            file.write(text)
    return root


def row(what: str, unit: str, engines: list[Engine], rounds: int, measure: Callable[[Engine], float]) -> Row:
    docker, panal = interleave(engines, rounds, measure)
    return Row(what, unit, docker, panal)


def both_ways(engines: list[Engine], what: str, rounds: int, root: str, before: Prepare, flag: str = "") -> list[Row]:
    """A build of the folder `root`, by the client and without it. `before` is not measured."""
    def by_client(engine: Engine) -> float:
        before(engine)
        return timed(engine.must, "build", "-q", "-t", "built", *(["--" + flag] if flag else []), root, timeout=LONG)

    def alone(engine: Engine) -> float:
        before(engine)
        folder = buildkit.Folder(root)
        try:
            return timed(buildkit.build, engine.socket, folder, "built", {flag: ""} if flag else {})
        except buildkit.Refused as error:
            raise Failed(str(error)) from None

    unit = "ms" if rounds > 3 else "s"
    return [row(f"docker build, {what}", unit, engines, rounds, by_client),
            row("   daemon only", unit, engines, rounds, alone)]


def nothing(engine: Engine) -> None:
    pass


def steps(engines: list[Engine], rounds: int) -> list[Row]:
    """Ten steps in two stages, without and with what an earlier build has left."""
    rounds = max(4, rounds // 2)
    with tempfile.TemporaryDirectory(prefix="panal-bench-") as root:
        write(root, {"Dockerfile": DOCKERFILE, "small": "small\n"})
        for engine in engines:
            engine.must("build", "-q", "-t", "built", root)
        return [row("docker buildx version (client startup time)", "ms", engines, rounds, lambda engine: timed(engine.must, "buildx", "version")),
                *both_ways(engines, "ten steps in two stages, no cache", rounds, root, nothing, "no-cache"),
                *both_ways(engines, "the same, all cached", rounds, root, nothing)]


def many_files(root: str) -> None:
    content = os.urandom(BYTES // FILES)
    write(root, {"Dockerfile": "FROM alpine\nCOPY . /all\n"})
    for number in range(FILES):
        path = f"{root}/{number // 200}"
        os.makedirs(path, exist_ok=True)
        with open(f"{path}/{number}", "wb") as file:
            file.write(number.to_bytes(4, "big") + content[4:])


def files(engines: list[Engine], rounds: int) -> list[Row]:
    """A large context: for the first time, again, and with one file changed."""
    def forget(engine: Engine) -> None:
        engine.docker("image", "rm", "-f", "built", timeout=LONG)
        engine.must("builder", "prune", "-a", "-f", timeout=LONG)
        os.sync()

    def change(engine: Engine) -> None:
        with open(os.path.join(root, "7", "1500"), "ab") as file:
            file.write(b"x")
        os.sync()  # As before a cold build. Otherwise, the sample includes writing the previous one to the disk.

    def known(engine: Engine) -> None:
        engine.must("build", "-q", "-t", "built", root, timeout=LONG)

    rounds = max(1, min(3, rounds))
    with tempfile.TemporaryDirectory(prefix="panal-bench-") as root:
        many_files(root)
        what = f"{BYTES >> 20} MB in {FILES:,} files"
        rows = both_ways(engines, f"COPY of {what}", rounds, root, forget)
        for engine in engines:
            known(engine)
        rows += both_ways(engines, "the same, unchanged", rounds, root, nothing)
        rows += both_ways(engines, "the same, one file changed", rounds, root, change)
        rows[-1].floors = ("build, one file changed, daemon only", floors.of_copy(root))
    for engine in engines:
        forget(engine)
    return rows


def compose(engines: list[Engine], rounds: int) -> list[Row]:
    """A project of three services that are built, started and removed."""
    names = ("web", "api", "store")
    rounds = max(1, min(15, rounds))
    with tempfile.TemporaryDirectory(prefix="panal-bench-") as root:
        write(root, {"compose.yaml": COMPOSE, **{f"{name}/Dockerfile": SERVICE for name in names}, **{f"{name}/name": name for name in names}})

        def call(engine: Engine, *arguments: str) -> None:
            done = subprocess.run([lab.DOCKER, "compose", "--project-name", "bench", *arguments], cwd=root, env=engine.environment(), timeout=LONG,
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            if done.returncode != 0:
                raise Failed(f"docker compose {' '.join(arguments)}: {done.stdout[-300:]}")

        def compared(what: str, *arguments: str, before: tuple[str, ...] = (), after: tuple[str, ...] = ()) -> Row:
            def measure(engine: Engine) -> float:
                if before:
                    call(engine, *before)
                seconds: float = timed(call, engine, *arguments)
                if after:
                    call(engine, *after)
                return seconds
            return row(what, "s", engines, rounds, measure)

        up, down = ("up", "-d"), ("down", "--volumes")
        return [compared("docker compose build of three services, no cache", "build", "--no-cache"),
                compared("   the same, unchanged", "build"),
                compared("docker compose up of the three", *up, after=down),
                compared("docker compose down", *down, before=up)]
