"""Containers and closed ports appear in the list of problems, whichever manager is asked."""

import unittest

import lab
from diagnostics.test_metrics import METRICS_FLAGS, Scrape
from diagnostics.test_problems import ProblemCase
from lab import until


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own commands")
class VerdictTest(ProblemCase):
    managers, workers = 2, 0
    images = ("alpine",)
    engine_flags = METRICS_FLAGS

    def workload_problems(self, number):
        problems = self.cluster.host(number).api("GET", "/panal/problems").expect().json["Problems"]
        return {(problem["Kind"], problem["Object"].split("/")[-1]): problem for problem in problems if problem["Check"] in ("service", "containers")}

    def sites(self, number):
        return {site["Route"]: site["State"] for site in self.cluster.host(number).api("GET", "/panal/status").expect().json["Sites"]}

    def verdict(self, service):
        verdict = self.cluster.host(2).api("GET", f"/panal/services/{service}/verdict").expect().json
        return verdict["State"], verdict["Reason"]

    def test_only_workloads_that_do_not_work_are_problems(self):
        server = ("httpd", "-f", "-p", "3000")
        for name, *options in (("wrong", "-p", "8080:80"), ("unused", "-p", "8081:3000", "-p", "8082:443"),
                               ("ignored", "-p", "8083:80", "--label", "panal.check-ports=no")):
            self.create(name, "--constraint", "node.hostname==node1", "--stop-signal", "KILL", *options, image="alpine", command=server)
        self.docker("run", "-d", "--name", "local", "-p", "8084:80", "--label", "panal.ingress=local.test port=80 tls=off",
                    "alpine", "httpd", "-f", "-p", "127.0.0.1:80").check()
        self.docker("run", "-d", "--name", "unchecked", "-p", "8085:80", "--label", "panal.check-ports=no", "alpine", *server).check()
        for name, udp_port in (("udp-only", "80/udp"), ("beside-udp", "53/udp")):
            self.docker("run", "-d", "--name", name, "-p", "80", "-p", udp_port, "alpine", *server).check()
        self.docker("run", "-d", "--name", "slow", "-p", "8086:80", "alpine", "sleep", "999").check()
        self.docker("run", "-d", "--name", "loop", "--restart", "always", "alpine", "false").check()
        self.assertCode(self.docker("run", "alpine", "false"), 1)
        for name, command in (("exited", ("false",)), ("halted", server)):
            self.docker("run", "-d", "--name", name, "--label", f"panal.ingress={name}.test port=3000 tls=off", "alpine", *command).check()
        self.docker("stop", "-t", "0", "halted").check()

        expected = {("service-port-closed", "wrong"), ("container-port-closed", "local"), ("container-port-closed", "beside-udp"), ("container", "loop")}
        until(lambda: expected <= set(self.workload_problems(2)), "the follower lists the problems", 90)
        problems = self.workload_problems(2)
        self.assertEqual((set(problems), set(self.workload_problems(1))), (expected, expected))
        self.assertIn("only on a loopback address", problems["container-port-closed", "local"]["Message"])
        self.assertIn("exited with code 1", problems["container", "loop"]["Message"])
        self.assertEqual(problems["container", "loop"]["RunOn"], "node1")
        self.assertEqual([self.verdict(name) for name in ("wrong", "unused", "ignored")], [("failing", "port-closed"), ("working", ""), ("working", "")])
        self.assertEqual(Scrape(self.cluster.host(2)).by("panal_workloads", "type", state="failing"), {"service": 1, "job": 0, "container": 3})

        until(lambda: self.sites(2) == {"exited.test": "failing", "local.test": "failing"}, "the other manager knows the failing sites")
        self.assertEqual(self.sites(1), {"exited.test": "failing", "halted.test": "stopped", "local.test": "failing"})

        wrong = problems["service-port-closed", "wrong"]
        self.assertIn("nothing listens on port 80; the task listens on 3000", wrong["Message"])
        self.run_fix(self.cluster.host(1), {"Commands": [wrong["Commands"][0].replace(" update ", " update --detach ")]})
        self.docker("rm", "-f", "local", "beside-udp").check()
        self.docker("stop", "loop").check()
        until(lambda: not self.workload_problems(2), "the problems end")
