"""The exit codes of `--wait` for services and stacks."""


from case import SwarmCase
from panal_cli import panal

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
