"""Web servers and proxies for a test host. They run as threads of the test and listen on the client's side of the host's wire.

    class MyTest(MockWebCase):
        def test_something(self):
            self.web.sites["files.test"] = lambda request: Reply(200, b"text")

A site is reachable over HTTP and HTTPS. On port 443, its certificate is from a CA in the host's system trust store. On port 5443,
it is from a private CA. The host has no route to any other machine, and its name server knows only the sites.
"""

import contextlib
import http.server
import json
import os
import select
import shutil
import socket
import ssl
import subprocess
import threading
import unittest
import urllib.parse
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import lab
import net
from case import EngineCase
from talk import until

PRIVATE_PORT = 5443
PROXY_PORT, TLS_PROXY_PORT = 3128, 3129


@dataclass
class Request:
    method: str
    scheme: str
    host: str
    path: str
    query: dict[str, list[str]]
    headers: Any
    body: bytes

    def param(self, name: str) -> str:
        return self.query.get(name, [""])[0]

    @property
    def origin(self) -> str:
        return f"{self.scheme}://{self.host}"

    @property
    def target(self) -> str:
        return self.path + ("?" + urllib.parse.urlencode(self.query, doseq=True) if self.query else "")

    @property
    def authorization(self) -> str:
        return self.headers.get("Authorization", "")


@dataclass
class Reply:
    status: int
    body: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)


def json_reply(status: int, value: object, **headers: str) -> Reply:
    return Reply(status, json.dumps(value).encode(), {"Content-Type": "application/json", **headers})


def redirect(location: str, status: int = 307) -> Reply:
    return Reply(status, headers={"Location": location})


