"""`panal top` shows the whole swarm, live on a terminal."""

import os
import subprocess

from case import SwarmCase
from lab import BIN, until
from talk import Terminal

PANAL = os.path.join(BIN, "panal")


class TopTest(SwarmCase):
    def test_the_cluster_live(self) -> None:
        self.create("busy", "--replicas", "4", image="alpine", command=("sh", "-c", "trap exit TERM; while :; do :; done"))
        self.create("broken", "--constraint", "node.labels.none==1")
        self.cluster.wait_tasks("busy", 4)
        host = self.cluster.host(2)

        def once() -> str:
            return subprocess.run([PANAL, "top"], env=host.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, timeout=60).stdout
        text = until(lambda: (lambda said: said if "4 of 5 tasks" in said else "")(once()), "it knows all tasks")
        self.assertRegex(text, r"^5 of 5 nodes ready, 4 of 5 tasks running, 2 services\n")
        self.assertRegex(text, r"(?m)^busy +[1-9][\d.]*% +[\d.]+\wi?B +4/4 ")
        self.assertRegex(text, r"(?m)^node\d +[1-9][\d.]*% .* ready")
        self.assertRegex(text, r"(?m)^node\d .* ready +\d+% of ")
        self.assertRegex(text, r"(?m)^broken +.* 0/1 .* (starting|waiting)")
        self.assertRegex(text, r"(?m)^broken\.1 .* pending +no suitable node")
        screen = Terminal([PANAL, "top"], host.environment(), 30, 100)
        self.cluster.hosts[1].streams.append(screen)
        screen.read_until("busy ")
        screen.send("q")
        self.assertEqual(screen.finish().code, 0)
