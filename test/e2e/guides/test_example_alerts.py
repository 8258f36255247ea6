"""Working setups raise no alert, with the default delay and the real grace periods."""

import time

from diagnostics.test_metrics import METRICS_FLAGS
from guides.test_examples import run
from lab import until
from recovery.test_alerts import AlertCase

QUIET_SECONDS = 450  # more than the longest grace period of a port (five minutes) plus the alert delay (two)
SERVERS = {
    "slow": "sleep 180; exec httpd -f -p 80",
    "slow-with-debug-port": "httpd -p 5005; sleep 180; exec httpd -f -p 80",
    "unused-ports": "exec httpd -f -p 80",
}


class NoFalseAlertTest(AlertCase):
    long = True
    deadline = 1500
    managers, workers = 3, 0  # image-pipeline keeps the replica of its volume on a second manager
    images = ("python", "alpine", "redis", "debian")
    engine_flags = METRICS_FLAGS

    def deploy_examples(self):
        manager = self.cluster.host(1)
        # Two test images stand in for debian:12-slim, so each is loaded just before its build.
        for example, base in (("image-pipeline", "debian-slim"), ("monitoring", "debian-prometheus"), ("hostname-and-pinger", None), ("scraper", None)):
            if base:
                manager.load(base)
            run(manager, example, "panal", "deploy", *([] if example == "scraper" else ["--swarm"]), timeout=400).check()

    def start_servers(self):
        self.cluster.host(2).load("alpine")
        for name, script in SERVERS.items():
            arguments = ("-d", "--name", name, "-p", "80", "-p", "443", "--stop-signal", "KILL", "alpine", "sh", "-c", script)
            self.panal("service", "create", *arguments).check()
            self.panal("run", *arguments, node=2).check()

    def test_the_examples_slow_servers_and_unused_ports(self):
        self.form_swarm(managers=(2, 3))
        self.add(self.receiver.url + "/hook")
        self.deploy_examples()
        self.start_servers()
        end = time.monotonic() + QUIET_SECONDS
        until(lambda: self.titles("firing") or time.monotonic() > end, "the grace periods end", 2 * QUIET_SECONDS)
        self.assertEqual(self.receiver.alerts("firing"), [])
        self.assertEqual(self.problems(), {})
        workloads = self.cluster.host(1).api("GET", "/panal/status").expect().json["Workloads"]
        self.assertEqual([workload["State"] for workload in workloads], ["working"] * 14, workloads)

        # The silence counts only if a real fault reaches the receiver.
        self.panal("alerts", "delay", "1s").check()
        self.panal("service", "create", "-d", "--name", "broken", "--restart-condition", "none", "alpine", "false").check()
        self.assertEqual([problem["Object"] for problem in self.wait_alerts("firing", 1)["Problems"]], ["service/broken"])
