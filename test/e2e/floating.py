"""A swarm with a floating address and a site on every node, for the tests and bench/address."""

import http.client
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple

import net
from cluster import PATIENCE, Cluster
from lab import until
from proxy_client import HTTP1, Client

ADDRESS, SITE, MESH_PORT, KEEPALIVED = "10.77.0.240", "shop.test", 8080, "panal-address"


class Request(NamedTuple):
    port: int
    started: float
    ended: float
    error: str


class FloatingSwarm:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def deploy(self) -> None:
        self.cluster.docker("service", "create", "--detach", "--no-resolve-image", "--name", "shop", "--mode", "global", "--restart-delay", "1s",
                            "--publish", f"{MESH_PORT}:3000", "--label", "panal.ingress=" + SITE, "echo").check()
        self.wait_serving()

    def wait_serving(self) -> None:
        self.cluster.wait_tasks("shop", len(self.cluster.hosts))
        for number in self.cluster.numbers:
            Client.of_node(self.cluster, number).wait(SITE, tls=HTTP1)

    def holders(self) -> list[int]:
        """The nodes whose kernel has the address."""
        found = []
        for number in filter(self.cluster.is_on, self.cluster.numbers):
            with open(f"/proc/{self.cluster.host(number).init_pid}/net/fib_trie", encoding="ascii") as routes:
                if f"|-- {ADDRESS}\n" in routes.read():
                    found.append(number)
        return found

    def wait_settled(self, standby: int) -> int:
        """Waits until the manager and the kernels agree on one holder, and returns it."""
        def find() -> int | None:
            report, holders = self.cluster.host(1).api("GET", "/panal/floating-address").json, self.holders()
            return holders[0] if len(holders) == 1 and report.get("Holders") == [f"node{holders[0]}"] and len(report["Standby"]) == standby else None
        return until(find, f"one node holds the address, and {standby} stand by", PATIENCE)

    def request(self, port: int, timeout: float) -> Request:
        """Sends one request on a new connection."""
        started = time.monotonic()
        connection = http.client.HTTPConnection(SITE)
        connection.sock = net.make_socket(self.cluster.switch, netns="host")
        try:
            connection.sock.settimeout(timeout)
            connection.sock.connect((ADDRESS, port))
            if port == 443:
                connection.sock = HTTP1.wrap_socket(connection.sock, server_hostname=SITE)
            connection.request("GET", "/")
            response = connection.getresponse()
            response.read()
            error = "" if response.status == 200 else f"status {response.status}"
        except (OSError, http.client.HTTPException) as failure:
            error = repr(failure)
        finally:
            connection.close()
        return Request(port, started, time.monotonic(), error)

    @contextmanager
    def load(self, timeout: float, pause: float) -> Iterator[list[Request]]:
        """Runs one client for the site and one for the published port."""
        requests: list[Request] = []
        stop = threading.Event()

        def run(port: int) -> None:
            while not stop.wait(pause):
                requests.append(self.request(port, timeout))
        threads = [threading.Thread(target=run, args=(port,)) for port in (443, MESH_PORT)]
        for thread in threads:
            thread.start()
        try:
            yield requests
        finally:
            stop.set()
            for thread in threads:
                thread.join()
