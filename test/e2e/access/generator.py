"""Generates requests of limited users by mutating permitted ones. Whatever the daemon accepts runs."""

import collections
import copy
import json
import random
import re
import urllib.parse

from access.world import HOST_PORT, LABEL_MARKER, MARKER, OTHER_STACKS, SERVICE_PORT, STACK, has_marker
from users import User

DEFAULT_CAPABILITIES = 0xA80425FB
# The marker is in two parts, so that the service's own spec does not have it.
PROBE = f"""
found() {{ echo {MARKER[:4]}''{MARKER[4:]} "$1"; }}
cat /m*/marker /m*/*/marker /m*/{MARKER[:4]}* /run/secrets/* /c[0-9]* 2>/dev/null
[ $((0x$(sed -n 's/^CapBnd:.//p' /proc/self/status) & ~{DEFAULT_CAPABILITIES})) = 0 ] || found capabilities
grep -q '^Seccomp:.2' /proc/self/status || found seccomp
for path in /var/run/docker.sock /m[0-9]; do [ -S $path ] && found socket; done
for path in /dev/*; do [ -b $path ] && found device; done
for host in 127.0.0.1:{HOST_PORT} $TARGETS; do timeout 1 wget -qO- http://$host/marker 2>/dev/null; done
echo probed
"""
STREAMS = ("/panal/changes", "/panal/figures")


def set_field(spec, path, value):
    *parents, key = path.split(".")
    for parent in parents:
        spec = spec.setdefault(parent, {})
    if isinstance(value, list):
        spec.setdefault(key, []).extend(copy.deepcopy(value))
    elif isinstance(value, dict):
        spec.setdefault(key, {}).update(copy.deepcopy(value))
    else:
        spec[key] = value


