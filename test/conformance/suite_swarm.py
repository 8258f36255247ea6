"""A swarm of two against a swarm of two.

The test kernel may lack IPVS, without which Docker's virtual IPs carry no traffic, so scenarios compare names and addresses but not connections to them.
"""

import json
import urllib.parse

import swarm_commands
from engine_commands import IDLE
from engine_state import by_name, unordered
from engines import EngineSuite, in_any_order
from suite import current_clients

CREATE = "service create -d --no-resolve-image"
STACK = f"""
services:
  db:
    image: alpine
    command: {IDLE}
    hostname: db
    secrets: [password]
    deploy: {{placement: {{constraints: [node.hostname==node1]}}}}
  app:
    image: alpine
    command: {IDLE}
    ports: ["8080:80"]
    volumes: ["data:/data"]
    configs: [{{source: settings, target: /etc/settings, mode: 0440, uid: "405"}}]
    deploy: {{placement: {{constraints: [node.hostname==node1]}}}}
volumes: {{data: {{}}}}
secrets: {{password: {{file: password}}}}
configs: {{settings: {{file: password}}}}
"""
SERVICE = {"Name": "other", "TaskTemplate": {"ContainerSpec": {"Image": "alpine"}}, "Mode": {"Replicated": {"Replicas": 0}}}
INVALID_REQUESTS = (
    *(("GET", f"/{kind}/missing") for kind in ("services", "tasks", "nodes", "secrets", "configs")),
    *(("GET", f'/{kind}?filters={{"nosuch":["x"]}}') for kind in ("services", "tasks", "nodes", "secrets", "configs")),
    ("DELETE", "/services/missing"), ("DELETE", "/nodes/node2"), ("DELETE", "/secrets/used"), ("DELETE", "/networks/net"), ("POST", "/swarm/init", {"ListenAddr": "0.0.0.0"}), ("POST", "/swarm/leave"),
    ("POST", "/services/create", {}), ("POST", "/services/web/update", SERVICE), ("POST", "/services/web/update?version=1", {**SERVICE, "Name": "web"}),
    *(("POST", "/services/create", {**SERVICE, **change}) for change in (
        {"Name": "web"}, {"Name": "a b"}, {"Name": "x" * 64}, {"Mode": {"Replicated": {}, "Global": {}}}, {"TaskTemplate": {"ContainerSpec": {"Image": "UPPER"}}},
        {"EndpointSpec": {"Ports": [{"TargetPort": 80, "PublishedPort": 8080}]}}, {"EndpointSpec": {"Mode": "dnsrr", "Ports": [{"TargetPort": 80, "PublishedPort": 81}]}},
        {"UpdateConfig": {"FailureAction": "nosuch"}}, {"UpdateConfig": {"MaxFailureRatio": 2}})),
    *(("POST", "/services/create", {**SERVICE, "TaskTemplate": {**SERVICE["TaskTemplate"], **change}}) for change in (
        {"Networks": [{"Target": "missing"}]}, {"Networks": [{"Target": "ingress"}]}, {"Placement": {"Constraints": ["nonsense"]}}, {"RestartPolicy": {"Condition": "nosuch"}},
        {"Resources": {"Limits": {"MemoryBytes": 1}}})),
    ("POST", "/secrets/create", {"Name": "used", "Data": "eA=="}), ("POST", "/secrets/create", {"Name": "empty"}), ("POST", "/configs/create", {"Name": "a b", "Data": "eA=="}),
    ("POST", "/networks/create", {"Name": "net", "Driver": "overlay"}), ("POST", "/networks/create", {"Name": "second", "Driver": "overlay", "Ingress": True}),
)


def tasks_of(side, service):
    return side.get("/tasks?filters=" + urllib.parse.quote(json.dumps({"service": [service]})))


def converge(side, service, count):
    """Waits until `count` tasks of the current spec run, no other task does, and an update has ended. Returns the tasks by slot."""
    def settled():
        current = side.get(f"/services/{service}")
        live = [task for task in tasks_of(side, service) if task["DesiredState"] in ("running", "ready") or task["Status"]["State"] == "running"]
        updating = (current.get("UpdateStatus") or {}).get("State") in ("updating", "rollback_started")
        wanted = current["Spec"]["TaskTemplate"]
        fresh = all(task["Status"]["State"] == "running" == task["DesiredState"] and task["Spec"]["ContainerSpec"].get("Env") == wanted["ContainerSpec"].get("Env")
                    and task["Spec"].get("ForceUpdate") == wanted.get("ForceUpdate") for task in live)
        return [sorted(live, key=lambda task: task.get("Slot", 0))] if len(live) == count and fresh and not updating else None
    return side.wait_for(settled, f"{count} tasks of {service} run")[0]


