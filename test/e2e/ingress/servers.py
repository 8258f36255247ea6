"""Traefik's configuration for servers on the host and the LAN, and the responses that it must yield.

test/traefik holds the real Traefik to the same responses.
"""

import contextlib
import http.client
import http.server
import os
import socket
import threading
from collections.abc import Callable, Iterator

import lab
import net
from proxy_client import HTTP1
from sso import SESSION, sso_mount

NAS_PORT = 5000
NAS = f"{lab.CLIENT_ADDRESS}:{NAS_PORT}"
NGINX = """server {
    listen 8444 ssl http2;
    ssl_certificate /etc/nginx/conf.d/site.pem;
    ssl_certificate_key /etc/nginx/conf.d/site.pem;
    return 200 "$server_protocol $ssl_server_name";
}
"""
STATIC = {"entrypoints.web.address": ":80", "entrypoints.web.forwardedheaders.trustedips": lab.CLIENT_ADDRESS,
          "entrypoints.tls.address": ":443", "entrypoints.tls.http.tls": "true", "serverstransport.insecureskipverify": "true"}
# By the name of the site, which is also that of its router, service and middleware.
URLS = {"nas": f"http://{NAS}/ignored", "own": f"http://{NAS}", "gateway": "http://host.docker.internal:3000",
        "published": "http://host.docker.internal:8091", "h2": "https://backend:8444", "h1": "https://backend:8444"}
MIDDLEWARES = {"zip": {"compress.excludedcontenttypes": "text/css"}, "strip": {"stripprefixregex.regex": "/v[0-9]+,/(a|b)/"},
               "cdn": {"ipallowlist.sourcerange": "198.51.100.0/24", "ipallowlist.ipstrategy.depth": "1"},
               "secure": {"redirectscheme.scheme": "https"}, "login": {"forwardauth.address": "http://auth:9091"}}
DYNAMIC = {
    **{f"http.routers.{name}.rule": f"Host(`{name}.test`)" for name in (*URLS, *MIDDLEWARES)},
    **{f"http.routers.{name}.service": name if name in URLS else "nas" for name in (*URLS, *MIDDLEWARES)},
    **{f"http.routers.{name}.middlewares": name for name in MIDDLEWARES},
    **{f"http.middlewares.{name}.{key}": value for name, options in MIDDLEWARES.items() for key, value in options.items()},
    **{f"http.services.{name}.loadbalancer.servers[0].url": url for name, url in URLS.items()},
    "http.services.own.loadbalancer.passhostheader": "false", "http.services.h1.loadbalancer.serverstransport": "old",
    "http.serverstransports.old.insecureskipverify": "true", "http.serverstransports.old.disablehttp2": "true",
    "http.serverstransports.old.servername": "other.lan"}
HOME_LABELS = {"traefik.enable": "true",
               "traefik.http.routers.home.rule": "Host(`home.test`)", "traefik.http.routers.home.service": "home",
               "traefik.http.services.home.loadbalancer.server.port": "3000",
               "traefik.http.routers.url.rule": "Host(`url.test`)", "traefik.http.routers.url.service": "url",
               "traefik.http.services.url.loadbalancer.server.url": f"http://{NAS}"}

