"""Git servers on the cluster's switch, and the repositories that they serve."""

import base64
import contextlib
import http.server
import os
import shutil
import ssl
import subprocess
import threading
from typing import Any

import lab
import net
import registry
from recovery.offsite import listen
from talk import until

TOKEN = "s3cret\\t0ken"
HTTPS_PORT = 8443


class Repository:
    """The server reads the same directory in which the test commits."""

    def __init__(self, root: str, name: str = "home.git") -> None:
        self.path = os.path.join(root, name)
        os.makedirs(self.path, exist_ok=True)
        self.git("init", "-q", "-b", "main")

    def git(self, *words: str) -> str:
        identity = ["-c", "user.name=User", "-c", "user.email=user@example.org", "-c", "protocol.file.allow=always"]
        return subprocess.run(["git", "-C", self.path, *identity, *words], check=True, capture_output=True, text=True).stdout.strip()

    def link(self, name: str, target: str) -> None:
        os.makedirs(os.path.dirname(os.path.join(self.path, name)), exist_ok=True)
        os.symlink(target, os.path.join(self.path, name))

    def push(self, files: dict[str, str | None]) -> str:
        """None removes a file. Returns the commit's short ID."""
        for name, text in files.items():
            path = os.path.join(self.path, name)
            if text is None:
                self.git("rm", "-rq", name)
                continue
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
        self.git("add", "-A")
        self.git("commit", "-q", "--allow-empty", "-m", "Update")
        return self.head()

    def head(self) -> str:
        return self.git("rev-parse", "HEAD")[:7]


class _Backend(http.server.BaseHTTPRequestHandler):
    server: Any

    def do_POST(self) -> None:
        owner: HttpsServer = self.server.owner
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        owner.request_count += 1
        owner.responds.wait(lab.LONGEST_WAIT * lab.SLOW)
        authorization = self.headers.get("Authorization", "")
        owner.authorizations.add(authorization)
        for old, new in owner.redirects.items():
            if self.path.startswith(old):
                self.wfile.write(f"HTTP/1.0 301 Moved\r\nLocation: {new}{self.path.removeprefix(old)}\r\nContent-Length: 0\r\n\r\n".encode())
                return
        has_token = base64.b64decode(authorization[len("Basic "):]).decode().endswith(":" + owner.token)
        if (code := 200 if has_token else 401 if authorization else owner.anonymous_status) != 200:
            self.wfile.write(b'HTTP/1.0 %d Refused\r\nWWW-Authenticate: Basic realm="git"\r\nContent-Length: 0\r\n\r\n' % code)
            return
        path, _, query = self.path.partition("?")
        variables = {"GIT_PROJECT_ROOT": owner.root, "GIT_HTTP_EXPORT_ALL": "1", "PATH_INFO": path, "QUERY_STRING": query, "REQUEST_METHOD": self.command,
                     "CONTENT_TYPE": self.headers.get("Content-Type", ""), "HTTP_CONTENT_ENCODING": self.headers.get("Content-Encoding", ""),
                     "GIT_PROTOCOL": self.headers.get("Git-Protocol", ""), "PATH": os.environ["PATH"]}
        headers, _, content = subprocess.run(["git", "http-backend"], input=body, env=variables, capture_output=True).stdout.partition(b"\r\n\r\n")
        owner.largest_response_bytes = max(owner.largest_response_bytes, len(content))
        status = next((line[len("Status: "):] for line in headers.split(b"\r\n") if line.startswith(b"Status: ")), b"200 OK")
        self.wfile.write(b"HTTP/1.0 %s\r\n%s\r\nContent-Length: %d\r\n\r\n%s" % (status, headers, len(content), content))

    do_GET = do_POST

    def log_message(self, *_: Any) -> None:
        pass


class HttpsServer(contextlib.ExitStack):
    """`git http-backend` behind TLS and a token. It hangs while `responds` is cleared."""

    def __init__(self, switch: lab.Host, address: str, root: str, beside: "HttpsServer | None" = None, port: int = HTTPS_PORT) -> None:
        """A server `beside` another has the next port, and the same certificate."""
        super().__init__()
        port += 1 if beside else 0
        folder = os.path.join(switch.scratch, "tls-" + address)
        os.makedirs(folder, exist_ok=True)
        self.root, self.url, self.token, self.request_count = root, f"https://{address}:{port}", TOKEN, 0
        self.anonymous_status, self.largest_response_bytes = 401, 0
        self.redirects: dict[str, str] = {}  # from a repository's path to a URL
        self.authorizations: set[str] = set()
        self.responds = threading.Event()
        self.responds.set()
        self.tls_files: tuple[str, str, str] = beside.tls_files if beside else registry.certificate(folder, address)
        self.ca, key, certificate = self.tls_files
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        server: Any = http.server.ThreadingHTTPServer((address, port), _Backend, bind_and_activate=False)
        server.socket.close()
        server.socket = tls.wrap_socket(listen(switch, address, port), server_side=True, do_handshake_on_connect=False)
        server.owner, server.handle_error = self, lambda *_: None
        for action in (server.server_close, server.shutdown, self.responds.set):
            self.callback(action)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()

    def trust(self, host: lab.Host) -> None:
        """Makes its CA the host's only one, until the host's next boot."""
        host.run_in("mount", "--bind", self.ca, "/etc/ssl/certs/ca-certificates.crt").check()


class SshServer:
    def __init__(self, switch: lab.Host, address: str, ports: tuple[int, ...] = (22,)) -> None:
        self.ports = ports
        self.switch, self.address, self.directory = switch, address, os.path.realpath(switch.scratch)
        self.authorized_keys = self.directory + "/authorized_keys"
        self.start("host-key")

    def start(self, host_key: str) -> None:
        key = f"{self.directory}/{host_key}"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        settings = (*(f"ListenAddress={self.address}:{port}" for port in self.ports),
                    f"HostKey={key}", f"AuthorizedKeysFile={self.authorized_keys}", "StrictModes=no", "UsePAM=no",
                    f"PidFile={self.directory}/sshd.pid", "PasswordAuthentication=no", "KexAlgorithms=curve25519-sha256")
        self.switch.run_in("mkdir", "-p", "/run/sshd").check()
        self.switch.run_in(shutil.which("sshd") or "/usr/sbin/sshd", "-f", "/dev/null", *("-o" + setting for setting in settings)).check()
        until(lambda: net.kind_is_listening(self.switch, 22), "sshd listens")

    def replace_host_key(self) -> None:
        self.switch.run_in("sh", "-c", f"kill $(cat {self.directory}/sshd.pid)").check()
        until(lambda: not net.kind_is_listening(self.switch, 22), "sshd has stopped")
        self.start("other-host-key")

    def authorize(self, public_key: str) -> None:
        with open(self.authorized_keys, "w", encoding="utf-8") as file:
            file.write(public_key + "\n")
