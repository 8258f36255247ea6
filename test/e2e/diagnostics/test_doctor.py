"""`panal doctor` names each deliberately broken setup, and reports nothing on a healthy host or swarm."""

import json
import os
import shlex
import signal
import socket
import subprocess
import unittest

import cluster
import lab
import net
from case import EngineCase, OwnClusterCase, OwnHostCase, SwarmCase
from lab import until

PANAL = os.path.join(lab.BIN, "panal")


def doctor(host, *flags, wrapper=()):
    """It runs inside the test host, because without a daemon it examines the host that it runs on."""
    return host.run_in(*wrapper, "env", "DOCKER_CONFIG=" + host.scratch, PANAL, "-H", "unix://" + host.socket, "doctor", *flags)


def shift_clock(host, seconds):
    """Restarts the daemon with a wall clock that is off by so many seconds."""
    library, host.engine = os.path.join(host.folder, "clock.so"), os.path.join(host.folder, "engine")
    subprocess.run(["clang-19", "-shared", "-fPIC", "-o", library, os.path.join(lab.HERE, "that_day.c")], check=True)
    with open(host.engine, "w") as file:
        file.write(f'#!/bin/sh\nLD_PRELOAD={library} THAT_DAY={seconds} exec {lab.ENGINE} "$@"\n')
    os.chmod(host.engine, 0o755)
    host.restart()


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own command")
class DoctorAssertions:
    def problems(self, host, *flags, **options):
        result = doctor(host, "--format", "json", *flags, **options)
        self.assertTrue(result.out, result)
        found = json.loads(result.out)["Problems"]
        self.assertCode(result, 1 if found else 0)
        return found

    def assertNamed(self, host, check, text, node=None, **options):
        """This is the only problem. Returns it."""
        found = self.problems(host, **options)
        self.assertEqual([problem["Check"] for problem in found], [check], found)
        self.assertIn(text, found[0]["Message"])
        if node:
            self.assertEqual(found[0]["Node"], node)
        return found[0]

    def assertHealthy(self, host):
        self.assertEqual(self.problems(host), [])

    def run_fix(self, host, problem):
        self.assertTrue(problem["Commands"], problem)
        script = "\n".join(problem["Commands"])
        host.run_in("env", "DOCKER_HOST=unix://" + host.socket, "DOCKER_CONFIG=" + host.scratch, f"PATH={lab.BIN}:{os.environ['PATH']}", "sh", "-ec", script).check()

    def break_host(self, host, script, undo=None):
        host.run_in("sh", "-ec", script).check()
        if undo:
            self.addCleanup(host.run_in, "sh", "-c", undo)

    def add_chain(self, host, hook, rule):
        ruleset = f"table inet site {{\n chain guard {{\n type filter hook {hook} priority 0; {rule}\n }}\n}}"
        self.break_host(host, f"echo {shlex.quote(ruleset)} | nft -f -", "nft delete table inet site")


class HostDoctorTest(DoctorAssertions, EngineCase):
    images = ()

    def setUp(self):
        super().setUp()
        self.queries = self.enterContext(net.name_server(self.host, {}))

    def test_a_healthy_host(self):
        for _ in range(2):
            result = doctor(self.host).check()
            self.assertEqual((result.out, result.err), ("", "No problems found.\n"))
        self.assertEqual(set(self.queries), {""}, "it queries only the root zone")

    def test_forwarding_is_disabled(self):
        self.break_host(self.host, "sysctl -w net.ipv4.ip_forward=0", "sysctl -w net.ipv4.ip_forward=1")
        result = doctor(self.host).check(1)
        self.assertRegex(result.out, r"\A\[forwarding\] testhost: IP forwarding is disabled.*\n  Fix: .*\n    sysctl -w net.ipv4.ip_forward=1\n\n\Z")
        self.assertEqual(result.err, "Found 1 problem.\n")
        self.run_fix(self.host, self.assertNamed(self.host, "forwarding", "disabled"))
        self.assertHealthy(self.host)

    def test_a_firewall_drops_forwarded_packets(self):
        self.addCleanup(until, lambda: not self.problems(self.host), "the daemon notices that the chain is gone")
        self.add_chain(self.host, "forward", "policy drop;")
        until(lambda: self.problems(self.host), "the daemon notices the chain")
        self.run_fix(self.host, self.assertNamed(self.host, "firewall", "guard"))
        until(lambda: not self.problems(self.host), "the suggested rules fix it")

    def test_conmon_is_missing(self):
        self.break_host(self.host, 'mount --bind /dev/null "$(command -v conmon)"', "umount /usr/bin/conmon")
        self.assertEqual(self.assertNamed(self.host, "programs", "conmon")["Commands"], ["apt-get install --reinstall conmon"])

    def test_the_memory_controller_is_missing(self):
        if lab.cgroup_controllers():
            self.break_host(self.host, "mount -t tmpfs none /sys/fs/cgroup/memory", "umount /sys/fs/cgroup/memory")
        else:
            path = "/sys/fs/cgroup/cgroup.controllers"
            self.break_host(self.host, f"echo cpu pids > /run/controllers; mount --bind /run/controllers {path}", f"umount {path}")
        self.assertNamed(self.host, "cgroup", "controller memory")

    def test_the_first_dns_server_is_dead(self):
        servers = f"nameserver {lab.OTHER_CLIENT_ADDRESS}\nnameserver {lab.CLIENT_ADDRESS}"
        self.break_host(self.host, f"cp /etc/resolv.conf /run/resolv.conf; echo '{servers}' > /etc/resolv.conf", "cat /run/resolv.conf > /etc/resolv.conf")
        self.assertNamed(self.host, "dns", f"{lab.OTHER_CLIENT_ADDRESS} from /etc/resolv.conf does not respond, so name lookups are slow")

    def test_a_route_overlaps_a_network(self):
        self.docker("network", "create", "--subnet", "10.20.0.0/16", "shop").check()
        self.assertHealthy(self.host)
        route = f"10.20.5.0/24 via {lab.CLIENT_ADDRESS}"
        self.break_host(self.host, "ip route add " + route, "ip route del " + route)
        self.assertNamed(self.host, "subnets", "10.20.0.0/16 of the network shop overlaps the host's route to 10.20.5.0/24 on eth0")

    def test_the_user_may_not_use_the_socket(self):
        self.assertNamed(self.host, "permission", self.host.socket, wrapper=("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"))


