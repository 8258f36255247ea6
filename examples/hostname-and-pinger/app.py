"""Says on which host it runs."""

import http.server
import os
import signal
import socket
import sys

GREETING = os.environ.get("GREETING", "Saludos desde")


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = f"{GREETING} {socket.gethostname()}!\n".encode()
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def main() -> None:
    if not GREETING:
        sys.exit("GREETING must not be empty")
    # The first process of a container gets no default for SIGTERM. Requests that have begun are answered before it ends.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    http.server.ThreadingHTTPServer.daemon_threads = False
    with http.server.ThreadingHTTPServer(("", 3000), Page) as server:
        print("Server listening on port 3000!", flush=True)
        server.serve_forever()


if __name__ == "__main__":
    main()
