"""A BuildKit client that does next to nothing itself: what it measures is the engine. It makes the calls that `docker build` makes, from a
folder that lies in memory.

Its HTTP/2 is as much as two engines need that keep to the rules: no priorities, no push; headers by Debian's python3-hpack.
"""

import bisect
import collections
import os
import secrets
import select
import socket
import stat
import struct
import sys
import threading
from collections.abc import Iterable, Iterator

REPO = os.path.dirname(os.path.dirname(os.path.realpath(__file__)))
sys.path.append(os.path.join(REPO, "build", "peer", "usr", "lib", "python3", "dist-packages"))
import hpack  # type: ignore  # noqa: E402

DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY, WINDOW, CONTINUATION = 0, 1, 3, 4, 6, 7, 8, 9
END_STREAM, ACK, END_HEADERS, PADDED, PRIORITY = 1, 1, 4, 8, 32
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
FRAME, LARGEST_WINDOW = 16384, 2**31 - 1
STAT, REQUEST, CONTENT, END = range(4)  # kinds of the packets that files travel in
METHODS = ("moby.filesync.v1.FileSync/DiffCopy", "moby.filesync.v1.Auth/Credentials", "grpc.health.v1.Health/Check")
UNIMPLEMENTED = "12"


class Refused(Exception):
    """The engine's answer is an error."""


# ---- protobuf: what there is of it in these messages
def varint(value: int) -> bytes:
    out = bytearray()
    while value > 127:
        out.append(value & 127 | 128)
        value >>= 7
    return bytes(out) + bytes([value])


def field(number: int, value: int | str | bytes) -> bytes:
    if isinstance(value, int):
        return varint(number << 3) + varint(value) if value else b""
    data = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(data)) + data


def texts(number: int, pairs: dict[str, str]) -> bytes:
    return b"".join(field(number, field(1, key) + field(2, value)) for key, value in pairs.items())


def fields(message: bytes) -> Iterator[tuple[int, int | bytes]]:
    at = 0

    def number() -> int:
        nonlocal at
        value = shift = 0
        while True:
            byte = message[at]
            at += 1
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return value
    while at < len(message):
        key = number()
        value = number()
        if key & 7 == 2:
            at += value
            yield key >> 3, message[at - value:at]
        else:
            yield key >> 3, value


def framed(message: bytes) -> bytes:
    return b"\0" + struct.pack(">I", len(message)) + message


def packets(number: int, data: bytes) -> bytes:
    """A file as it travels, when it is the list's entry `number`."""
    head = field(1, CONTENT) + field(3, number)
    return b"".join(framed(head + field(4, data[at:at + 32768])) for at in range(0, len(data), 32768)) + framed(head)


# ---- a folder in memory
class Folder:
    def __init__(self, root: str) -> None:
        self.names: list[str] = []
        self.stats: list[bytes] = []  # packets, framed
        self.files: dict[int, bytes] = {}
        for path, _, names in sorted(os.walk(root), key=lambda entry: entry[0].split("/")):
            for name in names + ([] if path == root else [""]):
                self._add(root, os.path.join(path, name).rstrip("/"))
        order = sorted(range(len(self.names)), key=lambda at: self.names[at].split("/"))
        self.files = {place: self.files[at] for place, at in enumerate(order) if at in self.files}
        self.names, self.stats = [self.names[at] for at in order], [self.stats[at] for at in order]
        self.packets = {place: packets(place, data) for place, data in self.files.items()}

    def _add(self, root: str, path: str) -> None:
        info = os.stat(path)
        folder = stat.S_ISDIR(info.st_mode)
        size = 0 if folder else info.st_size
        mode = info.st_mode & 0o777 | (1 << 31 if folder else 0)
        name = os.path.relpath(path, root)
        entry = field(1, name) + field(2, mode) + field(5, size) + field(6, info.st_mtime_ns)
        if not folder:
            with open(path, "rb") as file:
                self.files[len(self.names)] = file.read()
        self.names.append(name)
        self.stats.append(framed(field(2, entry)))

    def below(self, paths: list[str]) -> list[int]:
        """Places of what is named, with the folders above; of everything when nothing is."""
        if not paths or "." in paths:
            return list(range(len(self.names)))
        # A scan of all names would count as the engine's time.
        def span(parts: list[str]) -> range:
            def prefix(name: str) -> list[str]:
                return name.split("/")[:len(parts)]
            return range(bisect.bisect_left(self.names, parts, key=prefix), bisect.bisect_right(self.names, parts, key=prefix))

        places: set[int] = set()
        for parts in (path.split("/") for path in paths):
            places.update(span(parts))
            for depth in range(1, len(parts)):
                places.update(span(parts[:depth])[:1])
        return sorted(places)


# ---- HTTP/2
class Call:
    def __init__(self, window: int) -> None:
        self.window = window
        self.waiting: collections.deque[memoryview] = collections.deque()
        self.received = b""
        self.messages: collections.deque[bytes] = collections.deque()
        self.headers: list[tuple[str, str]] = []
        self.status: str | None = None  # gRPC's, when it has ended
        self.trailers: list[tuple[str, str]] | None = None  # to send when nothing waits any more


