"""Connections through the routing mesh continue while the daemon replaces its nftables tables."""

import http.client
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext

import net
from case import OwnClusterCase
from lab import until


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

    @contextmanager
    def busy_connections(self):
        """Sends requests on one connection to each node, and raises if either connection breaks."""
        done = threading.Event()

        def send_requests(sock):
            while not done.wait(0.001):
                self.request(sock)
            self.request(sock)

        sockets = [self.enterContext(net.connect(self.cluster.switch, self.cluster.address(node), 8080, netns="host")) for node in (1, 2)]
        with ThreadPoolExecutor(len(sockets)) as pool:
            for sock in sockets:
                sock.settimeout(60)
            senders = [pool.submit(send_requests, sock) for sock in sockets]
            try:
                yield
            finally:
                done.set()
            for sender in senders:
                sender.result()

    @contextmanager
    def new_connections(self, node):
        """Opens one connection after another, and raises if one fails."""
        done = threading.Event()

        def connect():
            while not done.wait(0.02):
                with net.connect(self.cluster.switch, self.cluster.address(node), 8080, netns="host") as sock:
                    sock.settimeout(60)
                    self.request(sock)

        with ThreadPoolExecutor(1) as pool:
            client = pool.submit(connect)
            try:
                yield
            finally:
                done.set()
            client.result()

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
