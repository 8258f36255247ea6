"""What a program reaches with its first step: services by name, on its node and on another, whatever its network was before.

PANAL_E2E_STARTS: how many containers are started one after the other (default 8; by hand 200).
"""

import os
import time

from case import SwarmCase
from lab import until

STARTS = int(os.environ.get("PANAL_E2E_STARTS", "8"))
ASK = "begin=$(cut -d' ' -f1 /proc/uptime); timeout 5 wget -q -O /dev/null http://{}:3000/ || exit 9; end=$(cut -d' ' -f1 /proc/uptime); echo $begin $end"


class StartupConnectionTest(SwarmCase):
    managers, workers = 1, 1

    def service(self, name, node, *options, image="hostname", command=()):
        self.create(name, "--network", "hive", "--constraint", f"node.hostname==node{node}", *options, image=image, command=command)

    def start(self, node, target, network="hive"):
        """Seconds that one container needed for its start and for its first request, by the API."""
        api = self.cluster.host(node).api
        body = {"Image": "alpine", "Cmd": ["sh", "-c", ASK.format(target)], "HostConfig": {"NetworkMode": network}}
        made = api("POST", "/containers/create", body)
        self.assertEqual(made.status, 201, made.body)
        identity = made.json["Id"]
        begin = time.monotonic()
        self.assertEqual(api("POST", f"/containers/{identity}/start").status, 204)
        started = time.monotonic() - begin
        code = api("POST", f"/containers/{identity}/wait").json["StatusCode"]
        log = self.docker("logs", identity, node=node).out
        api("DELETE", f"/containers/{identity}?force=1")
        self.assertEqual(code, 0, f"a first request to {target} from node{node}")
        first, last = map(float, log.split())
        return started, last - first

    def test_containers(self):
        self.docker("network", "create", "-d", "overlay", "--attachable", "hive").check()
        self.service("web", 2)
        self.cluster.wait_tasks("web", 1)
        self.cluster.host(2).load("alpine")
        times = [self.start(1 + number % 2, "web") for number in range(STARTS)]
        starts, requests = (sorted(column) for column in zip(*times))
        if STARTS > 8:
            print(f"start: median {starts[STARTS // 2]:.3f} s, longest {starts[-1]:.3f} s; longest first request {requests[-1]:.2f} s")
        self.assertLess(requests[STARTS // 2], 1, "first requests had to be sent again")

    def test_tasks(self):
        """Each replica asks once and ends badly if nobody answers."""
        self.docker("network", "create", "-d", "overlay", "hive").check()
        self.service("web", 2)
        self.cluster.wait_tasks("web", 1)
        self.create("asks", "--network", "hive", "--replicas", min(STARTS, 20), "--restart-condition", "none", image="alpine",
                    command=["sh", "-c", "timeout 5 wget -q -O /dev/null http://web:3000/ && sleep 100"])
        until(lambda: len(self.cluster.tasks("asks", running=False)) == min(STARTS, 20), "all are told of")
        self.cluster.wait_tasks("asks", min(STARTS, 20))
