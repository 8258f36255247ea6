"""The longer reports of `panal`, and its contexts. Docker's client is the reference: both run against the same daemon."""

import base64
import json
import os
import re
import shlex
import unittest

import lab
from case import EngineCase
from cli.test_commands import called_docker, run, shown
from external_ca import make_authority
from talk import until

FULL_SERVICE = """service create -d --no-resolve-image --name full --replicas 0 -l a=1 -l b=2 --network back -p 7000:70 -p mode=host,target=53,protocol=udp
    --constraint node.role==manager --placement-pref spread=node.labels.zone --replicas-max-per-node 2
    --update-delay 90s --update-parallelism 2 --update-max-failure-ratio 0.5 --rollback-order start-first
    -e A=1 -w /srv -u 1000 --init --cap-add NET_ADMIN --cap-drop CHOWN --sysctl net.core.somaxconn=512 --ulimit nofile=1024:2048
    --mount type=volume,src=data,dst=/data,ro --secret key --config src=file,target=/etc/file --log-driver json-file --log-opt max-size=1m
    --reserve-cpu 0.25 --reserve-memory 16m --limit-cpu 1.5 --limit-memory 64m --limit-pids 100
    --health-cmd true --health-interval 5s --health-retries 2 --health-start-period 1s --health-timeout 3s alpine sleep 1000"""


