"""Connections through the routing mesh continue while the daemon replaces its nftables tables."""

import http.client
import os
import pathlib
import shutil
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from functools import partial

import net
from case import OwnClusterCase
from lab import until

# Flushes the ruleset once, just after the daemon has loaded the host's table of the mesh.
FLUSHING_NFT = """#!/bin/sh
[ "$1" = -f ] || exec {nft} "$@"
input=$(cat)
printf '%s\\n' "$input" | {nft} "$@" || exit
case $input in *pub_loopback*) [ -e {marker} ] || {{ {nft} flush ruleset; touch {marker}; }} ;; esac
"""


@contextmanager
def repeating(actions, pause):
    """Repeats each action in a thread during the block and once after it, and raises if one fails."""
    done = threading.Event()

    def repeat(action):
        while not done.wait(pause):
            action()
        action()

    with ThreadPoolExecutor(len(actions)) as pool:
        results = [pool.submit(repeat, action) for action in actions]
        try:
            yield
        finally:
            done.set()
        for result in results:
            result.result()


class MeshReloadTest(OwnClusterCase):
    managers, workers = 1, 1
    reloads_atomically = True  # Otherwise, only established connections continue.

    def sandbox_nft(self, host, *arguments):
        return host.run_in("nsenter", f"--net={host.exec_root}/netns/ingress", "nft", *arguments).check().out

    def request(self, sock):
        sock.sendall(b"GET /healthz HTTP/1.1\r\nHost: web\r\n\r\n")
        with http.client.HTTPResponse(sock) as response:
            response.begin()
            self.assertEqual(response.read().strip(), b"ok")

    def connect(self, node):
        sock = net.connect(self.cluster.switch, self.cluster.address(node), 8080, netns="host")
        sock.settimeout(60)
        return sock

    def busy_connections(self):
        """Sends requests on one connection to each node."""
        return repeating([partial(self.request, self.enterContext(self.connect(node))) for node in (1, 2)], pause=0.001)

    def new_connections(self, node):
        def request_once():
            with self.connect(node) as sock:
                self.request(sock)

        return repeating([request_once], pause=0.02)

    @contextmanager
    def expect_reload(self, host):
        """Keeps the connections busy until the daemon has replaced the sandbox's table and serves new connections."""
        def table_handle():
            return self.sandbox_nft(host, "--handle", "list", "table", "inet", "mesh").splitlines()[0]

        before = table_handle()
        with self.busy_connections():
            yield
            until(lambda: table_handle() != before, "the daemon replaces the table")
            self.wait_until_served()

    def wait_until_served(self):
        for node in (1, 2):
            self.cluster.get_when_up(node, 8080)

    def test_connections_survive(self):
        self.create("web", "-p", "8080:3000", "--constraint", "node.role==worker")
        self.wait_until_served()
        for node in (1, 2):
            host = self.cluster.host(node)
            with self.subTest("repair", node=node), self.new_connections(node) if self.reloads_atomically else nullcontext(), self.expect_reload(host):
                self.sandbox_nft(host, "add", "chain", "inet", "mesh", "foreign")
            # At startup, the daemon treats an incomplete ruleset like that of another release.
            with self.subTest("startup", node=node), self.expect_reload(host):
                host.kill9()
                self.sandbox_nft(host, "delete", "table", "netdev", "steer")
                host.start()


class FlushAtStartupTest(OwnClusterCase):
    managers, workers, images = 1, 1, ("hostname",)

    def test_ports_are_served_without_a_manager(self):
        self.create("web", "-p", "8080:3000", "--constraint", "node.role==worker")
        self.cluster.get_when_up(2, 8080)
        worker = self.cluster.host(2)
        directory = pathlib.Path(worker.scratch, "bin")
        directory.mkdir()
        nft = directory / "nft"
        nft.write_text(FLUSHING_NFT.format(nft=shutil.which("nft"), marker=directory / "flushed"))
        nft.chmod(0o755)
        worker.engine_environment["PATH"] = f"{directory}:{os.environ['PATH']}"

        self.cluster.host(1).stop()
        worker.stop()
        worker.run_in("nft", "flush", "ruleset").check()
        worker.start()
        until((directory / "flushed").exists, "the ruleset is flushed again")
        self.assertIn("Saludos", self.cluster.get_when_up(2, 8080))
