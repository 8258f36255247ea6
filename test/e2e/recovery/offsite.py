"""The servers outside a swarm that get its backups and alerts. They run on the cluster's switch, and end with it."""

import asyncio
import contextlib
import dataclasses
import email
import email.message
import email.policy
import http.server
import json
import logging
import os
import shutil
import ssl
import subprocess
import threading
from collections.abc import Callable
from typing import Any

import lab
import net
from aiosmtpd.smtp import SMTP, AuthResult
from talk import until

CURRENT_PROGRAMS = os.path.join(lab.REPO, "build", "ecosystem", "restic", "bin")
HAS_CURRENT_PROGRAMS = os.path.exists(CURRENT_PROGRAMS + "/rclone")


@dataclasses.dataclass(frozen=True)
class Target:
    url: str
    directory: str  # where its repositories are on this machine
    credentials: str = ""  # a file

    @property
    def arguments(self) -> list[str]:
        return [self.url, "--credentials", self.credentials] if self.credentials else [self.url]


class Storage:
    def __init__(self, switch: lab.Host, address: str) -> None:
        self.switch, self.address = switch, address
        self.root = os.path.realpath(switch.scratch)

    def write(self, name: str, text: str) -> str:
        path = os.path.join(self.root, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def _make_directory(self, name: str) -> str:
        path = os.path.join(self.root, name)
        os.makedirs(path, exist_ok=True)
        return path

    def _serve(self, port: int, *command: str) -> None:
        script = f'"$@" > {self.root}/{port}.log 2>&1 & echo $! > {self.root}/{port}.pid'
        self.switch.run_in("sh", "-c", script, "sh", *command).check()
        until(lambda: net.kind_is_listening(self.switch, port), f"{command[0]} listens")

    def stop(self, port: int) -> None:
        self.switch.run_in("sh", "-c", f"kill $(cat {self.root}/{port}.pid)").check()
        until(lambda: not net.kind_is_listening(self.switch, port), f"port {port} is closed")

    def directory(self, name: str = "nas") -> Target:
        """Every test host sees it, like a network share."""
        path = self._make_directory(name)
        return Target(path, path)

    def s3(self) -> Target:
        root = self._make_directory("s3")
        self._serve(9000, CURRENT_PROGRAMS + "/rclone", "serve", "s3", "--config=", f"--addr={self.address}:9000", "--auth-key=ACCESS,a-secret", root)
        keys = self.write("s3-keys", "AWS_ACCESS_KEY_ID=ACCESS\nAWS_SECRET_ACCESS_KEY=a-secret\n")
        return Target(f"s3:http://{self.address}:9000/bucket/panal", root + "/bucket/panal", keys)

    def append_only(self) -> Target:
        root = self._make_directory("rest")
        self._serve(8000, "rclone", "serve", "restic", "--config=", f"--addr={self.address}:8000", "--append-only", "--user=ana", "--pass=p@ss word", root)
        password = self.write("rest-password", "RESTIC_REST_USERNAME=ana\nRESTIC_REST_PASSWORD=p@ss word\n")
        return Target(f"rest:http://{self.address}:8000/panal", root + "/panal", password)

    def make_ssh_key(self, name: str) -> str:
        path = os.path.join(self.root, name)
        if not os.path.exists(path):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
        return path

    def sftp(self, host_key: str = "host-key") -> Target:
        root, key = self._make_directory("sftp"), self.make_ssh_key("user-key")
        settings = (f"ListenAddress {self.address}:22", f"HostKey {self.make_ssh_key(host_key)}", f"AuthorizedKeysFile {key}.pub", "StrictModes no",
                    "PidFile none", "UsePAM no", "PasswordAuthentication no", "KbdInteractiveAuthentication no", "Subsystem sftp internal-sftp",
                    "ForceCommand internal-sftp", "KexAlgorithms curve25519-sha256")
        self.switch.run_in("mkdir", "-p", "/run/sshd").check()
        self._serve(22, shutil.which("sshd") or "/usr/sbin/sshd", "-D", "-e", "-f", self.write("sshd_config", "\n".join(settings) + "\n"))
        return Target(f"sftp:root@{self.address}:{root}", root, key)


@dataclasses.dataclass(frozen=True)
class Delivery:
    path: str
    headers: dict[str, str]
    body: str


class _Recorder(http.server.BaseHTTPRequestHandler):
    server: Any

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        status = 400 if self.server.receiver.refuses(body) else self.server.receiver.status
        if status == 200:
            self.server.receiver.deliveries.append(Delivery(self.path, dict(self.headers), body))
        self.send_response(status)
        explanation = b"" if status == 200 else f"Cannot accept {self.path}\x1b[2J\n".encode()
        self.send_header("Content-Length", str(len(explanation)))
        self.end_headers()
        self.wfile.write(explanation)

    do_GET = do_POST

    def log_message(self, *_: Any) -> None:
        pass


def listen(switch: lab.Host, address: str, port: int) -> Any:
    listener = net.make_socket(switch, netns="host")
    listener.settimeout(None)
    listener.bind((address, port))
    listener.listen(64)
    return listener


class Receiver(contextlib.ExitStack):
    """A web server that records its requests."""

    def __init__(self, switch: lab.Host, address: str, port: int = 8088) -> None:
        super().__init__()
        self.url, self.status = f"http://{address}:{port}", 200
        self.refuses: Callable[[str], bool] = lambda _body: False
        self.deliveries: list[Delivery] = []
        server: Any = http.server.ThreadingHTTPServer((address, port), _Recorder, bind_and_activate=False)
        server.socket.close()
        server.socket, server.receiver = listen(switch, address, port), self
        self.callback(server.server_close)
        self.callback(server.shutdown)
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def at(self, path: str) -> list[Delivery]:
        return [delivery for delivery in self.deliveries if delivery.path == path]

    def alerts(self, status: str) -> list[dict[str, Any]]:
        """Returns the messages to the webhook /hook."""
        return [message for message in (json.loads(delivery.body) for delivery in self.at("/hook")) if message["Status"] == status]


class MailServer(contextlib.ExitStack):
    """With `tls`, it requires STARTTLS and the user ana or me@example.org with the password "p@ss"."""

    def __init__(self, switch: lab.Host, address: str, port: int, tls: ssl.SSLContext | None = None) -> None:
        super().__init__()
        self.mails: list[email.message.Message] = []
        self.recipients: list[list[str]] = []
        self.rejection = ""  # the reply to the content of every mail
        logging.getLogger("mail.log").disabled = True  # It would print the handshakes that tests make fail.
        loop = asyncio.new_event_loop()
        security: dict[str, Any] = {"tls_context": tls, "require_starttls": True, "auth_required": True, "authenticator": self._authenticate} if tls else {}
        server = loop.run_until_complete(loop.create_server(lambda: SMTP(self, hostname="mail.test", loop=loop, **security), sock=listen(switch, address, port)))
        thread = threading.Thread(target=loop.run_forever, daemon=True)
        thread.start()
        for action in (loop.close, server.close, thread.join, lambda: loop.call_soon_threadsafe(loop.stop)):
            self.callback(action)

    @staticmethod
    def _authenticate(*arguments: Any) -> AuthResult:
        return AuthResult(success=tuple(arguments[-1]) in ((b"ana", b"p@ss"), (b"me@example.org", b"p@ss")), handled=False)

    async def handle_DATA(self, _server: Any, _session: Any, envelope: Any) -> str:
        if self.rejection:
            return self.rejection
        self.recipients.append(envelope.rcpt_tos)
        self.mails.append(email.message_from_bytes(envelope.content, policy=email.policy.default))
        return "250 OK"