class ClientCase(EngineCase):
    def run_client(self, program: str, line: str, **environment: str) -> lab.Result:
        arguments = shlex.split(line)
        done = run(program, *arguments, environment={**self.host.environment(), **environment})
        return lab.Result(arguments, done.returncode, done.stdout.decode(), done.stderr.decode())

    def panal(self, line: str, **environment: str) -> lab.Result:
        return self.run_client(called_docker(self.host.folder), line, **environment)

    def reference(self, line: str, **environment: str) -> lab.Result:
        return self.run_client(lab.REFERENCE_CLI, line, **environment)

    def assert_same_output(self, line: str) -> None:
        with self.subTest(line):
            ours, theirs = (shown(run(program, *shlex.split(line), environment=self.host.environment()))
                            for program in (called_docker(self.host.folder), lab.REFERENCE_CLI))
            self.assertEqual(ours, theirs)


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own client")
class ReportTest(ClientCase):
    maxDiff = None

    def init_swarm(self) -> None:
        self.docker("swarm", "init", "--advertise-addr", "127.0.0.1").check()
        self.addCleanup(self.docker, "swarm", "leave", "--force")

    def assert_same_server_section(self, command: str) -> None:
        ours, theirs = (client(command).check().out.partition("\nServer:")[2].rstrip() for client in (self.panal, self.reference))
        self.assertIn("Version:", ours)
        # Docker's client lists the runtimes in random order.
        self.assertEqual(ours, re.sub(r"(?<=Runtimes: ).*", lambda names: " ".join(sorted(names[0].split())), theirs))

    def test_info_and_version_describe_the_server(self) -> None:
        self.assert_same_server_section("version")
        self.assert_same_server_section("info")
        self.init_swarm()
        until(lambda: self.host.api("GET", "/info").json["Swarm"]["RemoteManagers"], "the list of managers")
        self.assert_same_server_section("info")

    def test_info_and_version_describe_the_client_without_a_daemon(self) -> None:
        for command in ("info", "version"):
            with self.subTest(command):
                done = self.panal(command, DOCKER_HOST=f"unix://{self.host.scratch}/missing.sock")
                self.assertFails(done, "missing.sock")
                self.assertRegex(done.out, r"(?s)^Client: Panal\n Version: +\d.* Context: +default\n")

    def test_the_summary_of_a_service_has_all_sections(self) -> None:
        self.init_swarm()
        self.docker("network", "create", "-d", "overlay", "back").check()
        for kind, name in (("secret", "key"), ("config", "file")):
            self.docker(kind, "create", name, "-", input="text\n").check()
        self.docker(*shlex.split(FULL_SERVICE)).check()
        until(lambda: "7000" in self.docker("service", "inspect", "-f", "{{json .Endpoint.Ports}}", "full").check().out, "the leader has allocated the ports")
        self.assert_same_output("service inspect --pretty full")
        self.docker(*"service create -d --no-resolve-image --name brief --replicas 0 --health-cmd true alpine".split()).check()
        self.assert_same_output("service inspect --pretty brief")
        self.assert_same_output("service inspect --pretty missing")

    def test_a_log_option_alone_keeps_the_driver_of_a_service(self) -> None:
        self.init_swarm()
        self.docker(*"service create -d --no-resolve-image --name logged --replicas 0 --log-driver local --log-opt max-size=1m alpine".split()).check()
        update = "service update -d --no-resolve-image --log-opt max-file=3 logged"
        for client in (lambda: self.docker(*update.split()), lambda: self.panal(update)):
            client().check()
            driver = self.docker("service", "inspect", "-f", "{{json .Spec.TaskTemplate.LogDriver}}", "logged").check().line
            self.assertEqual(json.loads(driver), {"Name": "local", "Options": {"max-size": "1m"}})

    def test_service_logs_name_the_task_and_the_node(self) -> None:
        self.init_swarm()
        self.docker("service", "create", "-d", "--no-resolve-image", "--name", "web", "--init", "-e", "ZONE=a", "--log-driver", "json-file", "--log-opt", "env=ZONE",
                    "alpine", "sh", "-c", "echo out; echo err >&2; exec sleep 1000").check()
        until(lambda: "out" in (logs := self.docker("service", "logs", "--raw", "web")).out and "err" in logs.err, "the task's output")
        self.assertRegex(self.panal("service logs web").check().out, r"^web\.1\.\w{12}@\S+ +\| out\n$")
        task = self.docker("service", "ps", "-q", "--no-trunc", "web").check().line
        for options in ("web", "--raw web", "-t --details web", "--no-task-ids --no-resolve web", "--no-trunc web", task, "missing"):
            self.assert_same_output("service logs " + options)

    def test_raw_json_progress_has_steps_output_and_warnings(self) -> None:
        context = os.path.join(self.host.scratch, "context")
        os.mkdir(context)
        with open(os.path.join(context, "Dockerfile"), "w") as file:
            file.write("FROM alpine as base\nRUN echo hello\n")

        def build() -> dict[str, list[dict[str, str]]]:
            updates = [json.loads(line) for line in self.panal(f"build --progress rawjson --network none {context}", DOCKER_BUILDKIT="1").check().err.splitlines()]
            return {kind: [item for update in updates for item in update.get(kind, [])] for kind in ("vertexes", "statuses", "logs", "warnings")}

        def run_step(progress: dict[str, list[dict[str, str]]]) -> dict[str, str]:
            return [vertex for vertex in progress["vertexes"] if "RUN echo hello" in vertex["name"]][-1]

        progress = build()
        step = run_step(progress)
        self.assertLessEqual({"started", "completed"}, set(step) - {"cached"})
        self.assertEqual(b"".join(base64.b64decode(log["data"]) for log in progress["logs"] if log["vertex"] == step["digest"]), b"hello\n")
        self.assertIn("exporting layers", [status["id"] for status in progress["statuses"]])
        self.assertIn(b"FromAsCasing", base64.b64decode(progress["warnings"][0]["short"]))
        self.assertTrue(run_step(build())["cached"])


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own client")
class ContextTest(ClientCase):
    maxDiff = None

    def config(self, name: str) -> dict[str, str]:
        """Returns the environment of a client with its own configuration directory, in which the context selects the daemon."""
        return {"DOCKER_CONFIG": os.path.join(self.host.scratch, self._testMethodName, name), "DOCKER_HOST": ""}

    def test_commands_have_the_results_of_dockers_client(self) -> None:
        host = f"--docker host=unix://{self.host.socket}"
        for line in (f"context create one --description First {host}", f"context create one {host}", "context create two --from one",
                     "context update two --description Second", "context ls --format '{{.Name}} {{.Description}} {{.Current}}'", "context use two", "context show",
                     "images -q", "context inspect -f '{{.Name}} {{.Endpoints.docker.Host}}'", "context rm two", "context rm -f two",
                     "context show", "--context one images -q", "context use one", "context create three --docker from=one",
                     "context inspect -f {{.Endpoints.docker.Host}} three", "context use default", "context ls -q", f"context create x/y {host}"):
            with self.subTest(line):
                ours, theirs = self.panal(line, **self.config("ours")), self.reference(line, **self.config("theirs"))
                self.assertEqual((ours.code, ours.out), (theirs.code, theirs.out), ours.err + theirs.err)

    def test_the_default_context_does_not_follow_the_current_one(self) -> None:
        config = self.config("default")
        def host_of(name: str) -> str:
            return self.panal(f"context inspect -f {{{{.Endpoints.docker.Host}}}} {name}", **config).check().out
        default = host_of("default")
        for line in ("create other --docker host=tcp://127.0.0.1:1", "use other", "create first --from default", "create second --docker from=default"):
            self.panal("context " + line, **config).check()
        self.assertEqual([host_of(name) for name in ("default", "first", "second")], [default] * 3)

    def test_tls_files_stay_with_a_copied_or_imported_context(self) -> None:
        ours, theirs = self.config("ours"), self.config("theirs")
        ca, _ = make_authority(self.host.scratch)
        self.panal(f"context create secure --docker host=tcp://127.0.0.1:2376,ca={ca}", **ours).check()
        self.panal("context create copy --from secure", **ours).check()
        self.panal("context create endpoint --docker from=secure", **ours).check()
        first, second = (os.path.join(self.host.scratch, name) for name in ("first.tar", "second.tar"))
        self.panal(f"context export secure {first}", **ours).check()
        self.reference(f"context import imported {first}", **theirs).check()
        self.reference(f"context export imported {second}", **theirs).check()
        self.panal(f"context import returned {second}", **ours).check()
        with open(second, "rb") as file:
            certificate_end = file.read().index(b"-----END CERTIFICATE")
        os.truncate(second, certificate_end)
        self.assertFails(self.panal(f"context import truncated {second}", **ours), "the archive is corrupt")
        for name in ("secure", "copy", "endpoint", "returned"):
            with self.subTest(name):
                context = json.loads(self.reference(f"context inspect {name}", **ours).check().out)
                self.assertEqual(context[0]["TLSMaterial"], {"docker": ["ca.pem"]})
                self.assertEqual(context[0]["Endpoints"]["docker"]["Host"], "tcp://127.0.0.1:2376")
                self.assertEqual(json.loads(self.panal(f"context inspect {name}", **ours).check().out), context)


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own log")
class SchedulingLogTest(EngineCase):
    engine_flags = ("--log-level", "debug")

    def test_the_debug_log_explains_each_scheduling_decision(self) -> None:
        self.docker("swarm", "init", "--advertise-addr", "127.0.0.1").check()
        self.addCleanup(self.docker, "swarm", "leave", "--force")
        node = self.docker("node", "ls", "-q").check().line
        self.docker("service", "create", "-d", "--no-resolve-image", "--name", "web", "--init", "--constraint", "node.labels.zone==a", "alpine", "sleep", "1000").check()

        def wait_for_record(pattern: str) -> None:
            until(lambda: re.search(pattern, self.host.engine_log(10_000)), pattern)

        wait_for_record(r"task cannot be scheduled.*service=web.*lacks label zone=a")
        task = self.docker("service", "ps", "-q", "--no-trunc", "web").check().line
        wait_for_record(f"creating task.*task={task}.*slot=1")
        self.docker("node", "update", "--label-add", "zone=a", node).check()
        wait_for_record(f"assigning task.*task={task}.*node={node}")
        self.docker("service", "rm", "web").check()
        wait_for_record(f"removing object.*kind=task.*id={task}")
