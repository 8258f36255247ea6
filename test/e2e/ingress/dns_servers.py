"""BIND and a mock of the APIs of Cloudflare and IONOS, on the switch of a test cluster.

    dns = DnsServers(cluster.switch).start()
    ca = Pebble(cluster.switch).start(name_server=False)
    dns.trust_on(cluster.host(1))

BIND is the resolver of the nodes, and accepts updates (RFC 2136) for example.org and example.net. The mock is this file run as a
program. It has the zone example.org, and the routes and response envelopes for zones and DNS records.
"""

import http.server
import json
import os
import secrets
import shutil
import ssl
import subprocess
import sys
import urllib.parse

from external_ca import make_authority, openssl, sign
from pebble import ADDRESS
from talk import until

API_HOST, ZONE, ZONE_ID = "api.cloudflare.com", "example.org", "5f1e" * 8
IONOS_HOST, IONOS_KEY = "api.hosting.ionos.com", "prefix.test-secret"
ZONES = (ZONE, "example.net", API_HOST, IONOS_HOST)
REGISTRY_ADDRESS, PUBLIC_ADDRESS = "10.77.0.102", "10.77.0.103"
TOKEN, READ_ONLY_TOKEN = "test-token-that-edits", "test-token-that-reads"
EMAIL, GLOBAL_KEY = "me@example.org", "test-global-key"
TSIG_SECRET = "c2VjcmV0LWtleS1vZi10aGlydHktdHdvLWJ5dGVzISE="
RFC2136 = f"RFC2136_NAMESERVER={ADDRESS}:53\nRFC2136_TSIG_KEY=acme\nRFC2136_TSIG_ALGORITHM=hmac-sha256.\nRFC2136_TSIG_SECRET={TSIG_SECRET}\n"
NSUPDATE = ("nsupdate", "-y", f"hmac-sha256:acme:{TSIG_SECRET}")


def update_script(change):
    return f"server {ADDRESS}\nupdate {change}\nsend\n"


def zone_statement(zone, file):
    return f'zone {zone} {{ type primary; file "{file}"; allow-update {{ key acme; }}; }};\n'


class DnsServers:
    def __init__(self, switch):
        self.switch, self.folder = switch, os.path.join(switch.scratch, "dns")
        os.mkdir(self.folder)
        self.root, _ = make_authority(self.folder)
        request = openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=api", "-keyout", self.path("api.key"))
        self.write("api.crt", sign(self.folder, "authority", request, "/CN=api", [f"DNS:{API_HOST}", f"DNS:{IONOS_HOST}"]))
        self.accept_token(TOKEN)
        config = self.options(ADDRESS + ";")
        for zone in ZONES:
            self.write(zone, f"$TTL 60\n@ SOA ns admin 1 60 60 600 60\n@ NS ns\n@ A {ADDRESS}\nns A {ADDRESS}\n")
            config += zone_statement(zone, zone)
        self.write("named.conf", config)

    def options(self, addresses):
        return f"""options {{ directory "{self.folder}"; pid-file none; session-keyfile none; listen-on {{ {addresses} }}; listen-on-v6 {{ none; }};
                              recursion no; dnssec-validation no; notify no; }};
                   controls {{ }};
                   key acme {{ algorithm hmac-sha256; secret "{TSIG_SECRET}"; }};\n"""

    def path(self, name):
        return os.path.join(self.folder, name)

    def write(self, name, text):
        with open(self.path(name), "w", encoding="ascii") as file:
            file.write(text)

    def start(self):
        named = shutil.copy("/usr/sbin/named", self.folder)  # AppArmor confines the original to Debian's directories.
        environment = {"PATH": "/usr/bin:/bin", "PYTHONPATH": os.path.dirname(os.path.dirname(os.path.realpath(__file__)))}
        for log, argv in (("named.log", [named, "-g", "-n", "1", "-c", self.path("named.conf")]),
                          ("api.log", [sys.executable, "-B", os.path.realpath(__file__), self.folder])):
            self.switch._ask({"op": "spawn", "argv": argv, "env": environment, "log": self.path(log)})
        until(lambda: os.path.exists(self.path("ready")), "the mock listens")
        until(lambda: all(self.records(zone, "A") == [ADDRESS] for zone in ZONES), "BIND has its zones")
        return self

    def trust_on(self, host):
        """Restarts the host's daemon with the root of the mock's certificate."""
        host.engine_environment.update(SSL_CERT_FILE=self.root, SSL_CERT_DIR="/nonexistent")
        host.restart()

    def accept_token(self, token):
        """Revokes the previous token."""
        self.write("token", token)

    def add(self, name, kind, value):
        self.switch.run_in(*NSUPDATE, input=update_script(f"add {name} 60 {kind} {value}")).check()

    def records(self, name, kind="TXT"):
        return self.switch.run_in("dig", "+short", "+tries=1", f"@{ADDRESS}", name, kind).out.split()


