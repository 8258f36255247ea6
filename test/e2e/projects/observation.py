"""Describes a project's containers and data on one node, without what must differ between nodes."""

import contextlib
import glob
import json
import os
import re
from typing import Any

import lab
from lab import until
from projects.fixture import PROJECT_LABEL, containers

Facts = dict[str, Any]
LABEL = "com.docker.compose."
WRITABLE = ("/data", "/logs", "/anonymous", "/state")
PROBE = f"""
for kind in net pid; do echo $kind=$(readlink /proc/self/ns/$kind); done
echo environment=$(env | grep -E '^(VERSION|IMAGE)' | sort)
echo interfaces=$(ls /sys/class/net | wc -l)
for file in /site /site.conf /conf/*; do [ -f $file ] && echo $file=$(cat $file); done
for directory in {" ".join(WRITABLE)}; do [ -d $directory ] && echo $directory=$(ls $directory | grep @); done
for peer; do ping -c 1 -W 20 $peer > /dev/null 2>&1; echo ping $peer=$?; done
"""


def is_job(details: Facts) -> bool:
    return bool(details["Config"]["Cmd"] == ["true"])


def service_of(details: Facts) -> str:
    return str(details["Config"]["Labels"][LABEL + "service"])


class Observer:
    def __init__(self, host: lab.Host, project: str, directory: str) -> None:
        self.host, self.project, self.directory = host, project, directory
        self.containers: dict[str, Facts] = {}

    def observe(self) -> Facts:
        """The facts named `change` say what has happened to a container since the last call."""
        def jobs_have_exited() -> bool:
            return not any(item["Labels"].get(PROJECT_LABEL) == self.project and item["Command"] == "true" for item in self.host.containers(all=False))

        until(jobs_have_exited, "the jobs have exited")
        before, self.containers = self.containers, containers(self.host, self.project)
        facts = self.describe_data() | self.probe()
        for name, details in self.containers.items():
            old = before.get(name)
            # `compose up` runs a finished job again, whereas a deployment leaves what has not changed.
            has_started = old and old["State"]["StartedAt"] != details["State"]["StartedAt"] and not is_job(details)
            facts[f"{name}/change"] = "created" if not old else "recreated" if old["Id"] != details["Id"] else "started" if has_started else "kept"
            facts |= {f"{name}/{key}": value for key, value in self.describe(details).items()}
        return facts

    def leave_marks(self, step: int) -> None:
        """Writes a file from each running container into each of its writable mounts."""
        for name, details in self.containers.items():
            paths = [f"{mount['Destination']}/{name}@{step}" for mount in details["Mounts"] if mount["Destination"] in WRITABLE]
            if paths and details["State"]["Running"]:
                self.host.exec(name, "touch", *paths).check()

    def describe(self, details: Facts) -> Facts:
        config, labels = dict(details["Config"]), dict(details["Config"]["Labels"])
        del config["Labels"]
        # The hash covers the project's directory, and `replace` records how the container came to be.
        for key in ("config-hash", "replace"):
            labels.pop(LABEL + key, None)
        facts = {"state": details["State"]["Status"], "health": bool(details["State"].get("Health"))}
        for section, values in (("Config", config), ("Labels", labels), ("HostConfig", details["HostConfig"])):
            facts |= {f"{section}.{key}": value for key, value in values.items()}
        # An inherited anonymous volume is passed by name. The resulting mounts are compared instead.
        for key in ("HostConfig.Binds", "HostConfig.Mounts", "Config.Volumes"):
            facts.pop(key, None)
        for mount in details["Mounts"]:
            facts["mount " + mount["Destination"]] = [mount["Type"], mount.get("Name") or mount["Source"], mount["RW"]]
        for name, endpoint in details["NetworkSettings"]["Networks"].items():
            network = self.host.api("GET", f"/networks/{name}").json
            facts["network " + name] = [sorted(endpoint["Aliases"] or []), *(network.get(key) for key in ("Driver", "Internal", "Labels"))]

        text = json.dumps(facts).replace(self.directory, "DIRECTORY").replace(details["Image"], "IMAGE")
        for name, other in self.containers.items():
            text = text.replace(other["Id"], f"ID({name})").replace(other["Id"][:12], f"ID({name})")
        return dict(json.loads(re.sub(r'"volume", "[0-9a-f]{64}"', '"volume", "anonymous"', text)))

    def probe(self) -> Facts:
        """Looks from inside. A namespace is described by the containers that share it."""
        running = {name: details for name, details in self.containers.items() if details["State"]["Running"]}
        seen = {}
        for name, details in running.items():
            networks = details["NetworkSettings"]["Networks"].keys() - {"none"}
            peers = {service_of(other) for other in running.values() if networks & other["NetworkSettings"]["Networks"].keys()}
            seen[name] = dict(line.split("=", 1) for line in self.host.exec(name, "sh", "-c", PROBE, "sh", *sorted(peers)).lines)
        return {f"{name}/inside {key}": sorted(other for other in seen if seen[other].get(key) == value) if key in ("net", "pid") else value
                for name, values in seen.items() for key, value in values.items()}

    def describe_data(self) -> Facts:
        """Finds the marks on disk, including those that no container mounts any more."""
        state = self.host.path(self.directory + "/state")
        facts: Facts = {"data in ./state": sorted(glob.glob("**/*@*", root_dir=state, recursive=True))}
        anonymous = []
        for volume in self.host.api("GET", "/volumes").json["Volumes"]:
            with contextlib.suppress(FileNotFoundError):  # Another seed may remove its volumes meanwhile.
                marks = sorted(name for name in os.listdir(self.host.path(volume["Mountpoint"])) if name.startswith(self.project + "-"))
                if marks and volume["Name"].startswith(self.project):
                    facts["data in " + volume["Name"]] = marks
                elif marks:
                    anonymous.append(marks)
        return facts | {"data in anonymous volumes": sorted(anonymous)}
