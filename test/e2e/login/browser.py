"""Sends requests to the daemon's web UI as a browser on another machine does."""

import base64
import hmac
import http.client
import json
import os
import re
import socket
import ssl
import struct
from collections.abc import Callable
from typing import Any

import net
from cluster import CLIENT, Cluster
from panal_cli import panal
from talk import LONGEST_WAIT, SLOW, Response
from test_attach import WebSocket

PORT = 7263
PASSWORD = "correct horse battery"


def totp_code(secret: str, step: int) -> str:
    digest = hmac.digest(base64.b32decode(secret), struct.pack(">Q", step), "sha1")
    number, = struct.unpack_from(">L", digest, digest[-1] & 15)
    return f"{(number & 0x7FFFFFFF) % 1_000_000:06}"


def invitation_in(output: str) -> str:
    match = re.search(r"https://\S+/#/invite/([0-9a-f]{64})\n", output)
    assert match, output
    return match.group(1)


class SecureWebSocket(WebSocket):
    def __init__(self, connection: ssl.SSLSocket, target: str, token: str) -> None:
        self.sock = connection
        key = base64.b64encode(os.urandom(16)).decode()
        connection.sendall(f"GET {target} HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: {key}\r\n"
                           f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: panal, {token}\r\n\r\n".encode())
        head = b""
        while not head.endswith(b"\r\n\r\n"):
            head += self._exactly(1)
        self.status, self.head = int(head.split()[1]), head.decode()

    def close_code(self) -> int:
        """Reads to the end. As in a browser, a connection that is cut has the code 1006."""
        try:
            while True:
                opcode, payload = self.receive()
                if opcode == 8:
                    return int.from_bytes(payload[:2], "big")
        except (EOFError, ConnectionError, ssl.SSLError):
            return 1006


class Browser:
    def __init__(self, cluster: Cluster, node: int = 1, source: str = CLIENT, server_name: str | None = None) -> None:
        self.cluster, self.node, self.source, self.server_name = cluster, node, source, server_name
        self.port = PORT
        self.token, self.device = "", ""
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE
        self.idle: http.client.HTTPConnection | None = None
        self.keeps_alive = False

    def connect(self) -> ssl.SSLSocket:
        plain = net.make_socket(self.cluster.switch, netns="host")
        try:
            plain.settimeout(LONGEST_WAIT * SLOW)
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            plain.bind((self.source, 0))
            plain.connect((self.cluster.address(self.node), self.port))
            return self.tls.wrap_socket(plain, server_hostname=self.server_name)
        except OSError:
            plain.close()
            raise

    def is_served(self) -> bool:
        try:
            return self.request("GET", "/").status == 200
        except OSError:
            return False

    def request(self, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None,
                read: Callable[[http.client.HTTPResponse], bytes] = http.client.HTTPResponse.read) -> Response:
        connection, self.idle = self.idle, None
        if not connection:
            connection = http.client.HTTPConnection(self.cluster.address(self.node), self.port)
            connection.sock = self.connect()
        try:
            fields = {"Content-Type": "application/json", **({"X-Panal-Session": self.token} if self.token else {}), **(headers or {})}
            connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, fields)
            with connection.getresponse() as response:
                result = Response(response.status, dict(response.getheaders()), read(response))
                if self.keeps_alive and response.isclosed() and not response.will_close:
                    self.idle = connection
                return result
        finally:
            if connection is not self.idle:
                connection.close()

    def close(self) -> None:
        if self.idle:
            self.idle.close()
        self.idle = None

    def post(self, path: str, **body: str) -> Response:
        """Keeps the token and the device that the response may have."""
        response = self.request("POST", path, body)
        if response.status == 200 and "Token" in response.json:
            self.token, self.device = response.json["Token"], response.json["Device"]
        return response

    def log_in(self, user: str, password: str = PASSWORD, code: str = "") -> Response:
        return self.post("/session", User=user, Password=password, Code=code, Device=self.device)

    def accept(self, output: str) -> "Browser":
        """Follows the link that a command has printed."""
        self.post("/session/accept", Invitation=invitation_in(output), Password=PASSWORD).expect()
        return self

    def invited(self, user: str) -> "Browser":
        return self.accept(panal(self.cluster.host(self.node), "user", "invite", user).check().out)

    def whoami(self) -> str | None:
        """Returns None if the token is rejected."""
        response = self.request("GET", "/engine/panal/whoami").expect(200, 401)
        return str(response.json["Name"]) if response.status == 200 else None

    def socket(self, path: str) -> SecureWebSocket:
        return SecureWebSocket(self.connect(), path, self.token)

    def terminal(self, container: str, prefix: str = "/engine") -> SecureWebSocket:
        spec = {"Cmd": ["sh"], "Tty": True, "AttachStdin": True, "AttachStdout": True}
        exec_id = self.request("POST", f"{prefix}/containers/{container}/exec", spec).expect().json["Id"]
        terminal = self.socket(f"{prefix}/exec/{exec_id}/ws")
        assert "Sec-WebSocket-Protocol: panal\r\n" in terminal.head, terminal.head
        terminal.send(b"echo $((6 * 7))-ready\n")
        terminal.read_until(b"42-ready")
        return terminal
