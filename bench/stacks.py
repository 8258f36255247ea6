"""Measures deployments of a stack of eight services on a swarm of one node, until the command reports that they have converged.

Each engine is used with its own client. The services have one replica each, and the default `monitor` period of five seconds.
"""

import json
import os

from clients import Client
from engines import Engine, lab
from measures import interleave, swarm_init, timed, wait_for
from table import Cell, Row

STACK = "shop"
SERVICE_COUNT = 8
MAX_ROUNDS = 3  # A round takes more than two minutes on Docker.
CASES = ("first deployment", "nothing has changed", "one service has changed")


def deploy(engine: Engine, release: int) -> float:
    """Returns the seconds that a deployment takes. `release` affects only the first service."""
    services: dict[str, dict[str, object]] = {
        f"service{number}": {"image": "alpine", "command": "sleep 9999", "stop_signal": "SIGKILL"} for number in range(SERVICE_COUNT)}
    services["service0"]["environment"] = [f"RELEASE={release}"]
    path = os.path.join(engine.scratch, "stack.yaml")
    with open(path, "w") as file:
        json.dump({"services": services}, file)

    directory, daemon = os.path.split(engine.engine)
    program, wait_flag = (lab.DOCKER, "--detach=false") if daemon == "dockerd" else (os.path.join(directory, "panal"), "--wait")
    # A test host reaches no registry, so a lookup would only measure a timeout.
    return timed(Client(engine.name, program, engine).must, "stack", "deploy", wait_flag, "--resolve-image=never", "-c", path, STACK)


def remove(engine: Engine) -> None:
    engine.must("stack", "rm", STACK)
    selector = lab.quoted(json.dumps({"label": [f"com.docker.stack.namespace={STACK}"]}))
    paths = (f"/containers/json?all=1&filters={selector}", f"/networks?filters={selector}")
    wait_for(lambda: not any(engine.call("GET", path) for path in paths), "the stack is removed", pause=0.2)


def measure_round(engine: Engine) -> list[float]:
    """Returns one sample for each of CASES."""
    if not engine.call("GET", "/info")["Swarm"]["ControlAvailable"]:
        swarm_init(engine)
    try:
        return [deploy(engine, release) for release in (1, 1, 2)]
    finally:
        remove(engine)


def stacks(engines: list[Engine], rounds: int) -> list[Row]:
    cells = interleave(engines, min(rounds, MAX_ROUNDS), measure_round)
    docker, panal = ([Cell([sample[index] for sample in cell.samples], cell.word, cell.note) for index in range(len(CASES))] for cell in cells)
    return [Row(f"stack of {SERVICE_COUNT} services, {case}", "s", docker[index], panal[index]) for index, case in enumerate(CASES)]
