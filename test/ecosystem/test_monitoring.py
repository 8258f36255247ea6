"""examples/monitoring, deployed as its page says: Debian's Prometheus scrapes a manager and alerts when a node dies."""

import http.client
import json
import re
import unittest

import lab
import net
from case import OwnClusterCase
from lab import until
from guides.test_examples import run


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own metrics")
class MonitoringExampleTest(OwnClusterCase):
    managers, workers = 1, 1
    images = ("debian-prometheus",)
    engine_flags = ("--metrics-addr", "127.0.0.1:9323")

    def prometheus(self, path):
        connection = http.client.HTTPConnection("127.0.0.1", 9090)
        try:
            with net.connect(self.cluster.host(1), "127.0.0.1", 9090, netns="host") as connection.sock:
                connection.request("GET", "/api/v1/" + path)
                return json.load(connection.getresponse()).get("data")
        except (OSError, ValueError):  # it is still starting
            return None

    def firing(self):
        return [(alert["labels"]["alertname"], alert["annotations"]["summary"]) for alert in self.prometheus("alerts")["alerts"] if alert["state"] == "firing"]

    def test_an_alert_fires_when_a_node_dies(self):
        manager = self.cluster.host(1)
        run(manager, "monitoring", "panal", "deploy", "--swarm").check()
        until(lambda: len((self.prometheus("query?query=panal_node_disk_free_bytes") or {}).get("result", ())) == 2, "Prometheus has scraped both nodes", 60)
        self.assertEqual(self.firing(), [])

        self.create("web", "--label", "prometheus.port=3000", "--publish", "mode=host,published=3000,target=3000", "--constraint", "node.role==worker", "--stop-signal", "KILL",
                    image="debian:12-slim", command=("sleep", "999"))
        targets = until(lambda: [target for target in self.prometheus("targets")["activeTargets"] if target["labels"]["job"] == "tasks"], "the task is discovered", 60)
        self.assertEqual([(target["labels"]["service"], target["labels"]["instance"]) for target in targets], [("web", self.cluster.address(2) + ":3000")])
        self.docker("service", "rm", "web").check()

        self.create("report", "--mode", "replicated-job", image="debian:12-slim", command=("true",))
        self.docker("service", "update", "-d", "--label-add", 'com.docker.stack.namespace=a"b\\c\nd', "report").check()
        self.docker("volume", "create", "--driver", "panal", "data").check()  # The volume metrics need a cluster volume.
        metrics = net.get(manager, "127.0.0.1", 9323, "/metrics", netns="host")
        lint = self.docker("run", "--rm", "-i", "debian:12-slim", "promtool", "check", "metrics", input=metrics).check()
        self.assertEqual(lint.out + lint.err, "")

        # A misspelled metric would keep its rule silent forever.
        rules = [rule["query"] for group in self.prometheus("rules")["groups"] for rule in group["rules"]]
        names = {name.removesuffix("_bucket") for query in rules for name in re.findall(r"panal_\w+", query)}
        self.assertGreater(len(names), 10)
        self.assertEqual([name for name in names if f"# TYPE {name} " not in metrics], [])

        self.cluster.power_off(2)
        self.assertEqual(until(self.firing, "an alert fires", 90), [("NodeDown", "Node node2 is down.")])