class DaemonDoctorTest(DoctorAssertions, OwnHostCase):
    images = ()

    def setUp(self):
        super().setUp()
        self.enterContext(net.name_server(self.host, {}))
        self.config = os.path.join(self.host.folder, "daemon.json")

    def write_config(self, text):
        with open(self.config, "w") as file:
            file.write(text)

    def checks_without_daemon(self):
        return {problem["Check"]: problem["Message"] for problem in self.problems(self.host, "--config-file", self.config)}

    def test_the_daemon_is_not_running(self):
        self.host.stop()
        self.write_config(json.dumps({"data-root": self.host.data_root}))
        self.assertEqual(list(self.checks_without_daemon()), ["daemon"])

        self.write_config('{"dbug": true}')
        self.assertIn("dbug", self.checks_without_daemon()["config"])

        self.break_host(self.host, "mkdir /run/o; cd /run/o; mkdir l u w m; mount -t overlay -o lowerdir=l,upperdir=u,workdir=w none m")
        self.write_config(json.dumps({"data-root": "/run/o/m/panal"}))
        self.assertIn("is on overlayfs", self.checks_without_daemon()["disk"])

        self.break_host(self.host, "mkdir /run/ro; mount -t tmpfs -o ro none /run/ro")
        self.write_config(json.dumps({"data-root": "/run/ro"}))
        self.assertIn("read-only", self.checks_without_daemon()["disk"])

    def test_settings(self):
        with net.make_socket(self.host, socket.SOCK_STREAM, "host") as other:
            other.bind(("127.0.0.1", 9323))
            other.listen()
            self.write_config('{"metrics-addr": "127.0.0.1:9323"}')
            self.host.engine_flags = ["--config-file", self.config, "-H", f"tcp://{lab.HOST_ADDRESS}:2375", "--allow-plain-tcp"]
            self.host.restart()
            self.write_config('{"mtu": "large"}')
            found = {problem["Check"]: problem["Message"] for problem in self.problems(self.host)}
        self.assertEqual(sorted(found), ["api", "config", "metrics"])
        self.assertIn("root access", found["api"])
        self.assertIn("mtu", found["config"])
        self.assertIn("address already in use", found["metrics"])

    def test_the_disk_is_full(self):
        self.host.stop()
        self.break_host(self.host, f"mount -t tmpfs -o size=64m none {self.host.data_root}")
        self.host.start()
        self.assertHealthy(self.host)
        self.break_host(self.host, f"fallocate -l 58M {self.host.data_root}/filler")
        self.assertNamed(self.host, "disk", "% full")

    def test_a_mistyped_advertised_address_gets_a_hint(self):
        self.host.docker("swarm", "init", "--advertise-addr", lab.OTHER_CLIENT_ADDRESS).check()
        result = doctor(self.host).check()
        self.assertRegex(result.out, rf"(?s)\A\[hint\] .*--advertise-addr {lab.HOST_ADDRESS}\n")
        self.assertIn("No problems found.", result.err)

    def test_the_clock_was_reset(self):
        shift_clock(self.host, -20 * 365 * 86400)
        self.assertNamed(self.host, "clock", "before this version of Panal was built")


