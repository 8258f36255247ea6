"""A share that does not respond delays only the operations that need it."""

import json
import os

from case import EngineCase, SwarmCase
from hanging_share import HangingShare, SilentShare
from panal_cli import panal
from talk import UnixConnection, until

PROMPT = 15  # seconds; half of the daemon's timeout for a share


def hung_shares(host):
    problems = json.loads(panal(host, "doctor", "--format", "json").out)["Problems"] or []
    return [problem["Object"].partition("/")[2] for problem in problems if problem["Kind"] == "share-unresponsive"]


class HungShareTest(EngineCase):
    deadline = 180

    def send(self, method, path, body=None):
        """Returns the connection without waiting for the response."""
        connection = UnixConnection(self.host.socket, 120)
        self.addCleanup(connection.close)
        connection.request(method, path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
        return connection

    def send_create(self, **host_config):
        return self.send("POST", "/containers/create", {"Image": "alpine", "Cmd": ["true"], "HostConfig": {"NetworkMode": "none", **host_config}})

    def create(self, name, *options):
        self.docker("create", "--name", name, "--init", "--network", "none", *options, "alpine", "sleep", "900").check()

    def start_bystanders(self):
        self.docker("network", "create", "net").check()
        self.docker("run", "-d", "--name", "db", "--init", "--network", "net", "alpine", "sleep", "900").check()

    def assert_the_rest_works(self):
        self.host.api("GET", "/_ping", timeout=PROMPT).expect()
        self.host.api("GET", "/system/df", timeout=PROMPT).expect()
        bound = "type=volume,dst=/bound,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=" + self.host.scratch
        self.docker("run", "--rm", "--network", "net", "-v", "/srv/other:/other", "-v", "/volume", "--mount", bound, "alpine", "ping", "-c1", "db",
                    timeout=PROMPT).check()

    def thread_count(self):
        return len(os.listdir(self.host.path(f"/proc/{self.host.engine_pid}/task")))

    def test_a_hundred_operations_wait_alone_and_continue_when_the_share_returns(self):
        share = self.enterContext(HangingShare(self.host))
        os.makedirs(share.storage + "/photos/2026")
        os.symlink("/mnt/nas/photos", self.host.path("/srv/link"))
        self.start_bystanders()
        self.docker("volume", "create", "-o", "type=none", "-o", "o=bind", "-o", "device=/mnt/nas/photos", "photos").check()
        self.docker("volume", "create", "-o", "type=none", "-o", "o=bind", "-o", "device=/mnt/nas/photos", "unmounted").check()
        users = {"bind": ("-v", "/mnt/nas/photos:/photos"), "volume": ("-v", "photos:/photos"), "unmounted": ("-v", "unmounted:/photos"),
                 "subpath": ("--mount", "src=photos,dst=/photos,volume-subpath=2026"), "running": ("-v", "photos:/photos")}
        for name, options in users.items():
            self.create(name, *options)
        self.docker("start", "running").check()
        self.assertEqual(hung_shares(self.host), [])

        share.hang()
        waiting = [self.send("POST", f"/containers/{name}/start") for name in users if name != "running"]
        waiting += [self.send("HEAD", "/containers/running/archive?path=/photos/2026") for _ in range(6)]
        for number in range(30):
            waiting += [self.send_create(Binds=[f"/mnt/nas/new{number}:/data"]), self.send_create(Binds=["/srv/link/2026:/data:ro"]),
                        self.send_create(Mounts=[{"Type": "bind", "Source": "/mnt/nas/photos", "Target": "/data"}])]
        self.assert_the_rest_works()
        self.assertLess(self.thread_count(), 30)
        self.assertEqual(hung_shares(self.host), ["/mnt/nas"])
        self.assertIn("/mnt/nas", panal(self.host, "status").out)

        share.resume()
        for connection in waiting:
            response = connection.getresponse()
            # On a slow machine, the checks above can outlast the timeout.
            self.assertTrue(response.status < 300 or response.status == 500, response.status)
            if response.status == 500 and (body := response.read()):
                self.assertIn(b"the share at /mnt/nas does not respond", body)
        self.docker("start", *users).check()
        until(lambda: not hung_shares(self.host), "the problem ends")

    def test_an_exec_whose_account_file_is_a_link_into_the_share_waits_alone(self):
        share = self.enterContext(HangingShare(self.host))
        self.start_bystanders()
        self.create("linked", "-v", "/mnt/nas:/nas")
        self.docker("start", "linked").check()
        self.host.exec("linked", "sh", "-c", "cp /etc/passwd /nas/ && ln -sf /nas/passwd /etc/passwd").check()
        until(lambda: os.path.exists(share.storage + "/passwd"), "the share has the file")

        share.hang()
        waiting = self.send("POST", "/containers/linked/exec", {"Cmd": ["true"], "User": "nobody"})
        self.assert_the_rest_works()
        share.resume()
        self.assertEqual(waiting.getresponse().status, 201)

    def test_the_daemon_restarts_while_operations_wait_and_then_they_time_out(self):
        self.start_bystanders()
        os.makedirs(self.host.path("/mnt/silent/data"))
        self.create("restarting", "--restart", "always", "-v", "/mnt/silent/data:/data")
        self.docker("start", "restarting").check()
        with SilentShare(self.host):
            self.host.run_in("kill", "-KILL", str(self.host.inspect("restarting")["State"]["Pid"])).check()
            for end in (self.host.stop, self.host.kill9):
                for _ in range(100):
                    self.send_create(Binds=["/mnt/silent/data:/data"])
                until(lambda: hung_shares(self.host) == ["/mnt/silent"], "the status names the share")
                end()
                self.host.start()
                self.assert_the_rest_works()

            for options in (("-v", "/mnt/silent/data:/data"), ("--device", "/mnt/silent/data")):
                result = self.docker("run", "--rm", *options, "alpine", "true")
                self.assertIn("cannot access /mnt/silent/data: the share at /mnt/silent does not respond", result.err)
        self.host.wait_running("restarting")


class HungShareSwarmTest(SwarmCase):
    managers, workers = 1, 1

    def test_a_service_on_a_hung_share_leaves_the_nodes_and_other_services_working(self):
        with SilentShare(self.cluster.host(1)), SilentShare(self.cluster.host(2)):
            self.create("photos", "--mode", "global", "--mount", "type=bind,src=/mnt/silent/photos,dst=/photos")
            until(lambda: len(hung_shares(self.cluster.host(1))) == 2, "the manager names the share of each node")
            self.create("other", "--mode", "global")
            self.cluster.wait_tasks("other", 2)
            self.assertEqual([node["Status"] for node in self.cluster.nodes().values()], ["Ready", "Ready"])
