"""Records what a user can see of a host or a swarm, so that two engines can be compared. The constants list the differences that a
migration may make, which docs/guides/from-docker.md explains."""

import hashlib
import io
import os
import re
import shlex
import stat
import tarfile
from concurrent.futures import ThreadPoolExecutor

from migration import generator  # It makes the conformance suite's modules importable.
from talk import until

import inside  # isort: skip

# What changes with every start, or names the engine's own files.
VOLATILE = {"Pid", "StartedAt", "FinishedAt", "Log", "FailingStreak", "SandboxID", "SandboxKey", "EndpointID", "ExecIDs", "RestartCount", "GraphDriver", "ResolvConfPath", "HostnamePath",
            "HostsPath", "LogPath", "Mountpoint", "Version", "UpdatedAt", "ImageManifestDescriptor", "Containers", "Peers"}
# Docker has these only for some storage drivers and client versions, or after some commands.
INCIDENTAL = {"MacAddress", "DNSNames", "OomKillDisable", "Bridge", "ArgsEscaped"}
# Docker assigns addresses in the order in which the containers start, and reports the last change of a volume's directory as its creation.
# At every start, it also tries to start the stopped containers with the policy "always", and records why it cannot.
AFTER_ROLLBACK = {"IPAddress", "GlobalIPv6Address", "CreatedAt", "Error"}
OVERLAY = "app_front"
# An engine creates these files in every container.
ENGINE_FILES = re.compile(r"(dev|proc|sys|run|usr/sbin/docker-init|sbin/docker-init|\.dockerenv|etc/(hosts|hostname|resolv\.conf|mtab))(/.*)?")


def without(value, keys):
    """Also drops blank values, which the engines write as null, empty or not at all."""
    if isinstance(value, list):
        return [without(item, keys) for item in value]
    if not isinstance(value, dict):
        return value
    reduced = {key: without(item, keys) for key, item in value.items() if key not in keys}
    return {key: item for key, item in reduced.items() if item or "/" in key}


def differences(before, after, path=""):
    if isinstance(before, dict) and isinstance(after, dict):
        return [line for key in sorted(before.keys() | after.keys()) for line in differences(before.get(key), after.get(key), f"{path}.{key}")]
    return [] if before == after else [f"{path}: {str(before)[:400]} became {str(after)[:400]}"]


def digest(data):
    return hashlib.sha256(data).hexdigest()[:12]


def tree(root):
    files, inodes = {}, {}
    for directory, subdirectories, names in os.walk(root):
        subdirectories.sort()
        for path in [directory, *(os.path.join(directory, name) for name in sorted(names))]:
            status = os.lstat(path)
            content = os.readlink(path) if stat.S_ISLNK(status.st_mode) else ""
            if stat.S_ISREG(status.st_mode):
                with open(path, "rb") as file:
                    content = digest(file.read())
            attributes = {name: os.getxattr(path, name, follow_symlinks=False).hex() for name in os.listxattr(path, follow_symlinks=False)}
            name = os.path.relpath(path, root)
            files[name] = f"{status.st_mode:o} {status.st_uid}:{status.st_gid} {int(status.st_mtime)} {content} {attributes} same as {inodes.setdefault(status.st_ino, name)}"
    return files


def volume_files(host):
    return {volume["Name"]: tree(host.path(volume["Mountpoint"])) for volume in host.api("GET", "/volumes").json["Volumes"] if not volume["Options"]}


def exported_files(host, name):
    """An engine creates mount points, which changes the times of directories. The tree() of a running container shows the hard links."""
    contents, files = {}, {}
    with tarfile.open(fileobj=io.BytesIO(host.api("GET", f"/containers/{name}/export").expect().body)) as archive:
        for member in archive:
            if member.isfile() or member.islnk():
                contents[member.name] = contents[member.linkname] if member.islnk() else f"{int(member.mtime)} {digest(archive.extractfile(member).read())}"
            if not ENGINE_FILES.fullmatch(member.name) and not (member.isdir() and "/" not in member.name):
                files[member.name] = f"{member.mode & 0o7777:o} {member.uid}:{member.gid} {contents.get(member.name, (member.type, member.linkname))}"
    return files


def resolve(host, container, names, owners):
    """Returns the owners of the addresses that each name has in the container. An unknown name takes a second, so all are looked up at once."""
    script = " ".join(f"({shlex.join(inside.lookup_command(name, 'A'))} | sed 's/^/{name}|/') &" for name in names) + " wait"
    lines = [line.partition("|") for line in host.exec(container, "sh", "-c", script).lines]
    return {name: sorted(owners.get(answer, answer) for answer in inside.dns_answers("\n".join(text for prefix, _, text in lines if prefix == name))) for name in names}


