"""Prometheus metrics at `metrics-addr`."""

import http.client
import os
import re
import signal
import socket
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import lab
import net
from case import EngineCase, OwnClusterCase, OwnHostCase
from lab import until

METRICS_FLAGS = ("--metrics-addr", "127.0.0.1:9323")
SAMPLE = re.compile(r"(\w+)(?:\{(.*)\})? (\S+)")
LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\.)*)"')


def get_metrics(host, address="127.0.0.1"):
    connection = http.client.HTTPConnection(address, 9323)
    with net.connect(host, address, 9323, netns="host") as connection.sock:
        connection.request("GET", "/metrics")
        response = connection.getresponse()
        assert (response.status, response.headers["Content-Type"].split("; ")[:2]) == (200, ["text/plain", "version=0.0.4"])
        return response.read().decode()


class Scrape:
    def __init__(self, host, address="127.0.0.1"):
        self.text = get_metrics(host, address)
        self.samples = []
        for line in self.text.splitlines():
            if not line.startswith("#"):
                name, labels, value = SAMPLE.fullmatch(line).groups()
                unescaped = {key: re.sub(r"\\(.)", lambda match: "\n" if match[1] == "n" else match[1], text) for key, text in LABEL.findall(labels or "")}
                self.samples.append((name, unescaped, float(value)))

    def by(self, name, label, **wanted):
        """Returns the values of the matching samples by the value of one label."""
        return {labels.get(label): value for found, labels, value in self.samples if found == name and wanted.items() <= labels.items()}

    def value(self, name, **wanted):
        return self.by(name, None, **wanted).get(None)


def try_scrape(host, address="127.0.0.1"):
    try:
        return Scrape(host, address)
    except OSError:
        return None


class EngineMetricsTest(EngineCase):
    """These also pass against dockerd."""
    engine_flags = METRICS_FLAGS

    def test_containers_are_counted_under_dockers_names(self):
        for name in ("one", "two", "paused"):
            self.docker("run", "-d", "--name", name, "alpine", "sleep", "1000").check()
        self.docker("pause", "paused").check()
        self.docker("run", "alpine", "true").check()
        scrape, info = Scrape(self.host), self.host.api("GET", "/info").json
        self.assertEqual(scrape.by("engine_daemon_container_states_containers", "state"), {"running": 2, "paused": 1, "stopped": 1})
        self.assertEqual(scrape.value("engine_daemon_engine_memory_bytes"), info["MemTotal"])
        self.assertEqual(scrape.value("engine_daemon_engine_cpus_cpus"), info["NCPU"])
        self.assertEqual(scrape.value("engine_daemon_engine_info", daemon_id=info["ID"], architecture=info["Architecture"]), 1)
        self.assertEqual(scrape.value("swarm_node_manager"), 0)

    def test_the_port_does_not_serve_the_api(self):
        for path in ("/", "/info", "/v1.44/metrics", "/panal/doctor"):
            result = self.host.run_in("curl", "-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", "127.0.0.1:9323" + path)
            self.assertEqual(result.out, "404", path)


