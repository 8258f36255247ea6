"""The engine dies, or the machine loses its power, after each kind of command: what was known before is known after, and what ran
and should run is back."""

import os
import re

from case import OwnHostCase, SwarmCase
from lab import LabError, until

POLICIES = ("no", "on-failure", "unless-stopped", "always")


class RebootCase(OwnHostCase):
    deadline = 120

    def api(self, method, path, body=None):
        response = self.host.api(method, path, body)
        self.assertLess(response.status, 400, f"{method} {path}: {response.body}")
        return response

    def start_box(self, name, *options, command=("sleep", "900")):
        return self.docker("run", "-d", "--name", name, *options, "alpine", *command).check().line

    def lose_power(self):
        self.host.power_off()
        self.host.power_on()
        self.host.start()

    def running(self):
        """Those that run by themselves, not those between two lives."""
        return {c["Names"][0][1:] for c in self.host.api("GET", "/containers/json").json if c["State"] == "running"}

    def wait_up(self, *names):
        until(lambda: set(names) <= self.running(), f"{names} run; the engine's log ends with:\n{self.host.engine_log()}")

    def network_of(self, name):
        return self.host.run_in("readlink", f"/proc/{self.host.inspect(name)['State']['Pid']}/ns/net").line

    def address(self, name, network="mine"):
        return self.host.inspect(name)["NetworkSettings"]["Networks"][network]["IPAddress"]


class UnreadableIdentityTest(RebootCase):
    def test_the_daemon_does_not_start_outside_its_swarm(self):
        node_id = self.api("POST", "/swarm/init", {"ListenAddr": "127.0.0.1", "AdvertiseAddr": "127.0.0.1"}).json
        self.host.stop()
        path = os.path.join(self.host.data_root, "swarm", "identity.json")
        os.rename(path, path + ".saved")
        os.symlink(path, path)  # Even root cannot open a link to itself.
        with self.assertRaisesRegex(LabError, "identity.json"):
            self.host.start()
        os.replace(path + ".saved", path)
        self.host.start()
        self.assertEqual(self.api("GET", "/info").json["Swarm"]["NodeID"], node_id)