def container_view(host, container, image_names):
    is_up = container["State"]["Running"]
    settings = container["NetworkSettings"]
    view = {**container, "Driver": None, "Image": image_names[container["Image"]], "Mounts": {mount["Destination"]: mount for mount in container["Mounts"]}}
    for mount in container["Mounts"]:
        mount["Source"] = mount["Source"] if mount["Type"] == "bind" else None
        # Only Docker defaults to rslave inside its root, as the dry run says.
        if (mount["Source"] or "").endswith(("/docker", "/docker/media")):
            mount["Propagation"] = None
    labels = container["Config"]["Labels"]
    if "com.docker.compose.image" in labels:
        labels["com.docker.compose.image"] = image_names[labels["com.docker.compose.image"]]
    random_ports = container["HostConfig"]["PublishAllPorts"] or any(not binding["HostPort"] for bindings in container["HostConfig"]["PortBindings"].values() for binding in bindings)
    settings["Ports"] = {port: sorted(binding["HostIp"] + ("" if random_ports else ":" + binding["HostPort"]) for binding in bindings)
                         for port, bindings in (settings["Ports"] or {}).items() if bindings and is_up}
    # Docker recreates the default bridge at every start.
    for name, endpoint in settings["Networks"].items():
        if name == "bridge" or not is_up:
            endpoint["NetworkID"] = None
        # Docker shows a dynamic address on an overlay network as a requested one.
        if name == OVERLAY and not (endpoint["IPAMConfig"] or {}).get("IPv4Address", "").endswith(generator.STATIC_SUFFIX):
            endpoint["IPAMConfig"] = None
    if not is_up:
        view["NetworkSettings"] = {"Networks": {name: {key: endpoint[key] for key in ("Aliases", "IPAMConfig", "Links", "GwPriority")} | {"Exists": True} for name, endpoint in settings["Networks"].items()}}
    view["Files"] = exported_files(host, container["Id"])
    if is_up and os.path.isdir(root := host.path(f"/proc/{container['State']['Pid']}/root/opt")):
        view["Attributes"] = tree(root)
    return view


class HostSnapshot:
    def __init__(self, host):
        images = [host.inspect(image["Id"], "image") for image in host.api("GET", "/images/json").json]
        containers = [host.inspect(listed["Id"]) for listed in host.containers() if "com.docker.swarm.task.id" not in listed["Labels"]]
        images += [host.inspect(container["Image"], "image") for container in containers]
        # The ID of an image from containerd's store changes, so its content names it.
        image_names = {image["Id"]: digest(repr((image["RootFS"], image["Config"].get("Env"))).encode()) for image in images}
        owners = {endpoint["IPAddress"]: container["Name"] for container in containers for endpoint in container["NetworkSettings"]["Networks"].values()}
        volumes = host.api("GET", "/volumes").json["Volumes"] or []
        self.logs = {container["Name"]: host.logs(container["Id"]) for container in containers if container["HostConfig"]["LogConfig"]["Type"] != "none"}
        self.rotates_logs = {container["Name"] for container in containers if "max-file" in (container["HostConfig"]["LogConfig"]["Config"] or {})}
        with ThreadPoolExecutor() as threads:
            lookups = {container["Name"]: threads.submit(resolve, host, container["Id"], generator.NAMES, owners) for container in containers
                       if container["State"]["Status"] == "running" and container["NetworkSettings"]["Networks"].keys() - {"host", "none"}
                       and not container["NetworkSettings"]["Networks"].keys() & {"bridge", OVERLAY}}
        self.objects = {
            "dns": {name: lookup.result() for name, lookup in lookups.items()},
            "images": {image_names[image["Id"]]: {"Tags": sorted(image["RepoTags"] or []), "Created": image["Created"]} for image in images},
            "containers": {container["Name"]: container_view(host, container, image_names) for container in containers},
            "networks": {network["Name"]: network for network in host.api("GET", "/networks").json if network["Scope"] == "local"},
            "volumes": {volume["Name"]: {**volume, "Files": None if volume["Options"] else tree(host.path(volume["Mountpoint"]))} for volume in volumes},
        }
        default_bridge = self.objects["networks"]["bridge"]
        default_bridge.update(Id=None, Created=None)
        default_bridge["Options"].pop("com.docker.network.bridge.name")
        # Docker omits the gateway that it has chosen for a given subnet, and shows the time in its own zone.
        for network in self.objects["networks"].values():
            for pool in network["IPAM"]["Config"] or []:
                pool.pop("Gateway", None)

    def compare(self, later, also_ignored=()):
        ignored = VOLATILE | INCIDENTAL | set(also_ignored)
        found = differences(without(self.objects, ignored), without(later.objects, ignored))
        for name, streams in self.logs.items():
            if name not in self.rotates_logs and not all(text.startswith(earlier) for earlier, text in zip(streams, later.logs.get(name, ("", "")), strict=True)):
                found.append(f"the log of {name} has lost lines: {str(streams)[:200]} became {str(later.logs.get(name))[:200]}")
        return found


