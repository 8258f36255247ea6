"""Traefik runs as a swarm service, reads the labels of services from the engine's socket and routes requests to them."""

import os
import unittest

import lab
from lab import until
from load import Load
from tools import DEFAULT_SOCKET, TOOLS, TwoNodeCase, load_program

PROGRAMS = {f"traefik:v{major}": os.path.join(TOOLS, f"traefik-{major}", "bin", "traefik") for major in (2, 3)}
HAS_VIRTUAL_IPS = not lab.IS_DOCKERD or os.path.exists("/proc/net/ip_vs")  # The routing mesh depends on them.
NETWORK = "traefik-public"
VERSION_2 = ("traefik:v2", "--providers.docker.swarmMode=true", "--providers.docker.exposedByDefault=false", f"--providers.docker.network={NETWORK}")
VERSION_3 = ("traefik:v3", "--providers.swarm=true", "--providers.swarm.exposedByDefault=false", f"--providers.swarm.network={NETWORK}",
             "--providers.swarm.refreshSeconds=1")


@unittest.skipUnless(all(map(os.path.exists, PROGRAMS.values())), "Traefik needs micromamba")
class TraefikTest(TwoNodeCase):
    images = ("hostname", "nginx")
    engine_flags = DEFAULT_SOCKET
    entry_nodes = (1, 2) if HAS_VIRTUAL_IPS else (1,)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for tag, program in PROGRAMS.items():
            load_program(cls.manager, tag, program)

    def start_traefik(self, image, *flags, options=("--constraint", "node.role==manager")):
        mode = "ingress" if HAS_VIRTUAL_IPS else "host"
        self.docker("network", "create", "--driver", "overlay", NETWORK).check()
        self.create("traefik", "--network", NETWORK, *options, "--stop-grace-period", "1s",
                    "--publish", f"mode={mode},published=80,target=80", "--publish", f"mode={mode},published=8080,target=8080",
                    "--mount", "type=bind,source=/var/run/docker.sock,destination=/var/run/docker.sock",
                    image=image, command=[*flags, "--api.insecure=true"])
        self.cluster.wait_tasks("traefik", 1)

    def start_webapp(self, *options, image, port, rule="Host(`webapp.local`)"):
        self.create("webapp", "--network", NETWORK, "--replicas", "3", "--label", "traefik.enable=true",
                    "--label", f"traefik.http.routers.webapp.rule={rule}",
                    "--label", f"traefik.http.services.webapp.loadbalancer.server.port={port}", *options, image=image)
        self.cluster.wait_tasks("webapp", 3)

    def get(self, node=1, name="webapp.local", path="/", port=80):
        """Returns the response body, whatever the status is."""
        url = f"http://{self.cluster.address(node)}:{port}{path}"
        return self.cluster.switch.run_in("curl", "-s", "--noproxy", "*", "-m", "2", "-H", f"Host: {name}", url).out

    def greetings(self):
        """The responses that the running tasks of the hostname image give."""
        return {f"Saludos desde {container[:12]}!" for _, container in self.cluster.containers("webapp")}

    def wait_routed_to_all(self, count):
        self.cluster.wait_tasks("webapp", count)
        until(lambda: len(self.greetings()) == count, f"{count} containers run")
        until(lambda: {self.get() for _ in range(2 * count)} == self.greetings(), f"Traefik routes to exactly the {count} running tasks")

    def test_version_2_with_the_tutorials_flags(self):
        self.start_traefik(*VERSION_2)
        self.start_webapp(image="nginx:latest", port=80)
        for node in self.entry_nodes:
            until(lambda: "Welcome to nginx!" in self.get(node), f"node{node} routes webapp.local to nginx")
        self.assertEqual(self.get(name="other.local"), "404 page not found\n")
        until(lambda: self.get(path="/api/http/services/webapp@docker", port=8080).count('"UP"') == 3, "Traefik's API lists three servers")

    def test_version_3_follows_scaling_and_removal(self):
        self.start_traefik(*VERSION_3)
        self.start_webapp(image="hostname", port=3000)
        self.wait_routed_to_all(3)
        self.assertEqual({node for node, _ in self.cluster.containers("webapp")}, {1, 2})

        for count in (5, 2):
            self.docker("service", "scale", "-d", f"webapp={count}").check()
            self.wait_routed_to_all(count)

        self.docker("service", "rm", "webapp").check()
        until(lambda: self.get() == "404 page not found\n", "Traefik drops the route")

    @unittest.skipIf(lab.IS_DOCKERD, "Panal's own label")
    def test_both_versions_run_on_a_worker_with_a_socket_that_can_only_read(self):
        for version in (VERSION_2, VERSION_3):
            with self.subTest(version[0]):
                self.start_traefik(*version, options=("--constraint", "node.role==worker", "--label", "panal.api=read"))
                self.start_webapp(image="hostname", port=3000)
                self.wait_routed_to_all(3)
                self.cluster.remove_everything()

    @unittest.skipUnless(HAS_VIRTUAL_IPS, "dockerd needs IPVS for virtual IPs")
    def test_no_request_fails_in_a_rolling_update_with_lbswarm(self):
        self.start_traefik(*VERSION_3)
        self.start_webapp("--label", "traefik.swarm.lbswarm=true", "--update-monitor", "500ms", image="hostname", port=3000, rule="PathPrefix(`/`)")
        for node in self.entry_nodes:
            until(lambda: self.get(node) in self.greetings(), f"node{node} routes to the service")

        with Load(self.cluster, 80) as load:
            for order in ("start-first", "stop-first"):
                old = self.greetings()
                until(lambda: any(body in old for _, _, body in load.answered), "an old task responds")
                self.docker("service", "update", "--update-order", order, "--env-add", f"ORDER={order}", "webapp", timeout=120).check()
                until(lambda: not self.greetings() & old, "the old tasks have exited")
                new = self.greetings()
                until(lambda: load.answered[-1][2] in new, "a new task responds")
        self.assertEqual(load.failures, [], f"{len(load.answered)} requests succeeded")