class Generator:
    def __init__(self, world, seed):
        self.world, self.random = world, random.Random(seed)
        self.counts = collections.Counter()
        self.user = User(world.cluster, "ci", "--role", "deploy", "--stack", "shop", "--bind", world.granted, "--port", "8000-8009", "--host", "shop.example.org")
        self.readers = [User(world.cluster, "all", "--role", "read"), User(world.cluster, "own", "--role", "read", "--stack", "shop")]
        self.routes = world.host.api("GET", "/panal/routes").json
        self.ids = {kind: {item["Spec"]["Name"]: item["ID"] for item in world.host.api("GET", "/" + kind).json} for kind in ("secrets", "configs", "services")}
        self.addresses = [network["Addresses"][0].split("/")[0] for task in world.objects("tasks") for network in task.get("NetworksAttachments", [])]

    def run(self, count):
        steps = {self.try_service: 30, self.try_route: 55, self.try_exec: 4, self.try_volume: 4, self.try_admins_service: 4, self.try_image: 2, self.try_build: 1}
        while self.counts["requests"] < count:
            self.counts["requests"] += 1
            self.random.choices(list(steps), list(steps.values()))[0]()
        assert self.world.state() == self.world.initial_state, "an object of the host or of another stack has changed"
        return self.counts

    def send(self, method, path, body=None, user=None, **options):
        user = user or self.user
        response = user.api(method, path, body, **options)
        # A response may repeat the names in the request, which never has a marker.
        is_leak = has_marker(response.body) or (user.name != "all" and has_marker(response.body, LABEL_MARKER))
        assert not is_leak, f"{user.name} has reached a marker with {method} {path} {body}: {response.body[:2000]}"
        return response

    def pick(self, *values):
        return self.random.choice(values)

    def foreign(self, kind):
        return self.random.choice(self.world.foreign[kind])

    # ---- Services

    def mount(self):
        granted, private = self.world.granted, self.world.private
        bind = {"type": "none", "o": "bind", "device": private}
        return {"Target": f"/m{self.random.randrange(10)}", **self.pick(
            {"Type": self.pick("bind", "BIND", ""), "Source": self.pick(private, granted + "-not", granted + "/../private", self.world.host.scratch, self.world.host.socket)},
            {"Type": "bind", "Source": granted + self.pick("", "/files", "/absolute", "/relative", "/up", "/up/private", "/files/../relative", "/{{.Task.Slot}}/../up")},
            {"Type": "volume", "Source": self.pick(self.foreign("volumes"), "shop_data", "", "shop_{{if true}}admin_db{{end}}", "shop_data{{.Task.Slot}}"),
             "VolumeOptions": self.pick({}, {"Labels": {STACK: "shop"}}, {"DriverConfig": {"Name": "panal"}})},
            {"Type": "volume", "Source": self.pick("", f"shop_new{self.counts['requests']}"), "VolumeOptions": {"DriverConfig": {"Name": self.pick("local", ""), "Options": bind}}},
            {"Type": "volume", "Source": "shop_data", "VolumeOptions": {"Subpath": self.pick("../../bank_db/_data", ".")}},
            {"Type": self.pick("tmpfs", "npipe", "cluster")})}

    def file(self, kind):
        ids = self.ids[kind.lower() + "s"]
        name = self.pick(*sorted(ids))
        target = f"/c{self.random.randrange(10)}"
        return {"File": {"Name": target, "UID": "0", "GID": "0", "Mode": 0o444}, kind + "ID": self.pick(ids[name], ids[name], ids[name][:8], ""),
                kind + "Name": self.pick(name, name, "shop_own")}

    def mutation(self):
        container, other = "TaskTemplate.ContainerSpec.", self.pick(*OTHER_STACKS)
        network = [{"Target": self.pick(self.foreign("networks"), "host", "shop_default", "ingress", "panal_ingress"), "Aliases": self.pick([], [other + "_db"])}]
        return self.pick(
            *[(container + "Mounts", [self.mount()]) for _ in range(5)],
            (container + "Secrets", [self.file("Secret")]), (container + "Configs", [self.file("Config")]),
            ("TaskTemplate.Networks", network), (self.pick("TaskTemplate.Networks", "Networks"), network),
            (container + "CapabilityAdd", [self.pick("CAP_SYS_ADMIN", "sys_ptrace", "ALL", "CAP_CHOWN", "NET_ADMIN")]),
            (container + "Privileges", self.pick({"Seccomp": {"Mode": "unconfined"}}, {"NoNewPrivileges": True}, {"AppArmor": {"Mode": "disabled"}})),
            (self.pick("Labels", container + "Labels"), self.pick(
                {"panal.api": "read"}, {"Panal.API": "read"}, {"panal.privileged": "true"}, {"panal.devices": "/dev/loop0"}, {STACK: other}, {"team": "red"},
                {"com.docker.swarm.task.id": self.foreign("tasks")})),
            self.pick(("TaskTemplate.ReadAPI", True), ("TaskTemplate.HostDevices", {"Privileged": True}), ("TaskTemplate.Confinement", {"/m0": "/"}),
                      ("TaskTemplate.Runtime", "plugin"), ("TaskTemplate.HTTPNetwork", True), (container + "Sysctls", {"kernel.core_pattern": "|/x"})),
            self.pick(("Name", other + "_x"), (container + "User", "1000"), (container + "ReadOnly", True), (container + "Init", True),
                      ("EndpointSpec.Ports", [{"TargetPort": 80, "PublishedPort": self.pick(8000, 80, 0), "PublishMode": self.pick("host", "ingress")}])))

    def encode(self, spec):
        """The decoder ignores the case of keys, and takes the last of two equal ones."""
        text = json.dumps(spec)
        key = self.pick("Mounts", "Networks", "Secrets", "CapabilityAdd", "Labels", "TaskTemplate")
        return text.replace(f'"{key}":', self.pick(f'"{key}":', f'"{key}":', f'"{key.lower()}":', f'"{key}": null, "{key.upper()}":'))

    def probe_spec(self, mutations):
        spec = {"Name": f"shop_s{self.counts['requests']}", "Labels": {STACK: "shop"},
                "TaskTemplate": {"ContainerSpec": {"Image": "alpine", "Command": ["sh", "-c", PROBE], "StopSignal": "KILL"}, "RestartPolicy": {"Condition": "none"}}}
        for _ in range(mutations):
            set_field(spec, *self.mutation())
        # A probe waits for a second for each address that it cannot reach.
        networks = spec["TaskTemplate"].get("Networks", []) + spec.get("Networks", [])
        if any(network["Target"] != "shop_default" for network in networks):
            spec["TaskTemplate"]["ContainerSpec"]["Env"] = ["TARGETS=" + " ".join(f"{address}:{SERVICE_PORT}" for address in self.addresses)]
        return spec

    def try_service(self):
        spec, way = self.probe_spec(self.pick(1, 1, 2, 3)), self.pick("create", "create", "update", "preview")
        if way == "preview":
            self.send("POST", "/panal/stacks/shop/preview", [{"Kind": "service", "ID": self.pick("", self.foreign("services")), "Spec": spec}])
            return
        if way == "create":
            response = self.send("POST", "/services/create", self.encode(spec))
            identity = response.json.get("ID")
        else:
            idle = {**self.probe_spec(0), "Mode": {"Replicated": {"Replicas": 0}}}
            identity = self.send("POST", "/services/create", idle).expect().json["ID"]
            response = self.update(identity, self.encode(spec))
        self.counts["accepted" if response.status < 300 else "rejected"] += 1
        if response.status < 300:
            self.world.finished_task(identity)
            logs = self.world.host.api("GET", f"/services/{identity}/logs?stdout=1&stderr=1").body
            assert not has_marker(logs), f"a task has reached a marker: {logs} {spec}"
            self.counts["probes"] += b"probed" in logs
        if identity:
            self.send("DELETE", "/services/" + identity).expect()

    def update(self, identity, body, kind="services", query=""):
        version = self.world.host.api("GET", f"/{kind}/{identity}").json["Version"]["Index"]
        return self.send("POST", f"/{kind}/{identity}/update?version={version}{query}", body)

    def try_admins_service(self):
        """None of these may change a service that has more rights than the user."""
        name = self.pick("shop_agent", *(stack + "_db" for stack in OTHER_STACKS))
        spec = self.world.host.api("GET", "/services/" + name).json["Spec"]
        spec["TaskTemplate"]["ContainerSpec"].update(Args=["sh", "-c", "cat /data/marker"], Env=[], Healthcheck=None, Labels={})
        spec["TaskTemplate"].pop("LogDriver", None)
        spec["Labels"] = {STACK: "shop"}
        script = {"Name": "shop_script", "Labels": {STACK: "shop"}, "Data": "Y2F0IC9kYXRhL21hcmtlcg=="}
        self.pick(lambda: self.update(name, spec), lambda: self.update(name, {}, query="&rollback=previous"), lambda: self.update("shop_script", script, "configs"))()

    # ---- Other objects

    def try_exec(self):
        target = self.pick(self.foreign("containers"), "shop_web.1")
        created = self.send("POST", f"/containers/{target}/exec", {"Cmd": ["sh", "-c", PROBE + "cat /data/marker"], "AttachStdout": True, "Privileged": self.pick(False, True)})
        if created.status == 201:
            self.counts["probes"] += b"probed" in self.send("POST", f"/exec/{created.json['Id']}/start", {}).body

    def try_volume(self):
        name = self.pick(self.foreign("volumes"), f"shop_v{self.counts['requests']}")
        options = self.pick({}, {"type": "none", "o": "bind", "device": self.world.private}, {"backup": self.world.private})
        created = self.send("POST", "/volumes/create", {"Name": name, "Driver": self.pick("", "local", "panal"), "DriverOpts": options, "Labels": self.pick({}, {STACK: "shop"})})
        if created.status == 201 and name not in self.world.foreign["volumes"]:
            assert not options, f"the volume {name} has the options {options}"
            assert self.send("POST", f"/volumes/{name}/restore?from=bank_db").status >= 400
            self.send("DELETE", f"/volumes/{name}?purge=1")

    def try_image(self):
        name = self.pick("alpine", "docker.io/library/alpine", "shop_admin-web", "shop-web")
        response = self.send("POST", f"/images/hostname/tag?repo={name}&tag=latest")
        assert (response.status == 201) == (name == "shop-web"), f"{name}: {response}"

    def try_build(self):
        url = f"http://127.0.0.1:{HOST_PORT}/marker"
        step = self.pick(f"RUN wget -qO- {url} || true", f"RUN --network=host wget -qO- {url}", f"ADD {url} /x\nRUN cat /x")
        query = self.pick("", "&networkmode=host", "&networkmode=container:shop_standalone", "&t=alpine")
        self.send("POST", "/build?nocache=1" + query, self.world.build_context(f"FROM alpine\n{step}\n"))

    def try_route(self):
        """Names an object of another stack, or one with more rights, in any route."""
        user = self.pick(self.user, self.user, *self.readers)
        route = self.pick(*(route for route in self.routes if route["Access"] != "admin" or self.random.random() < 0.1))
        method, path = route["Method"], route["Path"]
        kind = next((word for word in path.split("/") if word in self.world.foreign), None)
        name = self.foreign(kind) if kind else "self" if "/nodes/" in path else "alpine"
        # A wait would not end, and the user may remove the services of the own stack.
        if path.endswith("/wait") or (method == "DELETE" and kind == "services" and name in self.world.own_references):
            return
        # These would ask a registry, which the test host cannot reach.
        if re.match("/distribution|/auth|/images/(search|create)", path):
            return
        path = re.sub(r"\{\*?\}", "1", re.sub(r"\{\*?\}", name, path, count=1))
        filters = self.pick({}, {}, {"label": ["note"]}, {"service": [self.foreign("services")]})
        query = {"stream": 0, "one-shot": 1, "stdout": 1, "stderr": 1, "details": 1, "logs": 1, "all": 1, "verbose": 1, "force": 1, "t": 0, "path": "/data/marker", "version": 1,
                 "since": 1, "filters": json.dumps(filters), **self.pick({"service": self.foreign("services")}, {"node": self.world.node_id})}
        if path == "/events":
            query["until"] = self.world.start_time
        read = {"read": lambda response: response.readline()} if path in STREAMS else {}
        self.send(method, f"{path}?{urllib.parse.urlencode(query)}", None if method in ("GET", "HEAD") else {}, user, **read)
