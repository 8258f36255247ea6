"""The pause that the client at home requests for a checkpoint."""

import json
import socket

import lab


class Pause:
    def __init__(self, host: lab.Host, *names: str, seconds: float = 600) -> None:
        """Sends the request."""
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(lab.LONGEST_WAIT)
        self.socket.connect(host.socket)
        body = json.dumps({"IDs": names, "Timeout": int(seconds * 1e9)})
        self.socket.sendall(f"POST /panal/containers/pause HTTP/1.1\r\nHost: panal\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n"
                            f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        self.input = self.socket.makefile("rb")

    def __enter__(self) -> "Pause":
        """Returns once the containers are paused."""
        status = self.input.readline()
        if b" 101 " not in status:
            raise lab.LabError(status.decode())
        while self.input.readline().strip():
            pass
        return self

    def end(self) -> str | None:
        """Returns the error, or None if the daemon has not confirmed the pause."""
        self.socket.shutdown(socket.SHUT_WR)
        line = self.input.read()
        return json.loads(line)["Error"] if line else None

    def __exit__(self, *_: object) -> None:
        self.input.close()
        self.socket.close()
