"""Recognizes the deliberate differences between the Compose clients in one step of a comparison.

Each rule names an entry of test/conformance/differences.toml, which gives the reason and feeds the manual. A rule returns patterns for
the facts that may differ, or nothing if it does not apply.
"""

import re

from compose.generator import CONVERGING

EVERYTHING = [".*"]
RESOURCES = ["networks", "volumes"]
RULES = []


def rule(entry):
    def register(function):
        RULES.append((entry, function))
        return function
    return register


def excused_keys(step):
    return [pattern for _, function in RULES for pattern in function(step) or ()]


def facts_of(services):
    return [rf"@-{service}-\d+/.*" for service in services]


def regular_containers(step, client="panal"):
    return {name: container for name, container in step.before[client].items() if not container.is_one_off}


def replaced_by_panal(step):
    """Returns the containers of defined services that `up` or a similar command has recreated or removed."""
    return {name: container for name, container in regular_containers(step).items() if step.command.verb in CONVERGING and container.service in step.model.services
            and step.facts["panal"].get(f"{name}/change") not in ("kept", "started")}


def with_dependents(step, services):
    """A recreated service can restart or recreate those that depend on it."""
    result = set(services)
    for _ in step.model.services:
        result |= {name for name in step.model.services if step.model.dependencies_of(name) & result}
    return result


def exit_codes(step):
    return step.facts["docker"]["exit code"], step.facts["panal"]["exit code"]


@rule("compose-shared-namespace")
def namespace_users_are_recreated(step):
    recreated = {container.service for container in replaced_by_panal(step).values()}
    if step.command.services and "db" in recreated:
        return [*facts_of(name for name in recreated if step.model.network_of(name) == "service:db"), "volumes", "anonymous volumes"]


@rule("compose-applies-more-changes")
def edited_content_is_applied(step):
    if step.has_edited_content:
        services = {container.service for container in replaced_by_panal(step).values() if step.model.services[container.service].has_config}
        return [*facts_of(with_dependents(step, services)), *(["anonymous volumes"] if services else [])]


@rule("compose-applies-more-changes")
def stopped_containers_follow_their_network(step):
    """Docker Compose compares the networks only of running containers, and may just have stopped one for its dependency."""
    def has_run_throughout(name, container):
        return (container.state, step.facts["docker"].get(f"{name}/state"), step.facts["docker"].get(f"{name}/change")) == ("running", "running", "kept")
    services = {container.service for name, container in replaced_by_panal(step).items() if step.model.network_of(container.service) == "back"
                and container.networks != step.facts["panal"].get(f"{name}/networks") and not has_run_throughout(name, container)}
    if services and re.search(r"network \S+ not found", step.errors["docker"]) and exit_codes(step) == (1, 0):
        return EVERYTHING  # The container that Docker Compose has kept cannot start, because its network is gone.
    return facts_of(with_dependents(step, services))


@rule("compose-applies-more-changes")
def containers_of_a_replaced_network_are_recreated(step):
    if step.command.verb in CONVERGING and "_back  Removed" in step.errors["panal"]:
        return facts_of(with_dependents(step, {name for name in step.model.services if step.model.network_of(name) == "back"}))


@rule("compose-replaced-resources")
def resources_are_replaced_completely_or_not_at_all(step):
    """Docker Compose fails halfway if others use the resource. For `run`, it also stops and disconnects containers that do not."""
    errors = step.errors["docker"]
    has_docker_failed = any(text in errors for text in ("has active endpoints", "is not connected to network", "volume is in use"))
    is_run = step.command.verb == "run" and "_back  Removed" in errors
    return EVERYTHING if step.command.verb in CONVERGING and (has_docker_failed or is_run or "cannot replace" in step.errors["panal"]) else []


@rule("compose-env-files")
def other_services_need_no_env_file(step):
    return EVERYTHING if step.command.verb in ("images", "exec") and "service.env not found" in step.errors["docker"] else []


