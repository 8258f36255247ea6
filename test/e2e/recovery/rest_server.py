"""A target with restic's REST protocol, through which a test acts at exact points of a backup."""

import contextlib
import http.server
import json
import threading
from collections.abc import Callable
from typing import Any

import lab
from recovery.offsite import Target, listen


class _Handler(http.server.BaseHTTPRequestHandler):
    server: Any

    def _respond(self, status: int, body: bytes = b"") -> None:
        with contextlib.suppress(ConnectionError):
            self.send_response(status)
            self.send_header("Content-Type", "application/vnd.x.restic.rest.v2")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            if self.command != "HEAD":
                self.wfile.write(body)

    def do_GET(self) -> None:
        files = dict(self.server.files)
        if self.server.owner.is_unavailable(self.path):
            self._respond(503)
        elif self.path.endswith("/"):
            entries = [{"name": path.removeprefix(self.path), "size": len(data)} for path, data in files.items() if path.startswith(self.path)]
            self._respond(200, json.dumps(entries).encode())
        elif self.path in files:
            first, last = self.headers.get("Range", "bytes=0-").removeprefix("bytes=").split("-")
            self._respond(206 if "Range" in self.headers else 200, files[self.path][int(first):int(last) + 1 if last else None])
        else:
            self._respond(404)

    do_HEAD = do_GET

    def do_POST(self) -> None:
        self.server.files[self.path] = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.on_write(*self.path.split("/")[2:4])
        self._respond(200)

    def do_DELETE(self) -> None:
        self.server.files.pop(self.path, None)
        self._respond(200)

    def log_message(self, *_: Any) -> None:
        pass


class RestServer(contextlib.ExitStack):
    """restic waits for `on_write(repository, directory)`. It writes to "locks" before it reads any file, and to "snapshots" after the last."""

    def __init__(self, switch: lab.Host, address: str, on_write: Callable[[str, str], None], port: int = 8001) -> None:
        super().__init__()
        self.target = Target(f"rest:http://{address}:{port}/panal", directory="")
        self.is_unavailable: Callable[[str], bool] = lambda _path: False  # for reading
        server: Any = http.server.ThreadingHTTPServer((address, port), _Handler, bind_and_activate=False)
        server.socket.close()
        server.socket, server.files, server.on_write, server.owner = listen(switch, address, port), {}, on_write, self
        self.callback(server.server_close)
        self.callback(server.shutdown)
        threading.Thread(target=server.serve_forever, daemon=True).start()
