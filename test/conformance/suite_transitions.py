"""Sends every kind of container request while a container starts, exits or restarts, directly to the API.

Both engines call a volume plugin in the middle of each transition, and the plugin withholds its response until the requests are sent. A request
that is delayed until the transition is over must get the same response, so timing can hide a difference, but cannot cause one.
"""

import io
import json
import tarfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from engines import EngineSuite
from talk import LONGEST_WAIT, SLOW, UnixConnection
from volumes.test_plugins import MockPlugin

HOLD_SECONDS = 0.3  # An engine that does not wait responds in this time.
IDLE = "exec sleep 600"
FAILS_ONCE = "test -e /ran || { touch /ran; exit 1; }; " + IDLE


def empty_archive():
    buffer = io.BytesIO()
    tarfile.open(fileobj=buffer, mode="w").close()
    return buffer.getvalue()


def state_of(body):
    state = json.loads(body)["State"]
    return [state["Status"], state["Pid"] > 0]


# Each request is (method, path, body, function of a successful response's body). These do not affect each other, so they share a container.
INDEPENDENT = {
    "inspect": ("GET", "/containers/{id}/json", None, state_of),
    "top": ("GET", "/containers/{id}/top", None, None),
    "stats": ("GET", "/containers/{id}/stats?stream=0&one-shot=1", None, lambda body: "usage" in json.loads(body)["memory_stats"]),
    "logs": ("GET", "/containers/{id}/logs?stdout=1", None, None),
    "attach": ("POST", "/containers/{id}/attach?stdout=1", None, None),
    "resize": ("POST", "/containers/{id}/resize?h=20&w=70", None, None),
    "exec": ("POST", "/containers/{id}/exec", {"Cmd": ["true"]}, None),
    "signal": ("POST", "/containers/{id}/kill?signal=WINCH", None, None),
    "stat": ("HEAD", "/containers/{id}/archive?path=/etc", None, None),
    "copy out": ("GET", "/containers/{id}/archive?path=/etc/passwd", None, None),
    "copy in": ("PUT", "/containers/{id}/archive?path=/tmp", empty_archive(), None),
    "diff": ("GET", "/containers/{id}/changes", None, None),
    "export": ("GET", "/containers/{id}/export", None, None),
    "commit": ("POST", "/commit?container={id}&pause=0", None, None),
    "rename": ("POST", "/containers/{id}/rename?name=renamed", None, None),
    "update": ("POST", "/containers/{id}/update", {"CpuShares": 512}, None),
    "connect": ("POST", "/networks/second/connect", {"Container": "{id}"}, None),
    "disconnect": ("POST", "/networks/first/disconnect", {"Container": "{id}"}, None),
    "unpause": ("POST", "/containers/{id}/unpause", None, None),
}
# Each of these changes the state, and gets a container of its own.
COMMANDS = {
    "start": ("POST", "/containers/{id}/start", None, None),
    "stop": ("POST", "/containers/{id}/stop?t=0", None, None),
    "restart": ("POST", "/containers/{id}/restart?t=0", None, None),
    "kill": ("POST", "/containers/{id}/kill", None, None),
    "pause": ("POST", "/containers/{id}/pause", None, None),
    "rm": ("DELETE", "/containers/{id}", None, None),
    "rm -f": ("DELETE", "/containers/{id}?force=1", None, None),
}
WAIT = {"wait": ("POST", "/containers/{id}/wait", None, lambda body: json.loads(body)["StatusCode"])}


class HoldingPlugin(MockPlugin):
    request_queue_size = 64

    def __init__(self, host):
        super().__init__(host)
        self.remaining, self.held, self.released = {}, set(), threading.Event()

    def hold(self, method, volume, number):
        """Withholds the response to the call with this number, counted from now, until `released` is set."""
        self.remaining[method, volume] = number

    def respond(self, method, request):
        key = (method, request.get("Name"))
        if key in self.remaining:
            self.remaining[key] -= 1
            if self.remaining[key] == 0:
                self.held.add(key[1])
                self.released.wait(LONGEST_WAIT * SLOW)
        return super().respond(method, request)


