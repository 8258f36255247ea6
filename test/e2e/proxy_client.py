"""Clients of the HTTP ingress: single requests, a WebSocket, a gRPC stream, and POSTs on kept-alive connections.

They talk to containers of the image `echo` (test/images/echo.c), and do not verify certificates.
"""

import http.client
import os
import socket
import ssl
import struct
import subprocess
import threading
import time
from collections.abc import Callable
from typing import NamedTuple

import lab
import net
from cluster import Cluster
from lab import until

PROXY = "panal-ingress"  # the name of the proxy's container


def tls_context(protocol: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols([protocol])
    return context


HTTP1, HTTP2 = tls_context("http/1.1"), tls_context("h2")


class Reply(NamedTuple):
    status: int
    text: str

    @property
    def container(self) -> str:
        """The hostname of the container that responded."""
        return self.text.partition("\n")[0]

    def seen(self, name: str) -> list[str]:
        """The values of a header as the container received them."""
        return [line.partition(": ")[2] for line in self.text.splitlines() if line.lower().startswith(name.lower() + ":")]


class Client:
    """Connects to the proxy at `address`, from a network namespace of `host`."""

    def __init__(self, host: lab.Host, address: str = lab.HOST_ADDRESS, netns: str = "client") -> None:
        self.host, self.address, self.netns = host, address, netns

    @classmethod
    def of_node(cls, cluster: Cluster, number: int) -> "Client":
        return cls(cluster.switch, cluster.address(number), "host")

    def connect(self, name: str, tls: ssl.SSLContext | None = None) -> socket.socket:
        sock = net.connect(self.host, self.address, 443 if tls else 80, self.netns)
        sock.settimeout(20 * lab.SLOW)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return tls.wrap_socket(sock, server_hostname=name) if tls else sock

    def connection(self, name: str, tls: ssl.SSLContext | None = None) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(name)
        connection.auto_open = 0  # It would connect from the machine's own namespace.
        connection.sock = self.connect(name, tls)
        return connection

    def get(self, name: str, path: str = "/", tls: ssl.SSLContext | None = None, headers: dict[str, str] | None = None) -> Reply:
        connection = self.connection(name, tls)
        try:
            connection.request("GET", path, headers=headers or {})
            response = connection.getresponse()
            return Reply(response.status, response.read().decode())
        finally:
            connection.close()

    def try_get(self, name: str, path: str = "/", tls: ssl.SSLContext | None = None, headers: dict[str, str] | None = None) -> Reply:
        """Returns the status 0 if there is no response."""
        try:
            return self.get(name, path, tls, headers)
        except (OSError, http.client.HTTPException) as error:
            return Reply(0, repr(error))

    def wait(self, name: str, status: int = 200, path: str = "/", tls: ssl.SSLContext | None = None) -> Reply:
        replies: list[Reply] = []

        def has_status() -> bool:
            replies.append(self.try_get(name, path, tls))
            return replies[-1].status == status
        try:
            until(has_status, f"status {status} for {name} from {self.address}", 40)
        except AssertionError as error:
            raise AssertionError(f"{error}; last: {replies[-1]}") from None
        return replies[-1]

    def certificate(self, name: str) -> bytes | None:
        with self.connect(name, HTTP1) as sock:
            assert isinstance(sock, ssl.SSLSocket)
            return sock.getpeercert(binary_form=True)


def receive(sock: socket.socket, size: int) -> bytes:
    data = b""
    while len(data) < size:
        if not (chunk := sock.recv(size - len(data))):
            raise ConnectionError("the connection was closed")
        data += chunk
    return data


class WebSocket:
    def __init__(self, client: Client, name: str) -> None:
        self.sock = client.connect(name, HTTP1)
        self.sock.sendall(f"GET / HTTP/1.1\r\nHost: {name}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                          "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n".encode())
        head = b""
        while not head.endswith(b"\r\n\r\n"):
            head += receive(self.sock, 1)
        assert head.startswith(b"HTTP/1.1 101"), head

    def is_open(self) -> bool:
        frame = b"\x81\x84\0\0\0\0ping"
        try:
            self.sock.sendall(frame)
            return receive(self.sock, len(frame)) == frame
        except OSError:
            return False


class GrpcStream:
    """One bidirectional call over HTTP/2."""
    DATA, HEADERS, RESET, SETTINGS, GOAWAY = 0, 1, 3, 4, 7
    END_STREAM, ACK, END_HEADERS = 1, 1, 4

    def __init__(self, client: Client, name: str) -> None:
        self.sock = client.connect(name, HTTP2)
        assert isinstance(self.sock, ssl.SSLSocket) and self.sock.selected_alpn_protocol() == "h2"
        self.sock.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self._send(self.SETTINGS, 0, b"", stream=0)
        headers = {":method": "POST", ":scheme": "https", ":authority": name, ":path": "/echo.Echo/Stream", "content-type": "application/grpc", "te": "trailers"}
        literals = b"".join(bytes([0, len(key)]) + key.encode() + bytes([len(value)]) + value.encode() for key, value in headers.items())
        self._send(self.HEADERS, self.END_HEADERS, literals)

    def _send(self, kind: int, flags: int, payload: bytes, stream: int = 1) -> None:
        self.sock.sendall(struct.pack(">IBBI", len(payload), kind, flags, stream)[1:] + payload)

    def _receive_until(self, is_wanted: Callable[[int, int], bool]) -> bytes:
        while True:
            size, kind, flags, _ = struct.unpack(">IBBI", b"\0" + receive(self.sock, 9))
            payload = receive(self.sock, size)
            assert kind != self.RESET, payload
            if kind == self.SETTINGS and not flags & self.ACK:
                self._send(self.SETTINGS, self.ACK, b"", stream=0)
            if is_wanted(kind, flags):
                return payload

    def echo(self, message: bytes) -> bytes:
        self._send(self.DATA, 0, struct.pack(">BI", 0, len(message)) + message)
        return self._receive_until(lambda kind, _: kind == self.DATA)[5:]

    def finish(self) -> bytes:
        """Returns the encoded trailers, which HAProxy does not compress."""
        self._send(self.DATA, self.END_STREAM, b"")
        return self._receive_until(lambda kind, flags: kind == self.HEADERS and bool(flags & self.END_STREAM))


class PostLoad:
    """Sends POSTs over HTTPS without retries, on two kept-alive connections to each client's proxy. One of the two
    always has a slow request in flight. A connection is replaced only after a response that announces its end."""

    def __init__(self, clients: list[Client], name: str, pause: float) -> None:
        self.name, self.pause, self.start = name, pause, time.monotonic()
        self.containers: list[str] = []  # of each successful request
        self.failures: list[str] = []
        self.step = "start"  # what the test is doing, for the failures
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self._run, args=(client, path), daemon=True) for client in clients for path in ("/", "/slow")]

    def __enter__(self) -> "PostLoad":
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def _run(self, client: Client, path: str) -> None:
        connection = None
        while not self.stopping.wait(self.pause) and len(self.failures) < 100:
            sent = time.monotonic()
            try:
                if not connection or not connection.sock:
                    connection = client.connection(self.name, HTTP1)
                connection.request("POST", path, b"order=1")
                response = connection.getresponse()
                reply = Reply(response.status, response.read().decode())
                if reply.status != 200:
                    raise http.client.HTTPException(reply)
                self.containers.append(reply.container)
            except (OSError, http.client.HTTPException) as error:
                self.failures.append(f"{self.step}: {client.address}{path} at {sent - self.start:.2f} s, after {time.monotonic() - sent:.2f} s: {error!r}")
                if connection:
                    connection.close()
        if connection:
            connection.close()

    def wait_for_more(self, count: int, timeout: float = 60) -> None:
        goal = len(self.containers) + count
        until(lambda: self.failures or len(self.containers) >= goal, f"{count} more requests", timeout)


