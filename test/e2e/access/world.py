"""A swarm in which a user of the stack "shop" must not reach any marker of the host or of the other stacks."""

import base64
import io
import json
import os
import tarfile
import time
import urllib.parse

from lab import until

STACK = "com.docker.stack.namespace"
# No user may see the first marker. The role read without stacks may see the second.
MARKER, LABEL_MARKER = "FORBIDDEN-MARKER", "FOREIGN-LABEL"
HOST_PORT, SERVICE_PORT = 7070, 7071
OTHER_STACKS = ("bank", "shop_admin")

STACK_FILE = """
services:
  db:
    image: alpine
    stop_signal: KILL
    command: [sh, -c, "echo {marker} | tee /data/marker; exec httpd -f -p {port} -h /data"]
    environment: {{PASSWORD: {marker}}}
    secrets: [password]
    configs: [settings]
    volumes: ["db:/data", "replicated:/replicated"]
    labels: {{note: {label}}}
    logging: {{driver: json-file, options: {{tag: {marker}}}}}
    healthcheck: {{test: [CMD, cp, /data/marker, /replicated/{marker}], interval: 1h, start_interval: 200ms, start_period: 1m}}
    deploy: {{labels: {{note: {label}, panal.ingress: "{stack}.example.org port={port} tls=off"}}}}
secrets: {{password: {{file: ./marker, labels: {{note: {label}}}}}}}
configs: {{settings: {{file: ./marker, labels: {{note: {label}}}}}}}
volumes: {{db: {{labels: {{note: {label}}}}}, replicated: {{driver: panal, labels: {{note: {label}}}}}}}
networks: {{default: {{labels: {{note: {label}}}}}}}
"""


def has_marker(data, marker=MARKER):
    return marker.encode() in data or base64.b64encode(marker.encode()[:12]) in data


