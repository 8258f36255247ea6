"""Plays a generated command sequence on one engine, and records the final state.

Some differences by design change everything that follows them, so no path in differences.toml can match them. This module avoids or
masks each of those and names its entry in that file.
"""

import engine_commands
from engine_state import inspect, snapshot, unordered


def without_stale_endpoints(container):
    """Keeps the network names, but not the addresses and ports, of a container that is not running. See "stopped-container-endpoints"."""
    state = container["State"] if isinstance(container["State"], str) else container["State"]["Status"]
    if state in ("running", "paused"):
        return unordered(container)
    return unordered({**container, "Ports": None, "NetworkSettings": sorted(container["NetworkSettings"]["Networks"])})


def has_left_removed_first_network(side, name):
    existing = {"default", *(network["Name"] for network in side.get("/networks"))}
    return any(item["HostConfig"]["NetworkMode"] not in existing | item["NetworkSettings"]["Networks"].keys()
               for item in side.get("/containers/json?all=1") if "/" + name in item["Names"])


def diverges_by_design(side, command):
    """Whether the command would meet one of those differences."""
    words = command.split()
    if "expose=" in command:  # "exposed-ports-without-gateway"
        return any(not any(endpoint["Gateway"] for endpoint in item["NetworkSettings"]["Networks"].values()) for item in side.get("/containers/json"))
    if "--volumes-from" in words:  # "volumes-from-tmpfs"
        source = "/" + words[words.index("--volumes-from") + 1]
        return any(mount["Type"] == "tmpfs" for item in side.get("/containers/json?all=1") if source in item["Names"] for mount in item["Mounts"])
    if words[0] in ("start", "restart"):
        return has_left_removed_first_network(side, words[-1])  # "connect-without-first-network"
    if words[0] != "network":
        return False
    stopped = {item["Names"][0][1:]: item["NetworkSettings"]["Networks"] for item in side.get("/containers/json?all=1") if item["State"] not in ("running", "paused")}
    if words[1] == "connect":
        existing = {"default", *(network["Name"] for network in side.get("/networks"))}
        if words[-1] in stopped:
            return words[-2] not in existing  # "connect-missing-network"
        return has_left_removed_first_network(side, words[-1])  # "connect-without-first-network"
    affected = {"prune": engine_commands.NETWORKS, "rm": words[-1:]}.get(words[1], ())  # "network-of-stopped-container"
    return any(name in networks for name in affected for networks in stopped.values())


def start_has_failed(side):
    return any(side.get(f"/containers/{item['Id']}/json")["State"]["Error"] for item in side.get("/containers/json?all=1"))


def look_inside(side, name, container, was_disconnected, after_rename):
    networks, primary = container["NetworkSettings"]["Networks"].keys(), container["HostConfig"]["NetworkMode"]
    masked = []
    if primary in networks and primary != min(networks):
        masked.append("routes")  # "default-route-stays"
    if was_disconnected and networks <= {"bridge"}:
        masked.append("resolv.conf")  # "resolver-after-disconnect"
    side.look_inside(name, without=masked)
    if "resolv.conf" not in masked and not (after_rename and "bridge" in networks):  # "dns-names-on-default-bridge"
        side.resolve_all(name, (*engine_commands.CONTAINERS, *engine_commands.ALIASES))


def play(side, commands):
    ignored_events, disconnected, renamed = (), set(), False
    for command, output in commands:
        if diverges_by_design(side, command):
            continue
        failed = side.attempt(command, output).returncode != 0
        if failed and start_has_failed(side):
            ignored_events = ("connect", "disconnect", "mount", "unmount")  # "failed-start-events"
        if not failed and command.startswith("network disconnect"):
            disconnected.add(side.get(f"/containers/{command.split()[-1]}/json")["Id"])
        renamed |= not failed and command.startswith("rename")
        side.wait_until_consistent()
    side.events(ignored_events)
    snapshot(side, without_stale_endpoints)
    for name in engine_commands.CONTAINERS:
        container = inspect(side, name, without_stale_endpoints)
        if container.get("State", {}).get("Status") == "running":
            look_inside(side, name, container, container["Id"] in disconnected, renamed)
