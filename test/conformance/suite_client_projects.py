"""Client against client: what `docker compose` and `panal compose` do to running projects."""

import json
import os
import signal

from clients import ClientSuite, decoded, exit_status
from proxy import Cut, Reply
from suite import PANAL, lab
from talk import until

LABEL = "com.docker.compose."
CHATTY = "while :; do echo $(cat /etc/hostname); sleep 0.05; done"


def service(script="exec sleep 1000", **fields):
    return {"image": "alpine", "init": True, "network_mode": "none", "command": ["sh", "-c", script.replace("$", "$$")], **fields}


def health(test):
    return {"test": test, "interval": "200ms", "start_period": "1h", "start_interval": "200ms"}


NEVER_HEALTHY = {"db": service("echo db is starting; exec sleep 1000", healthcheck=health("false")), "app": service(depends_on={"db": {"condition": "service_healthy"}}),
                 "base": service(), "proxy": service("echo proxy is up; exec sleep 1000", depends_on=["base"])}


class Projects(ClientSuite):
    name = "projects"

    def reset(self):
        super().reset()
        self.host.remove_everything()

    def define(self, services, **sections):
        self.write("compose.yaml", json.dumps({"name": "shop", "services": services, **sections}))

    def compare(self, check, label, observe):
        def from_scratch(side):
            self.reset()
            return observe(side)
        super().compare(check, label, from_scratch)

    def compose(self, side, line, **options):
        return self.run(side, ["compose", *line.split()], **options)

    def containers(self):
        return {item["Labels"][LABEL + "service"]: self.host.inspect(item["Id"]) for item in self.host.containers() if item["Labels"][LABEL + "oneoff"] == "False"}

    def states(self):
        return {name: container["State"]["Status"] for name, container in self.containers().items()}

    def step(self, side, line):
        """Runs a command, and returns its exit code and what happened to each service's container."""
        before = self.containers()
        result = {"code": self.compose(side, line).returncode}
        for name, now in self.containers().items():
            old = before.get(name, now)
            change = "recreated" if old["Id"] != now["Id"] else "restarted" if old["State"]["StartedAt"] != now["State"]["StartedAt"] else "kept"
            result[name] = f"{change}, {now['State']['Status']}"
        return result

    def case_dependents(self, check):
        def observe(side):
            result = {}
            for version, line in enumerate(("up -d", "up -d db", "up -d")):
                self.define({"db": service(environment={"VERSION": version}), "web": service(depends_on={"db": {"condition": "service_started", "restart": True}}), "other": service()})
                result[f"{version} {line}"] = self.step(side, line)
            return result | {line: self.step(side, line) for line in ("restart db", "stop", "start web")}
        self.compare(check, "dependents", observe)

    def case_shared_namespace(self, check):
        def observe(side):
            for version, line in enumerate(("up -d", "up -d db")):
                self.define({"db": service(environment={"VERSION": version}), "web": service(network_mode="service:db")})
                result = self.step(side, line)
            return result
        self.compare(check, "namespace", observe)

    def case_shared_image(self, check):
        def observe(side):
            self.host.api("DELETE", "/images/app?force=1")
            self.define({"celery": service(image="app"), "web": service(image="app", build=".", pull_policy="build")})
            result = []
            for version in "12":
                self.write("Dockerfile", f"FROM alpine\nLABEL version={version}\n")
                code = self.compose(side, "up -d --build").returncode
                result.append([code, {name: container["Config"]["Labels"]["version"] for name, container in self.containers().items()}])
            return result
        self.compare(check, "image", observe)

    def case_waiting_for_a_dependency(self, check):
        self.define(NEVER_HEALTHY)

        def interrupted(side):
            with self.started(side, ["compose", "up"]) as stream:
                stream.read_until("shop-db-1  Waiting" if side == "panal" else "Attaching", "err" if side == "panal" else "out")
                until(lambda: self.states().get("proxy") == "running", "the independent service starts")
                stream.read_until("db is starting")
                stream.process.send_signal(signal.SIGTERM)
                return [stream.finish().code, self.states()]
        self.compare(check, "interrupted", interrupted)

        # Docker Compose reports the timeout only if it interrupts a health request. Otherwise it starts the dependent
        # service although the dependency is not healthy, so that service is checked against the intended state.
        def timed_out(side):
            code = self.compose(side, "up --wait --wait-timeout 1 app").returncode
            return [code, self.states() | ({"app": "created"} if side == "docker" else {})]
        self.compare(check, "timeout", timed_out)

    def case_failed_dependency(self, check):
        self.define({"job": service("echo the reason; exit 3"), "app": service(depends_on={"job": {"condition": "service_completed_successfully"}})})

        def observe(side):
            done = self.compose(side, "up")
            return [done.returncode, "the reason" in done.stdout, self.states()]
        self.compare(check, "failed", observe)

    def case_following(self, check):
        self.define({"web": service(CHATTY), "other": service()})
        for command in ("logs -f web other", "up"):
            def observe(side):
                if command != "up":
                    self.compose(side, "up -d")
                with self.started(side, ["compose", *command.split()]) as stream:
                    stream.read_until("web-1")
                    until(lambda: self.states() == {"web": "running", "other": "running"}, "both run")
                    self.compose(side, "restart web")
                    self.host.exec("shop-web-1", "sh", "-c", "echo after the restart > /proc/1/fd/1").check()
                    stream.read_until("after the restart")
                    # Docker Compose 2 panics if a container is removed before it has inspected the container after its exit.
                    if side == "panal":
                        self.compose(side, "up -d --force-recreate web")
                        stream.read_until(self.host.inspect("shop-web-1")["Config"]["Hostname"] + "\n")
                    return stream.process.poll()
            self.compare(check, f"following/{command}", observe)

    def case_pipes(self, check):
        self.define({"web": service(CHATTY)})

        def observe(side):
            self.compose(side, "up -d")
            result = {line: self.close_output(side, ["compose", *line.split()]) != 0 for line in ("logs -f", "exec web yes", "run --rm web", "up")}
            for line in ("run --rm web cat", "run --rm -T web cat", "exec web cat"):
                done = self.compose(side, line, input="dump\n")
                result[line] = [done.returncode, done.stdout]
            self.proxy.intercept = lambda exchange: Cut(10) if exchange.path.endswith("/logs") else None
            result["truncated"] = exit_status(self.compose(side, "logs").returncode)
            return result
        self.compare(check, "pipes", observe)

    def case_run_requests(self, check):
        self.define({"web": service(cap_drop=["CHOWN"], ports=["8080:80"], restart="always", environment={"A": "1"})})
        self.write(".env", "FROM_DOTENV=1\n")
        for options in (["-d"], ["--rm", "-i=false", "-e", "A=2", "-e", "FROM_DOTENV", "-e", "UNSET", "-u", "guest", "-w", "/work"], ["--entrypoint", "sh -c 'echo a'", "--cap-add", "CHOWN", "-p", "81:80"],
                        ["--entrypoint", "", "--service-ports", "-v", "./here:/here:ro"]):
            def observe(side):
                self.proxy.intercept = lambda exchange: Reply(409, {"message": "dry run"}) if exchange.path == "/containers/create" else None
                self.run(side, ["compose", "run", "--name", "once", *options, "web"])
                body = decoded(next(exchange for exchange in self.proxy.take() if exchange.path == "/containers/create").json)
                return {key: body.get(key) for key in ("Cmd", "Entrypoint", "Env", "User", "WorkingDir", "OpenStdin", "StdinOnce", "AttachStdin", "Tty")} | {
                    key: body["HostConfig"].get(key) for key in ("CapAdd", "CapDrop", "PortBindings", "Binds", "AutoRemove")}
            self.compare(check, "run", observe)

    def case_pause_and_remove(self, check):
        def observe(side):
            self.define({"db": service(), "web": service(), "old": service()})
            self.compose(side, "up -d")
            result = {line: self.step(side, line) for line in ("pause db", "unpause db", "rm -f", "stop web")}
            for answer in ("n", "y"):
                self.compose(side, "rm", input=answer + "\n")
                result[f"rm, answered with {answer}"] = self.states()
            result["rm -sf db"] = self.step(side, "rm -sf db")
            return result
        self.compare(check, "pause and remove", observe)

    def case_orphans(self, check):
        def observe(side):
            result = {}
            for lines in (("pause", "unpause", "kill", "kill --remove-orphans"), ("stop", "start", "restart", "rm -sf")):
                self.define({"web": service(), "old": service()})
                self.compose(side, "up -d")
                self.define({"web": service()})
                result |= {line: self.step(side, line) for line in lines}
            return result
        self.compare(check, "orphans", observe)

    def case_labels_in_templates(self, check):
        self.define({"web": service(labels={"tier": "front"}, volumes=["data:/data"])}, volumes={"data": {"labels": {"tier": "back"}}})

        def observe(side):
            self.compose(side, "up -d")
            row = json.loads(self.compose(side, "ps --format json").stdout)
            labels = [self.run(side, ["compose", command, "--format", '{{.Label "tier"}}']).stdout for command in ("ps", "volumes")]
            return [labels, "tier=front" in row["Labels"].split(","), row["Name"]]
        self.compare(check, "labels", observe)

    def case_removed_images(self, check):
        def observe(side):
            self.define({"built": {"build": "."}, "named": {"image": "named"}})
            for name in ("shop-built", "named"):
                self.host.docker("tag", "alpine", name).check()
            result = {}
            for scope in ("some", "local named", "local", "all built", "all"):
                code = self.compose(side, "down --rmi " + scope).returncode
                result[scope] = [code, sorted(self.host.docker("images", "--format", "{{.Repository}}").lines)]
            return result
        self.compare(check, "removed images", observe)

    def case_recreated_volume_spares_other_services(self, check):
        def observe(side):
            result = {}
            for version, line in (("1", "up -d"), ("2", "up -d --yes web")):
                self.define({"web": service(volumes=["data:/data"]), "other": service()}, volumes={"data": {"labels": {"version": version}}})
                result[line] = self.step(side, line)
            return result
        self.compare(check, "recreated volume", observe)

    def case_changed_resources(self, check):
        def define(network_label, volume_label):
            self.define({"web": service(network_mode="", networks=["back"], volumes=["data:/data"])},
                        networks={"back": {"labels": {"version": network_label}}}, volumes={"data": {"labels": {"version": volume_label}}})

        def observe(side):
            result = {}
            for line, *labels in (("up -d", "1", "1"), ("up -d", "2", "1"), ("up -d --yes", "2", "2")):
                define(*labels)
                code = self.compose(side, line).returncode
                web = self.containers()["web"]
                versions = [self.host.api("GET", path).json["Labels"]["version"] for path in ("/networks/shop_back", "/volumes/shop_data")]
                result[f"{line} {labels}"] = [code, versions, web["State"]["Status"], list(web["NetworkSettings"]["Networks"])]
            return result
        self.compare(check, "changed resources", observe)

    def case_foreign_resources(self, check):
        def observe(side):
            result = {}
            self.host.docker("network", "create", "taken").check()
            for label, network, volume in (("missing network", {"external": True}, {}), ("missing volume", {}, {"external": True}), ("unlabeled network", {"name": "taken"}, {})):
                self.define({"web": service(network_mode="", networks=["back"], volumes=["data:/data"])}, networks={"back": network}, volumes={"data": volume})
                result[label] = self.step(side, "create")
            return result
        self.compare(check, "foreign resources", observe)

    def case_config_selections(self, check):
        self.define({"db": service(), "web": service(depends_on=["db"]), "built": {"build": ".", "volumes": ["data:/data"]}}, volumes={"data": {}})

        def observe(side):
            result = {}
            for names in ("", "db", "web", "built", "nosuch"):
                done = self.compose(side, "config --format json " + names)
                result[f"config {names}"] = [done.returncode, json.loads(done.stdout or "null")]
                result[f"images {names}"] = sorted(self.compose(side, "config --images " + names).stdout.split())
            result["environment"] = "INHERITED=from the shell" in self.compose(side, "config --environment").stdout.splitlines()
            result["unknown format"] = self.compose(side, "config --format toml").returncode
            path = self.write("written.json", "")
            printed = self.compose(side, "config --format json --output written.json").stdout
            with open(path) as file:
                result["output"] = [printed, json.load(file)]
            return result
        self.compare(check, "config", observe)

    def case_standalone_program(self, check):
        """Under the name docker-compose, a client takes the options of `docker` and of `compose` before the command."""
        self.write("other.yaml", json.dumps({"services": {"web": service()}}))
        programs = {"docker": os.path.join(lab.CLIENTS, lab.PLUGINS, "docker-compose"), "panal": os.path.join(self.host.folder, "docker-compose")}
        if not os.path.exists(programs["panal"]):
            os.symlink(PANAL, programs["panal"])

        def observe(side):
            arguments = ["--host", self.proxy.url, "-f", "other.yaml", "--project-name=alone", "create"]
            done = self.run(programs[side], arguments, DOCKER_HOST=f"unix://{self.host.folder}/missing.sock")
            return [done.returncode, [container["Name"] for container in self.containers().values()]]
        self.compare(check, "standalone", observe)
