"""Switches a swarm with Traefik, two HTTPS sites and single sign-on to the ingress under load, with the commands of the guide."""

import contextlib
import http.client
import json
import os
import shlex
import ssl
import threading

import lab
from cluster import Cluster
from lab import until
from pebble import Pebble
from programs import IMAGE, TRAEFIK, load_traefik
from proxy_client import Client, panal
from sso import SESSION, sso_mount
from guides.test_manual import BLOCK, commands_of
from tools import DEFAULT_SOCKET

SHOP, WIKI = "shop.example.org", "wiki.example.org"
DYNAMIC_FILE = """http:
  middlewares:
    hsts: {headers: {stsSeconds: 600}}
    members: {chain: {middlewares: [hsts, sso@swarm]}}
"""


def stack(ca, scratch):
    def site(name, host, **router):
        labels = {f"traefik.http.routers.{name}.{key}": value for key, value in {"rule": f"Host(`{host}`)", **router}.items()}
        return {"image": "echo", "hostname": name,
                "deploy": {"labels": {"traefik.enable": "true", f"traefik.http.services.{name}.loadbalancer.server.port": "3000", **labels}}}
    resolver = "--certificatesresolvers.ca.acme."
    traefik = {
        "image": IMAGE, "ports": ["80:80", "443:443"], "stop_grace_period": "1s", "environment": {"LEGO_CA_CERTIFICATES": "/root.pem"},
        "command": ["--entrypoints.web.address=:80", "--entrypoints.web.http.redirections.entrypoint.to=websecure", "--entrypoints.websecure.address=:443",
                    "--entrypoints.websecure.http.tls.certresolver=ca", "--providers.swarm.exposedByDefault=false", "--providers.swarm.refreshSeconds=1",
                    "--providers.file.filename=/dynamic.yml", "--global.checkNewVersion=false", resolver + "caserver=" + ca.directory,
                    resolver + "email=me@example.org", resolver + "storage=/acme/acme.json", resolver + "httpchallenge.entrypoint=web"],
        "volumes": [f"{TRAEFIK}:/traefik:ro", f"{ca.server_root}:/root.pem:ro", "acme:/acme", "/run/docker.sock:/var/run/docker.sock"],
        "configs": [{"source": "dynamic", "target": "/dynamic.yml"}],
        "deploy": {"placement": {"constraints": ["node.role == manager"]}}}
    sso = {"image": "nginx", "volumes": [sso_mount(scratch)], "deploy": {"placement": {"constraints": ["node.role == manager"]}, "labels": {
        "traefik.enable": "true", "traefik.http.services.sso.loadbalancer.server.port": "9091", "traefik.http.routers.sso.rule": "Path(`/sign-in`)",
        "traefik.http.middlewares.sso.forwardauth.address": "http://sso:9091/verify", "traefik.http.middlewares.sso.forwardauth.authResponseHeaders": "Remote-User"}}}
    services = {"traefik": traefik, "sso": sso, "shop": site("shop", SHOP), "wiki": site("wiki", WIKI, middlewares="members@file")}
    return {"services": services, "volumes": {"acme": {}}, "configs": {"dynamic": {"file": os.path.join(scratch, "dynamic.yml")}}}


class Visitors:
    """Requests both sites from every node, and records each wrong certificate and each skipped authentication."""

    def __init__(self, cluster, root):
        self.tls = ssl.create_default_context(cafile=root)
        self.violations, self.rounds, self.stopping = [], {}, threading.Event()
        self.clients = [Client.of_node(cluster, number) for number in cluster.numbers]
        self.threads = [threading.Thread(target=self.visit, args=[client], daemon=True) for client in self.clients]

    def round(self, client):
        """Returns true if both sites work."""
        anonymous = [client.get(WIKI, tls=tls, headers={"Remote-User": "forged"}).status for tls in (self.tls, None)]
        if 200 in anonymous:
            self.violations.append(f"{client.address} served the wiki without a session")
        member = client.get(WIKI, tls=self.tls, headers=SESSION)
        return anonymous == [302, 301] and member.seen("Remote-User") == ["valid"] and client.get(SHOP, tls=self.tls).container == "shop"

    def visit(self, client):
        while not self.stopping.wait(0.02):
            try:
                self.rounds[client] = self.rounds.get(client, 0) + self.round(client)
            except ssl.SSLCertVerificationError as error:
                self.violations.append(f"{client.address}: {error}")
            except (OSError, http.client.HTTPException):
                pass  # The ports change hands.

    def wait_for_rounds(self):
        self.rounds.clear()
        until(lambda: self.violations or all(self.rounds.get(client, 0) >= 5 for client in self.clients), "both sites work on every node", 60)

    @contextlib.contextmanager
    def running(self):
        for thread in self.threads:
            thread.start()
        try:
            yield
        finally:
            self.stopping.set()
            for thread in self.threads:
                thread.join()


def guide_commands():
    with open(os.path.join(lab.REPO, "docs", "guides", "replace-traefik.md"), encoding="utf-8") as file:
        return [shlex.split(command)[1:] for block in BLOCK.finditer(file.read()) for command in commands_of(block["script"])][:4]


def switch_under_load():
    with Cluster(managers=1, workers=1, images=("echo", "nginx"), engine_flags=DEFAULT_SOCKET) as cluster:
        cluster.form_swarm()
        manager = cluster.host(1)
        load_traefik(manager)
        ca = Pebble(cluster.switch).start(rejected_nonces_percent=0)
        for host in (SHOP, WIKI):
            ca.point(host, cluster.address(1))
        with open(os.path.join(manager.scratch, "dynamic.yml"), "w") as file:
            file.write(DYNAMIC_FILE)
        manager.docker("stack", "deploy", "-d", "-c", "-", "proxy", input=json.dumps(stack(ca, manager.scratch))).check()
        visitors = Visitors(cluster, ca.root)
        for host in (SHOP, WIKI):
            until(lambda: visitors.clients[0].try_get(host, tls=visitors.tls).status, f"Traefik has a certificate for {host}", 90)

        dry_run, switch_on, stop_traefik, list_routes = guide_commands()
        with visitors.running():
            visitors.wait_for_rounds()
            sites = [line.split() for line in panal(manager, *dry_run).splitlines() if "example.org" in line]
            assert sites == [[SHOP, "proxy_shop", "served"], [WIKI, "proxy_wiki", "served"]], sites
            panal(manager, *switch_on)
            visitors.wait_for_rounds()
            panal(manager, *stop_traefik)
            until(lambda: not cluster.containers("proxy_traefik"), "Traefik has stopped")
            visitors.wait_for_rounds()
            until(lambda: panal(manager, *list_routes).count("2/2       imported") == 2, "both nodes serve the imported certificates")
            manager.restart()
            cluster.wait_manager(1)
            panal(manager, "ingress", "renew", SHOP)
            until(lambda: " acme " in panal(manager, *list_routes), "Traefik's CA has renewed a certificate", 60)
            visitors.wait_for_rounds()
        assert not visitors.violations, sorted(set(visitors.violations))
