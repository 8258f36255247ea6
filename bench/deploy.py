"""Measures `panal deploy` beside `docker compose up -d` on Docker, and the daemon's memory with idle projects.

The project has eight services, which stay at home. Its `monitor` period is the default.
"""

import json
import os
import subprocess
import time

from engines import Engine, Failed, lab, panal
from measures import interleave, pair_of, timed
from table import Cell, Row

SERVICE_COUNT = 8
MONITOR_SECONDS = 5
MAX_ROUNDS = 10
IDLE_PROJECTS, IDLE_SERVICE_COUNT = 30, 2
IDLE_SECONDS = 15
UP = ("compose", "up", "-d")
DEPLOY = ("deploy", "--yes")  # The first deployment creates a swarm of one node.


def is_docker(engine: Engine) -> bool:
    return bool(os.path.basename(engine.engine) == "dockerd")


def write_project(engine: Engine, name: str, service_count: int, release: int = 0, **fields: object) -> None:
    """`release` affects only the first service."""
    services: dict[str, dict[str, object]] = {
        f"service{number}": {"image": "alpine", "command": "sleep 9999", "stop_signal": "SIGKILL", **fields} for number in range(service_count)}
    services["service0"]["environment"] = [f"RELEASE={release}"]
    os.makedirs(os.path.join(engine.scratch, name), exist_ok=True)
    with open(os.path.join(engine.scratch, name, "compose.yaml"), "w") as file:
        json.dump({"services": services}, file)


def run_client(engine: Engine, project: str, *words: str) -> None:
    """Runs the engine's own client in the project's directory on the host."""
    program = lab.DOCKER if is_docker(engine) else os.path.join(os.path.dirname(engine.engine), "panal")
    command = ["nsenter", "-t", str(engine.init_pid), "-m", "-u", "-p", "--wdns=" + os.path.join(engine.scratch, project), "--", program, *words]
    done = subprocess.run(command, env=engine.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise Failed(f"{' '.join(words)}: {done.stdout[-300:]}")


def measure_round(engine: Engine) -> list[float]:
    """Returns the seconds that an unchanged project takes, and those of one change."""
    def deploy(release: int) -> float:
        write_project(engine, "project", SERVICE_COUNT, release)
        return float(timed(run_client, engine, "project", *(UP if is_docker(engine) else DEPLOY)))

    deploy(1)
    try:
        return [deploy(1), deploy(2)]
    finally:
        run_client(engine, "project", *(("compose", "down") if is_docker(engine) else ("stack", "rm", "project")))


def find_daemon(engine: Engine) -> list[int]:
    """Returns the daemon and its helper processes, without the containers' monitors."""
    def is_daemon(pid: int) -> bool:
        with open(f"/proc/{pid}/comm") as file:
            return file.read().startswith("panal")
    return [pid for pid in engine.processes() if is_daemon(pid)]


def measure_idle_memory(directory: str, command: tuple[str, ...], has_swarm: bool) -> tuple[int, ...]:
    """Returns the resident and the anonymous memory of a new daemon."""
    with panal(directory, "idle") as engine:
        if has_swarm:
            engine.call("POST", "/swarm/init", {"ListenAddr": "0.0.0.0:2377", "AdvertiseAddr": lab.HOST_ADDRESS})
        for number in range(IDLE_PROJECTS):
            # The default address pools hold barely thirty networks.
            write_project(engine, f"idle{number}", IDLE_SERVICE_COUNT, network_mode="bridge", deploy={"update_config": {"monitor": "100ms"}})
            run_client(engine, f"idle{number}", *command)
        time.sleep(IDLE_SECONDS)
        return tuple(engine.memory(find_daemon(engine), ("Rss", "Anonymous")))


def idle_memory(engines: list[Engine]) -> list[Row]:
    title = f"daemon with {IDLE_PROJECTS} idle projects"
    cases = ((f"{title}, panal deploy", DEPLOY, False), (f"{title}, panal compose in a swarm", UP, True), (f"{title}, panal compose without a swarm", UP, False))
    panals = [engine for engine in engines if not is_docker(engine)]
    rows = []
    for what, command, has_swarm in cases:
        cells = interleave(panals, 1, lambda engine: measure_idle_memory(os.path.dirname(engine.engine), command, has_swarm))
        resident, anonymous = pair_of([Cell()] * (len(engines) - len(panals)) + cells)
        rows += [Row(what, "MB", *resident), Row(f"   anonymous, {what}", "MB", *anonymous)]
    return rows


def projects(engines: list[Engine], rounds: int) -> list[Row]:
    unchanged, changed = pair_of(interleave(engines, min(rounds, MAX_ROUNDS), measure_round))
    # Compose does not watch the new container.
    first, second = (Cell() if is_docker(engine) else Cell([sample - MONITOR_SECONDS for sample in cell.samples], cell.word)
                     for engine, cell in zip(engines, changed))
    title = f"project of {SERVICE_COUNT} services"
    return [Row(f"{title}, nothing has changed", "ms", *unchanged), Row(f"{title}, one service has changed", "s", *changed),
            Row(f"   beyond the monitor period of {MONITOR_SECONDS} s", "s", first, second), *idle_memory(engines)]
