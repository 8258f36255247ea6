"""The exit codes of `--wait` for services and stacks."""

import subprocess

from case import OwnClusterCase, SwarmCase
from lab import until
from panal_cli import PANAL, panal

BUSY = ("sh", "-c", "trap 'exit 0' TERM; while :; do :; done")


class WaitTest(SwarmCase):
    long = True

    def test_exit_codes(self):
        """0: as wished. 1: not, with the reason. 2: rolled back."""
        quick = ("--update-monitor", "1s", "--stop-grace-period", "1s")
        host = self.cluster.host(1)

        def update(*words):
            return panal(host, "service", "update", "--wait", *words, "web")
        panal(host, "service", "create", "--wait", "--name", "web", *quick, "alpine", *BUSY[:2], "trap 'exit 0' TERM; sleep 1000 & wait").check()
        self.assertFails(update("--constraint-add", "node.hostname==nowhere"), "no suitable node: 5 nodes do not have hostname nowhere")
        self.assertCode(update("--constraint-rm", "node.hostname==nowhere"), 0)
        undone = update("--update-failure-action", "rollback", "--args", "sh -c 'echo bad setting; exit 3'")
        self.assertFails(undone, "rolled back", "Task web.1 (", "failed on node", "non-zero exit (3)", "  | bad setting", code=2)
        self.assertNotIn("converged", undone.err)
        self.assertCode(panal(host, "service", "rollback", "--wait", "web"), 1)  # there is nothing to go back to
        self.assertCode(update("--env-add", "A=1"), 0)
        self.assertCode(panal(host, "service", "rollback", "--wait", "web"), 0)
        stack = "{version: '3.8', services: {%s: {image: alpine, command: top, deploy: {placement: {constraints: [node.labels.zone==%s]}, update_config: {monitor: 1s}}, stop_grace_period: 1s}}}"
        self.assertFails(panal(host, "stack", "deploy", "--wait", "-c", "-", "shop", input=(stack % ("front", "a")).encode()), "no suitable node: 5 nodes lack label zone=a")
        self.docker("node", "update", "--label-add", "zone=a", "node2").check()
        self.assertCode(panal(host, "stack", "deploy", "--wait", "-c", "-", "shop", input=(stack % ("front", "a")).encode()), 0)
        never = panal(host, "service", "create", "--wait", *quick, "--restart-condition", "none", "alpine", "sh", "-c", "exit 7")
        self.assertFails(never, "task: non-zero exit (7)")
        brief = panal(host, "service", "create", "--wait", "--restart-delay", "100ms", "alpine", "echo", "usage")
        self.assertFails(brief, "its tasks keep exiting with code 0", "  | usage")


class RouteWithoutPortTest(OwnClusterCase):
    long = True
    managers, workers = 1, 1
    images = ("echo",)

    def test_an_image_with_two_exposed_ports_is_rolled_back(self):
        """Only the worker has the new image, so the manager cannot reject it."""
        stack = """services: {web: {image: '%s', stop_grace_period: 1s, deploy: {labels: {panal.ingress: shop.test tls=off},
                   placement: {constraints: [node.role==worker]}, update_config: {monitor: 1s}}}}"""

        def deploy(image):
            return panal(self.cluster.host(1), "stack", "deploy", "--atomic", "-c", "-", "shop", input=(stack % image).encode())
        self.assertCode(deploy("echo"), 0)
        panal(self.cluster.host(2), "build", "-q", "-t", "web:2", "-", input=b"FROM echo\nEXPOSE 9113\n").check()
        self.assertFails(deploy("web:2"), "a route must name its port", code=2)


class LeaderChangeTest(OwnClusterCase):
    long = True
    managers, workers = 3, 0
    images = ("alpine",)

    def start_wait(self, name, port):
        """The task listens on port 3000, and is not healthy until it has the file /ready."""
        command = (PANAL, "service", "create", "--wait", "--name", name, "-p", port, "--constraint", "node.hostname==node2", "--update-monitor", "100ms",
                   "--health-cmd", "test -e /ready", "--health-start-period", "1h", "--health-start-interval", "500ms", "alpine", "httpd", "-f", "-p", "3000")
        client = self.enterContext(subprocess.Popen(command, env=self.cluster.host(2).environment(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
        self.addCleanup(client.kill)
        until(lambda: self.cluster.containers(name), "the task starts")
        return client

    def test_a_wait_ends_with_the_verdict_of_the_next_leader(self):
        right, wrong = self.start_wait("right", "3000"), self.start_wait("wrong", "80")
        self.cluster.exec("wrong", "touch", "/ready").check()
        self.cluster.wait_tasks("wrong", 1)
        self.assertEqual(self.cluster.leader(), 1)
        self.cluster.power_off(1)
        self.cluster.exec("right", "touch", "/ready").check()
        for client, code, text in ((right, 0, "converged"), (wrong, 1, "nothing listens on port 80; the task listens on 3000")):
            output = client.communicate()[0]
            self.assertEqual(client.returncode, code, output)
            self.assertIn(text, output)


class SilentNodeTest(OwnClusterCase):
    long = True
    managers, workers = 1, 1
    images = ("alpine",)

    def start_wait(self, name):
        command = (PANAL, "service", "update", "--wait", "--label-add", "changed=yes", name)
        client = self.enterContext(subprocess.Popen(command, env=self.cluster.host(1).environment(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
        self.addCleanup(client.kill)
        return client

    def test_a_wait_does_not_count_a_task_until_its_node_has_reported(self):
        """The services have no ports. One task crashes while only the daemon of its node is stopped."""
        worker = self.cluster.host(2)
        pids = {}
        for name in ("alive", "crashed"):
            panal(self.cluster.host(1), "service", "create", "--wait", "--name", name, "--constraint", "node.role==worker", "--restart-condition", "none",
                  "--update-monitor", "100ms", "--stop-signal", "KILL", "alpine", "sleep", "999").check()
            container = worker.docker("ps", "-q", "--filter", f"name={name}").check().out.strip()
            pids[name] = worker.api("GET", f"/containers/{container}/json").expect().json["State"]["Pid"]
        worker.stop()
        worker.run_in("kill", "-KILL", str(pids["crashed"])).check()

        alive, crashed = self.start_wait("alive"), self.start_wait("crashed")
        for client in (alive, crashed):
            warning = next((line for line in client.stdout if "waiting for service" in line), "the wait has ended")
            self.assertIn("the node of a task has not reported", warning)
        worker.start()
        for client, code, text in ((alive, 0, "converged"), (crashed, 1, "non-zero exit (137)")):
            output = client.stdout.read()
            self.assertEqual(client.wait(), code, output)
            self.assertIn(text, output)
