"""What bench/swarm does with a swarm, step by step, and what it costs the managers. Latencies are the API's; processor time and memory are
those of the leading daemon, from /proc. Nothing is polled while a change is measured: when a task ran is in its own record."""

import base64
import json
import os
import re
import statistics
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime
from typing import Any

CONFIG_BYTES = 500_000
LONGEST = int(os.environ.get("PANAL_BENCH_PATIENCE", "1800"))  # seconds for one step


@dataclass
class Row:
    what: str
    value: float
    unit: str  # s, ms, MB or %

    def __str__(self) -> str:
        return f"{self.value:,.{0 if self.value >= 1000 else 1 if self.value >= 10 else 2}f} {self.unit}"


def say(text: str) -> None:
    print(f"bench: {text} ...", file=sys.stderr, flush=True)


def wait(look: Callable[[], Any], what: str, pause: float = 0.5) -> None:
    deadline = time.monotonic() + LONGEST
    while not look():
        if time.monotonic() > deadline:
            raise AssertionError(f"{what}: not within {LONGEST} s")
        time.sleep(pause)


class Process:
    """As the machine sees it."""

    def __init__(self, pid: int):
        self.pid = pid

    @classmethod
    def engine_of(cls, host: Any) -> "Process":
        inside = os.readlink(f"/proc/{host.init_pid}/ns/pid")
        return cls(next(int(name) for name in os.listdir("/proc") if name.isdigit() and cls._is(name, inside, host.engine_pid)))

    @staticmethod
    def _is(name: str, inside: str, pid: int) -> bool:
        try:
            with open(f"/proc/{name}/status", encoding="utf-8") as file:
                numbers = re.search(r"^NSpid:(.*)$", file.read(), re.M)
            return numbers is not None and int(numbers[1].split()[-1]) == pid and os.readlink(f"/proc/{name}/ns/pid") == inside
        except OSError:
            return False

    def seconds(self) -> float:
        """Processor time of the threads that there are."""
        total = 0
        for thread in os.listdir(f"/proc/{self.pid}/task"):
            with open(f"/proc/{self.pid}/task/{thread}/schedstat", encoding="utf-8") as file:
                total += int(file.read().split()[0])
        return total / 1e9

    def megabytes(self) -> float:
        with open(f"/proc/{self.pid}/smaps_rollup", encoding="utf-8") as file:
            found = re.search(r"^Rss:\s+(\d+)", file.read(), re.M)
        return int(found[1]) / 1024 if found else 0

    def peak_megabytes(self) -> float:
        with open(f"/proc/{self.pid}/status", encoding="utf-8") as file:
            found = re.search(r"^VmHWM:\s+(\d+)", file.read(), re.M)
        return int(found[1]) / 1024 if found else 0


@contextmanager
def sleeper(megabytes: float) -> Iterator[Process]:
    """Wakes once a second and does nothing. On virtual machines that costs milliseconds, the more memory a process has."""
    code = f"import time\nheld = b'x' * ({int(megabytes)} << 20)\nwhile True: time.sleep(1)"
    with subprocess.Popen([sys.executable, "-c", code]) as child:
        try:
            yield Process(child.pid)
        finally:
            child.kill()


