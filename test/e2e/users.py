"""A user of a swarm, who connects over TLS from another machine."""

import contextlib
import http.client
import json
import os
import socket
import ssl
import subprocess
import tarfile
import tempfile

import lab
import net
from panal_cli import PANAL, panal
from talk import LONGEST_WAIT, SLOW, Response, Stream

PORT = 2376


class User:
    def __init__(self, cluster, name, *flags, node=1):
        """Creates the user on that manager, and imports the context with the stock client."""
        self.cluster, self.name, self.node = cluster, name, node
        self.home = tempfile.mkdtemp(dir=cluster.switch.scratch)
        self.prefix = lab.CLIENTS
        self.keeps_alive, self.idle = False, None
        self.import_context("create", name, *flags)

    def import_context(self, *command):
        path = os.path.join(self.home, "context")
        panal(self.cluster.host(self.node), "user", *command, "-o", path).check()
        with tarfile.open(path) as archive:
            for name in ("ca", "cert", "key"):
                self.write(name + ".pem", archive.extractfile(f"tls/docker/{name}.pem").read().decode())
        self.tls = ssl.create_default_context(cafile=os.path.join(self.home, "ca.pem"))
        self.tls.load_cert_chain(os.path.join(self.home, "cert.pem"), os.path.join(self.home, "key.pem"))
        self.config = tempfile.mkdtemp(dir=self.home)
        self.run("docker", "--context", "default", "context", "import", "prod", path).check()

    def write(self, name, text):
        path = os.path.join(self.home, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def command(self, words):
        with open(os.path.join(self.config, "config.json"), "w", encoding="utf-8") as file:
            json.dump({"cliPluginsExtraDirs": [os.path.join(self.prefix, lab.PLUGINS)]}, file)
        path = f"{self.prefix}/bin:{os.path.dirname(PANAL)}:{os.environ['PATH']}"
        return ["nsenter", "-t", str(self.cluster.switch.init_pid), "-n", "--", "env", "-i", "-C", self.home, f"PATH={path}", f"HOME={self.home}",
                f"DOCKER_CONFIG={self.config}", "DOCKER_CONTEXT=prod", *map(str, words)]

    def run(self, *words, input=""):
        done = subprocess.run(self.command(words), input=input, capture_output=True, text=True, timeout=3 * LONGEST_WAIT * SLOW, check=False)
        return lab.Result(list(map(str, words)), done.returncode, done.stdout, done.stderr)

    def docker(self, *words, input=""):
        return self.run("docker", *words, input=input)

    def panal(self, *words):
        return self.run("panal", *words)

    def stream(self, *words):
        process = subprocess.Popen(self.command(words), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        return Stream(process, " ".join(words))

    def connect(self, node=None):
        address = self.cluster.address(node or self.node)
        plain = net.make_socket(self.cluster.switch, netns="host")
        plain.settimeout(LONGEST_WAIT * SLOW)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        try:
            plain.connect((address, PORT))
        except OSError:
            plain.close()
            raise
        connection = http.client.HTTPConnection(address)
        connection.sock = self.tls.wrap_socket(plain, server_hostname=address)
        return connection

    def api(self, method, path, body=None, node=None, read=http.client.HTTPResponse.read):
        """Sends one request. `read` returns the body, and may stop early for a response that does not end."""
        connection, self.idle = self.idle or self.connect(node), None
        try:
            text = body if body is None or isinstance(body, str | bytes) else json.dumps(body)
            connection.request(method, path, text, {"Content-Type": "application/json"})
            with connection.getresponse() as response:
                result = Response(response.status, dict(response.getheaders()), read(response))
                if self.keeps_alive and response.isclosed() and not response.will_close:
                    self.idle = connection
                return result
        finally:
            if connection is not self.idle:
                connection.close()

    @contextlib.contextmanager
    def keep_alive(self):
        """Reuses one connection, which is ten times as fast."""
        self.keeps_alive = True
        try:
            yield self
        finally:
            if self.idle:
                self.idle.close()
            self.keeps_alive, self.idle = False, None