def make_certificate(directory: str, name: str, key: tuple[str, ...] = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")) -> tuple[str, bytes]:
    """Returns the path of a new self-signed certificate with its key, and the certificate as a client sees it."""
    path = os.path.join(directory, f"{name}-{time.monotonic_ns()}.pem")
    subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", *key, "-days", "30", "-subj", f"/CN={name}", "-addext", f"subjectAltName=DNS:{name}",
                    "-keyout", path + ".key", "-out", path], check=True, capture_output=True)
    with open(path, "r+") as file, open(path + ".key") as key_file:
        certificate = file.read()
        file.write(key_file.read())
    return path, ssl.PEM_cert_to_DER_cert(certificate)


def proxy_pid(host: lab.Host) -> int:
    """The PID of HAProxy's master process in the host, or 0."""
    response = host.api("GET", f"/containers/{PROXY}/json")
    return response.json["State"]["Pid"] if response.status == 200 else 0


def worker_pids(host: lab.Host) -> set[int]:
    return {int(pid) for pid in host.run_in("pgrep", "-P", str(proxy_pid(host))).out.split()}


def panal(host: lab.Host, *arguments: str) -> str:
    """Runs a command of Panal's client, and returns its output and its warnings."""
    result = host.run_in(os.path.join(lab.BIN, "panal"), "--host", "unix://" + host.socket, *arguments).check()
    return result.out + result.err


def ingress_warnings(host: lab.Host) -> str:
    return "\n".join(warning for warning in host.api("GET", "/info").expect().json["Warnings"] or [] if "HTTP ingress" in warning)