class Swarm:
    """The first host of the cluster leads."""

    def __init__(self, cluster: Any, rows: list[Row], image: str = "pretended"):
        self.cluster, self.rows, self.image = cluster, rows, image
        self.leader = cluster.host(1)
        self.process = Process.engine_of(self.leader)
        self.services = self.nodes = 0

    def ask(self, method: str, path: str, body: Any = None, host: Any = None) -> Any:
        answer = (host or self.leader).api(method, path, body, timeout=120).expect()
        return answer.json if answer.body.strip() else None

    def note(self, what: str, value: float, unit: str) -> None:
        self.rows.append(Row(what, value, unit))
        print(f"  {what}: {self.rows[-1]}", file=sys.stderr, flush=True)

    @contextmanager
    def cost(self, what: str) -> Iterator[None]:
        """Notes how long the block took, and what the leader used meanwhile."""
        begin, used = time.monotonic(), self.process.seconds()
        yield
        self.note(what, time.monotonic() - begin, "s")
        self.note("   the leader's processor", self.process.seconds() - used, "s")
        self.note("   the leader's memory then", self.process.megabytes(), "MB")

    # --- nodes
    def form(self) -> None:
        spec = {"ListenAddr": "0.0.0.0:2377", "AdvertiseAddr": self.cluster.address(1), "DefaultAddrPool": ["10.0.0.0/8"], "SubnetSize": 14}
        self.ask("POST", "/swarm/init", spec)
        for number in self.cluster.numbers[1:]:
            self.cluster.join(number, "manager" if number <= self.cluster.manager_count else "worker")
        for node in self.ask("GET", "/nodes"):  # managers only manage
            if node["Spec"]["Role"] == "manager":
                self.ask("POST", f"/nodes/{node['ID']}/update?version={node['Version']['Index']}", {**node["Spec"], "Availability": "drain"})

    def add_agents(self, program: str, count: int) -> None:
        host, managers = self.cluster.switch, len(self.cluster.hosts)
        argv = [program, f"{self.cluster.address(1)}:2377", self.cluster.token("worker"), str(count)]
        self.nodes = count
        say(f"{count} nodes join")
        with self.cost(f"{count} nodes, joined and ready"):
            host._ask({"op": "spawn", "argv": argv, "env": {}, "log": os.path.join(host.folder, "agents.log")})
            wait(lambda: "have joined" in host._tail("agents.log", 3), "the agents have joined")
            wait(lambda: sum(node["Status"]["State"] == "ready" for node in self.ask("GET", "/nodes")) == count + managers, "the nodes are ready",
                 pause=max(0.5, count / 2000))

    # --- services
    def create(self, name: str, replicas: int) -> str:
        template = {"ContainerSpec": {"Image": self.image}}
        return self.ask("POST", "/services/create", {"Name": name, "TaskTemplate": template, "Mode": {"Replicated": {"Replicas": replicas}}})["ID"]

    def running(self) -> int:
        return sum(service["ServiceStatus"]["RunningTasks"] for service in self.ask("GET", "/services?status=true"))

    def add_services(self, count: int, replicas: int) -> None:
        """So many more, each with so many replicas."""
        if count == 0:
            return
        say(f"{count} services of {replicas} replicas")
        wanted = self.running() + count * replicas
        with self.cost(f"{count} services of {replicas} replicas, created to running"):
            with ThreadPoolExecutor(8) as pool:
                list(pool.map(lambda number: self.create(f"s{number}", replicas), range(self.services, self.services + count)))
            wait(lambda: self.running() >= wanted, "all tasks run")
        self.services += count

    def rest(self) -> float:
        """The leader's share of a processor while nothing happens. Until then it tells all nodes what has changed, 2 ms for each."""
        with sleeper(self.process.megabytes()) as peer:
            time.sleep(5 + self.nodes * 0.005)
            begin, used = time.monotonic(), [one.seconds() for one in (self.process, peer)]
            time.sleep(30)
            share, idle = ((one.seconds() - before) / (time.monotonic() - begin) for one, before in zip((self.process, peer), used, strict=True))
        self.note(f"leader at rest, {self.services} services", share * 100, "%")
        self.note("   a process of its size that only wakes once a second", idle * 100, "%")
        self.note("   the leader's resident memory", self.process.megabytes(), "MB")
        self.note("   the leader's peak resident memory so far", self.process.peak_megabytes(), "MB")
        return share

    def changes(self, count: int) -> None:
        """One replica more, again and again: what a single change costs."""
        idle = self.rest()
        identity = self.create("probe", 0)
        asked, written = [], []
        used, begin = self.process.seconds(), time.monotonic()
        for replicas in range(1, count + 1):
            service = self.ask("GET", f"/services/{identity}")
            spec = {**service["Spec"], "Mode": {"Replicated": {"Replicas": replicas}}}
            asked.append(time.time())
            self.ask("POST", f"/services/{identity}/update?version={service['Version']['Index']}", spec)
            written.append(time.time() - asked[-1])
            time.sleep(0.1)  # the task runs sooner, and the leader's rest weighs little
        time.sleep(1)
        spent = self.process.seconds() - used - idle * (time.monotonic() - begin)
        wait(lambda: len(self.run_times(identity)) == count, "the probe's tasks run", pause=2)
        ran = [then - asked[slot - 1] for slot, then in self.run_times(identity).items()]
        self.note(f"one replica more, {self.services} services: written", statistics.median(written) * 1000, "ms")
        self.note("   it runs after", statistics.median(ran) * 1000, "ms")
        self.note("   the leader's processor", spent / count * 1000, "ms")
        self.ask("DELETE", f"/services/{identity}")
        time.sleep(2)

    def run_times(self, service: str) -> dict[int, float]:
        """When each slot's task ran, as the leader heard of it."""
        wanted = urllib.parse.quote(json.dumps({"service": [service]}))
        tasks = self.ask("GET", f"/tasks?filters={wanted}")
        return {task["Slot"]: moment(task["Status"]["Timestamp"]) for task in tasks if task["Status"]["State"] == "running"}

    # --- writes
    def write(self, name: str, data: bytes, host: Any = None) -> float:
        begin = time.monotonic()
        self.ask("POST", "/configs/create", {"Name": name, "Data": base64.b64encode(data).decode()}, host)
        return time.monotonic() - begin

    def write_through(self, number: int) -> None:
        took = [self.write(f"through-{number}-{k}", b"x", self.cluster.host(number)) for k in range(50)]
        self.note(f"a config written through manager {number}", statistics.median(took) * 1000, "ms")

    def write_beside(self, what: str, goes_on: Callable[[], bool]) -> None:
        """Small writes, one after the other, as long as something else goes on."""
        took: list[float] = []
        begin = time.monotonic()
        while goes_on():
            took.append(self.write(f"{what.replace(' ', '-')}-{len(took)}", b"x"))
            if time.monotonic() - begin > LONGEST:
                raise AssertionError(f"{what}: not within {LONGEST} s")
        self.note(what, time.monotonic() - begin, "s")
        self.note("   small writes meanwhile: median", statistics.median(took or [0]) * 1000, "ms")
        self.note("   the longest of them", max(took, default=0) * 1000, "ms")

    # --- a big state
    def big_state(self, megabytes: int) -> None:
        away = self.cluster.host(3) if len(self.cluster.hosts) >= 3 else None
        if away:
            away.kill9()
        count = megabytes * 1_000_000 // CONFIG_BYTES
        say(f"{count} configs of {CONFIG_BYTES // 1000} KB")
        took = [self.write(f"big{number}", os.urandom(CONFIG_BYTES)) for number in range(count)]
        self.note(f"a config of {CONFIG_BYTES // 1000} KB written, {count} times: median", statistics.median(took) * 1000, "ms")
        self.note("   the longest", max(took) * 1000, "ms")
        before = self.snapshots()
        say("small writes until a snapshot begins")
        self.write_beside("before a snapshot", lambda: self.snapshots() == before)
        self.write_beside("while it is taken", lambda: any(name.startswith("state-") for name in self.snapshots()))
        self.note("leader's memory then", self.process.megabytes(), "MB")
        if not away:
            return
        say("a manager returns")
        self.write("last", b"x")
        away.start()
        self.write_beside("while a manager returns", lambda: away.api("GET", "/configs/last", timeout=120).status != 200)

    def snapshots(self) -> list[str]:
        """What lies there of snapshots; one that is being written has a name of its own."""
        folder = os.path.join(self.leader.data_root, "swarm", "raft")
        return [f"{name} {os.stat(os.path.join(folder, name)).st_ino}" for name in sorted(os.listdir(folder)) if name.startswith(("snapshot", "state-"))]


def moment(text: str) -> float:
    """A time of the API; Python knows microseconds only."""
    return datetime.fromisoformat(re.sub(r"(\.\d{1,6})\d*Z$", r"\1+00:00", text)).timestamp()
