"""The label panal.autoscale scales a service by its requests, CPU and memory."""

import json

from case import SwarmCase
from lab import until
from load import Load
from web_ui.client import Page

BUSY = ("sh", "-c", "trap 'exit 0' TERM; while :; do :; done")


class AutoscalingTest(SwarmCase):
    long = True

    def test_it_scales_with_requests(self):
        self.create("shop", "--label", "panal.autoscale=2..10 requests=1 up=1s down=2s", "-p", "8080:3000")
        self.cluster.wait_tasks("shop", 2)
        for number in self.cluster.numbers:
            self.cluster.get_when_up(number, 8080)
        with Load(self.cluster, 8080) as load:
            self.cluster.wait_tasks("shop", 10)
            figures = Page(self.cluster.host(1), "--no-browser").enter().socket("/engine/panal/figures?service=shop")
            until(lambda: any(row.get("answered") for row in json.loads(figures.read_until(b"\n"))["tasks"].values()), "the page is told of them")
            load.pause = 3
            self.cluster.wait_tasks("shop", 2)
        self.assertEqual(load.failures, [])

    def test_it_scales_with_cpu(self):
        self.create("web", "--label", "panal.autoscale=1..3 cpu=5% up=1s down=1s", "--limit-cpu", "0.1", image="alpine", command=BUSY)
        self.cluster.wait_tasks("web", 3)
        self.assertEqual(self.docker("service", "ls", "--format", "{{.Replicas}}").line, "3/3")
        self.docker("service", "update", "-d", "--args", "sleep 1000", "web").check()
        self.cluster.wait_tasks("web", 1)

    def test_it_scales_with_memory(self):
        holds = "trap 'exit 0' TERM; x=$(head -c 20000000 /dev/zero | tr '\\0' x); sleep 1000 & wait"
        self.create("web", "--label", "panal.autoscale=1..3 memory=10% up=1s down=1s", "--limit-memory", "128M", image="alpine", command=("sh", "-c", holds))
        self.cluster.wait_tasks("web", 3)
        self.docker("service", "update", "-d", "--args", "sleep 1000", "web").check()
        self.cluster.wait_tasks("web", 1)