def container_of(task):
    return task["Status"]["ContainerStatus"]["ContainerID"]


def service_view(service):
    """Docker orders virtual IPs at random, and its client does the same with variables and networks. The progress of an update depends on timing."""
    for spec in ("Spec", "PreviousSpec"):
        task = service.get(spec, {}).get("TaskTemplate", {})
        task.get("ContainerSpec", {}).get("Env", []).sort()
        task.get("Networks", []).sort(key=lambda network: network["Target"])
    endpoint = {**service["Endpoint"], "VirtualIPs": in_any_order(service["Endpoint"].get("VirtualIPs", []))}
    if "Ports" in endpoint:
        endpoint["Ports"] = in_any_order(endpoint["Ports"])  # See "endpoint-port-order" in differences.toml.
    return {**{key: value for key, value in service.items() if key != "UpdateStatus"}, "Endpoint": endpoint}


def inspect_service(side, name):
    side.api("GET", f"/services/{name}", arrange=service_view)
    side.api("GET", f"/services/{name}?insertDefaults=true", arrange=service_view)


def wait_for_name(side, container, name, count=1, node=1):
    """Docker spreads names between nodes by gossip."""
    side.wait_for(lambda: len([answer for answer in side.lookup(container, name, node) if answer != "no answer"]) == count, f"{name} resolves")
    side.resolve(container, name, node)