class KilledEngineTest(RebootCase):
    def everything(self):
        containers = self.host.api("GET", "/containers/json?all=1").json
        names = {c["Names"][0] for c in containers}
        return {name: self.host.api("GET", f"/containers{name}/json").json for name in names} | {
            "networks": sorted(self.host.api("GET", "/networks").json, key=lambda n: n["Name"]),
            "volumes": self.host.api("GET", "/volumes").json["Volumes"]}

    def test_what_is_told_is_the_same_after_each_command(self):
        self.docker("network", "create", "--subnet", "10.99.0.0/24", "mine").check()
        self.docker("run", "-d", "--name", "linking", "--link", self.start_box("db") + ":database", "alpine", "sleep", "900").check()
        checked = {"Image": "alpine", "Cmd": ["sleep", "900"], "HostConfig": {"RestartPolicy": {"Name": "unless-stopped"}},
                   "Healthcheck": {"Test": ["CMD", "true"], "Interval": 3600 * 10**9, "StartPeriod": 60 * 10**9, "StartInterval": 10**9}}

        def healthy():
            return self.host.inspect("checked")["State"]["Health"]["Status"] == "healthy"

        update = {"Memory": 64 << 20, "MemorySwap": 128 << 20, "RestartPolicy": {"Name": "unless-stopped"}}
        commands = (
            ("create", lambda: self.api("POST", "/containers/create?name=box", {"Image": "alpine", "Cmd": ["sleep", "900"], "Volumes": {"/data": {}}, "ExposedPorts": {"80/tcp": {}}, "HostConfig": {"PublishAllPorts": True}})),
            ("connect, not started", lambda: self.api("POST", "/networks/mine/connect", {"Container": "box", "EndpointConfig": {"Aliases": ["other"]}})),
            ("start", lambda: self.api("POST", "/containers/box/start")),
            ("exec", lambda: self.docker("exec", "box", "touch", "/data/x").check()),
            ("pause", lambda: self.api("POST", "/containers/box/pause")),
            ("unpause", lambda: self.api("POST", "/containers/box/unpause")),
            ("disconnect", lambda: self.api("POST", "/networks/mine/disconnect", {"Container": "box"})),
            ("connect", lambda: self.api("POST", "/networks/mine/connect", {"Container": "box", "EndpointConfig": {"IPAMConfig": {"IPv4Address": "10.99.0.77"}}})),
            ("rename", lambda: (self.api("POST", "/containers/box/rename?name=crate"), self.api("POST", "/containers/db/rename?name=store"))),
            ("update", lambda: self.api("POST", "/containers/crate/update", update)),
            ("restart", lambda: self.api("POST", "/containers/crate/restart?t=0")),
            ("kill", lambda: self.api("POST", "/containers/crate/kill")),
            ("start again", lambda: self.api("POST", "/containers/crate/start")),
            ("stop", lambda: self.api("POST", "/containers/crate/stop?t=0")),
            ("start that fails", lambda: self.docker("run", "--name", "broken", "alpine", "/no/such/program").check(127)),
            ("health", lambda: (self.api("POST", "/containers/create?name=checked", checked), self.api("POST", "/containers/checked/start"), until(healthy, "a check passes"))),
            ("restart of a healthy one", lambda: (self.api("POST", "/containers/checked/restart?t=0"), until(healthy, "a check passes"))),
            ("rm", lambda: self.api("DELETE", "/containers/crate?v=1")),
            ("rm by force", lambda: self.api("DELETE", "/containers/store?force=1")),
        )
        for name, command in commands:
            with self.subTest(name):
                command()
                before = self.everything()
                self.host.kill9()
                self.host.start()
                self.assertEqual(self.everything(), before)

    def test_health_checks_go_on(self):
        """The engine dies before the first result."""
        self.start_box("box", "--health-cmd", "true", "--health-interval", "1s")
        self.host.kill9()
        self.host.start()
        until(lambda: self.host.inspect("box")["State"]["Health"]["Status"] == "healthy", "a check passes")

    def test_a_restart_that_the_engine_did_not_finish(self):
        """It dies while the container still has its grace."""
        stubborn = ("sh", "-c", "trap 'sleep 2; exit' TERM; echo ready; while :; do sleep 0.05; done")
        self.start_box("box", command=stubborn)
        self.host.wait_logs("box", "ready")
        before = self.host.inspect("box")["State"]["StartedAt"]
        client = self.host.stream("restart", "-t", "60", "box")
        until(lambda: '"Wish":"again"' in self.rows(), "the engine has written what it is about to do")
        self.host.kill9()
        client.finish()
        until(lambda: self.host.run_in("pgrep", "-f", "^sh -c trap").code != 0, "the container ends")
        self.host.start()
        self.wait_up("box")
        self.assertNotEqual(self.host.inspect("box")["State"]["StartedAt"], before)

    def rows(self):
        with open(os.path.join(self.host.data_root, "node.db-wal"), "rb") as file:
            return file.read().decode("latin-1")

    def test_those_who_share_a_network_follow_its_owner(self):
        self.start_box("vpn", "--restart", "always")
        self.start_box("inside", "--restart", "always", "--network", "container:vpn", "--stop-timeout", "0")
        self.start_box("plain", "--network", "container:vpn")

        before = self.network_of("vpn")
        self.assertEqual(self.network_of("inside"), before)
        self.docker("restart", "-t", "0", "vpn").check()
        until(lambda: self.network_of("inside") == self.network_of("vpn") != before, "it lives in the new network")
        self.assertEqual(self.network_of("plain"), before, "without a policy nobody starts it again")