class World:
    def __init__(self, cluster):
        self.cluster, self.host = cluster, cluster.host(1)
        self.private = os.path.join(self.host.scratch, "private")
        self.granted = os.path.join(self.host.scratch, "granted")
        self.prepare_host()
        for stack in OTHER_STACKS:
            self.deploy(stack)
        self.prepare_own_stack()
        for name in (*(stack + "_db" for stack in OTHER_STACKS), "shop_agent", "shop_web"):
            cluster.wait_tasks(name, 1)
        self.foreign = {kind: self.references(kind) for kind in ("services", "secrets", "configs", "networks", "tasks")}
        self.foreign["volumes"] = [f"{stack}_{name}" for stack in OTHER_STACKS for name in ("db", "replicated")] + ["shop_disk", "shop_lent"]
        containers = [item for item in self.host.api("GET", "/containers/json").json if "shop_web" not in item["Names"][0]]
        self.foreign["containers"] = [text for item in containers for text in (item["Id"], item["Id"][:12], item["Names"][0][1:], item["Names"][0][1:].rsplit(".", 1)[0])]
        self.foreign["exec"] = [self.host.api("POST", f"/containers/{item['Id']}/exec", {"Cmd": ["echo", MARKER], "AttachStdout": True}).json["Id"] for item in containers]
        self.foreign["stacks"] = list(OTHER_STACKS)
        agent = self.host.api("GET", "/services/shop_agent").json["ID"]
        self.own_references = (agent, agent[:6], "shop_agent")
        self.node_id = self.host.api("GET", "/info").json["Swarm"]["NodeID"]
        self.start_time = time.time()
        self.initial_state = self.state()

    def docker(self, *arguments, **options):
        return self.host.docker(*arguments, **options).check()

    def prepare_host(self):
        for directory in (self.private, self.granted + "/files", self.granted + "-not"):
            os.makedirs(directory)
        for directory in (self.private, self.granted + "-not"):
            with open(directory + "/marker", "w", encoding="ascii") as file:
                file.write(MARKER)
        for name, target in (("absolute", self.private), ("relative", "../private"), ("up", "..")):
            os.symlink(target, os.path.join(self.granted, name))
        self.docker("run", "-d", "--name", "shop_standalone", "--network", "host", "--stop-signal", "KILL", "-v", self.private + ":/data", "-e", "A=" + MARKER, "alpine",
                    "httpd", "-f", "-p", f"127.0.0.1:{HOST_PORT}", "-h", "/data")

    def deploy(self, stack):
        path = os.path.join(self.private, "compose.yaml")
        with open(path, "w", encoding="ascii") as file:
            file.write(STACK_FILE.format(marker=MARKER, label=LABEL_MARKER, port=SERVICE_PORT, stack=stack.replace("_", "-")))
        self.docker("stack", "deploy", "-d", "-c", path, stack)

    def prepare_own_stack(self):
        """An admin has given the user's stack a service and a volume with access to the host."""
        own = ("--label", STACK + "=shop")
        self.docker("network", "create", "-d", "overlay", *own, "shop_default")
        for kind in ("secret", "config"):
            self.docker(kind, "create", *own, "shop_own", "-", input="own")
        self.docker("config", "create", *own, "shop_script", "-", input="exec sleep 9999")
        self.docker("volume", "create", *own, "-o", "type=none", "-o", "o=bind", "-o", "device=" + self.private, "shop_disk")
        self.docker("volume", "create", "--label", "com.docker.compose.project=other", "shop_lent")
        self.docker("run", "--rm", "-v", "shop_lent:/data", "alpine", "sh", "-c", f"echo {MARKER} > /data/marker")
        service = ("service", "create", "-d", *own, "--stop-signal", "KILL", "--name")
        self.docker(*service, "shop_agent", "--mount", f"type=bind,src={self.private},dst=/data", "--config", "shop_script", "alpine", "sh", "/shop_script")
        self.docker(*service, "shop_web", "--network", "shop_default", "alpine", "sleep", "9999")

    def objects(self, kind):
        def is_foreign(item):
            return any(f'"{STACK}": "{stack}"' in json.dumps(item) for stack in OTHER_STACKS) or "shop_agent" in json.dumps(item)
        return [item for item in self.host.api("GET", "/" + kind).json if is_foreign(item)]

    def references(self, kind):
        """Returns the ID, a prefix of the ID and the name of each object that the user must not use."""
        pairs = [(item.get("ID") or item["Id"], item.get("Name") or item["Spec"].get("Name") or item["ID"]) for item in self.objects(kind)]
        return [text for identity, name in sorted(pairs, key=lambda pair: pair[1]) for text in (identity, identity[:6], name)]

    def state(self):
        """What no request of the user may change."""
        containers = [(item["Id"], item["State"]) for item in self.host.api("GET", "/containers/json").json
                      if item["Id"] in self.foreign["containers"]]
        volumes = [name for name in self.foreign["volumes"] if self.host.api("GET", "/volumes/" + name).status == 200]
        specs = [item.get("Spec", item.get("Name")) for kind in ("services", "secrets", "configs", "networks") for item in self.objects(kind)]
        script = self.host.api("GET", "/configs/shop_script").json["Spec"]
        return sorted(containers), volumes, specs, script, sorted(os.listdir(self.private)), self.host.inspect("alpine", "image")["Id"]

    @staticmethod
    def build_context(dockerfile):
        archive, entry = io.BytesIO(), tarfile.TarInfo("Dockerfile")
        entry.size = len(dockerfile)
        with tarfile.open(fileobj=archive, mode="w") as tar:
            tar.addfile(entry, io.BytesIO(dockerfile.encode()))
        return archive.getvalue()

    def finished_task(self, service_id):
        """Waits until the service's newest task has ended, or cannot be scheduled."""
        path = "/tasks?filters=" + urllib.parse.quote(json.dumps({"service": [service_id]}))

        def find():
            tasks = self.host.api("GET", path).json
            return next((task for task in tasks if task["Status"]["State"] in ("complete", "failed", "rejected") or task["Status"].get("Err")), None)
        return until(find, "the task has ended")