@rule("compose-keeps-data")
def down_keeps_the_resources_of_named_services(step):
    return RESOURCES if step.command.verb == "down" and step.command.services else []


@rule("compose-keeps-data")
def a_changed_volume_needs_no_prompt(step):
    """Docker Compose prints its question to standard output."""
    docker, panal = (step.facts[client].get("output", []) for client in ("docker", "panal"))
    lines = [re.sub(r"Volume .* Recreate \(data will be lost\)\?", "", line) for line in docker]
    return ["output"] if lines != docker and sorted(filter(None, lines)) == panal else []


@rule("compose-scale-keeps-volumes")
def scale_keeps_anonymous_volumes(step):
    keys = [key for key, value in step.facts["docker"].items() if value == "recreated with new data" and step.facts["panal"].get(key) == "recreated"]
    return [*keys, "anonymous volumes"] if step.command.verb == "scale" and keys else []


@rule("compose-renamed-resources")
def down_without_a_file_removes_every_name(step):
    """Docker Compose remembers only one resource for each key of the file."""
    def has_removed_both(noun, key):
        return all(re.search(rf"{noun} \w+_{name}  Removed", step.errors["panal"]) for name in (key, "other"))
    if (step.command.verb, step.command.scope) == ("down", "labels"):
        return [fact for fact, noun, key in (("volumes", "Volume", "data"), ("networks", "Network", "back")) if has_removed_both(noun, key)]


@rule("compose-selection")
def no_deps_leaves_out_the_resources_of_dependencies(step):
    command = step.command
    if command.verb in CONVERGING and "--no-deps" in command.flags and any(step.model.dependencies_of(name) for name in command.services):
        return EVERYTHING if exit_codes(step)[0] == 1 or "Removed" in step.errors["docker"] else RESOURCES


@rule("compose-selection")
def down_spares_dependents(step):
    command = step.command
    if command.verb == "down" and command.services and (command.scope == "labels" or len(command.services) > 1):
        others = {name for name, container in step.before["docker"].items() if container.service not in command.services and f"{name}/state" not in step.facts["docker"]}
        return [f"{name}/.*" for name in others] + (["anonymous volumes"] if others else [])


@rule("compose-selection")
def one_offs_need_no_service(step):
    """Without a file, Docker Compose knows only the services that have a regular container, which for `kill` must be running."""
    command = step.command
    if command.verb == "down" or (command.verb, command.scope) == ("kill", "labels"):
        labeled = {container.service for container in regular_containers(step).values() if command.verb == "down" or container.state == "running"}
        known = labeled if command.scope == "labels" else step.model.services
        names = [name for name, container in step.before["panal"].items() if container.is_one_off and container.service not in known]
        return [f"{name}/.*" for name in names] + ([*RESOURCES, "anonymous volumes"] if names else [])


@rule("compose-selection")
def volumes_are_listed_for_stopped_services_too(step):
    if step.command.verb == "volumes" and step.command.services and set(step.facts["docker"]["output"]) <= set(step.facts["panal"]["output"]):
        return ["output"]


@rule("compose-missing-containers")
def start_fails_without_a_container(step):
    return EVERYTHING if step.command.verb == "start" and "no container to start" in step.errors["panal"] else []


@rule("compose-missing-containers")
def restart_needs_no_container_of_a_dependency(step):
    return EVERYTHING if step.command.verb == "restart" and "is missing dependency" in step.errors["docker"] else []


@rule("compose-missing-containers")
def labels_name_every_dependency(step):
    """Docker Compose labels a container only with the dependencies that its command has selected, and requires them all later."""
    if step.command.scope == "labels" and step.command.verb in ("start", "restart"):
        containers = [container for client in step.before for container in regular_containers(step, client).values()]
        services = {container.service for container in containers}
        labels = {(container.service, container.depends_on) for container in containers}
        named = {item.partition(":")[0] for _, label in labels for item in label.split(",") if item}
        return EVERYTHING if len(labels) > len(services) or not named <= services else []
