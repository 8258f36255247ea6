"""Client against client: the requests, exit codes and output of single commands.

The proxy answers every request that would change something, so both clients see the same state and a seed costs little.
"""

import json
import os
import re
import shlex

import client_commands
from clients import ClientSuite, decoded, decoded_query, exit_status
from normalize import AGE
from proxy import Reply
from suite import current_clients, lab

CREATED = "c" * 64
GROUPS = ("container", "image", "network", "volume", "system", "context", "swarm", "node", "service", "stack", "secret", "config", "compose")
# Docker's client and Panal's treat these differently on purpose; see the list of differences.
LENIENT = ("create --network name=Front,alias=a alpine", "create -v v:/data alpine", "create --mount type=bind,src=/tmp,dst=/a,bind-nonrecursive alpine",
           "service update -d --mount-rm /old --mount-add src=data,dst=/old,readonly full", "service update -d --network-add name=mesh,alias=a full")


def dry_run(exchange):
    if exchange.method in ("GET", "HEAD"):
        return None
    body = exchange.json if isinstance(exchange.json, dict) else {}
    if body.get("AttachStdout") or body.get("AttachStderr"):  # The client would go on to attach to it.
        return Reply(409, {"message": "dry run"})
    if exchange.method == "DELETE" and exchange.path.startswith("/images/"):
        return Reply(200, [{"Untagged": "name"}, {"Deleted": CREATED}])
    return Reply(200, {"Id": CREATED, "Name": "created"} if not exchange.path.startswith(("/services", "/secrets", "/configs")) else {"ID": CREATED})


def with_defaults(body):
    """Fills in what the daemon assumes for a service, because the clients omit different defaults."""
    job = body.get("Mode", {}).get("ReplicatedJob")
    if job is not None:
        job.setdefault("MaxConcurrent", 1)
        job.setdefault("TotalCompletions", 1)
    return body


class Commands(ClientSuite):
    name = "client"
    short_seeds = 8

    def set_up(self, stack):
        super().set_up(stack)
        for name, text in client_commands.FILES.items():
            self.write(name, text)
        for line in client_commands.FIXTURES:
            self.host.docker(*shlex.split(line), cwd=self.host.scratch).check()
        self.names = {container["Id"]: container["Names"][0][1:] for container in self.host.containers()}
        self.names |= {service["ID"]: service["Spec"]["Name"] for service in self.host.api("GET", "/services").json}

    def request(self, exchange, sorts_dns):
        path = "/".join(self.names.get(part, part) for part in exchange.path.split("/"))
        body = decoded(exchange.json) if isinstance(exchange.json, dict) else {}
        if sorts_dns:
            for values in body.get("TaskTemplate", {}).get("ContainerSpec", {}).get("DNSConfig", {}).values():
                values.sort()
        return {"request": f"{exchange.method} {path}", "query": decoded_query(exchange.query), "body": with_defaults(body)}

    def observe(self, program, arguments):
        self.proxy.intercept = dry_run
        done = self.run(program, arguments, input="content\n")
        changes = [exchange for exchange in self.proxy.take() if exchange.method not in ("GET", "HEAD") and not exchange.path.endswith("/wait")]
        requests = [self.request(exchange, arguments[:2] == ["service", "update"]) for exchange in changes]
        if arguments[0] in ("stop", "rm"):  # Docker's client sends these in parallel.
            requests.sort(key=json.dumps)
        output = re.sub(r" +$", "", re.sub(r"  +", "  ", AGE.sub("<age>", done.stdout)), flags=re.M)
        return {"code": exit_status(done.returncode), "requests": requests, "output": output if done.returncode == 0 else "", "explains": done.returncode == 0 or bool(done.stderr.strip())}

    def compare_line(self, check, arguments, label=None, docker="docker"):
        if not check.same(label or arguments[0], self.observe(docker, arguments), self.observe("panal", arguments)):
            check.note("$ docker " + shlex.join(arguments))

    def generate(self, rng, check):
        for make in (*client_commands.CHANGES, *client_commands.QUERIES):
            self.compare_line(check, make(rng))

    def case_plain_commands(self, check):
        for line in client_commands.PLAIN:
            self.compare_line(check, shlex.split(line), line.replace("/", " "))

    def case_lenient_input(self, check):
        for number, line in enumerate(LENIENT):
            self.compare_line(check, shlex.split(line), f"lenient/{number}")

    def case_global_options(self, check):
        url = self.proxy.url
        for arguments in (["-H", url, "-H", url, "ps"], ["-H", url, "--context", "default", "ps"], ["--nosuch", "ps"], ["nosuch"]):
            self.compare_line(check, arguments, "global")
        for template in ("{{.Server.Version}}", "{{.Client.Os}}"):
            def unreachable(side):
                done = self.run(side, ["version", "-f", template], DOCKER_HOST=url + ".missing")
                return [done.returncode, done.stdout.strip(), "Cannot connect" in done.stderr]
            self.compare(check, "unreachable", unreachable)

    def case_null_lists(self, check):
        for line in ("ps", "images", "history alpine", "search term", "network ls", "node ls", "service ls", "secret ls", "config ls", "stack ls", "stats --no-stream"):
            def observe(side):
                self.proxy.intercept = lambda exchange: None if exchange.path in ("/_ping", "/info", "/events") else Reply(200, b"null")
                done = self.run(side, line.split())
                return [done.returncode, done.stdout.split()]
            self.compare(check, line, observe)

    def case_current_options(self, check):
        docker = os.path.join(current_clients(), "bin", "docker")
        for line in ("create --mount type=bind,src=/new,dst=/a,bind-create-src alpine", "create --mount type=bind,src=/new,dst=/a,bind-create-src=false,ro alpine",
                     "commit --no-pause web", "commit --no-pause --pause web"):
            self.compare_line(check, line.split(), docker=docker)

    def case_current_flags(self, check):
        """Panal accepts every flag in the help of the current clients, or rejects it with a reason."""
        prefix = current_clients()
        directory = os.path.join(self.host.scratch, "current")
        os.makedirs(directory + "/cli-plugins", exist_ok=True)
        os.symlink(os.path.join(prefix, lab.PLUGINS, "docker-compose"), directory + "/cli-plugins/docker-compose")
        docker = os.path.join(prefix, "bin", "docker")

        def help_of(program, *arguments):
            config = directory if arguments[0] == "compose" else directory + ".empty"  # Each help page queries every plugin.
            done = self.run(program, [*arguments[:2], "--help", *arguments[2:]], DOCKER_CONFIG=config)
            return done.stdout + done.stderr

        for group in GROUPS:
            for command in re.findall(r"^  ([a-z]+)  ", help_of(docker, group), re.M):
                ours = help_of("panal", group, command)
                if (group, command) == ("image", "build") or "is not supported" in ours:  # The first is an alias for buildx.
                    continue
                flags = re.findall(r"^ +(?:-\w, )?(--[\w-]+)", help_of(docker, group, command), re.M)
                unknown = [flag for flag in flags if flag + " " not in ours and "unknown flag" in help_of("panal", group, command, flag + "=1")]
                check.same(f"flags/{group} {command}", [], unknown)
