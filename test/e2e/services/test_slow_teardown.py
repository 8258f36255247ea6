"""A swarm whose worker takes a second to release the resources of a container that has exited, as a busy machine does."""

import os

from case import OwnClusterCase
from lab import until

SLOW_RUNTIME = """#!/bin/sh
case " $* " in *" delete "*) sleep 1 ;; esac
exec runc "$@"
"""
# Log output wakes everything that waits for a container, also during its teardown.
LOGGING_SERVER = ("sh", "-c", "nc -ll -p 3000 -e true & while :; do echo busy; sleep 0.02; done")


class SlowTeardownTest(OwnClusterCase):
    managers, workers = 1, 1
    images = ("alpine",)

    def setUp(self):
        super().setUp()
        self.worker = self.cluster.host(2)
        runtime = os.path.join(self.worker.folder, "slow-runtime")
        with open(runtime, "w") as file:
            file.write(SLOW_RUNTIME)
        os.chmod(runtime, 0o755)
        self.worker.engine_flags += ["--add-runtime", f"slow={runtime}", "--default-runtime", "slow"]
        self.worker.restart()
        self.cluster.wait_nodes(2)

    def start_service(self, *options):
        self.create("web", "--constraint", "node.hostname==node2", "--stop-signal", "KILL", *options, image="alpine", command=LOGGING_SERVER)
        return self.cluster.wait_tasks("web", 1)[0]

    def wait_until_removed(self, network):
        until(lambda: network not in self.worker.docker("network", "ls", "--format", "{{.Name}}").lines, f"the worker has removed {network}", 30)

    def test_the_worker_removes_a_network_after_its_last_container(self):
        self.docker("network", "create", "--driver", "overlay", "--attachable", "front").check()
        self.start_service("--network", "front")
        self.docker("service", "rm", "web").check()
        self.wait_until_removed("front")

        self.worker.load("alpine")
        self.worker.docker("run", "--detach", "--name", "box", "--network", "front", "alpine", "sleep", "1000").check()
        self.worker.run_in("kill", "-KILL", str(self.worker.inspect("box")["State"]["Pid"])).check()
        # The worker reports on its attachments whenever it receives assignments.
        self.create("other", "--constraint", "node.hostname==node2", "--restart-condition", "none", image="alpine", command=("true",))
        self.wait_until_removed("front")

    def test_a_replacement_gets_the_host_port_of_its_predecessor(self):
        first = self.start_service("--publish", "mode=host,published=8080,target=3000")["ID"]
        self.docker("service", "update", "--detach", "--force", "web").check()
        self.cluster.wait_tasks("web", 1, where=lambda row: row["ID"] != first)
        self.assertEqual([row["Error"] for row in self.cluster.tasks("web", running=False)], ["", ""])
