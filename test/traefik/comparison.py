"""Runs Traefik and the ingress on the same containers, sends both the same requests, and compares the responses.

The ingress never serves a request that Traefik refuses. If the dry run calls every site served, the responses are equal, apart from the
documented differences in `is_documented`.
"""

import collections
import http.client
import json
import os
import shutil
import ssl

import lab
import net
from generator import ODD_PATHS, Scenario, as_toml, text_of
from ingress import entry_points, handshakes, servers
from lab import until
from programs import IMAGE, TRAEFIK, load_traefik
from proxy_client import HTTP1, PROXY, Client, Reply, make_certificate, panal
from sso import sso_mount
from tools import DEFAULT_SOCKET, write_files

PANAL_PORTS, TRAEFIK_PORTS, API_PORT = (80, 443), (8000, 8443), 8080
REQUEST_HEADERS = ("X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Port", "X-Forwarded-Proto", "X-Real-IP", "Authorization", "Remote-User", "X-Auth-Request", "X-Custom")
LAST_REQUEST_HEADERS = ("X-Forwarded-Prefix", "X-Replaced-Path")  # Traefik adds one for each step, and the ingress keeps the last.
RESPONSE_HEADERS = ("Location", "Strict-Transport-Security", "X-Frame-Options", "X-Content-Type-Options", "X-XSS-Protection", "Referrer-Policy", "X-Custom",
                    "Content-Security-Policy", "Permissions-Policy", "X-Auth-Request", *("Access-Control-" + name for name in (
                        "Allow-Origin", "Allow-Credentials", "Allow-Methods", "Allow-Headers", "Expose-Headers", "Max-Age")))


class Difference(Exception):
    pass


def label_flags(labels):
    return [f"--label={key}={text_of(value)}" for key, value in labels.items()]


def describe(response):
    """Returns what the client and the application have seen."""
    reply = Reply(response.status, response.read().decode())
    seen = {"status": response.status, **{name: response.getheader(name) for name in RESPONSE_HEADERS}}
    if response.status == 404:
        seen["X-Content-Type-Options"] = None  # Go adds it to its own error pages.
    if seen["Access-Control-Max-Age"] == "0":
        del seen["Access-Control-Max-Age"]  # Only some versions of Traefik send this default.
    if location := seen["Location"]:
        seen["Location"] = location.replace("//A.", "//a.")
    seen["varies"] = "Origin" in response.getheader("Vary", "")
    seen["cookie"] = response.getheader("Set-Cookie", "").partition("=")[0]
    if reply.container.startswith("app"):
        seen.update({"backend": reply.container, "request": reply.text.splitlines()[1]})
        seen.update({"> " + name: reply.seen(name) for name in REQUEST_HEADERS})
        seen.update({"> " + name: reply.seen(name)[-1:] for name in LAST_REQUEST_HEADERS})
    return {name: value for name, value in seen.items() if value}


def is_documented(request, traefik, ours):
    is_https, _, _, path, _ = request
    if path in ("//admin", "/%61dmin") and "backend" in traefik:  # Only Traefik normalizes a path before it chooses between open routers.
        return True
    if path in ODD_PATHS:  # The ingress rejects an ambiguous path, and forwards any other as it was sent.
        return "backend" not in ours or ours["backend"] == traefik.get("backend")
    return not is_https and (traefik["status"], ours["status"]) == (404, 308)


