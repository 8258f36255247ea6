"""The status names what a node knows about a workload that does not work, and the fix repairs it."""

import os
import unittest

import lab
from case import EngineCase, OwnHostCase, SwarmCase
from diagnostics.test_doctor import DoctorAssertions, doctor
from lab import until
from panal_cli import panal

ONLY_PANAL = unittest.skipIf(lab.IS_DOCKERD, "Panal's own commands")
SLEEP = ("alpine", "sleep", "999")


def listed(host, kind, among="Problems"):
    return [problem for problem in host.api("GET", "/panal/problems").expect().json[among] if problem["Kind"] == kind]


def wait_problem(host, kind, text):
    return until(lambda: next((problem for problem in listed(host, kind) if text in problem["Message"]), None), f"a problem says {text!r}", 30)


def write_project(host, text):
    directory = os.path.join(host.scratch, "media")
    os.makedirs(directory, exist_ok=True)
    with open(os.path.join(directory, "compose.yaml"), "w", encoding="utf-8") as file:
        file.write(text)
    return directory


@ONLY_PANAL
class ContainerCauseTest(DoctorAssertions, EngineCase):
    def setUp(self) -> None:
        super().setUp()
        # The list follows the containers with a short delay, and the tests use the same names.
        until(lambda: not listed(self.host, "container"), "the problems of the previous test end")

    def repair(self, problem, directory="/"):
        self.run_fix(self.host, {"Commands": ["cd " + directory, *problem["Commands"]]})
        until(lambda: not listed(self.host, "container"), "the problem ends")

    def assertSameNetwork(self, *names):
        self.assertEqual(len({self.docker("exec", name, "readlink", "/proc/self/ns/net").check().out for name in names}), 1)

    def test_a_container_whose_network_container_has_stopped_restarted_or_gone(self):
        self.docker("run", "-d", "--name", "vpn", "--stop-signal", "KILL", *SLEEP).check()
        self.docker("run", "-d", "--name", "app", "--stop-signal", "KILL", "--network", "container:vpn", *SLEEP).check()
        for action, cause in (("stop", "vpn, which is not running"), ("restart", "vpn, which has restarted")):
            self.docker(action, "vpn").check()
            self.repair(wait_problem(self.host, "container", cause))
            self.assertSameNetwork("vpn", "app")
        self.docker("rm", "-f", "vpn").check()
        self.assertIn("Create it again", wait_problem(self.host, "container", "vpn, which was removed or replaced")["Fix"])

    def test_compose_repairs_a_container_whose_network_container_an_updater_has_replaced(self):
        service = "image: alpine, command: sleep 999, stop_signal: KILL"
        directory = write_project(self.host, f"services:\n  app: {{{service}, container_name: app, network_mode: 'container:vpn'}}\n")
        vpn = ("run", "-d", "--name", "vpn", *SLEEP)
        self.docker(*vpn).check()
        panal(self.host, "compose", "--project-directory", directory, "up", "-d").check()
        self.docker("rm", "-f", "vpn").check()
        self.docker(*vpn).check()
        self.repair(wait_problem(self.host, "container", "which was removed or replaced"), directory)
        self.assertSameNetwork("vpn", "app")

    def test_doctor_prints_the_last_output_and_health_check(self):
        self.docker("run", "-d", "--name", "loop", "--restart", "always", "alpine", "sh", "-c", "echo no database; exit 3").check()
        self.docker("run", "-d", "--name", "sick", "--health-cmd", "echo too slow; false", "--health-interval", "200ms", "--health-retries", "1", *SLEEP).check()
        until(lambda: len(listed(self.host, "container")) == 2, "both are failing")
        self.assertRegex(doctor(self.host).out, r"(?s)container loop .*    \| no database\n.*container sick .*    \| too slow\n")


@ONLY_PANAL
class PowerCutCauseTest(DoctorAssertions, OwnHostCase):
    def test_a_compose_service_without_a_restart_policy(self):
        directory = write_project(self.host, "services:\n  web: {image: alpine, command: sleep 999}\n")
        panal(self.host, "compose", "--project-directory", directory, "up", "-d").check()
        self.host.restart()  # This flushes the container's record.
        self.host.power_off()
        self.host.power_on()
        self.host.start()
        self.host.restart()
        problem = wait_problem(self.host, "container", "a power cut or a restart of the host")
        self.assertIn("restart: unless-stopped", problem["Fix"])
        self.run_fix(self.host, problem)
        until(lambda: not listed(self.host, "container"), "the problem ends")


@ONLY_PANAL
class ServiceCauseTest(DoctorAssertions, SwarmCase):
    managers, workers = 1, 1

    def setUp(self):
        super().setUp()
        self.manager, self.worker = self.cluster.hosts

    def states(self):
        status = self.manager.api("GET", "/panal/status").expect().json
        return [row["State"] for row in status["Workloads"] + status["Sites"]]

    def test_a_paused_task_is_failing_and_a_route_without_a_health_check_gets_a_hint(self):
        self.create("web", "--constraint", "node.hostname==node2", "--stop-signal", "KILL", "--label", "panal.ingress=web.test port=80 tls=off",
                    image="alpine", command=("httpd", "-f"))
        until(lambda: self.states() == ["working", "working"], "the service and its site work", 60)
        [(_, container)] = self.cluster.containers("web")
        self.docker("pause", container, node=2).check()
        until(lambda: self.states() == ["failing", "failing"], "the service and its site fail")
        problem = wait_problem(self.manager, "task-paused", "a task is paused on node2")
        self.assertEqual(problem["RunOn"], "node2")
        self.run_fix(self.worker, problem)
        until(lambda: self.states() == ["working", "working"], "they work again")
        [hint] = until(lambda: listed(self.manager, "no-health-check", "Hints"), "the hint appears")
        self.assertIn(": web.", hint["Message"])

    def test_a_failed_health_check_shows_its_output(self):
        stack = """services:
  web:
    image: alpine
    command: sh -c 'echo serving; sleep 999'
    stop_signal: KILL
    healthcheck: {test: [CMD, curl, localhost], interval: 200ms, retries: 1}
    deploy: {restart_policy: {condition: none}}
"""
        self.assertRegex(panal(self.manager, "stack", "deploy", "--wait", "-c", "-", "shop", input=stack.encode()).check(1).err, "curl.*not found")
        self.assertRegex(doctor(self.manager).out, r"(?s)shop_web .*curl[^\n]*not found.*    \| serving\n.*file of the stack shop")

    def test_a_port_conflict_names_the_service_and_the_container(self):
        self.docker("run", "-d", "--name", "old", "-p", "8187:80", *SLEEP).check()
        created = self.docker("service", "create", "-d", "--name", "new", "--replicas", "0", "-p", "8187:80", "alpine").check()
        names = "in use by the container old .* the service new "
        self.assertRegex(created.err, names)
        [problem] = until(lambda: [problem for problem in self.problems(self.manager) if problem["Kind"] == "published-ports"], "doctor finds it")
        self.assertRegex(problem["Message"], names)
