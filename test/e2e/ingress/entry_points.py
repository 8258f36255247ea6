"""Traefik's configuration with entry points on one address and on further ports, and the responses that it must yield.

test/traefik holds the real Traefik to the same responses.
"""

import json
import os

import lab
import net
from ingress import servers

SECOND_ADDRESS = "192.0.2.2"
PUBLISHED = {"web": lab.HOST_ADDRESS + ":80", "tls": lab.HOST_ADDRESS + ":443", "plain": ":81", "public": ":444", "mixed": ":445", "ssh": ":2222", "nas": ":2223",
             "sni": ":636", "mqtt": ":8883", "any": ":637", "local": "127.0.0.1:83"}
STATIC = {**{f"entrypoints.{name}.address": address[address.index(":"):] for name, address in PUBLISHED.items()},
          "entrypoints.plain.http.redirections.entrypoint.to": "public", "entrypoints.mixed.forwardedheaders.trustedips": lab.CLIENT_ADDRESS,
          "entrypoints.public.http.tls": "true", "entrypoints.hidden.address": ":82", "providers.docker.exposedbydefault": "false",
          "providers.file.filename": "/dynamic.yml", "global.checknewversion": "false"}
DYNAMIC = {"tcp": {"routers": {"nas": {"rule": "HostSNI(`*`)", "entryPoints": ["nas"], "service": "nas"},
                               "sni": {"rule": "HostSNI(`in.test`)", "entryPoints": ["sni"], "service": "tls", "tls": {"passthrough": True}},
                               "any": {"rule": "HostSNI(`*`)", "entryPoints": ["any"], "service": "tls", "tls": {"passthrough": True}}},
                   "services": {"nas": {"loadBalancer": {"servers": [{"address": servers.NAS}]}},
                                "tls": {"loadBalancer": {"servers": [{"address": PUBLISHED["tls"]}]}}}}}
# By container, without the prefix "traefik.".
LABELS = {
    "inner": {"http.routers.in.rule": "Host(`both.test`) || Host(`in.test`)", "http.routers.in.entrypoints": "tls,mixed", "http.routers.in.tls": "true",
              "http.routers.all.rule": "Host(`all.test`)"},
    "outer": {"http.routers.out.rule": "Host(`both.test`) || Host(`out.test`)", "http.routers.out.entrypoints": "public,mixed",
              "http.routers.admin.rule": "Host(`both.test`) && PathPrefix(`/admin`) && Method(`GET`)", "http.routers.admin.entrypoints": "public,any", "http.routers.admin.tls": "true",
              "http.routers.admin.middlewares": "lan", "http.middlewares.lan.ipallowlist.sourcerange": "198.51.100.0/24",
              "tcp.routers.ssh.rule": "HostSNI(`*`)", "tcp.routers.ssh.entrypoints": "ssh",
              "tcp.routers.mqtt.rule": "HostSNI(`mqtt.test`)", "tcp.routers.mqtt.entrypoints": "mqtt", "tcp.routers.mqtt.tls": "true"}}
FORWARDED = {"X-Forwarded-For": "198.51.100.1", "X-Forwarded-Proto": "https"}
# The port, the URL, the request's headers, and lines of the response.
CASES: list[tuple[int, str, dict[str, str], list[str]]] = [
    (80, "http://all.test/", {}, ["inner"]),
    (80, "http://out.test/", {}, ["404"]),
    (443, "https://both.test/admin", {}, ["inner"]),
    (443, "https://out.test/", {}, ["404"]),
    (81, "http://out.test/a", {}, ["301", "< location: https://out.test:444/a"]),
    (444, "https://both.test/", FORWARDED, ["outer", f"X-Forwarded-For: {lab.CLIENT_ADDRESS}"]),
    (444, "https://both.test/admin", {}, ["403"]),
    (444, "https://in.test/", {}, ["404"]),
    (444, "https://all.test/", {}, ["inner"]),
    (445, "https://both.test/", {}, ["inner", "X-Forwarded-Proto: https"]),
    (445, "http://both.test/", FORWARDED, ["outer", f"X-Forwarded-For: 198.51.100.1, {lab.CLIENT_ADDRESS}"]),
    (445, "http://in.test/", FORWARDED, ["404"]),
    (2222, "http://all.test/", FORWARDED, ["outer", "X-Forwarded-For: 198.51.100.1"]),
    (636, "https://in.test/", {}, ["inner"]),
    (8883, "https://mqtt.test/", FORWARDED, ["outer", "X-Forwarded-For: 198.51.100.1"]),
    (637, "https://in.test/", {}, ["inner"]),
    (2223, "http://all.test/", {}, ["nas"]),
]


def traefik_arguments(host: lab.Host, image: str) -> list[str]:
    path = os.path.join(host.scratch, "entry-points.yml")
    with open(path, "w") as file:
        json.dump(DYNAMIC, file)
    return ["--name", "traefik", f"-v{path}:/dynamic.yml", *(f"-p{address.lstrip(':')}:{address.partition(':')[2]}" for address in PUBLISHED.values()),
            image, *(f"--{key}={value}" for key, value in STATIC.items())]


def run_containers(host: lab.Host) -> None:
    host.run_in("ip", "address", "add", SECOND_ADDRESS + "/32", "dev", "lo").check()
    for name, labels in LABELS.items():
        host.docker("run", "-d", "--name", name, "--hostname", name, "--label=traefik.enable=true",
                    *(f"--label=traefik.{key}={value}" for key, value in labels.items()), "echo").check()


def is_closed(host: lab.Host, address: str, port: int) -> bool:
    try:
        net.connect(host, address, port).close()
    except ConnectionRefusedError:
        return True
    return False


def check_responses(host: lab.Host) -> None:
    servers.wait_for_responses(lambda: [f"{port} {url}: expected {expected} in {lines}" for port, url, headers, expected in CASES
                                        if not set(expected) <= set(lines := servers.fetch(host, (port, port), url, headers))])
    for port in (636, 637, 8883):
        assert "200" not in servers.fetch(host, (port, port), "https://both.test/", {}), f"port {port} forwards another server name"
    assert "inner" in host.run_in("curl", "-s", "--noproxy", "*", "-H", "Host: all.test", "http://127.0.0.1:83/").out
    refused = [port for port in (80, 81, 82, 443, 444) if is_closed(host, SECOND_ADDRESS, port)]
    assert refused == [80, 82, 443], refused