@unittest.skipIf(lab.IS_DOCKERD, "dockerd does not start without its metrics address")
class MetricsAddressTest(OwnHostCase):
    long = True
    images = ()

    def restart_with(self, address):
        self.host.engine_flags = ["--metrics-addr", address]
        self.host.restart()

    def warnings(self):
        return [line for line in self.host.api("GET", "/info").json["Warnings"] or [] if "metrics" in line]

    def test_forms_of_the_address(self):
        self.assertIsNone(try_scrape(self.host), "there is no endpoint by default")
        for setting, address in ((":9323", lab.HOST_ADDRESS), ("localhost:9323", "127.0.0.1"), ("[::1]:9323", "::1")):
            self.restart_with(setting)
            scrape = until(lambda: try_scrape(self.host, address), f"{setting} serves metrics")
            self.assertGreater(scrape.value("panal_node_disk_free_bytes", node="testhost"), 0)
        self.restart_with("9323")
        self.assertEqual(self.warnings(), ['WARNING: metrics are not served: metrics-addr "9323" is not in the form IP:PORT'])

    def test_a_port_in_use_is_retried(self):
        with net.make_socket(self.host, socket.SOCK_STREAM, "host") as other:
            other.bind(("127.0.0.1", 9323))
            other.listen()
            self.restart_with("127.0.0.1:9323")
            self.assertIn("address already in use", self.warnings()[0])
        until(lambda: try_scrape(self.host), "the daemon takes the port")
        self.assertEqual(self.warnings(), [])


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own metrics")
class SwarmMetricsTest(OwnClusterCase):
    managers, workers = 2, 1
    images = ("alpine",)
    engine_flags = METRICS_FLAGS

    def scrape_until(self, condition, what, node=2):
        def attempt():
            scrape = Scrape(self.cluster.host(node))
            return scrape if condition(scrape) else None
        return until(attempt, what, 60)

    def test_a_follower_serves_the_whole_swarm(self):
        self.assertEqual(self.cluster.leader(), 1)
        stack = 'a"b\\c\nfake 1'
        once = ("--restart-condition", "none")
        self.create("web", "--replicas", "2", "--constraint", "node.hostname==node3", "--stop-signal", "KILL", "--label", "com.docker.stack.namespace=" + stack,
                    image="alpine", command=("sleep", "1000"))
        self.create("crash", *once, "--constraint", "node.hostname==node1", image="alpine", command=("false",))
        self.create("typo", *once, "--constraint", "node.hostname==node1", image="alpine", command=("no-such-program",))
        self.create("backup", "--mode", "replicated-job", "--constraint", "node.hostname==node1", image="alpine", command=("true",))

        failures, success = "panal_service_task_failures_total", "panal_service_last_job_success_timestamp_seconds"
        scrape = self.scrape_until(lambda s: s.value("panal_service_running_tasks", service="web") == 2 and s.value(success, service="backup")
                                   and len(s.by("panal_slot_memory_bytes", "slot", service="web")) == 2 and len(s.by("panal_node_disk_free_bytes", "node")) == 3
                                   and s.value(failures, service="crash", reason="exited") and s.value(failures, service="typo", reason="start_failed"),
                                   "node2 reports all services and nodes")
        self.assertEqual(scrape.value("swarm_manager_leader"), 0)
        self.assertEqual(scrape.by("swarm_manager_nodes", "state"), {"ready": 3, "down": 0, "unknown": 0, "disconnected": 0})
        self.assertEqual(scrape.by("panal_service_desired_tasks", "stack", service="web", mode="replicated"), {stack: 2})
        self.assertEqual(scrape.by(failures, "reason", service="crash"), {"exited": 1, "oom_killed": 0, "unhealthy": 0, "start_failed": 0, "rejected": 0, "node_down": 0})
        self.assertAlmostEqual(scrape.value(success, service="backup"), time.time(), delta=300)
        for metric in ("panal_slot_memory_bytes", "panal_slot_cpu_seconds_total"):
            self.assertGreater(scrape.value(metric, service="web", slot="2", node="node3"), 0)
        self.assertAlmostEqual(scrape.value("panal_node_certificate_expiry_timestamp_seconds", node="node3"), time.time() + 90 * 86400, delta=86400)
        self.assertGreater(scrape.value("panal_swarm_ca_expiry_timestamp_seconds"), time.time() + 365 * 86400)
        self.assertEqual((scrape.value("panal_swarm_managers"), scrape.value("panal_swarm_manager_failure_tolerance")), (2, 0))
        commits = scrape.by("panal_raft_commit_duration_seconds_count", "node")
        self.assertEqual((commits["node1"] > 4, commits["node2"]), (True, 0), "only the leader commits")

        worker = Scrape(self.cluster.host(3))
        self.assertEqual((list(worker.by("panal_node_disk_free_bytes", "node")), worker.by("panal_service_desired_tasks", "service")), (["node3"], {}))

        self.docker("service", "update", "-d", "--update-monitor", "1ms", "--env-add", "A=b", "web").check()
        self.scrape_until(lambda s: s.by("panal_service_update_state", "state", service="web") == {"completed": 1}, "the update is reported")

        # A frozen node keeps its connections open and never responds.
        frozen = self.cluster.host(3)
        frozen._ask({"op": "kill", "pid": frozen.engine_pid, "signal": signal.SIGSTOP})
        self.assertEqual(Scrape(self.cluster.host(2)).value("panal_node_metrics_available", node="node3"), 1, "the scrape does not wait for the timeout")
        scrape = self.scrape_until(lambda s: s.value(failures, service="web", reason="node_down") == 2, "the lost tasks are counted")
        self.assertEqual(scrape.by("panal_node_ready", "node"), {"node1": 1, "node2": 1, "node3": 0})
        self.assertEqual((scrape.value("panal_service_running_tasks", service="web"), scrape.by("panal_slot_memory_bytes", "slot")), (0, {}))

        self.cluster.power_off(1)
        self.cluster.host(2).restart()
        scrape = Scrape(self.cluster.host(2))
        self.assertEqual(scrape.value("panal_swarm_has_leader"), 0)
        self.assertFalse(any(scrape.by(failures, "reason", service="crash").values()), "replaying the log counts no failure again")


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own metrics")
class LargeScrapeTest(OwnClusterCase):
    long = True
    managers, workers = 1, 0
    images = ()
    engine_flags = METRICS_FLAGS
    deadline = 600

    def cpu_seconds(self, host):
        fields = host.run_in("cat", f"/proc/{host.engine_pid}/stat").check().out.rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def test_5000_services_take_less_than_200_ms(self):
        host, services, scrapes = self.cluster.host(1), 5000, 10
        spec = {"Labels": {"com.docker.stack.namespace": "shop"}, "TaskTemplate": {"ContainerSpec": {"Image": "none"}}, "Mode": {"Replicated": {"Replicas": 0}}}
        with ThreadPoolExecutor(32) as pool:  # concurrent writes share a commit
            list(pool.map(lambda number: host.api("POST", "/services/create", {**spec, "Name": f"shop_service-{number}"}).expect(), range(services)))
        scrape = Scrape(host)
        self.assertEqual(len(scrape.by("panal_service_desired_tasks", "service")), services)

        before = self.cpu_seconds(host)
        for _ in range(scrapes):
            get_metrics(host)
        self.assertLess((self.cpu_seconds(host) - before) / scrapes, 0.2 * lab.SLOW)