class Comparison:
    def __init__(self):
        self.host = lab.Host(("echo", "nginx"), DEFAULT_SOCKET)
        self.outcomes = collections.Counter()

    def __enter__(self):
        self.host.__enter__()
        load_traefik(self.host)
        self.host.docker("network", "create", "front").check()
        self.host.docker("run", "-d", "--name", "sso", "--network", "front", "--label", "panal.ingress=sso.test port=9091", "--label", "traefik.enable=false",
                         "-v", sso_mount(self.host.scratch), "nginx").check()
        return self

    def __exit__(self, *_):
        self.host.close()

    def run_container(self, name, labels, *arguments):
        self.host.docker("run", "-d", "--name", name, "--hostname", name, "--network", "front", *label_flags(labels), *arguments).check()

    def send(self, ports, server_name, request):
        is_https, method, host, path, headers = request
        body = b"x" * 20 if method == "POST" else b""
        lines = [f"{method} {path} HTTP/1.1", f"Host: {host}", f"Content-Length: {len(body)}", *(f"{name}: {value}" for name, value in headers.items())]
        with net.connect(self.host, lab.HOST_ADDRESS, ports[is_https]) as plain:
            plain.settimeout(20 * lab.SLOW)
            with HTTP1.wrap_socket(plain, server_hostname=server_name) if is_https else plain as sock:
                sock.sendall(("\r\n".join(lines) + "\r\n\r\n").encode() + body)
                response = http.client.HTTPResponse(sock)
                response.begin()
                return describe(response)

    def has_certificate(self, name):
        try:
            return PROXY.encode() not in Client(self.host).certificate(name)  # Only the default certificate has that name.
        except (ssl.SSLError, ConnectionError):
            return False

    def traefik_is_ready(self, apps):
        def fetch(kind):
            return self.host.run_in("curl", "-s", "--noproxy", "*", f"http://{lab.HOST_ADDRESS}:{API_PORT}/api/http/{kind}", netns="client").out
        return "loaded@file" in fetch("middlewares") and all(f'"{app}@docker"' in services for services in [fetch("services")] for app in [*apps, "own"])

    def start(self, scenario, sentinel):
        """Returns the sites of the dry run."""
        files, flags = scenario.files_and_flags()
        config = os.path.join(self.host.scratch, "config")
        shutil.rmtree(config, ignore_errors=True)
        write_files(config, files)
        for name, labels in scenario.apps.items():
            self.run_container(name, labels, "echo")
        # Without a router, Traefik would make one from its default rule.
        own = {"traefik.enable": True, "traefik.http.routers.own.rule": "Host(`traefik.test`)", "traefik.http.routers.own.entrypoints": scenario.http,
               "traefik.http.routers.own.priority": 1000, "traefik.http.services.own.loadbalancer.server.port": API_PORT, **scenario.own_labels}
        published = [f"-p{outer}:{inner}" for outer, inner in (*zip(TRAEFIK_PORTS, PANAL_PORTS), (API_PORT, API_PORT))]
        self.run_container("traefik", own, *published, f"-v{TRAEFIK}:/traefik:ro", f"-v{config}:/config", "-v/run/docker.sock:/var/run/docker.sock", IMAGE, *flags)
        sites = panal(self.host, "ingress", "traefik", "on", "--from", "traefik", "--dry-run", "--format", "json")
        panal(self.host, "ingress", "traefik", "on", "--from", "traefik")
        # The proxy has this certificate only after all earlier routes.
        self.run_container("sentinel", {"panal.ingress": sentinel, "traefik.enable": False}, "echo")
        until(lambda: self.has_certificate(sentinel), "the ingress has the routes", 20)
        until(lambda: self.traefik_is_ready(scenario.apps), "Traefik has the routes", 20)
        return [json.loads(line) for line in sites.splitlines() if line.startswith("{")]

    def judge(self, request, traefik, ours, has_closed_site):
        if ours == traefik:
            return "equal and served" if "backend" in ours else "equal and not served"
        if "backend" in ours and "backend" not in traefik:
            return None
        if is_documented(request, traefik, ours):
            return "with a documented difference"
        return "closed as announced" if has_closed_site and ours["status"] == 503 else None

    def compare(self, seed):
        scenario, sentinel = Scenario(seed), f"seed{seed}.test"
        try:
            sites = self.start(scenario, sentinel)
            has_closed_site = any(site["Result"] == "closed" and not site["Site"].startswith("traefik.http.") for site in sites)
            named_hosts = {site["Site"].partition("/")[0] for site in sites if not site["Site"].startswith(("~", "*"))}
            for request in scenario.requests():
                traefik, ours = (self.send(ports, sentinel, request) for ports in (TRAEFIK_PORTS, PANAL_PORTS))
                outcome = self.judge(request, traefik, ours, has_closed_site)
                if not outcome:
                    raise Difference(self.explain(scenario, sites, request, traefik, ours))
                self.outcomes[outcome] += 1
            routes = self.host.api("GET", "/panal/ingress").expect().json["Routes"]
            for host in named_hosts & {route["Host"] for route in routes if route["Certificate"] != "off"}:
                until(lambda: self.has_certificate(host), f"{host} has a certificate")
        except AssertionError as error:
            raise Difference(f"{error}\n{self.host.engine_log(5)}\n{panal(self.host, 'ingress', 'ls')}") from None
        finally:
            self.host.docker("rm", "-f", "traefik", "sentinel", *scenario.apps)

    def compare_servers(self) -> None:
        """Holds both proxies to the same responses from servers on the host and the LAN."""
        config = os.path.join(self.host.scratch, "servers")
        options = {key: value for key, value in servers.DYNAMIC.items() if not key.endswith(".url")}
        urls = "".join(f'http.services.{name}.loadbalancer.servers = [{{url = "{url}"}}]\n' for name, url in servers.URLS.items())
        write_files(config, {"dynamic.toml": as_toml(options) + urls})
        static = {**servers.STATIC, "providers.docker.exposedbydefault": "false", "providers.file.directory": "/config", "global.checknewversion": "false"}
        try:
            servers.run_containers(self.host)
            self.run_container("traefik", {}, *(f"-p{outer}:{inner}" for outer, inner in zip(TRAEFIK_PORTS, PANAL_PORTS)),
                               "--add-host=host.docker.internal:host-gateway", f"-v{TRAEFIK}:/traefik:ro", f"-v{config}:/config",
                               "-v/run/docker.sock:/var/run/docker.sock", IMAGE, *(f"--{key}={value}" for key, value in static.items()))
            with servers.serve_nas(self.host):
                servers.check_responses(self.host, TRAEFIK_PORTS)
                panal(self.host, "ingress", "traefik", "on", "--from", "traefik")
                servers.check_responses(self.host, PANAL_PORTS)
        finally:
            self.host.docker("rm", "-f", "traefik", "backend", "auth", "home")

    def compare_handshakes(self) -> None:
        config = os.path.join(self.host.scratch, "handshakes")
        try:
            self.run_container("app", {}, *handshakes.labels(), "echo")
            for is_strict in (True, False):
                write_files(config, {"dynamic.yml": handshakes.dynamic_file(is_strict)})
                os.rename(make_certificate(config, "plain.test")[0], os.path.join(config, "site.pem"))
                self.host.docker("rm", "-f", "traefik")
                self.run_container("traefik", {}, f"-p{TRAEFIK_PORTS[1]}:443", f"-v{TRAEFIK}:/traefik:ro", f"-v{config}:/config",
                                   "-v/run/docker.sock:/var/run/docker.sock", IMAGE, *handshakes.FLAGS)
                handshakes.check_responses(self.host, TRAEFIK_PORTS[1], is_strict)
                panal(self.host, "ingress", "traefik", "on", "--from", "traefik")
                handshakes.check_responses(self.host, PANAL_PORTS[1], is_strict)
        finally:
            self.host.docker("rm", "-f", "traefik", "app")

    def compare_entry_points(self) -> None:
        """Lets the ingress take over Traefik's addresses and ports. It must come last, because it removes `sso`."""
        self.host.docker("rm", "-f", "sso").check()
        panal(self.host, "ingress", "traefik", "off")
        until(lambda: "panal_ingress" not in self.host.docker("network", "ls").check().out, "the proxy has freed its ports")
        entry_points.run_containers(self.host)
        self.host.docker("run", "-d", f"-v{TRAEFIK}:/traefik:ro", "-v/run/docker.sock:/var/run/docker.sock", *entry_points.traefik_arguments(self.host, IMAGE)).check()
        with servers.serve_nas(self.host):
            entry_points.check_responses(self.host)
            panal(self.host, "ingress", "traefik", "on", "--from", "traefik")
            self.host.docker("rm", "-f", "traefik").check()
            entry_points.check_responses(self.host)

    def explain(self, scenario, sites, request, traefik, ours):
        changed = [name for name in {**traefik, **ours} if traefik.get(name) != ours.get(name) or name == "status"]
        lines = [str(request), *(f"{name}: {traefik.get(name)} from Traefik, {ours.get(name)} from Panal" for name in changed)]
        for options in (scenario.static, scenario.dynamic, scenario.own_labels, *scenario.apps.values()):
            lines += [f"  {key}={text_of(value)}" for key, value in options.items()]
        return "\n  ".join(lines + [str(site) for site in sites if site["Status"] != "served"])
