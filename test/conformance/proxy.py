"""A recording HTTP proxy between a client and an engine, both on unix sockets.

    with Proxy(listen_path, host.socket) as proxy:
        subprocess.run([client, "-H", proxy.url, "ps"])
        exchanges = proxy.take()

The proxy forwards one request at a time on each connection. After a protocol upgrade it copies bytes in both directions.
"""

import contextlib
import json
import os
import re
import select
import socket
import threading
import urllib.parse
from dataclasses import dataclass, field

MAX_RECORDED_BYTES = 4 << 20


def parse_json(data):
    try:
        return json.loads(data)
    except ValueError:
        return None


@dataclass
class Exchange:
    """One request and its response. The path has no API version prefix, and header names are in lower case."""
    method: str
    path: str
    query: dict
    headers: dict
    body: bytes
    status: int = 0
    response: bytes = b""

    @property
    def json(self):
        return parse_json(self.body)

    @property
    def response_json(self):
        return parse_json(self.response)


@dataclass
class Reply:
    """A response that the proxy sends in place of the engine's. A body that is not bytes is sent as JSON."""
    status: int
    body: object = b""
    headers: dict = field(default_factory=dict)


@dataclass
class Cut:
    """Forward the request, but close the connection after this many bytes of the response body."""
    after_bytes: int


class Peer:
    """A socket with a read buffer. While it waits for data, it also notices when `watched` disconnects."""

    def __init__(self, sock, watched=None):
        self.sock, self.watched, self.buffer = sock, watched, b""

    def fill(self):
        if self.watched:
            poller = select.poll()
            poller.register(self.sock, select.POLLIN)
            poller.register(self.watched, select.POLLHUP)
            if all(fd != self.sock.fileno() for fd, _ in poller.poll()):
                raise EOFError
        data = self.sock.recv(1 << 16)
        if not data:
            raise EOFError
        self.buffer += data

    def take(self, size):
        data, self.buffer = self.buffer[:size], self.buffer[size:]
        return data

    def through(self, mark):
        while mark not in self.buffer:
            self.fill()
        return self.take(self.buffer.index(mark) + len(mark))

    def exactly(self, size):
        while size:
            if not self.buffer:
                self.fill()
            data = self.take(size)
            size -= len(data)
            yield data

    def head(self):
        """Returns the raw bytes, the words of the first line and the headers."""
        raw = self.through(b"\r\n\r\n")
        first, *lines = raw.decode("latin-1").rstrip().split("\r\n")
        headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}
        return raw, first.split(" "), headers

    def body(self, headers):
        """Yields (bytes on the wire, the payload in them)."""
        if headers.get("transfer-encoding") != "chunked":
            yield from ((data, data) for data in self.exactly(int(headers.get("content-length", 0))))
            return
        size = None
        while size != 0:
            line = self.through(b"\r\n")
            size = int(line.split(b";")[0], 16)
            yield line, b""
            yield from ((data, data) for data in self.exactly(size))
            yield self.through(b"\r\n"), b""


def copy_stream(source, target, limit=None):
    """Copies until the source ends or `limit` bytes have passed. Returns False if the target stopped reading or the limit was reached."""
    try:
        while True:
            if not source.buffer:
                source.fill()
            data = source.take(len(source.buffer) if limit is None else limit)
            target.sendall(data)
            if limit is not None:
                limit -= len(data)
                if limit == 0:
                    return False
    except EOFError:
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_WR)
        return True
    except OSError:
        return False


def disconnect(*sockets):
    for sock in sockets:
        with contextlib.suppress(OSError):
            sock.shutdown(socket.SHUT_RDWR)