class PowerCutTest(RebootCase):
    def test_who_is_back(self):
        """Each policy, whatever was done by hand before."""
        def ask(name, *calls):
            for call in calls:
                self.api("POST", f"/containers/{name}/{call}")

        ways = {
            "created": (),
            "started": ("start",),
            "restarted": ("start", "restart?t=0"),
            "stopped": ("start", "stop?t=0"),
            "stopped-started": ("start", "stop?t=0", "start"),
            "killed": ("start", "kill"),
            "killed-started": ("start", "kill", "start"),
            "paused": ("start", "pause"),
            "unpaused": ("start", "pause", "unpause"),
            "updated": ("start", "update"),
        }
        expected = set()
        for way, calls in ways.items():
            for policy in POLICIES:
                name = f"{way}-{policy}"
                first = "no" if way == "updated" else policy
                self.api("POST", "/containers/create?name=" + name, {"Image": "alpine", "Cmd": ["sleep", "900"], "HostConfig": {"RestartPolicy": {"Name": first}}})
                for call in calls:
                    if call == "update":
                        self.api("POST", f"/containers/{name}/update", {"RestartPolicy": {"Name": policy}})
                    else:
                        ask(name, call)
                down = way in ("created", "stopped", "killed")
                if policy != "no" and (not down or (policy == "always" and way != "created")):
                    expected.add(name)
        self.lose_power()
        self.wait_up(*expected)
        self.assertEqual(self.running(), expected)
        self.host.stop()  # the machine's own way down, and up again
        self.lose_power()
        self.wait_up(*expected)
        self.assertEqual(self.running(), expected)

    def test_with_its_address_its_order_and_its_network(self):
        self.docker("network", "create", "--subnet", "10.99.0.0/24", "mine").check()
        always = ("--restart", "always")
        self.start_box("second", *always, "--network", "mine", "--ip", "10.99.0.2", "-p", "32801:80")
        for number in range(3):
            self.start_box(f"any{number}", *always, "--network", "mine", "-p", "32801-32810:80")
        self.start_box("db", *always)
        self.start_box("web", *always, "--link", "db:database")
        self.start_box("vpn", *always)
        self.start_box("inside", *always, "--network", "container:vpn")
        self.start_box("shared", *always, "--ipc", "shareable")
        self.start_box("beside", *always, "--pid", "container:inside", "--ipc", "container:shared")
        self.docker("rename", "vpn", "tunnel").check()
        names = ("second", "any0", "any1", "any2", "db", "web", "tunnel", "inside", "beside", "shared")
        self.lose_power()
        self.wait_up(*names)
        for name in names:
            self.assertEqual(self.host.inspect(name)["RestartCount"], 1, f"{name} was started more than once:\n{self.host.engine_log(60)}")
        self.assertEqual(self.address("second"), "10.99.0.2")
        self.assertEqual(self.docker("port", "second", "80/tcp").check().lines[0], "0.0.0.0:32801")
        self.assertIn(self.host.inspect("db")["NetworkSettings"]["Networks"]["bridge"]["IPAddress"] + "\tdatabase", self.docker("exec", "web", "cat", "/etc/hosts").check().out)
        self.assertEqual(self.network_of("inside"), self.network_of("tunnel"))

    def test_a_fixed_address_and_port_wait_for_their_owner(self):
        self.docker("network", "create", "--subnet", "10.99.0.0/24", "mine").check()
        self.start_box("owner", "--network", "mine", "--ip", "10.99.0.2", "-p", "32801:80")
        self.docker("stop", "-t", "0", "owner").check()
        self.start_box("other", "--network", "mine", "-p", "32801-32810:80")
        self.assertEqual((self.address("other"), self.docker("port", "other", "80/tcp").lines[0]), ("10.99.0.3", "0.0.0.0:32802"))
        self.docker("start", "owner").check()
        self.assertEqual(self.address("owner"), "10.99.0.2")

    def test_a_start_that_fails_is_tried_again(self):
        """A disk that is mounted late, say."""
        source = os.path.join(self.host.scratch, "disk")
        os.mkdir(source)
        self.start_box("box", "--restart", "unless-stopped", "--mount", f"type=bind,source={source},target=/disk")
        self.start_box("needs", "--restart", "unless-stopped", "--network", "container:box")
        self.host.power_off()
        os.rename(source, source + ".late")
        self.host.power_on()
        self.host.start()
        until(lambda: self.host.inspect("box")["State"]["Error"], "the start fails")
        self.assertEqual(self.host.inspect("box")["State"]["Status"], "restarting")
        os.rename(source + ".late", source)
        self.wait_up("box", "needs")
        self.assertEqual(self.host.inspect("box")["State"]["Error"], "")


class TaskTest(SwarmCase):
    """Containers of services live once."""
    managers, workers = 1, 0
    images = ("alpine",)

    def one(self, service):
        self.cluster.wait_tasks(service, 1)
        return self.cluster.containers(service)[0][1]

    def test_by_hand(self):
        self.create("web", image="alpine", command=("sleep", "900"))
        first = self.one("web")
        self.docker("restart", "-t", "0", first).check()
        until(lambda: any(identity != first for _, identity in self.cluster.containers("web")), "another task takes its place")
        self.cluster.wait_task_error("web", "restarted manually")
        self.assertIn("not started again", self.docker("start", first).err)
        self.assertIn("not started again", self.docker("restart", first).err)
        self.assertEqual(len(self.cluster.containers("web")), 1)

    def test_an_image_that_was_built_again(self):
        def build(number):
            self.docker("build", "-q", "-t", "app", "-", input=f"FROM alpine\nENV NUMBER={number}\nCMD [\"sleep\", \"900\"]\n").check()

        build(1)
        self.create("web", image="app")
        first = self.one("web")
        build(2)
        self.docker("image", "prune", "-f").check()
        self.docker("kill", first).check()
        until(lambda: any(identity != first for _, identity in self.cluster.containers("web")), "the next task runs")
        self.assertIn("NUMBER=1", self.docker("exec", self.one("web"), "env").check().lines)
        self.assertFalse([row for row in self.cluster.tasks("web", running=False) if re.search("No such image", row["Error"])])
