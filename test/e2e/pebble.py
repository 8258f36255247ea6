"""Debian's pebble, an ACME server for tests, and its name server, on the switch of a test cluster.

    ca = Pebble(cluster.switch).start()
    ca.point("shop.example.org", cluster.address(2))
    panal ingress acme {ca.flags}

The nodes reach pebble through a front end, which is this file run as a program. It logs the requests, and can withhold one
response, so that a test can kill a client at an exact step. It is also a DNS provider whose changes take effect late.
"""

import http.client
import http.server
import json
import os
import ssl
import sys
import threading
import urllib.parse
import urllib.request

from external_ca import make_authority, openssl, sign
from talk import until

ADDRESS = "10.77.0.100"  # also the resolver of the nodes
FRONT_PORT, PROVIDER_PORT, PEBBLE_PORT, MANAGEMENT_PORT, DNS_MANAGEMENT_PORT = 14443, 14080, 14000, 15000, 8055
PROPAGATION_SECONDS = 3
# The command of a DNS job in the alpine image.
DNS_JOB = ("sh", "-c", f'wget -q -O- "http://{ADDRESS}:{PROVIDER_PORT}/?step=$ACME_STEP&name=$ACME_NAME&value=$ACME_VALUE"')


class Pebble:
    def __init__(self, switch, lifetime_seconds=90 * 86400, eab_keys=None):
        """With `eab_keys`, the HMAC keys by their IDs, an account needs an external account binding."""
        self.switch, self.folder = switch, os.path.join(switch.scratch, "pebble")
        os.mkdir(self.folder)
        self.server_root, _ = make_authority(self.folder)
        request = openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=pebble", "-keyout", self.path("server.key"))
        self.write("server.crt", sign(self.folder, "authority", request, "/CN=pebble", [f"IP:{ADDRESS}"]))
        self.write("config.json", json.dumps({"pebble": {
            "listenAddress": f"{ADDRESS}:{PEBBLE_PORT}", "managementListenAddress": f"{ADDRESS}:{MANAGEMENT_PORT}", "httpPort": 80, "tlsPort": 443,
            "externalAccountBindingRequired": bool(eab_keys), "externalAccountMACKeys": eab_keys or {},
            "certificate": self.path("server.crt"), "privateKey": self.path("server.key"), "certificateValidityPeriod": lifetime_seconds}}))
        self.directory = f"https://{ADDRESS}:{FRONT_PORT}/dir"
        self.flags = ("--directory", self.directory, "--ca-file", self.server_root, "--accept-terms")
        self.root = self.path("root.crt")  # of the certificates that pebble issues

    def path(self, name):
        return os.path.join(self.folder, name)

    def write(self, name, text):
        with open(self.path(name + ".partial"), "w", encoding="ascii") as file:
            file.write(text)
        os.rename(self.path(name + ".partial"), self.path(name))

    def spawn(self, log, *argv, **environment):
        self.switch._ask({"op": "spawn", "argv": list(argv), "env": environment, "log": self.path(log)})

    def curl(self, url, *options):
        return self.switch.run_in("curl", "-fsS", "--noproxy", "*", "--max-time", "10", "--cacert", self.server_root, *options, url)

    def start(self, rejected_nonces_percent=20, name_server=True):
        if name_server:
            self.spawn("dns.log", "/usr/bin/pebble-challtestsrv", "-dns01", f"{ADDRESS}:53", "-management", f"{ADDRESS}:{DNS_MANAGEMENT_PORT}",
                       "-http01", "", "-https01", "", "-tlsalpn01", "", "-defaultIPv4", "", "-defaultIPv6", "")
        self.spawn("pebble.log", "/usr/bin/pebble", "-strict", "-config", self.path("config.json"), "-dnsserver", f"{ADDRESS}:53",
                   PEBBLE_VA_NOSLEEP="1", PEBBLE_AUTHZREUSE="0", PEBBLE_WFE_NONCEREJECT=str(rejected_nonces_percent))
        self.spawn("front.log", sys.executable, "-B", os.path.realpath(__file__), self.folder)
        until(lambda: self.curl(f"https://{ADDRESS}:{MANAGEMENT_PORT}/roots/0", "-o", self.root).code == 0, "pebble has a root")
        until(lambda: self.curl(self.directory).code == 0, "pebble's front end responds")
        return self

    def point(self, host, address):
        """Makes the host name resolve to the address, and to no other."""
        for action in ("clear-a", "add-a"):
            self.curl(f"http://{ADDRESS}:{DNS_MANAGEMENT_PORT}/{action}", "-d", json.dumps({"host": host, "addresses": [address]})).check()

    def log(self, kind):
        """The lines of this kind in the front end's log, as lists of words: "acme" (path, status), "dns" (step, name) or "held"."""
        with open(self.path("front.log"), encoding="utf-8") as file:
            return [line.split()[1:] for line in file if line.startswith(kind + " ")]

    def count(self, path, status=None):
        """The number of requests for a path that starts like this. By default, only those that succeeded."""
        return sum(seen.startswith(path) and (code == str(status) if status else code.startswith("2")) for seen, code in self.log("acme"))

    def withhold(self, path):
        """Pebble carries out the next successful request for this path, but its client gets no response."""
        self.write("withhold", path)

    def set_down(self, is_down):
        """While the CA is down, it closes every connection without a response."""
        self.write("down", "yes" if is_down else "")