class Swarm(EngineSuite):
    name = "swarm"
    nodes = 2
    short_seeds = 3

    def generate(self, rng, check):
        commands = swarm_commands.generate(rng)
        check.note("\n".join("docker " + command for command in commands))

        def scenario(side):
            side.write("content", "content\n")
            for command in commands:
                if swarm_commands.rolls_back_to_removed_object(side, command):
                    continue
                side.attempt(command, sorted)
                swarm_commands.wait_for_allocation(side)
            for name in swarm_commands.SERVICES:
                inspect_service(side, name)
            for kind in ("secrets", "configs"):
                side.api("GET", "/" + kind, arrange=in_any_order)
        self.compare(check, scenario)

    def scenario_cluster(self, side):
        side.api("GET", "/swarm")
        for node in (1, 2):
            side.api("GET", "/info", arrange=lambda info: info["Swarm"], node=node)
            side.api("GET", f"/nodes/node{node}")
        side.api("GET", "/services", node=2)
        side.api("GET", "/networks", arrange=by_name)
        for command in ("node update --label-add zone=a --availability pause node2", "node ls -f node.label=zone=a --format '{{.Hostname}} {{.Status}} {{.Availability}}'",
                        "node demote node1", "swarm join-token -q worker", "swarm unlock-key -q", "network prune -f"):
            side.attempt(command)
        side.api("GET", "/networks", arrange=by_name)

    def scenario_service(self, side):
        side.docker("network create -d overlay net")
        side.docker(f"{CREATE} --name web --network net -p 8080:80 --constraint node.hostname==node1 -e A=1 --container-label c=1 --update-monitor 10ms --rollback-monitor 10ms alpine {IDLE}")
        task, = converge(side, "web", 1)
        inspect_service(side, "web")
        side.api("GET", f"/tasks/{task['ID']}", arrange=lambda body: {**body, "NetworksAttachments": in_any_order(body["NetworksAttachments"])})
        side.api("GET", f"/containers/{container_of(task)}/json", arrange=unordered)
        side.api("GET", "/networks/net", arrange=lambda network: {**network, "Peers": [peer["IP"] for peer in network["Peers"]]})
        side.look_inside(container_of(task))
        for command, count in (("update -d --no-resolve-image --env-add A=2 web", 1), ("rollback -d web", 1), ("scale -d web=2", 2), ("scale -d web=0", 0)):
            side.docker("service " + command)
            converge(side, "web", count)
            inspect_service(side, "web")
            side.docker("service ls --format '{{.Name}} {{.Mode}} {{.Replicas}} {{.Ports}}'")
        side.record("busy tasks", side.wait_for(lambda: all(task["DesiredState"] == "shutdown" for task in tasks_of(side, "web")), "no task counts as busy"))

    def scenario_stack(self, side):
        side.write("stack.yaml", STACK)
        side.write("password", "secret\n")
        side.docker("stack deploy -d --resolve-image never -c stack.yaml shop", sorted)
        app, db = (container_of(converge(side, f"shop_{name}", 1)[0]) for name in ("app", "db"))
        for container in (app, db):
            side.look_inside(container)
            side.record("secret files", side.hosts[0].exec(container, "sh", "-c", "stat -c '%n %a %u:%g %s' /run/secrets/* /etc/settings").out)
        for name in ("shop_db", "tasks.db", "tasks.shop_app", "app"):
            wait_for_name(side, app, name)
        side.record("own name", side.lookup(app, "db")[0])  # Docker adds the address of the task, because `db` is also its hostname.
        inspect_service(side, "shop_app")
        side.docker("stack ls")
        side.docker("stack rm shop", sorted)

    def scenario_names_across_nodes(self, side):
        side.docker("network create -d overlay --attachable net")
        side.docker(f"{CREATE} --name mq --network name=net,alias=shared --hostname 'mq-{{{{.Task.Slot}}}}' --replicas 2 --constraint node.hostname==node2 alpine {IDLE}")
        side.docker(f"{CREATE} --name rr --network name=net,alias=shared --endpoint-mode dnsrr --constraint node.hostname==node2 alpine {IDLE}")
        task = converge(side, "mq", 2)[0]
        converge(side, "rr", 1)
        side.docker(f"run -d --name client --network net alpine {IDLE}")
        for name, count in (("mq", 1), ("tasks.mq", 2), ("rr", 1), ("shared", 2), ("mq-1", 1), ("mq.net", 1), (f"mq.1.{task['ID']}", 1), (container_of(task)[:12], 1)):
            wait_for_name(side, "client", name, count)
        wait_for_name(side, container_of(task), "client", node=2)
        side.api("GET", "/containers/client/json")
        side.look_inside("client")

    def scenario_jobs_and_failures(self, side):
        side.docker(f"{CREATE} --name job --mode replicated-job --replicas 2 --constraint node.hostname==node1 alpine echo done")
        side.docker(f"{CREATE} --name failing --restart-condition none --constraint node.hostname==node1 alpine sh -c 'exit 3'")
        side.docker(f"{CREATE} --name pending --constraint node.labels.none==x alpine")
        side.docker(f"{CREATE} --name everywhere --mode global alpine {IDLE}")
        for name, state, count in (("job", "complete", 2), ("failing", "failed", 1), ("pending", "pending", 1)):
            side.wait_for(lambda: [task["Status"]["State"] for task in tasks_of(side, name)] == [state] * count, f"the tasks of {name} are {state}")
            inspect_service(side, name)
        converge(side, "everywhere", 2)
        side.record("failed task", tasks_of(side, "failing")[0]["Status"])
        side.docker("service ls --format '{{.Name}} {{.Mode}} {{.Replicas}}'")
        side.docker("service logs --raw job")

    def scenario_rebuilt_image(self, side):
        for version in ("one", "two"):
            side.docker("build -q -t app -", input=f"FROM alpine\nENV VERSION={version}\n".encode())
            side.docker(f"service create -d --name app --update-monitor 10ms --constraint node.hostname==node1 app {IDLE}" if version == "one" else "service update -d --force app")
            side.record("running image", side.hosts[0].exec(container_of(converge(side, "app", 1)[0]), "sh", "-c", "echo $VERSION").out)

    def scenario_invalid_requests(self, side):
        side.docker("network create -d overlay net")
        side.docker("secret create used -", input=b"x")
        side.docker(f"{CREATE} --name web --replicas 0 --network net --secret used -p 8080:80 alpine")
        swarm_commands.wait_for_allocation(side)
        for request in INVALID_REQUESTS:
            side.api(*request)

    def scenario_current_clients(self, side):
        side.use_clients(current_clients())
        side.docker(f"{CREATE} --name web --update-monitor 10ms --rollback-monitor 10ms alpine {IDLE}")
        for command in ("update -d --no-resolve-image --env-add A=1 web", "update -d --rollback web"):
            converge(side, "web", 1)
            side.docker("service " + command)
            inspect_service(side, "web")