def send(host, identity, request):
    """Returns a function that waits for the response and returns its outcome."""
    method, path, body, summarize = request
    connection = UnixConnection(host.socket, LONGEST_WAIT)
    if isinstance(body, dict):
        body = json.dumps(body).replace("{id}", identity)
    connection.request(method, path.format(id=identity), body, {"Content-Type": "application/json"} if isinstance(body, str) else {})

    def outcome():
        try:
            response = connection.getresponse()
            content = response.read()
        finally:
            connection.close()
        return [response.status, summarize(content)] if summarize and response.status < 300 else response.status
    return outcome


class Transitions(EngineSuite):
    name = "transitions"

    def set_up(self, stack):
        super().set_up(stack)
        for side in self.sides:
            side.plugin = HoldingPlugin(side.hosts[0])
            stack.callback(side.plugin.close)

    def scenario_start(self, side):
        self.play(side, IDLE, ("Mount", 1), ["start"])

    def scenario_exit(self, side):
        self.play(side, FAILS_ONCE, ("Unmount", 1), ["start"], extra=WAIT)

    def scenario_restart_command(self, side):
        self.play(side, IDLE, ("Mount", 2), ["start", "restart"])

    def scenario_restart_policy(self, side):
        self.play(side, FAILS_ONCE, ("Mount", 2), ["start"], policy="on-failure")

    def play(self, side, script, held_call, commands, policy="no", extra=None):
        """Sends `commands` to each container, which lead to the plugin's call `held_call`, and then the requests."""
        host, plugin = side.hosts[0], side.plugin
        plugin.held.clear()
        plugin.released.clear()
        groups = {"shared": INDEPENDENT | (extra or {}), **{f"own{index}": {name: COMMANDS[name]} for index, name in enumerate(COMMANDS)}}
        for network in ("first", "second"):
            host.api("POST", "/networks/create", {"Name": network, "Internal": True}).expect()
        ids = {name: self.create(host, name, script, policy) for name in groups}
        try:
            causes = []
            for name, identity in ids.items():
                plugin.hold(held_call[0], name, held_call[1])
                for command in commands[:-1]:
                    assert send(host, identity, COMMANDS[command])() == 204
                causes.append(send(host, identity, COMMANDS[commands[-1]]))
            side.wait_for(lambda: plugin.held == set(ids), "every container is in the transition")
            side.record("list", sorted({listed["State"] for listed in side.get("/containers/json?all=1")}))
            side.record("events", sorted({event["Action"] for event in side.take_events()} & {"start", "die", "restart"}))
            pending = {kind: send(host, ids[name], request) for name, requests in groups.items() for kind, request in requests.items()}
            time.sleep(HOLD_SECONDS)
        finally:
            plugin.released.set()
        # A response that nobody reads can keep the container locked.
        with ThreadPoolExecutor(len(pending)) as pool:
            side.record("responses", dict(zip(pending, pool.map(lambda outcome: outcome(), pending.values()))))
        side.record("causes", [outcome() for outcome in causes])
        side.record("afterwards", {next(iter(groups[name])): send(host, identity, INDEPENDENT["inspect"])() for name, identity in ids.items()})

    def create(self, host, name, script, policy):
        """The container has a volume of the same name."""
        volume = {"Type": "volume", "Source": name, "Target": "/data", "VolumeOptions": {"NoCopy": True, "DriverConfig": {"Name": "mock"}}}
        options = {"Mounts": [volume], "NetworkMode": "first" if name == "shared" else "host", "RestartPolicy": {"Name": policy}}
        body = {"Image": "alpine", "Cmd": ["sh", "-c", script], "Tty": name == "shared", "HostConfig": options}
        return host.api("POST", f"/containers/create?name={name}", body).expect().json["Id"]