class Connection:
    """Both sides of gRPC; one thread works on it at a time."""

    def __init__(self, path: str, route: str, headers: Iterable[tuple[str, str]], is_client: bool) -> None:
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.connect(path)
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers)
        self.socket.sendall(f"POST {route} HTTP/1.1\r\nHost: docker\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n{lines}\r\n".encode())
        answer = b""
        while not answer.endswith(b"\r\n\r\n"):
            piece = self.socket.recv(1)
            if not piece:
                raise Refused(f"{route}: {answer!r}")
            answer += piece
        if b" 101 " not in answer.split(b"\r\n")[0]:
            raise Refused(f"{route}: {answer!r}")
        self.encoder, self.decoder = hpack.Encoder(), hpack.Decoder()
        self.decoder.max_header_list_size = 1 << 24
        self.calls: dict[int, Call] = {}
        self.window = self.first_window = 65535
        self.next_id, self.is_client = 1, is_client
        self.block = b""
        if is_client:
            self.socket.sendall(PREFACE)
        self.frame(SETTINGS, 0, 0, struct.pack(">HIHI", 4, LARGEST_WINDOW, 3, 1000))
        self.frame(WINDOW, 0, 0, struct.pack(">I", LARGEST_WINDOW - 65535))
        self.buffer = b""
        if not is_client:
            while len(self.buffer) < len(PREFACE):
                self.buffer += self.socket.recv(65536)
            self.buffer = self.buffer[len(PREFACE):]

    def frame(self, kind: int, flags: int, stream: int, payload: bytes | memoryview = b"") -> None:
        self.socket.sendall(struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload)

    def call(self, method: str, request: bytes, headers: Iterable[tuple[str, str]] = ()) -> Call:
        stream, self.next_id = self.next_id, self.next_id + 2
        self.calls[stream] = Call(self.first_window)
        base = [(":method", "POST"), (":scheme", "http"), (":path", method), (":authority", "localhost"), ("content-type", "application/grpc"), ("te", "trailers")]
        self.frame(HEADERS, END_HEADERS, stream, self.encoder.encode([*base, *headers]))
        self.frame(DATA, END_STREAM, stream, framed(request))
        return self.calls[stream]

    def answer(self, stream: int) -> None:
        self.frame(HEADERS, END_HEADERS, stream, self.encoder.encode([(":status", "200"), ("content-type", "application/grpc")]))

    def send(self, stream: int, *pieces: bytes) -> None:
        self.calls[stream].waiting.extend(map(memoryview, pieces))
        self.flush(stream)

    def finish(self, stream: int, status: str = "0") -> None:
        self.calls[stream].trailers = [("grpc-status", status)]
        self.flush(stream)

    def flush(self, stream: int) -> None:
        call = self.calls[stream]
        pieces: list[bytes | memoryview] = []
        while call.waiting and call.window > 0 and self.window > 0:
            data = call.waiting.popleft()
            piece = data[:min(FRAME, call.window, self.window)]
            if len(piece) < len(data):
                call.waiting.appendleft(data[len(piece):])
            call.window -= len(piece)
            self.window -= len(piece)
            pieces += [struct.pack(">IBI", len(piece) << 8, 0, stream), piece]
        if pieces:
            self.socket.sendall(b"".join(pieces))
        if call.trailers and not call.waiting:
            self.frame(HEADERS, END_HEADERS | END_STREAM, stream, self.encoder.encode(call.trailers))
            del self.calls[stream]

    def step(self) -> list[int]:
        """Takes what has come; the calls that are new or have something new. Raises EOFError at the end."""
        piece = self.socket.recv(1 << 18)
        if not piece:
            raise EOFError
        self.buffer += piece
        at, touched = 0, []
        while len(self.buffer) - at >= 9:
            head, flags, stream = struct.unpack_from(">IBI", self.buffer, at)
            if len(self.buffer) - at < 9 + (head >> 8):
                break
            at += 9 + (head >> 8)
            if self.take(head & 255, flags, stream, self.buffer[at - (head >> 8):at]):
                touched.append(stream)
        self.buffer = self.buffer[at:]
        return touched

    def take(self, kind: int, flags: int, stream: int, payload: bytes) -> bool:
        call = self.calls.get(stream)
        if kind == DATA and call:
            call.received += payload[1:-payload[0]] if flags & PADDED else payload
            at = 0
            while len(call.received) - at >= 5 and len(call.received) - at >= 5 + (size := int.from_bytes(call.received[at + 1:at + 5], "big")):
                call.messages.append(call.received[at + 5:at + 5 + size])
                at += 5 + size
            call.received = call.received[at:]
            return True
        if kind == WINDOW:
            grown, = struct.unpack(">I", payload)
            if stream == 0:
                self.window += grown
            elif call:
                call.window += grown
            for waiting in [stream] if call else list(self.calls):
                self.flush(waiting)
        elif kind == SETTINGS and not flags & ACK:
            for name, value in struct.iter_unpack(">HI", payload):
                if name == 4:
                    for other in self.calls.values():
                        other.window += value - self.first_window
                    self.first_window = value
            self.frame(SETTINGS, ACK, 0)
        elif kind == PING and not flags & ACK:
            self.frame(PING, ACK, 0, payload)
        elif kind in (HEADERS, CONTINUATION):
            return self.take_headers(kind, flags, stream, payload)
        elif kind == RESET and call:
            call.status = call.status or "reset"
            return True
        return False

    def take_headers(self, kind: int, flags: int, stream: int, payload: bytes) -> bool:
        if kind == HEADERS and flags & PRIORITY:
            payload = payload[5:]
        self.block += payload
        if not flags & END_HEADERS:
            return False
        headers = self.decoder.decode(self.block)
        self.block = b""
        call = self.calls.get(stream)
        if not call:
            if self.is_client:
                return False
            call = self.calls[stream] = Call(self.first_window)
        call.headers += headers
        call.status = dict(call.headers).get("grpc-status", call.status)
        return True


