"""The client at home against a daemon that fails a request."""

import base64
import hashlib
import http.server
import json
import socketserver
import subprocess
import tempfile
import threading
import unittest

import lab
from panal_cli import PANAL
from projects.fixture import compose_file, service


class FailingList(http.server.BaseHTTPRequestHandler):
    """Has no objects, and fails to list the containers."""

    def do_GET(self):
        is_failing = self.path.partition("?")[0].endswith("/containers/json")
        body = b'{"message": "the list is unavailable"}' if is_failing else b'{"message": "no such object"}'
        self.send_response(500 if is_failing else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class PreparationTest(unittest.TestCase):
    def test_a_failed_list_of_containers_is_not_an_empty_one(self):
        root = self.enterContext(tempfile.TemporaryDirectory())
        server = self.enterContext(socketserver.ThreadingUnixStreamServer(root + "/api.sock", FailingList))
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.shutdown)
        text = compose_file(web=service()).encode()
        digest = hashlib.sha256(text).hexdigest()
        request = {"Project": "shop", "Directory": "/git/shop", "Checkout": True, "DryRun": True,
                   "Upload": {"Git": True, "Versions": {"compose.yaml": "f" + digest}, "Contents": {digest: base64.b64encode(text).decode()}}}
        done = subprocess.run(["sh", "-c", '"$@" 3>&1', "sh", PANAL, "__home", root + "/api.sock", root, "prepare"], input=json.dumps(request), env={"HOME": root},
                              capture_output=True, text=True, timeout=lab.LONGEST_WAIT * lab.SLOW, check=True)
        self.assertIn("the list is unavailable", json.loads(done.stdout).get("Error", ""))
