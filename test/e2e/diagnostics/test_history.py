"""The history of events, usage and logs, from the commands that record it to those that show it."""

import glob
import os
import re
import subprocess
import uuid

import lab
from case import OwnClusterCase, OwnHostCase
from daemon.test_disk_space import fill, use_small_disk
from panal_cli import panal
from talk import until
from users import User

# It fills its memory once a file exists.
HUNGRY = "echo started $VERSION; until [ -e /go ]; do sleep 0.1; done; echo last words; exec tail /dev/zero"


def stack_file(version: int) -> str:
    return f"""
services:
  web:
    image: alpine
    command: [sh, -c, "{HUNGRY.replace("$", "$$")}"]
    environment: [VERSION={version}]
    stop_signal: KILL
    deploy:
      resources: {{limits: {{memory: 16M}}}}
      restart_policy: {{delay: 100ms}}
      update_config: {{monitor: 300ms}}
"""


def events(host: lab.Host, query: str = "") -> list[dict]:
    return host.api("GET", "/panal/history/events?" + query).expect().json["Events"]


def count(host: lab.Host, kind: str, query: str = "") -> int:
    return sum(event["Count"] for event in events(host, query) if event["Type"] == kind)


def renew_boot_id(host: lab.Host) -> None:
    path = os.path.join(host.folder, "boot-id")
    with open(path, "w", encoding="ascii") as file:
        print(uuid.uuid4(), file=file)
    host.run_in("mount", "--bind", path, "/proc/sys/kernel/random/boot_id").check()


class SwarmHistoryTest(OwnClusterCase):
    managers, workers = 1, 1
    images = ("alpine",)

    def deploy(self, stack: str, version: int) -> None:
        panal(self.cluster.host(1), "stack", "deploy", "--wait", "-c", "-", stack, input=stack_file(version).encode()).check()

    def reboot_all(self) -> None:
        for number in self.cluster.numbers:
            self.cluster.power_off(number)
        for number, host in enumerate(self.cluster.hosts, 1):
            host.power_on()
            renew_boot_id(host)
            self.cluster._plug_in(number)
            host.start()
        self.cluster.wait_manager(1)
        self.cluster.wait_nodes(2)

    def test_a_night_with_a_kill_an_update_a_move_and_a_reboot(self):
        manager = self.cluster.host(1)
        self.docker("swarm", "update", "--task-history-limit", "1").check()
        self.docker("node", "update", "--availability", "drain", "node1").check()
        self.deploy("shop", 1)
        self.cluster.exec("shop_web", "touch", "/go")
        until(lambda: count(manager, "started") == 2, "the task is replaced")
        self.deploy("shop", 2)
        self.docker("node", "update", "--availability", "active", "node1").check()
        self.docker("node", "update", "--availability", "drain", "node2").check()
        until(lambda: count(manager, "started", "node=node1") == 1 and not self.cluster.host(2).containers(), "the task has moved")
        self.reboot_all()

        timeline = panal(manager, "timeline", "shop", "--since", "7d").check().out
        for line in (r"shop_web.1 +node2 +oom-killed +its limit is 16 MiB", r"shop_web.1 +node2 +exited +code 137", r"shop +- +deployed +revision 2",
                     r"shop_web.1 +- +moved +from node2 to node1", r"node node1 +- +rebooted", r"node node2 +- +rebooted"):
            self.assertRegex(timeline, r"(?m)^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d +" + line)
        self.assertEqual(count(manager, "deployed"), 2, "the replay of the Raft log is not recorded")
        self.assertRegex(panal(manager, "service", "logs", "--grep", "last w.rds", "shop_web").check().out, r"^shop_web\.1\.\w{12}@node2 \| last words\n$")
        self.assertEqual(panal(manager, "service", "logs", "--history", "--raw", "shop_web").check().lines[:4],
                         ["started 1", "last words", "started 1", "started 2"])
        self.assertFails(panal(self.cluster.host(2), "timeline"), "only a manager can ask")

        task, = self.cluster.wait_tasks("shop_web", 1)
        until(lambda: panal(manager, "service", "logs", "--history", "--raw", task["ID"]).out == "started 2\n", "a task's ID selects its log")

        self.cluster.power_off(2)
        until(lambda: count(manager, "node-down"), "the node is down")
        self.assertFails(panal(manager, "timeline"), "The history of node2 is incomplete: it is down")
        self.assertFails(panal(manager, "timeline", "--delete", "shop"), "Not deleted on node2: it is down", "Not deleted on node1: the running container shop_web.1.")
        self.cluster.power_on(2)
        self.cluster.wait_nodes(2)
        panal(manager, "stack", "rm", "shop").check()
        until(lambda: not self.cluster.containers("shop_web", all=True), "the containers are removed")
        self.assertFails(panal(manager, "timeline", "--delete", "web"), "there is no history of web")
        panal(manager, "timeline", "--delete", "shop").check()
        self.assertEqual(count(manager, "oom-killed"), 0)
        self.assertFails(panal(manager, "service", "logs", "--grep", "last", "shop_web"), "there is no log of shop_web")

    def test_a_limited_user_sees_only_the_present_services_of_that_stack(self):
        manager = self.cluster.host(1)
        user = User(self.cluster, "ci", "--role", "deploy", "--stack", "shop")
        reader = User(self.cluster, "viewer", "--role", "read")
        self.deploy("shop", 1)
        self.deploy("blog", 7)
        self.docker("run", "-d", "--name", "forged", "-l", "com.docker.compose.project=shop", "-l", "com.docker.compose.config-hash=1",
                    "-l", "com.docker.stack.namespace=shop", "--stop-signal", "KILL", "alpine", "sh", "-c", "echo started 8; sleep 900").check()
        until(lambda: len(manager.api("GET", "/panal/history/usage").expect().json["Series"]) == 3, "all are sampled")

        def seen(name: str) -> tuple[set[str], set[str], list[str]]:
            def get(path: str) -> dict:
                return user.api("GET", "/panal/history/" + path).expect().json
            series = get("usage")["Series"] + get("usage?hosts=1")["Series"]
            return ({event["Kind"] + " " + event["Owner"] for event in get("events")["Events"]}, {item["Kind"] + " " + item["Owner"] for item in series},
                    [line["Text"] for line in get("logs?name=" + name)["Lines"]])

        self.assertEqual(seen("shop"), ({"stack shop"}, {"stack shop"}, ["started 1"]))
        self.assertEqual(seen("blog")[2], [])
        self.assertRegex(user.panal("timeline").check().out, r"(?m)^shop +·+[▁-█]+ +\d+% +·+[▁-█]+ +[\d.]+[KM]iB$")
        self.assertEqual(reader.api("GET", "/panal/history/logs?name=shop").status, 403)
        self.assertEqual(user.api("DELETE", "/panal/history?name=shop").status, 403)

        panal(manager, "stack", "rm", "--detach=false", "shop", "blog").check()
        self.deploy("shop", 2)
        self.assertEqual((seen("shop")[2], seen("blog")[2]), (["started 2"], []))
        self.assertLessEqual(seen("shop")[0] | seen("shop")[1], {"stack shop"})
        self.assertEqual(sorted(panal(manager, "service", "logs", "--history", "--raw", "shop").check().lines), ["started 1", "started 2", "started 8"])


