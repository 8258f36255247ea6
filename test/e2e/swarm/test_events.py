"""`docker events` reports the swarm's objects on every manager."""

import json
import time

from case import OwnClusterCase, SwarmCase
from talk import until


def told(event):
    """type action name and what changed: "service update web replicas 1 2"."""
    attributes = event["Actor"]["Attributes"]
    changes = [f" {key.removesuffix('.new')} {attributes.get(key.removesuffix('new') + 'old', '-')} {attributes[key]}" for key in sorted(attributes) if key.endswith(".new")]
    return f"{event['Type']} {event['Action']} {attributes['name']}" + "".join(changes)


class ObjectEventsTest(SwarmCase):
    def events(self, since, *options, node=1):
        result = self.docker("events", "--since", since, "--until", f"{time.time():.9f}", "--filter", "scope=swarm", "--format", "{{json .}}", *options, node=node).check()
        return [json.loads(line) for line in result.lines]

    def test_every_object_on_every_manager(self):
        since = f"{time.time():.9f}"
        follower = self.cluster.host(3).stream("events", "--filter", "type=service", "--format", "{{.Action}} {{.Actor.Attributes.name}}")
        until(lambda: self.cluster.host(3).api("GET", "/info").json["NEventsListener"], "somebody listens")
        self.docker("network", "create", "-d", "overlay", "hive", node=2).check()
        self.docker("secret", "create", "key", "-", input="x").check()
        self.docker("config", "create", "page", "-", input="x").check()
        self.create("web", "--update-monitor", "100ms", "--network", "hive")
        follower.read_until("create web\n")
        self.docker("service", "update", "--env-add", "N=1", "web").check()
        self.docker("service", "scale", "-d", "web=2", node=3).check()
        self.docker("node", "update", "--availability", "pause", "node5").check()
        self.docker("node", "update", "--availability", "active", "node5").check()
        follower.stop()
        for kind, name in (("service", "web"), ("secret", "key"), ("config", "page"), ("network", "hive")):
            self.docker(kind, "rm", name, node=2).check()
        first = self.events(since)
        wanted = ["network create hive", "secret create key", "config create page", "service create web", "service update web updatestate - updating",
                  "service update web updatestate updating completed", "service update web replicas 1 2", "node update node5 availability active pause",
                  "node update node5 availability pause active", "service remove web", "secret remove key", "config remove page", "network remove hive"]
        self.assertEqual([word for word in map(told, first) if word in wanted], wanted)
        for number in (2, 3):
            self.assertEqual(self.events(since, node=number)[:len(first)], first)
        # Who lost the connection goes on through another manager.
        seen = first[5]
        rest = self.events(f"{seen['timeNano'] // 10**9}.{seen['timeNano'] % 10**9:09d}", node=2)
        self.assertEqual(rest[:len(first) - 5], first[5:])
        self.assertEqual([told(event) for event in self.events(since, "--filter", "event=remove", "--filter", "type=config")], ["config remove page"])

    def test_what_was_and_what_is(self):
        """As Docker names them, also of several changes at once."""
        since = f"{time.time():.9f}"
        self.create("web", "--replicas", "0", "--update-monitor", "100ms", "--constraint", "node.hostname==node1", image="alpine")
        before = self.inspect("web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]
        self.cluster.cut(5)
        self.addCleanup(self.cluster.heal, 5)
        self.docker("service", "update", "-q", "--image", "hostname", "--replicas", "1", "web").check()
        now = self.inspect("web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]
        until(lambda: self.cluster.nodes()["node5"]["Status"] == "Down", "the node without a wire is down")
        self.cluster.heal(5)
        self.cluster.wait_nodes(5)
        told_changes = [event["Actor"]["Attributes"] for event in self.events(since)]
        for wanted in ({"name": "web", "image.old": before, "image.new": now, "replicas.old": "0", "replicas.new": "1", "updatestate.new": "updating"},
                       {"name": "web", "updatestate.old": "updating", "updatestate.new": "completed"},
                       {"name": "node5", "state.old": "ready", "state.new": "down"}, {"name": "node5", "state.old": "down", "state.new": "ready"}):
            self.assertIn(wanted, told_changes)


class RestartTest(OwnClusterCase):
    managers, workers = 2, 0
    images = ("alpine",)

    def test_nothing_is_missed_while_a_daemon_is_away(self):
        since = f"{time.time():.9f}"
        shown = ["--filter", "type=config", "--format", "{{.Action}} {{.Actor.Attributes.name}}"]
        look = lambda: self.docker("events", "--since", since, "--until", f"{time.time():.9f}", *shown, node=2).check().lines  # noqa: E731
        script = "trap 'exit 0' TERM; i=0; while :; do i=$((i+1)); echo tick $i; sleep 0.1; done"
        self.create("clock", "--constraint", "node.hostname==node2", image="alpine", command=["sh", "-c", script])
        logs = self.cluster.host(1).stream("service", "logs", "-f", "--raw", "clock")
        told_before = logs.read_until("tick 5\n")
        self.docker("config", "create", "one", "-", input="x").check()
        self.assertEqual(look(), ["create one"])
        self.cluster.host(2).restart()
        self.cluster.wait_manager(2)
        live = self.cluster.host(2).stream("events", *shown)
        until(lambda: self.cluster.host(2).api("GET", "/info").json["NEventsListener"], "somebody listens")
        self.docker("config", "create", "two", "-", input="x").check()
        self.assertEqual(live.next_line(), "create two")
        live.stop()
        self.assertEqual(look(), ["create one", "create two"])
        last = int(self.cluster.host(2).logs(self.cluster.containers("clock")[0][1])[0].split()[-1])
        lines = (told_before + logs.read_until(f"tick {last}\n")).splitlines()
        logs.stop()
        self.assertEqual(lines, [f"tick {number}" for number in range(1, last + 1)], "every line once")
