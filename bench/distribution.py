"""Measures the time from an image on a manager to a running task on each of four workers.

Docker pushes the image to a registry on the manager, from which the workers pull it. Panal's workers fetch it from the manager. Each sample
has a new swarm of five nodes, which share this machine's CPUs and disk.
"""

import os
from typing import Any

from engines import Engine, lab  # first: it extends the module path
import floors
from archive import NAME, runnable_archive
from cluster import Cluster
from measures import REGISTRY_PORT, interleave, pair_of, start_registry, tasks, timed, wait_for
from table import Row

WORKERS = 4
REGISTRY = f"{Cluster.address(1)}:{REGISTRY_PORT}"
TIMEOUT_SECONDS = 300
POLL_SECONDS = 0.025


class PullingEngine(Engine):
    """Unlike on other test hosts, Docker pulls the images of its tasks."""

    def _ask(self, request: dict[str, Any]) -> Any:
        if "env" in request:
            request["env"]["DOCKER_SERVICE_PREFER_OFFLINE_IMAGE"] = "0"
        return super()._ask(request)


def is_docker(engine: lab.Host) -> bool:
    return os.path.basename(engine.engine) == "dockerd"


def new_cluster(engine: Engine) -> Cluster:
    """Returns a cluster whose nodes run the same program as `engine`."""
    cluster = Cluster(managers=1, workers=WORKERS)
    flags = ["--insecure-registry", REGISTRY] if is_docker(engine) else []
    cluster.hosts = [PullingEngine(engine=engine.engine, engine_flags=flags, name=host.name, wired=False) for host in cluster.hosts]
    return cluster


def form_swarm(cluster: Cluster) -> None:
    """Unlike Cluster.form_swarm(), this keeps the default heartbeat period, so that busy nodes are not marked down."""
    cluster.host(1).call("POST", "/swarm/init", {"ListenAddr": "0.0.0.0:2377", "AdvertiseAddr": cluster.address(1)})
    for number in cluster.numbers[1:]:
        cluster.join(number, "worker")
    cluster.wait_nodes(len(cluster.hosts))


def deploy(manager: Engine, version: str) -> None:
    """Returns when every worker runs a task of this version."""
    image = f"{NAME}:{version}"
    if is_docker(manager):
        manager.must("tag", image, f"{REGISTRY}/{image}")
        image = f"{REGISTRY}/{image}"
        manager.must("push", "-q", image, timeout=TIMEOUT_SECONDS)
    manager.must("service", "create", "-q", "--detach", "--name", version, "--mode", "global", "--constraint", "node.role==worker", image)
    wait_for(lambda: sum(task["Status"]["State"] == "running" for task in tasks(manager, version)) == WORKERS,
             "every worker runs a task", TIMEOUT_SECONDS, POLL_SECONDS)


def distribute(engine: Engine) -> list[float]:
    """Returns the seconds for the whole image, and for a second version with another last layer."""
    with new_cluster(engine) as cluster:
        form_swarm(cluster)
        manager = cluster.host(1)
        if is_docker(manager):
            start_registry(manager, os.path.join(manager.scratch, "registry"))
        seconds = []
        for version in ("v1", "v2"):
            manager.must("load", "-q", "-i", runnable_archive(version), timeout=TIMEOUT_SECONDS)
            os.sync()
            if version == "v2":  # Only this sample is compared with a floor.
                floors.warm_memory()
            seconds.append(timed(deploy, manager, version))
        return seconds


def distribution(engines: list[Engine], rounds: int) -> list[Row]:
    # One sample of Docker takes about two minutes.
    rounds = 1 if any(map(is_docker, engines)) else min(3, rounds)
    whole, changed = pair_of(interleave(engines, rounds, distribute))
    size = os.path.getsize(runnable_archive("v1")) / 1e6
    return [Row(f"{size:.0f} MB image on one node to a task on each of {WORKERS} others", "s", *whole),
            Row("   the same after a change to the last layer", "s", changed[0], changed[1],
                (f"last layer to {WORKERS} nodes", floors.of_last_layer(runnable_archive("v2"), WORKERS)))]
