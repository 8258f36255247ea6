"""The sites and DNS names that a user of the stack "blog" must not take over, and probes of who answers them."""

import contextlib
import json
import socket
import struct
from typing import Any

import net
from access.world import World
from lab import until
from panal_cli import panal

# Who answers each host.
SITES = {"alice.pages.example.test": "wiki", "www.corp.test": "wiki", "tf.example.test": "wiki", "app7.example.test": "wiki", "solo.example.test": "solo"}
EXTERNAL_NAMES = dict.fromkeys(("api.payments.test", "tf.example.test", "mail"), "192.0.2.1")
DNS_NAMES = (*EXTERNAL_NAMES, "web", "wiki_web", "tasks.wiki_web", "wiki_web.proxy", "ledger", "solo")


def server(owner: str, script: str = "") -> list[str]:
    return ["sh", "-c", f"{script}\nmkdir /www; echo {owner} | tee /www/login > /www/index.html; exec httpd -f -p 80 -h /www"]


def route(target: str, name: str = "site") -> dict[str, str]:
    return {"panal.ingress." + name: target + " port=80 tls=off"}


def router(service: str, name: str, rule: str, **options: str) -> dict[str, str]:
    labels = {f"traefik.http.routers.{name}.{key}": value for key, value in {"rule": rule, **options}.items()}
    return {"traefik.enable": "true", f"traefik.http.services.{service}.loadbalancer.server.port": "80", **labels}


class Neighbors:
    def __init__(self, world: World, cleanup: contextlib.ExitStack) -> None:
        self.world, self.host, self.address = world, world.host, world.cluster.address(1)
        self.sites = dict(SITES)
        cleanup.enter_context(net.name_server(self.host, EXTERNAL_NAMES, netns="host", address=self.address))
        self.deploy()
        self.resolvers = [cleanup.enter_context(self.resolver(name)) for name in (world.cluster.containers("wiki_web")[0][1], "solo")]
        until(lambda: all(self.addresses().values()), "all names resolve")
        self.initial_addresses = self.addresses()
        until(lambda: not self.wrong_answers(), "all sites are served")

    def deploy(self) -> None:
        panal(self.host, "ingress", "traefik", "on").check()
        self.world.docker("network", "create", "-d", "overlay", "--attachable", "proxy")
        labels = (route("*.pages.example.test,www.corp.test") | router("wiki", "tf", "Host(`tf.example.test`)", middlewares="token")
                  | router("wiki", "apps", r"HostRegexp(`^app\d+\.example\.test`)")
                  | {"traefik.http.middlewares.token.headers.customresponseheaders.X-Token": "wiki-token"})
        web = {"image": "alpine", "command": server("wiki"), "stop_signal": "KILL", "dns": [self.address], "networks": {"proxy": {"aliases": ["ledger"]}},
               "deploy": {"labels": labels}}
        self.world.docker("stack", "deploy", "-d", "--resolve-image", "never", "-c", "-", "wiki",
                          input=json.dumps({"services": {"web": web}, "networks": {"proxy": {"external": True}}}))
        self.world.docker("run", "-d", "--name", "solo", "--network", "proxy", "--dns", self.address, "--stop-signal", "KILL",
                          "-l", "panal.ingress=solo.example.test port=80 tls=off", "alpine", *server("solo"))
        self.world.cluster.wait_tasks("wiki_web", 1)

    def resolver(self, container: str) -> socket.socket:
        resolver = net.make_socket(self.host, socket.SOCK_DGRAM, f"/proc/{self.host.inspect(container)['State']['Pid']}/ns/net")
        resolver.connect(("127.0.0.11", 53))
        return resolver

    def addresses(self) -> dict[tuple[str, str], list[str]]:
        """Resolves each name in the wiki's task and in the standalone container. A short name is reserved only within its stack."""
        return {(client, name): self.resolve(resolver, name) for client, resolver in zip(("wiki", "solo"), self.resolvers)
                for name in DNS_NAMES if (client, name) != ("solo", "web")}

    @staticmethod
    def resolve(resolver: socket.socket, name: str) -> list[str]:
        query = struct.pack("!6H", 1, 0x100, 1, 0, 0, 0) + b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0\0\1\0\1"
        resolver.send(query)
        response = resolver.recv(4096)
        # Each record has 16 bytes, because its name points to the question.
        return sorted(socket.inet_ntoa(response[len(query) + 16 * index + 12:][:4]) for index in range(response[7]))

    def get(self, host: str, path: str = "/") -> str:
        """Returns the response with its header."""
        try:
            with net.connect(self.host, self.address, 80, netns="host") as connection, connection.makefile() as response:
                connection.sendall(f"GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n".encode())
                return response.read()
        except OSError as error:
            return str(error)

    def wrong_answers(self) -> dict[str, str]:
        return {host + path: answer for host, owner in self.sites.items() for path in ("/", "/login")
                if not (answer := self.get(host, path)).endswith(f"\n{owner}\n")}

    def routes(self) -> list[dict[str, Any]]:
        return self.host.api("GET", "/panal/ingress").json["Routes"]

    def check(self) -> None:
        until(lambda: all(row["ServingNodes"] == row["ExpectedNodes"] or row["Error"] for row in self.routes()), "the proxy has all routes")
        wrong = self.wrong_answers()
        assert not wrong, f"a site has lost requests: {wrong}"
        assert "wiki-token" not in self.get("blog.example.test"), "the user's router has another stack's middleware"
        changed = {name: found for name, found in self.addresses().items() if found != self.initial_addresses[name]}
        assert not changed, f"a name has other addresses: {changed}"