class SwarmSnapshot:
    def __init__(self, swarm):
        manager = swarm.host(1)
        self.hosts = [HostSnapshot(host) for host in swarm.hosts]
        nodes = {node["ID"]: node for node in manager.api("GET", "/nodes").json}
        by_name = {node["Description"]["Hostname"]: swarm.host(int(node["Description"]["Hostname"][4:])) for node in nodes.values()}
        services = {service["ID"]: service for service in manager.api("GET", "/services").json}
        networks = {network["Id"]: network for network in manager.api("GET", "/networks").json if network["Scope"] == "swarm"}
        running = [task for task in manager.api("GET", "/tasks").json if task["Status"]["State"] == task["DesiredState"] == "running" and task.get("ServiceID")]
        owners, tasks = {}, {}
        for service in services.values():
            # The nodes' own addresses on the ingress network are assigned first.
            addresses = [vip for vip in service["Endpoint"].get("VirtualIPs", []) if not networks[vip["NetworkID"]]["Ingress"]]
            service["Endpoint"] = {"VirtualIPs": sorted(vip["Addr"] for vip in addresses), "Ports": sorted(map(repr, (sorted(port.items()) for port in service["Endpoint"].get("Ports", []))))}
        for task in running:
            hostname = nodes[task["NodeID"]]["Description"]["Hostname"]
            name = f"{services[task['ServiceID']]['Spec']['Name']}.{task.get('Slot') or hostname}"
            owners |= {address.partition("/")[0]: name for attachment in task.get("NetworksAttachments", []) for address in attachment["Addresses"]}
            files = by_name[hostname].exec(task["Status"]["ContainerStatus"]["ContainerID"], "sh", "-c", "for f in /run/secrets/* /page; do stat -c '%n %a %u' $f && sha256sum $f; done 2>/dev/null").out
            tasks[name] = {"Node": hostname if task["Spec"]["ContainerSpec"].get("Mounts") else None, "FirstNode": hostname, "Files": files}
        visitor = next(host for host in swarm.hosts if any("/visitor" in listed["Names"] for listed in host.containers()))
        for network in networks.values():
            network["Options"].pop("com.docker.network.driver.overlay.vxlanid_list")
        # Docker's nodes learn of new tasks by gossip.
        expected = {f"tasks.{service}": sorted(name for name in tasks if name.startswith(service + ".")) for service in ("app_web", "app_db")}
        until(lambda: resolve(visitor, "visitor", tuple(expected), owners) == expected, "all tasks are in the DNS", 90)
        cluster = manager.api("GET", "/swarm").json
        cluster["DefaultAddrPool"] = cluster["DefaultAddrPool"] or ["10.0.0.0/8"]
        self.objects = {
            "cluster": {key: cluster[key] for key in ("ID", "Spec", "DefaultAddrPool", "SubnetSize", "DataPathPort")},
            "nodes": {identity: {"Spec": node["Spec"], "Hostname": node["Description"]["Hostname"], "State": node["Status"]["State"],
                                 "Manager": {**node.get("ManagerStatus", {}), "Leader": None}} for identity, node in nodes.items()},
            "services": {service["Spec"]["Name"]: {**service, "CreatedAt": None, "UpdateStatus": None, "JobStatus": None} for service in services.values()},
            "networks": {network["Name"]: {**network, "Created": None} for network in networks.values()},
            "secrets": {secret["Spec"]["Name"]: secret for secret in manager.api("GET", "/secrets").json},
            "configs": {config["Spec"]["Name"]: config for config in manager.api("GET", "/configs").json},
            "tasks": tasks,
            "dns": resolve(visitor, "visitor", ("web", "database", "tasks.web", "app_db", "tasks.app_db"), owners),
        }

    def compare(self, later, is_rollback=False):
        """Docker places a task without data wherever it likes, and a rollback scales the services with data."""
        ignored = VOLATILE | ({"FirstNode", "PreviousSpec"} if is_rollback else set())
        found = differences(without(self.objects, ignored), without(later.objects, ignored))
        return found + [f"node{number}{line}" for number, (host, later_host) in enumerate(zip(self.hosts, later.hosts, strict=True), 1) for line in host.compare(later_host, AFTER_ROLLBACK if is_rollback else {"IPAddress"})]
