"""Connections through the routing mesh continue while the daemon replaces its nftables tables."""

import http.client
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from functools import partial

import net
from case import OwnClusterCase
from lab import until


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