class Proxy:
    def __init__(self, path, upstream, intercept=None):
        """intercept(exchange) sees each request first. It returns None to forward the request, a Reply or a Cut."""
        self.path, self.upstream, self.intercept = path, upstream, intercept
        self.url = "unix://" + path
        self._exchanges, self._connections = [], set()

    def __enter__(self):
        self._listener = socket.socket(socket.AF_UNIX)
        self._listener.bind(self.path)
        self._listener.listen(256)
        threading.Thread(target=self._accept, daemon=True).start()
        return self

    def __exit__(self, *_):
        disconnect(self._listener)
        self._listener.close()
        self.break_connections()
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.path)

    def take(self):
        """Returns the exchanges since the last call, in the order in which the requests arrived."""
        taken, self._exchanges = self._exchanges, []
        return taken

    def seen(self):
        """Returns the same as take(), but keeps the exchanges."""
        return list(self._exchanges)

    def break_connections(self):
        """Closes every open connection, as the crash of an engine does."""
        disconnect(*list(self._connections))

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=[self._listener.accept()[0]], daemon=True).start()

    def _serve(self, sock):
        self._connections.add(sock)
        with sock, contextlib.suppress(EOFError, OSError):  # Either side may disconnect at any time.
            client = Peer(sock)
            while self._exchange(client):
                pass
        self._connections.discard(sock)

    def _exchange(self, client):
        """Serves one request. Returns whether the connection can carry another."""
        raw, (method, target, _), headers = client.head()
        parts = list(client.body(headers))
        url = urllib.parse.urlsplit(target)
        path = re.sub(r"^/v\d+\.\d+", "", urllib.parse.unquote(url.path))
        exchange = Exchange(method, path, urllib.parse.parse_qs(url.query, keep_blank_values=True), headers, b"".join(data for _, data in parts))
        self._exchanges.append(exchange)
        action = self.intercept(exchange) if self.intercept else None
        if isinstance(action, Reply):
            self._reply(client.sock, exchange, action)
            return True
        with socket.socket(socket.AF_UNIX) as sock:
            sock.connect(self.upstream)
            with contextlib.suppress(BrokenPipeError):  # The engine may respond before it has read the body.
                sock.sendall(raw + b"".join(wire for wire, _ in parts))
            return self._relay(client, Peer(sock, watched=client.sock), exchange, action.after_bytes if action else None)

    @staticmethod
    def _reply(sock, exchange, reply):
        exchange.status = reply.status
        exchange.response = reply.body if isinstance(reply.body, bytes) else json.dumps(reply.body).encode()
        headers = {"Content-Type": "application/json", "Content-Length": len(exchange.response), **reply.headers}
        head = f"HTTP/1.1 {reply.status} Status\r\n" + "".join(f"{name}: {value}\r\n" for name, value in headers.items()) + "\r\n"
        sock.sendall(head.encode() + (b"" if exchange.method == "HEAD" else exchange.response))

    def _relay(self, client, engine, exchange, limit):
        if exchange.method == "PRI":  # The client speaks HTTP/2 from the first byte.
            return self._tunnel(client, engine, limit)
        raw, (_, status, *_), headers = engine.head()
        exchange.status = int(status)
        client.sock.sendall(raw)
        if exchange.method == "HEAD" or exchange.status in (204, 304):
            return True
        if exchange.status == 101 or not {"content-length", "transfer-encoding"} & set(headers):
            return self._tunnel(client, engine, limit)
        for wire, data in engine.body(headers):
            if limit is not None and data:
                if len(data) >= limit:
                    client.sock.sendall(data[:limit])
                    return False
                limit -= len(data)
            if len(exchange.response) < MAX_RECORDED_BYTES:
                exchange.response += data
            client.sock.sendall(wire)
        return headers.get("connection", "").lower() != "close"

    @staticmethod
    def _tunnel(client, engine, limit):
        upload = threading.Thread(target=copy_stream, args=[client, engine.sock], daemon=True)
        upload.start()
        copy_stream(engine, client.sock, limit)
        disconnect(client.sock, engine.sock)
        upload.join()
        # Closing a socket with unread input would give the client a reset instead of the end of the stream.
        while client.sock.recv(1 << 16):
            pass
        return False