class HostHistoryTest(OwnHostCase):
    def compose(self, *words: str, version: int = 1) -> lab.Result:
        return panal(self.host, "compose", "-p", "shop", "-f", "-", *words, input=stack_file(version).encode())

    def test_replaced_containers_keep_their_logs_when_the_daemon_is_killed(self):
        for version in (1, 2, 3):
            self.compose("up", "-d", version=version).check()
            self.host.wait_logs("shop-web-1", f"started {version}")
            self.host.kill9()
            self.host.start()
        self.compose("run", "--rm", "web", "echo", "one-off").check()
        self.compose("down").check()
        self.assertEqual(self.compose("logs", "--history", "--no-log-prefix", "web").check().lines, ["started 1", "started 2", "started 3"])
        self.assertRegex(panal(self.host, "logs", "--grep", "[12]", "-n", "1", "shop-web-1").check().out, r"^shop-web-1@\S+ \| started 2\n$")
        self.assertFails(self.compose("logs", "--grep", "("), "no valid regular expression")
        self.assertFails(self.compose("logs", "--history", "-f"), "--follow cannot be used")

        self.compose("up", "-d").check()
        self.host.exec("shop-web-1", "touch", "/go")
        until(lambda: re.search(r"killed for lack of memory .*; its limit is 16 MiB", panal(self.host, "doctor").out), "doctor explains the failure")

        self.host.engine_flags.append("--history=false")
        self.host.restart()
        self.assertFails(panal(self.host, "timeline"), "the daemon setting history is false")

    def test_containers_are_not_affected_by_damage_a_clock_or_a_full_disk(self):
        offset, clock = (os.path.join(self.host.folder, name) for name in ("offset", "clock.so"))
        subprocess.run(["clang-19", "-shared", "-fPIC", "-O1", "-o", clock, os.path.join(lab.HERE, "that_day.c")], check=True)
        self.host.engine_environment = {"LD_PRELOAD": clock, "THAT_DAY": offset}
        use_small_disk(self.host, 64)
        self.host.load("alpine")
        self.docker("run", "-d", "--name", "bystander", "--stop-signal", "KILL", "alpine", "sleep", "900").check()
        started = self.host.inspect("bystander")["State"]["StartedAt"]

        def replace(version: int) -> list[str]:
            self.compose("up", "-d", version=version).check()
            self.host.wait_logs("shop-web-1", f"started {version}")
            return self.compose("logs", "--history", "--no-log-prefix").lines

        replace(1)
        replace(2)
        self.host.stop()
        for path in glob.glob(f"/proc/{self.host.init_pid}/root{self.host.data_root}/history/**", recursive=True):
            if os.path.isfile(path):
                with open(path, "wb") as file:
                    file.write(os.urandom(5000))
        self.host.start()
        self.assertEqual(replace(3), ["started 2", "started 3"])
        self.assertFails(self.compose("logs", "--history"), "a part of the log of shop-web-1 is missing")

        for version, days in ((4, 40), (5, -40)):
            with open(offset, "w", encoding="ascii") as file:
                file.write(str(days * 86400))
            self.assertIn(f"started {version - 1}", replace(version))
            self.assertGreater(count(self.host, "started"), 0)

        fill(self.host, 0)
        self.compose("down")
        self.assertEqual(self.host.api("GET", "/panal/history/events").status, 200)
        self.host.run_in("rm", self.host.data_root + "/filler").check()
        self.compose("down").check()
        self.assertIn("started 6", replace(6))
        self.assertEqual([self.host.inspect("bystander")["State"][key] for key in ("Status", "StartedAt")], ["running", started])