# ---- a client
class Session(threading.Thread):
    """Hands the engine what it asks for, until it hangs up or close()."""

    def __init__(self, path: str, identity: str, folder: Folder) -> None:
        super().__init__(daemon=True)
        headers = [("X-Docker-Expose-Session-Uuid", identity), ("X-Docker-Expose-Session-Name", "bench"), ("X-Docker-Expose-Session-Sharedkey", "bench:" + str(id(self.__class__)))]
        headers += [("X-Docker-Expose-Session-Grpc-Method", "/" + method) for method in METHODS]
        self.connection, self.folder = Connection(path, "/session", headers, False), folder
        self.lists: dict[int, list[int]] = {}

    def run(self) -> None:
        try:
            while True:
                for stream in dict.fromkeys(self.connection.step()):
                    if stream in self.connection.calls:
                        self.serve(stream)
        except (EOFError, OSError):
            pass

    def serve(self, stream: int) -> None:
        call = self.connection.calls[stream]
        method = dict(call.headers).get(":path", "")
        if stream not in self.lists:
            self.lists[stream] = []
            self.connection.answer(stream)
            if method == "/grpc.health.v1.Health/Check":
                self.connection.send(stream, framed(field(1, 1)))
                return self.connection.finish(stream)
            if method != "/moby.filesync.v1.FileSync/DiffCopy":
                return self.connection.finish(stream, UNIMPLEMENTED)
            self.lists[stream] = self.folder.below([value for name, value in call.headers if name == "followpaths"])
            self.connection.send(stream, b"".join(self.folder.stats[place] for place in self.lists[stream]) + framed(b""))
        out, places = [], self.lists[stream]
        while call.messages:
            packet = dict(fields(call.messages.popleft()))
            number = int(packet.get(3, 0))
            if packet.get(1) == REQUEST:
                place = places[number]
                out.append(self.folder.packets[place] if place == number else packets(number, self.folder.files[place]))
            elif packet.get(1) == END:
                self.connection.send(stream, *out, framed(field(1, END)))
                return self.connection.finish(stream)
        self.connection.send(stream, *out)
        return None


def build(path: str, folder: Folder, name: str, options: dict[str, str] | None = None) -> str:
    """docker build -t NAME of a folder whose Dockerfile is in it, at the engine's socket `path`; the image's id."""
    reference, identity = secrets.token_hex(12), secrets.token_hex(12)
    attributes = texts(7, wanted := {"filename": "Dockerfile", "image-resolve-mode": "local", **(options or {})})
    control = Connection(path, "/grpc", [], True)
    status = control.call("/moby.buildkit.v1.Control/Status", field(1, reference))
    exporter = field(1, "moby") + texts(2, {"name": name})
    solve = control.call("/moby.buildkit.v1.Control/Solve", field(1, reference) + field(3, "moby") + texts(4, {"name": name}) + field(5, identity) + attributes
                         + field(8, b"") + field(13, exporter))
    session = Session(path, identity, folder)
    session.start()

    def wait(call: Call) -> bytes:
        while call.status is None:
            if not select.select([control.socket], [], [], 120)[0]:
                raise Refused("no word from the engine for two minutes")
            control.step()
            status.messages.clear()
        if call.status != "0":
            raise Refused(dict(call.headers).get("grpc-message", "status " + call.status))
        return call.messages.popleft() if call.messages else b""

    try:
        metadata = [("buildkit-controlapi-buildid", reference)]
        request = field(2, "dockerfile.v0") + texts(3, wanted) + field(5, 1) + field(6, 1)
        result = dict(fields(wait(control.call("/moby.buildkit.v1.frontend.LLBBridge/Solve", request, metadata))))
        wait(control.call("/moby.buildkit.v1.frontend.LLBBridge/Return", field(1, result[3]), metadata))
        told = [dict(fields(value)) for number, value in fields(wait(solve)) if number == 1 and isinstance(value, bytes)]
        return {str(pair[1], "utf-8"): str(pair[2], "utf-8") for pair in told}["containerimage.digest"]  # type: ignore[arg-type]
    finally:
        session.connection.socket.shutdown(socket.SHUT_RDWR)  # wakes the thread that reads it
        session.join()
        session.connection.socket.close()
        control.socket.close()