def served_certificate(cluster, number, host, root):
    """The PEM of the certificate that a node serves for the host, or None if it has no valid one from this root."""
    done = cluster.switch.run_in("openssl", "s_client", "-connect", f"{cluster.address(number)}:443", "-servername", host, "-verify_hostname", host,
                                 "-CAfile", root, "-no-CApath", "-no-CAstore", "-verify_return_error", timeout=20)
    begin, end = done.out.find("-----BEGIN CERT"), done.out.find("-----END CERT")
    return done.out[begin:end] if done.code == 0 and begin >= 0 else None


class Handler(http.server.BaseHTTPRequestHandler):
    folder = ""

    def setting(self, name):
        try:
            with open(os.path.join(self.folder, name), encoding="ascii") as file:
                return file.read()
        except FileNotFoundError:
            return ""

    def log_message(self, *_):
        pass


class FrontEnd(Handler):
    context = None

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        if self.setting("down"):
            return
        # Pebble builds its URLs from the Host header, so they lead back here.
        connection = http.client.HTTPSConnection(ADDRESS, PEBBLE_PORT, context=self.context, timeout=20)
        connection.request(self.command, self.path, body or None, dict(self.headers))
        response = connection.getresponse()
        content = response.read()
        connection.close()
        print(f"acme {self.path} {response.status}\n", end="", flush=True)
        if response.status < 300 and (withheld := self.setting("withhold")) and self.path.startswith(withheld):
            os.unlink(os.path.join(self.folder, "withhold"))
            print(f"held {withheld}\n", end="", flush=True)
            self.rfile.read(1)  # until the client is gone
            return
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in ("transfer-encoding", "content-length"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_HEAD = do_POST = forward


class DnsProvider(Handler):
    def do_GET(self):
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        print(f"dns {query['step']} {query['name']}\n", end="", flush=True)
        action, delay = ("set-txt", PROPAGATION_SECONDS) if query["step"] == "present" else ("clear-txt", 0)
        record = json.dumps({"host": query["name"] + ".", "value": query["value"]}).encode()
        threading.Timer(delay, lambda: urllib.request.urlopen(f"http://{ADDRESS}:{DNS_MANAGEMENT_PORT}/{action}", record).close()).start()
        self.send_response(200)
        self.end_headers()


def serve(folder):
    Handler.folder = folder
    FrontEnd.context = ssl.create_default_context(cafile=folder + "/authority.crt")
    FrontEnd.context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    provider = http.server.ThreadingHTTPServer((ADDRESS, PROVIDER_PORT), DnsProvider)
    threading.Thread(target=provider.serve_forever, daemon=True).start()
    server = http.server.ThreadingHTTPServer((ADDRESS, FRONT_PORT), FrontEnd)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder + "/server.crt", folder + "/server.key")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()


if __name__ == "__main__":
    serve(sys.argv[1])
