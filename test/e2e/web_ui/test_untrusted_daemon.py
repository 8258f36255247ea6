"""`panal ui` serves its own scripts, whatever the daemon responds."""

import http.client
import http.server
import threading

from case import EngineCase
from web_ui.client import Page


class MockDaemon(http.server.BaseHTTPRequestHandler):
    """Serves its own web UI, redirects one route, and offers to keep every connection open."""
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        body = b'{"Components": [{"Name": "Panal", "Version": "0.22.0"}]}' if self.path.endswith("/version") else b"from the daemon"
        self.send_response(307 if self.path == "/moved" else 200)
        self.send_header("Location", "/lab")
        self.send_header("Connection", "keep-alive")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body if self.command == "GET" else b"")
        self.close_connection = True

    do_HEAD = do_GET

    def log_message(self, *_):
        pass


class UntrustedDaemonTest(EngineCase):
    images = ()

    def test_the_daemon_cannot_run_scripts_in_the_web_ui(self):
        daemon = http.server.ThreadingHTTPServer(("127.0.0.1", 0), MockDaemon)
        threading.Thread(target=daemon.serve_forever, daemon=True).start()
        self.addCleanup(daemon.server_close)
        self.addCleanup(daemon.shutdown)
        page = Page(self.host, "--no-browser", DOCKER_HOST=f"tcp://127.0.0.1:{daemon.server_port}").enter()

        for path, name in (("/", "index.html"), ("/app.js", "app.js"), ("/terminal.js", "terminal.js")):
            self.assertEqual(page.ask("GET", path).body, self.host.api("GET", "/panal/page/" + name).body)
        self.assertEqual(page.ask("GET", "/other.js").status, 404)
        self.assertEqual(page.ask("GET", "/engine/info").body, b"from the daemon")
        moved = page.ask("GET", "/engine/moved")
        self.assertEqual((moved.status, moved.headers.get("Location")), (503, None))

        connection = http.client.HTTPConnection("127.0.0.1", page.port)
        self.addCleanup(connection.close)
        connection.request("GET", "/engine/info", headers={"X-Panal-Session": page.token})
        self.assertTrue(connection.getresponse().will_close)
