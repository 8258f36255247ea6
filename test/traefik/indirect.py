"""Compares the routers that take their rule, service or authentication service from elsewhere, and those that Traefik does not serve."""

import os

from comparison import PANAL_PORTS, TRAEFIK_PORTS, Comparison
from ingress.servers import fetch
from lab import until
from programs import IMAGE, TRAEFIK
from proxy_client import make_certificate, panal
from sso import SESSION, sso_mount
from tools import write_files

FLAGS = ("--entrypoints.web.address=:80", "--entrypoints.tls.address=:443", "--providers.file.filename=/config/dynamic.yml", "--global.checknewversion=false",
         '--providers.docker.defaultrule=Host(`{{ .Name }}.{{ env "ZONE" }}`) || Host(`{{ index .Labels "site" | default .ContainerName | normalize }}.lan`)')
DYNAMIC = """
tls: {certificates: [{certFile: /config/login.pem, keyFile: /config/login.pem}]}
http:
  routers:
    named: {rule: "Host(`named.test`)", service: own@docker}
    implied: {rule: "Host(`implied.test`)", service: web-shop@docker}
    invalid: {rule: "Host(`a.$ZONE`)", service: noop@internal, priority: 999}
    # {{ if eq (env "ZONE") "test" }}
    then: {rule: "Host(`then.test`)", service: own@docker}
    {{- else }}
    else: {rule: "Host(`else.test`)", service: own@docker}
    {{- end }}
"""


def http_labels(*labels: str) -> dict[str, str]:
    return dict(("traefik.http." + label).split("=") for label in labels)


APPS = {
    "my_app": {"com.docker.compose.project": "shop", "com.docker.compose.service": "web", "com.docker.compose.oneoff": "False"},
    "port": {"site": "other", **http_labels("services.own.loadbalancer.server.port=3000")},
    "off": {"traefik.enable": "false"},
    "two": http_labels("services.x.loadbalancer.server.port=3000", "services.y.loadbalancer.server.port=3000"),
    "udp": {"traefik.udp.routers.udp.entrypoints": "dns"},
    "wiki": http_labels("routers.wiki.middlewares=login", "middlewares.login.forwardauth.address=https://login.test/verify"),
    **{name: http_labels(f"routers.{name}.rule=Host(`{name}.test`) || Host(`both.test`)") for name in ("red", "tan")},
    "typo": http_labels("middlewares.unused.basicauth.user=x"),
    # Traefik accepts these labels, although its documentation has the options only for files.
    "transport": http_labels("serverstransports.x.insecureskipverify=true", "middlewares.shared.compress=true"),
    "user": http_labels("routers.user.middlewares=shared"),
    "dead": http_labels("routers.x.entrypoints=web", "routers.x.tls=true", "routers.y.entrypoints=tls", "routers.z.entrypoints=unknown"),
}
STATUSES = {**dict.fromkeys(("web-shop.test", "my-app.lan", "port.test", "other.lan", "named.test", "implied.test", "then.test", "red.test", "tan.test", "both.test", "user.test"), "200"),
            **dict.fromkeys(("my-app.test", "port.lan", "off.test", "two.test", "udp.test", "dead.test", "else.test"), "404"), "wiki.test": "302"}


def check_responses(proxies: Comparison, ports: tuple[int, int]) -> None:
    for name, status in STATUSES.items():
        until(lambda: fetch(proxies.host, ports, f"http://{name}/", {})[0] == status, f"{name} returns {status} on port {ports[0]}", 20)
    assert fetch(proxies.host, ports, "http://typo.test/", {})[0] == ("404" if ports == TRAEFIK_PORTS else "503")
    assert fetch(proxies.host, ports, "http://wiki.test/", SESSION)[0] == "200"
    assert proxies.send(ports, "login.test", (True, "GET", "dead.test", "/", {}))["status"] == 404


def compare(proxies: Comparison) -> None:
    host = proxies.host
    config = os.path.join(host.scratch, "indirect")
    write_files(config, {"dynamic.yml": DYNAMIC})
    os.rename(make_certificate(config, "login.test")[0], os.path.join(config, "login.pem"))
    try:
        for name, labels in APPS.items():
            proxies.run_container(name, labels, "echo")
        proxies.run_container("login", http_labels("routers.login.tls=true", "services.login.loadbalancer.server.port=9091"), "-v", sso_mount(config), "nginx")
        proxies.run_container("traefik", {}, *(f"-p{outer}:{inner}" for outer, inner in zip(TRAEFIK_PORTS, PANAL_PORTS)), "--add-host=login.test:127.0.0.1",
                              "-eZONE=test", "-eSSL_CERT_FILE=/config/login.pem", f"-v{TRAEFIK}:/traefik:ro", f"-v{config}:/config",
                              "-v/run/docker.sock:/var/run/docker.sock", IMAGE, *FLAGS)
        check_responses(proxies, TRAEFIK_PORTS)
        panal(host, "ingress", "traefik", "on", "--from", "traefik")
        check_responses(proxies, PANAL_PORTS)
    finally:
        host.docker("rm", "-f", "traefik", "login", *APPS)