def make_certificate(directory: str, ca_name: str, hosts: list[str]) -> tuple[str, ssl.SSLContext]:
    """Returns the file of a new CA, and a server context with a certificate from it."""
    ca, ca_key, certificate, key = (os.path.join(directory, f"{ca_name}-{name}.pem") for name in ("ca", "ca-key", "cert", "key"))
    new_key = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2"]
    names = ",".join(["DNS:" + host for host in hosts] + ["IP:" + lab.CLIENT_ADDRESS])
    subprocess.run([*new_key, "-subj", "/CN=" + ca_name, "-keyout", ca_key, "-out", ca], check=True, capture_output=True)
    subprocess.run([*new_key, "-subj", "/CN=server", "-CA", ca, "-CAkey", ca_key, "-addext", "subjectAltName=" + names,
                    "-addext", "basicConstraints=CA:FALSE", "-keyout", key, "-out", certificate], check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    return ca, context


def relay(a: socket.socket, b: socket.socket) -> None:
    while ready := select.select([a, b], [], [], lab.LONGEST_WAIT)[0]:
        data = ready[0].recv(65536)
        if not data:
            return
        (b if ready[0] is a else a).sendall(data)


class _Connection(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Any  # the MockWeb

    def read_body(self) -> bytes:
        if self.headers.get("Transfer-Encoding") != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        chunks = []
        while size := int(self.rfile.readline(), 16):
            chunks.append(self.rfile.read(size))
            self.rfile.readline()
        self.rfile.readline()
        return b"".join(chunks)

    def send(self, reply: Reply) -> None:
        self.send_response_only(reply.status)
        for name, value in {"Content-Length": str(len(reply.body)), **reply.headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(reply.body)

    def serve(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        if url.netloc:
            self.server.proxied.append((url.netloc, self.headers.get("Proxy-Authorization", "")))
        scheme = url.scheme or ("https" if isinstance(self.connection, ssl.SSLSocket) else "http")
        request = Request(self.command, scheme, self.headers["Host"], url.path, urllib.parse.parse_qs(url.query), self.headers, self.read_body())
        self.server.requests.append(request)
        site = self.server.sites.get(request.host.split(":")[0])
        self.send(site(request) if site else Reply(404))

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = serve

    def do_CONNECT(self) -> None:
        self.server.proxied.append((self.path, self.headers.get("Proxy-Authorization", "")))
        self.close_connection = True
        host, _, port = self.path.partition(":")
        if host not in self.server.sites:
            self.send(Reply(403))
            return
        with net.connect(self.server.host, lab.CLIENT_ADDRESS, int(port)) as upstream:
            self.wfile.write(b"HTTP/1.1 200 Connection established\r\n\r\n")
            relay(self.connection, upstream)

    def log_message(self, *_: Any) -> None:
        pass


class MockWeb(contextlib.ExitStack):
    def __init__(self, host: lab.Host, names: list[str]) -> None:
        super().__init__()
        self.host = host
        self.sites: dict[str, Callable[[Request], Reply]] = {}
        self.requests: list[Request] = []
        self.proxied: list[tuple[str, str]] = []  # the target and the Proxy-Authorization header
        self.public_ca, public = make_certificate(host.scratch, "public", names)
        self.private_ca, private = make_certificate(host.scratch, "private", names)
        self.enter_context(net.name_server(host, dict.fromkeys(names, lab.CLIENT_ADDRESS)))
        for port, context in {80: None, 443: public, PRIVATE_PORT: private, PROXY_PORT: None, TLS_PROXY_PORT: public}.items():
            listener = self.enter_context(net.make_socket(host))
            listener.settimeout(None)
            listener.bind((lab.CLIENT_ADDRESS, port))
            listener.listen(64)
            self.callback(listener.shutdown, socket.SHUT_RDWR)
            threading.Thread(target=self._accept, args=[listener, context], daemon=True).start()

    def _accept(self, listener: socket.socket, context: ssl.SSLContext | None) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=[listener.accept()[0], context], daemon=True).start()

    def _serve(self, connection: socket.socket, context: ssl.SSLContext | None) -> None:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with contextlib.suppress(OSError), connection:
            with context.wrap_socket(connection, server_side=True) if context else connection as stream:
                _Connection(stream, ("", 0), self)  # type: ignore[arg-type]

    def requests_to(self, name: str) -> list[Request]:
        return [request for request in self.requests if request.host.split(":")[0] == name]


class _OnlineHost(lab.Host):
    def _ask(self, request: dict) -> dict:
        request.get("env", {}).pop("DOCKER_SERVICE_PREFER_OFFLINE_IMAGE", None)  # dockerd must pull the images of tasks
        return super()._ask(request)


@unittest.skipUnless(os.path.isdir("/etc/docker"), "there is no /etc/docker to put another in place of")
class MockWebCase(EngineCase):
    """A host with its own /etc/docker and trust store, and a MockWeb for the host names in `names`."""
    images: tuple[str, ...] = ()  # type: ignore[assignment]
    names: list[str] = []
    host: lab.Host
    web: MockWeb

    @classmethod
    def setUpClass(cls) -> None:
        cls.host = _OnlineHost(cls.images, cls.engine_flags, private=("/etc/docker", "/etc/ssl/certs"))
        cls.addClassCleanup(cls.host.close)
        cls.host.__enter__()
        cls.web = MockWeb(cls.host, cls.names)
        cls.addClassCleanup(cls.web.close)
        until(lambda: cls.host.run_in("getent", "ahostsv4", cls.names[0]).code == 0, "the new link carries DNS queries")
        shutil.copy(cls.web.public_ca, cls.host.folder + "/private/etc/ssl/certs/ca-certificates.crt")
        if lab.IS_DOCKERD:
            cls.host.restart()  # it reads the trust store only once

    def setUp(self) -> None:
        super().setUp()
        self.web.sites.clear()
        self.web.requests.clear()
        self.web.proxied.clear()
        self.addCleanup(self.host.remove_images, [image + ":latest" for image in self.images])

    def trust_private_ca(self, authority: str) -> None:
        directory = f"{self.host.folder}/private/etc/docker/certs.d/{authority}"
        os.makedirs(directory)
        self.addCleanup(shutil.rmtree, directory)
        shutil.copy(self.web.private_ca, directory + "/ca.crt")

    def panal(self, *arguments: str, input: str = "") -> lab.Result:
        done = subprocess.run([os.path.join(lab.BIN, "panal"), *arguments], env=self.host.environment(), input=input,
                              capture_output=True, text=True, errors="replace", timeout=lab.LONGEST_WAIT * lab.SLOW)
        return lab.Result(list(arguments), done.returncode, done.stdout, done.stderr)
