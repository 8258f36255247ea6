"""HTTPS requests whose handshake lacks the site's name, as those of a tunnel. test/traefik holds the real Traefik to the same responses."""

import http.client
import json
import ssl

import lab
import net
from lab import until
from proxy_client import HTTP1

FLAGS = ("--entrypoints.tls.address=:443", "--providers.docker.exposedbydefault=false", "--providers.file.filename=/config/dynamic.yml", "--global.checknewversion=false")
ROUTERS = {"plain": ("plain.test", ""), "address": (lab.HOST_ADDRESS, ""), "strict": ("strict.test", "strict@file"), "mutual": ("mutual.test", "mutual@file"),
           "both": ("both.test", ""), "both-strict": ("both.test", "strict@file")}
FOREIGN_NAMES = (None, "localhost", "traefik")
STATUSES = {"plain.test": 200, "PLAIN.test:443": 200, lab.HOST_ADDRESS: 200, "both.test": 200, "unknown.test": 404,
            "strict.test": 421, "mutual.test": 421, "MUTUAL.test:443": 421}


def labels() -> list[str]:
    flags = ["--label=traefik.enable=true", "--label=traefik.http.services.app.loadbalancer.server.port=3000"]
    for name, (host, options) in ROUTERS.items():
        prefix = f"--label=traefik.http.routers.{name}."
        flags += [f"{prefix}rule=Host(`{host}`)", f"{prefix}tls.options={options}" if options else prefix + "tls=true"]
    return flags


def dynamic_file(is_strict: bool) -> str:
    """The certificate in /config/site.pem must be one for plain.test."""
    options = {"default": {"sniStrict": is_strict}, "strict": {"sniStrict": True},
               "mutual": {"clientAuth": {"caFiles": ["/config/site.pem"], "clientAuthType": "RequireAndVerifyClientCert"}}}
    return json.dumps({"tls": {"options": options, "certificates": [{"certFile": "/config/site.pem", "keyFile": "/config/site.pem"}]}})


def status_of(host: lab.Host, port: int, server_name: str | None, site: str) -> int | None:
    """Returns 0 if the handshake fails, and None without a connection."""
    try:
        with net.connect(host, lab.HOST_ADDRESS, port) as plain:
            plain.settimeout(20 * lab.SLOW)
            with HTTP1.wrap_socket(plain, server_hostname=server_name) as sock:
                sock.sendall(f"GET / HTTP/1.1\r\nHost: {site}\r\n\r\n".encode())
                with http.client.HTTPResponse(sock) as response:
                    response.begin()
                    return response.status
    except ssl.SSLError:
        return 0
    except OSError:
        return None


def check_responses(host: lab.Host, port: int, is_strict: bool) -> None:
    expected = dict.fromkeys(STATUSES, 0) if is_strict else STATUSES
    until(lambda: status_of(host, port, "plain.test", "plain.test") == 200, "the site works with its own name", 30)
    until(lambda: status_of(host, port, None, "plain.test") == expected["plain.test"], "the proxy has the TLS options", 30)
    for name in FOREIGN_NAMES:
        actual = {site: status_of(host, port, name, site) for site in STATUSES}
        assert actual == expected, f"with the name {name} on port {port}: {actual}"
    for name in ("plain.test", "mutual.test"):
        assert status_of(host, port, name, "mutual.test") != 200, f"the name {name} bypasses the client certificate"
