"""Normalizes create requests. Each rule removes a difference that an engine cannot observe, or an order that Docker's clients leave to chance."""

from typing import Any

from proxy import Exchange

Body = dict[str, Any]

USER_MAPS = {"Labels", "Annotations", "Sysctls", "StorageOpt", "Tmpfs", "Options", "DriverOpts", "ExposedPorts"}
MEANINGFUL_ZEROS = {"Init", "StopTimeout", "StopGracePeriod", "Entrypoint", "MaskedPaths", "ReadonlyPaths", "EnableIPv4", "EnableIPv6", "Global", "GlobalJob",
                    "Replicas", "MaxConcurrent", "TotalCompletions"}
BIND_PROPAGATIONS = {"private", "rprivate", "shared", "rshared", "slave", "rslave"}


def pruned(value: Any, name: str = "") -> Any:
    """Drops the zero values that the engine treats as absent."""
    if isinstance(value, list):
        return [pruned(item) for item in value]
    if not isinstance(value, dict) or name in USER_MAPS:
        return value
    items = ((key, pruned(item, key)) for key, item in value.items() if item is not None)
    return {key: item for key, item in items if item or key in MEANINGFUL_ZEROS or (name, key) == ("RestartPolicy", "Delay")}


def drop_default(holder: Body | None, key: str, default: Any) -> None:
    if holder and holder.get(key) == default:
        del holder[key]


def mount_of_bind(bind: str) -> Body:
    source, target, mode = bind.split(":")
    options = set(mode.split(","))
    mount: Body = {"Source": source, "Target": target, "ReadOnly": "ro" in options}
    if source.startswith("/"):
        return {**mount, "Type": "bind", "BindOptions": {"CreateMountpoint": True, "Propagation": "".join(options & BIND_PROPAGATIONS)}}
    return {**mount, "Type": "volume", "VolumeOptions": {"NoCopy": "nocopy" in options}}


def container(body: Body) -> Body:
    host = body["HostConfig"]
    mounts = [mount_of_bind(bind) for bind in host.pop("Binds", None) or []] + (host.get("Mounts") or [])
    host["Mounts"] = {mount["Target"]: {**mount, "Consistency": ""} for mount in mounts}
    if any(mount["Type"] == "bind" for mount in mounts):
        del body["Labels"]["com.docker.compose.config-hash"]  # Panal writes Compose 5's. ComposeFiles.take_over checks both hashes.
    if host["NetworkMode"].partition(":")[0] in ("host", "container"):
        host["Links"] = []  # The engine rejects Docker Compose's request; Panal's client leaves the links out.
    for holder, key in ((body, "Env"), (host, "ExtraHosts"), (host, "Links")):
        holder[key] = sorted(holder.get(key) or [])
    for key in ("CapAdd", "CapDrop"):
        host[key] = sorted({name.upper().removeprefix("CAP_") for name in host.get(key) or []})
    host["Ulimits"] = {limit["Name"]: limit for limit in host.get("Ulimits") or []}
    for device in host.get("Devices") or []:
        drop_default(device, "CgroupPermissions", "rwm")
    for request in host.get("DeviceRequests") or []:
        request["Capabilities"] = [required or [] for required in request.get("Capabilities") or []]
    policy = host["RestartPolicy"]
    drop_default(policy, "Name", "no")
    if policy.get("Name") != "on-failure":
        policy.pop("MaximumRetryCount", None)
    body["ExposedPorts"] = {port if "/" in port else port + "/tcp": {} for port in body.get("ExposedPorts") or ()}
    if (body.get("Healthcheck") or {}).get("Test") == ["NONE"]:
        body["Healthcheck"] = {"Test": ["NONE"]}
    dependencies = "com.docker.compose.depends_on"
    body["Labels"][dependencies] = sorted(body["Labels"][dependencies].split(","))
    for endpoint in ((body.get("NetworkingConfig") or {}).get("EndpointsConfig") or {}).values():
        endpoint.update(IPAddress="", IPv6Gateway="", Links=sorted(endpoint.get("Links") or []))  # The engine reads addresses from IPAMConfig.
    host.pop("ConsoleSize", None)
    return body


def network(body: Body) -> Body:
    drop_default(body.get("IPAM"), "Driver", "default")
    return body


def service(body: Body) -> Body:
    for mode, counts in (("Replicated", ["Replicas"]), ("ReplicatedJob", ["MaxConcurrent", "TotalCompletions"])):
        if mode in body["Mode"]:
            body["Mode"][mode] = {count: body["Mode"][mode].get(count, 1) for count in counts}
    drop_default(body["TaskTemplate"].get("RestartPolicy"), "Condition", "any")
    for kind in ("Secret", "Config"):  # Docker sorts them by name, and leaves the order of equal names to chance.
        references = body["TaskTemplate"]["ContainerSpec"].get(kind + "s") or []
        names = [reference[kind + "Name"] for reference in references]
        references.sort(key=lambda reference: (names.index(reference[kind + "Name"]), reference["File"]["Name"]))
    ports = body["EndpointSpec"].get("Ports") or []
    # The names are compared separately, because they hold Panal's host addresses.
    body["EndpointSpec"]["PortNames"] = " ".join(sorted(port.pop("Name") for port in ports if "Name" in port))
    for port in ports:
        drop_default(port, "Protocol", "tcp")
        drop_default(port, "PublishMode", "ingress")
    # Docker's sort by published port is not stable, so only the order of those numbers is compared.
    body["EndpointSpec"]["PublishedOrder"] = list(dict.fromkeys(port.get("PublishedPort", 0) for port in ports))
    body["EndpointSpec"]["Ports"] = sorted({repr(sorted(pruned(port).items())) for port in ports})
    return body


def created_objects(exchanges: list[Exchange]) -> dict[str, dict[str, Body]]:
    """Returns the bodies of the create requests, by kind and name."""
    rules = {"containers": container, "networks": network, "services": service}
    objects: dict[str, dict[str, Body]] = {kind: {} for kind in ("containers", "networks", "volumes", "services", "secrets", "configs")}
    for exchange in exchanges:
        kind, _, action = exchange.path[1:].partition("/")
        if action == "create" and kind in objects:
            body = rules.get(kind, dict)(exchange.json)
            body["Labels"].pop("com.docker.compose.version", None)
            body["Platform"] = exchange.query.get("platform", [""])[0]
            objects[kind][exchange.query["name"][0] if kind == "containers" else body["Name"]] = pruned(body)
    return objects


def writes(exchanges: list[Exchange]) -> list[str]:
    """Returns the requests that change something, except pulls."""
    return [f"{exchange.method} {exchange.path}" for exchange in exchanges if exchange.method in ("POST", "DELETE") and exchange.path != "/images/create"]
