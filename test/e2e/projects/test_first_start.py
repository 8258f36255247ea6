"""A new image that migrates its data for longer than its health check allows."""

import time

from case import OwnHostCase
from projects.fixture import Copy, containers, service
from talk import until

SERVE = "exec nc -ll -p 80 -e cat"
CHECK = {"test": "dd if=/dev/zero of=/probe bs=4k count=1 conv=fsync; test -e /ready", "interval": "200ms", "retries": 1}


class FirstStartCase(OwnHostCase):
    def setUp(self):
        super().setUp()
        self.shop = Copy(self.host, "/srv/shop")
        for version in ("1", "2"):
            self.shop.write("Dockerfile", f"FROM alpine\nLABEL version={version}\n")
            self.shop.panal("build", "-t", f"app:{version}", ".").check()
        self.docker("swarm", "init", "--advertise-addr", "127.0.0.1").check()

    def describe(self, version, command, others=None, **fields):
        self.shop.describe({"volumes": {"data": {}}}, app=service(command, image=f"app:{version}", volumes=["data:/data"], **fields), **(others or {}))

    def conduct(self, name):
        return self.host.api("GET", f"/panal/containers/{name}/conduct").expect().json


class FirstStartTest(FirstStartCase):
    def test_a_dependent_waits_for_an_unhealthy_migration(self):
        web = {"web": service(depends_on={"app": {"condition": "service_healthy"}})}
        self.describe(1, f"touch /ready; {SERVE}", web, healthcheck={**CHECK, "retries": 100})
        self.shop.deploy("--yes").check()
        web["web"]["environment"] = {"VERSION": "2"}
        self.describe(2, f"for i in 1 2 3 4; do echo $$i >> /data/rows; sleep 1; done; touch /ready; {SERVE}", web, healthcheck=CHECK)
        self.assertIn("its health check fails; waiting, because it may be migrating its data", self.shop.deploy("--yes").check().err)
        self.assertTrue(containers(self.host)["shop-web-1"]["State"]["Running"])

    def test_the_daemon_knows_which_containers_have_served(self):
        self.shop.describe(server=service(SERVE), private=service("exec httpd -f -p 127.0.0.1:80"), worker=service(network_mode="host"),
                           outside=service("exec nc -ll -p 8099 -e cat", network_mode="host"), sidecar=service(network_mode="service:server"))
        self.shop.deploy("--yes").check()
        until(lambda: all(self.conduct(f"shop-{name}-1")["LongestService"] for name in ("server", "outside")), "they have served")
        for name in ("private", "worker", "sidecar"):
            self.assertEqual(self.conduct(f"shop-{name}-1"), {"MayHaveServed": False, "LongestService": 0, "HasConnections": False}, name)

        self.assertFalse(self.conduct("shop-server-1")["HasConnections"])
        self.docker("exec", "-d", "shop-private-1", "sh", "-c", "sleep 999 | nc server 80").check()
        until(lambda: self.conduct("shop-server-1")["HasConnections"], "it has a connection")
        self.docker("create", "--name", "unused", "alpine").check()
        self.host.restart()
        self.assertEqual([self.conduct(name)["MayHaveServed"] for name in ("shop-worker-1", "unused")], [True, False])


class SilenceTest(FirstStartCase):
    long = True

    def upgrade_server(self, command):
        # The daemon sees the port of the first version during its monitor period.
        fields = {"ports": ["8080:80"], "deploy": {"update_config": {"monitor": "5s"}}}
        self.describe(1, SERVE, **fields)
        self.shop.deploy("--yes").check()
        self.describe(2, command, **fields)
        return self.shop.deploy("--yes")

    def test_buffered_writes_outlast_the_silence(self):
        result = self.upgrade_server(f"for i in $$(seq 42); do echo $$i | tee -a /data/rows; sleep 1; done; {SERVE}").check()
        self.assertIn("nothing listens on port 80; waiting", result.err)

    def test_a_hang_behind_a_closed_port_fails(self):
        result = self.upgrade_server("echo migrated > /data/rows; while :; do echo waiting; sleep 1; done")
        self.assertFails(result, "nothing listens on port 80, and it has written nothing for 30 seconds", code=2)

    def test_logs_and_health_checks_are_no_writes(self):
        self.describe(1, "sleep 999")
        self.shop.deploy("--yes").check()
        self.describe(2, "while :; do echo waiting; sleep 1; done", healthcheck=CHECK)
        started = time.monotonic()
        self.assertFails(self.shop.deploy("--yes"), "its health check fails", code=2)
        self.assertGreater(time.monotonic() - started, 30)