class SwarmDoctorTest(DoctorAssertions, SwarmCase):
    managers, workers = 1, 2
    images = ("alpine",)

    def setUp(self):
        super().setUp()
        self.enterContext(net.name_server(self.cluster.switch, {}, "host", cluster.CLIENT))
        self.manager = self.cluster.host(1)

    def test_a_healthy_swarm(self):
        self.docker("network", "create", "-d", "overlay", "back").check()
        self.create("web", "--mode", "global", "--network", "back", "-p", "8080:80", "--stop-signal", "KILL", image="alpine", command=("httpd", "-f"))
        self.cluster.wait_tasks("web", 3)
        for number in (1, 1, 2):
            self.assertHealthy(self.cluster.host(number))

    def test_the_vxlan_port_is_blocked(self):
        self.add_chain(self.cluster.host(2), "input", f"ip saddr {self.cluster.address(3)} udp dport 4789 drop")
        self.run_fix(self.cluster.host(2), self.assertNamed(self.manager, "ports", "Port 4789/udp is not reachable from node3.", "node2"))
        self.assertHealthy(self.manager)

    def test_the_management_port_is_blocked(self):
        self.add_chain(self.manager, "input", "tcp dport 2377 tcp flags == syn reject with tcp reset")
        self.assertNamed(self.cluster.host(2), "ports", "10.77.0.1:2377 is not reachable")
        self.run_fix(self.manager, self.assertNamed(self.manager, "ports", "Port 2377/tcp is not reachable from node2, node3.", "node1"))
        self.assertHealthy(self.manager)

    def test_the_peer_port_is_blocked(self):
        self.add_chain(self.cluster.host(3), "input", "tcp dport 7946 reject with tcp reset")
        self.assertNamed(self.manager, "ports", "Port 7946/tcp is not reachable from node1, node2.", "node3")

    def test_large_packets_are_lost(self):
        self.add_chain(self.cluster.host(3), "input", "meta l4proto udp meta length gt 1400 drop")
        self.assertNamed(self.manager, "mtu", "from node1, node2", "node3")

    def test_a_service_cannot_be_scheduled(self):
        self.create("db", "--constraint", "node.labels.disk==ssd", "--stop-signal", "KILL", image="alpine", command=("sleep", "1000"))
        self.cluster.wait_task_error("db", "no suitable node")
        self.run_fix(self.manager, self.assertNamed(self.manager, "service", "db runs 0 of 1 tasks: no suitable node"))
        self.cluster.wait_tasks("db", 1)
        self.assertHealthy(self.manager)


class FailedNodeDoctorTest(DoctorAssertions, OwnClusterCase):
    long = True
    managers, workers = 1, 2
    images = ()

    def setUp(self):
        super().setUp()
        self.enterContext(net.name_server(self.cluster.switch, {}, "host", cluster.CLIENT))
        self.manager = self.cluster.host(1)

    def wait_for_checks(self, host, *expected):
        until(lambda: [problem["Check"] for problem in self.problems(host)] == list(expected), f"doctor reports {expected}", 60)

    def test_an_even_number_of_managers_and_a_lost_quorum(self):
        self.docker("node", "promote", "node2").check()
        self.cluster.wait_manager(2)
        self.wait_for_checks(self.manager, "managers")
        self.run_fix(self.manager, self.assertNamed(self.manager, "managers", "even number"))
        self.cluster.wait_manager(3)
        self.wait_for_checks(self.cluster.host(3))

        for number in (2, 3):
            self.cluster.host(number).kill9()
        until(lambda: "quorum" in [problem["Check"] for problem in self.problems(self.manager)], "doctor reports the lost quorum", 60)

    def test_the_managers_clock_is_wrong(self):
        shift_clock(self.manager, 120)
        self.wait_for_checks(self.manager, "clock")
        self.assertNamed(self.manager, "clock", "2m0s ahead of the other nodes", "node1")

    def test_a_node_is_down(self):
        self.cluster.power_off(3)
        until(lambda: self.cluster.nodes()["node3"]["Status"] == "Down", "node3 is down")
        self.run_fix(self.manager, self.assertNamed(self.manager, "node-down", "is down", "node3"))
        self.assertHealthy(self.manager)

    def test_a_node_has_joined_again(self):
        self.docker("swarm", "leave", node=3).check()
        self.cluster.join(3, "worker")
        until(lambda: sorted(node["Status"]["State"] for node in self.manager.api("GET", "/nodes").json) == ["down"] + ["ready"] * 3, "node3 is back")
        self.run_fix(self.manager, self.assertNamed(self.manager, "node-down", "a newer node has its name", "node3"))
        self.assertHealthy(self.manager)

    def test_an_address_has_changed(self):
        self.cluster.host(3).api("POST", "/swarm/addresses", {"AdvertiseAddr": "10.77.0.3"}).expect()  # A detected address would follow.
        self.break_host(self.cluster.host(3), "ip address del 10.77.0.3/24 dev eth0; ip address add 10.77.0.33/24 dev eth0",
                        undo="ip address del 10.77.0.33/24 dev eth0; ip address add 10.77.0.3/24 dev eth0")
        found = {problem["Check"]: problem["Message"] for problem in self.problems(self.cluster.host(3))}
        self.assertIn("10.77.0.3,", found["address"])

    def test_the_manager_is_locked_or_hangs(self):
        self.docker("swarm", "update", "--autolock").check()
        self.manager.restart()
        self.assertNamed(self.manager, "locked", "is locked", "node1")

        self.manager._ask({"op": "kill", "pid": self.manager.engine_pid, "signal": signal.SIGSTOP})
        self.assertIn("does not respond", self.problems(self.manager)[0]["Message"])