GZIP = {"Accept-Encoding": "gzip"}
UPGRADE = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==", "Sec-WebSocket-Version": "13"}
# The URL, the request's headers, and lines of the response as `fetch` returns them.
CASES: list[tuple[str, dict[str, str], list[str]]] = [
    ("https://nas.test/a", {"authorization": "x"}, ["GET /a HTTP/1.1", "Host: nas.test", "Authorization: x"]),
    ("http://own.test/", {}, [f"Host: {NAS}", "X-Forwarded-Host: own.test"]),
    ("http://home.test/", {}, ["home"]),
    ("http://url.test/", {}, ["nas"]),
    ("http://gateway.test/", {}, ["home"]),
    ("http://published.test/api", {"X-Forwarded-Uri": "/api"}, ["sign in first"]),
    ("http://h2.test/", {}, ["HTTP/2.0 backend"]),
    ("http://h2.test/", UPGRADE, ["HTTP/1.1 backend"]),
    ("http://h1.test/", {}, ["HTTP/1.1 other.lan"]),
    ("http://zip.test/", GZIP, ["< content-encoding: gzip", '< etag: "v1"']),
    ("http://zip.test/a.css", GZIP, ["nas", '< etag: "v1"']),
    ("http://strip.test/v12/x?q", {}, ["GET /x?q HTTP/1.1", "X-Forwarded-Prefix: /v12"]),
    ("http://strip.test/v1", {}, ["GET / HTTP/1.1"]),
    ("http://strip.test/b/x", {}, ["GET /x HTTP/1.1", "X-Forwarded-Prefix: /b/"]),
    ("http://strip.test/x/v1", {}, ["GET /x/v1 HTTP/1.1"]),
    ("http://cdn.test/", {"X-Forwarded-For": "203.0.113.1, 198.51.100.1"}, ["200"]),
    ("http://cdn.test/", {"X-Forwarded-For": "198.51.100.1, 203.0.113.1"}, ["403"]),
    ("http://cdn.test/", {"X-Forwarded-For": '198.51.100.1, "x, 203.0.113.1'}, ["403"]),
    ("http://cdn.test/", {}, ["403"]),
    ("https://cdn.test/", {"X-Forwarded-For": "198.51.100.1"}, ["403"]),
    ("http://secure.test/", {"X-Forwarded-Proto": "wss"}, ["200"]),
    ("http://secure.test/", {"X-Forwarded-Proto": "ws"}, ["302"]),
    ("http://login.test/", {}, ["302"]),
    ("http://login.test/", SESSION, ["nas"]),
]


class NasHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        body = f"nas\n{self.requestline}\n{self.headers}".ljust(2000).encode()  # Traefik compresses nothing short.
        self.send_response_only(200)
        self.send_header("Content-Type", "text/css" if self.path.endswith(".css") else "text/plain")
        self.send_header("Content-Length", str(len(body)))
        self.send_header("ETag", '"v1"')
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)


@contextlib.contextmanager
def serve_nas(host: lab.Host) -> Iterator[None]:
    """Runs a web server on the machine beside the host."""
    with http.server.ThreadingHTTPServer(("", 0), NasHandler, bind_and_activate=False) as server:
        server.socket.close()
        server.socket = net.make_socket(host)
        server.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        server.socket.bind((lab.CLIENT_ADDRESS, NAS_PORT))
        server.socket.listen()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def run_containers(host: lab.Host) -> None:
    """Runs `home` on the host's network, and `backend` without labels on the network `front`."""
    mount = sso_mount(os.path.join(host.scratch, "backend"))
    with open(os.path.join(mount.partition(":")[0], "http2.conf"), "w") as file:
        file.write(NGINX)
    host.docker("run", "-d", "--name", "backend", "--network", "front", "--network-alias", "auth", "-p", "8091:9091", "-v", mount, "nginx").check()
    host.docker("run", "-d", "--name", "auth", "echo").check()  # No URL means this one, because Traefik is not on its network.
    labels = [f"--label={key}={value}" for key, value in HOME_LABELS.items()]
    host.docker("run", "-d", "--name", "home", "--hostname", "home", "--network", "host", *labels, "echo").check()


def fetch(host: lab.Host, ports: tuple[int, int], url: str, headers: dict[str, str]) -> list[str]:
    """Returns the status, the headers after "< ", and the lines of the body."""
    scheme, _, name, path = url.split("/", 3)
    lines = [f"GET /{path} HTTP/1.1", f"Host: {name}", *(f"{key}: {value}" for key, value in headers.items())]
    try:
        with net.connect(host, lab.HOST_ADDRESS, ports[scheme == "https:"]) as plain:
            plain.settimeout(20 * lab.SLOW)
            with HTTP1.wrap_socket(plain, server_hostname=name) if scheme == "https:" else plain as sock:
                sock.sendall(("\r\n".join(lines) + "\r\n\r\n").encode())
                response = http.client.HTTPResponse(sock)
                response.begin()
                head = [f"< {key.lower()}: {value}" for key, value in response.getheaders()]
                return [str(response.status), *head, *response.read().decode("latin-1").strip().splitlines()]
    except OSError as error:
        return [repr(error)]


def check_responses(host: lab.Host, ports: tuple[int, int]) -> None:
    def faults() -> list[str]:
        return [f"{url} {headers}: expected {expected} in {lines}" for url, headers, expected in CASES
                if not set(expected) <= set(lines := fetch(host, ports, url, headers))]
    wait_for_responses(faults)


def wait_for_responses(faults: Callable[[], list[str]]) -> None:
    try:
        lab.until(lambda: not faults(), "all responses are as expected", 20)
    except AssertionError:
        raise AssertionError("\n".join(faults())) from None
