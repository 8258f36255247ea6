"""A client of `panal ui` that sends requests as a browser does."""

import http.client
import json
import os
import re
import subprocess

from lab import BIN
from talk import LONGEST_WAIT, SLOW, Response, Stream
from test_attach import WebSocket

PANAL = os.path.join(BIN, "panal")


class Page:
    """`panal ui` as it runs for a user, and requests as a browser sends them."""

    def __init__(self, host, *flags, **environment):
        process = subprocess.Popen([PANAL, "ui", *flags], env={**host.environment(), **environment}, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.stream = Stream(process, "panal ui")
        host.streams.append(self.stream)
        self.port = int(re.search(r"http://127\.0\.0\.1:(\d+)\n", self.stream.read_until("\n")).group(1))
        self.code, self.token = self.next_code(), ""

    def next_code(self):
        return re.search(r"Code: +(\w{8})\n", self.stream.read_until("\n")).group(1)

    def ask(self, method, path, body=None, timeout=LONGEST_WAIT, **headers):
        """One request; headers are given as Content_Type, and None leaves one out."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=timeout * SLOW)
        try:
            fields = {"Host": f"127.0.0.1:{self.port}", "X-Panal-Session": self.token or None}
            fields.update({name.replace("_", "-"): value for name, value in headers.items()})
            if isinstance(body, (dict, list)):
                body = json.dumps(body)
                fields.setdefault("Content-Type", "application/json")
            connection.putrequest(method, path, skip_host=True, skip_accept_encoding=True)
            for name, value in fields.items():
                if value is not None:
                    connection.putheader(name, value)
            data = body.encode() if body else None
            if data:
                connection.putheader("Content-Length", str(len(data)))
            connection.endheaders(data)
            answer = connection.getresponse()
            return Response(answer.status, dict(answer.getheaders()), answer.read())
        finally:
            connection.close()

    def enter(self):
        self.token = self.ask("POST", "/session", {"code": self.code}).expect().json["token"]
        return self

    def socket(self, path, **headers):
        protocols = {"Host": f"127.0.0.1:{self.port}", "Sec-WebSocket-Protocol": f"panal, {self.token}"}
        return WebSocket(self.port, path, {**protocols, **{name.replace("_", "-"): value for name, value in headers.items()}})

    def changes(self):
        return Changes(self.socket("/engine/panal/changes"))


class Changes:
    """The cluster as a page puts it together from the lines that come."""

    def __init__(self, ws):
        self.ws, self.rest, self.lines = ws, b"", 0
        self.tables, self.first = {}, None
        self.first = self.next()

    def next(self):
        while b"\n" not in self.rest:
            opcode, payload = self.ws.receive()
            if opcode == 8:
                raise EOFError(payload)
            self.rest += payload
        line, _, self.rest = self.rest.partition(b"\n")
        change = json.loads(line)
        self.lines += 1
        if change.get("all"):
            self.tables = {}
        for table in ("nodes", "services", "tasks", "networks", "secrets", "configs", "volumes"):
            rows = self.tables.setdefault(table, {})
            rows.update({row["id"]: row for row in change.get(table, [])})
            for identity in change.get("gone", {}).get(table, []):
                rows.pop(identity, None)
        return change

    def until(self, condition):
        """Reads on until the tables are so. Whoever waits in vain gets a timeout of the socket."""
        while not condition(self):
            self.next()
        return self

    def named(self, table, name):
        return next((row for row in self.tables[table].values() if row["name"] == name), None)

    def tasks(self, service, state="running"):
        owner = self.named("services", service)
        return [row for row in self.tables["tasks"].values() if owner and row["service"] == owner["id"] and row["state"] == state and row["wanted"] == "running"]