class SplitDnsServers(DnsServers):
    """The resolver has a private zone example.org. The server of the top-level domain refers to the public one, at PUBLIC_ADDRESS."""

    def __init__(self, switch):
        super().__init__(switch)
        for address in (REGISTRY_ADDRESS, PUBLIC_ADDRESS):
            switch.run_in("ip", "address", "add", address + "/32", "dev", "lo").check()
        head = "$TTL 60\n@ SOA ns admin 1 60 60 600 60\n@ NS ns\n"
        for name in ("org", "private-org"):
            self.write(name, f"{head}ns A {REGISTRY_ADDRESS}\nexample NS ns.example\nns.example A {PUBLIC_ADDRESS}\n")
        self.write("public", f"{head}ns A {PUBLIC_ADDRESS}\n")
        views = {REGISTRY_ADDRESS: {"org": "org"}, PUBLIC_ADDRESS: {ZONE: "public"}, ADDRESS: {"org": "private-org", **{zone: zone for zone in ZONES}}}
        config = self.options(" ".join(address + ";" for address in views))
        for address, files in views.items():
            config += f'view "{address}" {{ match-destinations {{ {address}; }}; {"".join(zone_statement(*entry) for entry in files.items())} }};\n'
        self.write("named.conf", config)


class ProviderApi(http.server.BaseHTTPRequestHandler):
    records = {}

    def reply(self, status, result, errors=()):
        body = {"result": result, "success": not errors, "errors": errors, "messages": []}
        if isinstance(result, list):
            body["result_info"] = {"page": 1, "per_page": 20, "count": len(result), "total_count": len(result), "total_pages": 1}
        self.send_json(status, body)

    def send_json(self, status, body):
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        content = json.dumps(body, separators=(",", ":")).encode()
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def refuse(self, status, code, message):
        self.reply(status, None, [{"code": code, "message": message}])

    def is_authorized(self):
        with open("token", encoding="ascii") as file:
            tokens = [file.read(), *([READ_ONLY_TOKEN] if self.command == "GET" else [])]
        return (self.headers["Authorization"] in [f"Bearer {token}" for token in tokens]
                or (self.headers["X-Auth-Email"], self.headers["X-Auth-Key"]) == (EMAIL, GLOBAL_KEY))

    def publish(self, action, record):
        subprocess.run(NSUPDATE, input=update_script(f'{action} {record["name"]} {record["ttl"]} {record["type"]} "{record["content"]}"'), text=True, check=True)

    def respond_as_ionos(self, path, body):
        zone_path = f"/dns/v1/zones/{ZONE_ID}"
        if self.headers["X-API-Key"] != IONOS_KEY:
            self.send_json(401, {"message": "Invalid API key."})
        elif len(self.headers.get_all("Content-Type", [])) > 1:
            self.send_json(400, {"message": "Repeated header."})
        elif (self.command, path) == ("GET", "/dns/v1/zones"):
            self.send_json(200, [{"name": ZONE, "id": ZONE_ID, "type": "NATIVE"}])
        elif (self.command, path) == ("GET", zone_path):
            self.send_json(200, {"records": [{**record, "content": f'"{record["content"]}"'} for record in self.records.values()]})
        elif (self.command, path) == ("POST", zone_path + "/records"):
            record = {**json.loads(body)[0], "id": secrets.token_hex(16)}
            self.records[record["id"]] = record
            self.publish("add", record)
            self.send_json(201, [record])
        elif self.command == "DELETE" and (record := self.records.pop(path.removeprefix(zone_path + "/records/"), None)):
            self.publish("delete", record)
            self.send_json(200, {})
        else:
            self.send_json(404, {"message": "Not found."})

    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        url = urllib.parse.urlsplit(self.path)
        query, records_path = dict(urllib.parse.parse_qsl(url.query)), f"/client/v4/zones/{ZONE_ID}/dns_records"
        if self.headers["Host"] == IONOS_HOST:
            self.respond_as_ionos(url.path, body)
        elif not self.is_authorized():
            self.refuse(403, 10000, "Authentication error")
        elif (self.command, url.path) == ("GET", "/client/v4/zones"):
            self.reply(200, [{"id": ZONE_ID, "name": ZONE, "status": "active"}] if query.get("name", ZONE) == ZONE else [])
        elif (self.command, url.path) == ("GET", records_path):
            self.reply(200, [record for record in self.records.values() if query.items() <= record.items()])
        elif (self.command, url.path, self.headers["Content-Type"]) == ("POST", records_path, "application/json"):
            record = {"id": secrets.token_hex(16), **json.loads(body)}
            self.records[record["id"]] = record
            self.publish("add", record)
            self.reply(200, record)
        elif self.command == "DELETE" and (record := self.records.pop(url.path.removeprefix(records_path + "/"), None)):
            self.publish("delete", record)
            self.reply(200, {"id": record["id"]})
        else:
            self.refuse(404, 7000, "No route for that URI")

    do_GET = do_POST = do_DELETE = respond


def serve(folder):
    os.chdir(folder)
    server = http.server.HTTPServer((ADDRESS, 443), ProviderApi)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("api.crt", "api.key")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    os.mkdir("ready")
    server.serve_forever()


if __name__ == "__main__":
    serve(sys.argv[1])
