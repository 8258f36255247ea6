"""`panal install` and `panal uninstall` from the archive."""

import glob
import hashlib
import os
import socket
import ssl
import subprocess
import tempfile
import unittest

import lab
import net
from case import _Case
from talk import until
from test_names import question, records

from install import systems

STACK = """
services:
  web:
    image: built:1
    init: true
    ports: ["8080:3000"]
    healthcheck: {test: [CMD, cat, /built], interval: 1s}
    deploy:
      labels:
        panal.ingress: site.test tls=internal port=3000
  peer:
    image: built:1
"""
DAEMON_PID = "for exe in /proc/[0-9]*/exe; do case $(readlink $exe) in */panald) echo $exe;; esac; done"


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no such archive")
class _SystemCase(_Case):
    root = "busybox"
    deadline = 240

    def setUp(self):
        self.systems = systems.Systems(self.root)
        self.addCleanup(self.systems.close)
        self.system = self.systems.__enter__().host(1)
        self.sh = self.system.sh

    def assertRefused(self, result, text):
        self.assertFails(result, "nothing was changed", text)
        self.assertEqual(self.sh("ls -d /usr/lib/panal /usr/bin/panal /var/lib/panal").out, "")


class _Lifecycle:
    """The life of an installation, which is the same on every system."""
    service_status = "systemctl is-active panal"

    def get_https(self):
        context = ssl.create_default_context(cadata=self.sh("panal ingress ca").check().out)
        try:
            with net.connect(self.systems.switch, self.systems.address(1), 443, netns="host") as plain:
                with context.wrap_socket(plain, server_hostname="site.test") as connection:
                    connection.sendall(b"GET / HTTP/1.0\r\nHost: site.test\r\n\r\n")
                    return b" 200 " in connection.recv(100)
        except (OSError, socket.timeout):
            return False

    def deploy(self):
        self.system.load("hostname")
        self.sh("panal build -q -t built:1 -", input="FROM hostname\nRUN echo yes > /built\n").check()
        self.sh("panal swarm init && panal stack deploy --wait -c - shop", input=STACK).check()

    def assertServes(self):
        self.systems.get_when_up(1, 8080)
        until(self.get_https, "the HTTPS route responds")
        until(lambda: self.sh("panal exec $(panal ps -qf name=shop_peer) wget -qO- http://web:3000/").code == 0, "the overlay network works")

    def monitor_kilobytes(self, service):
        process = self.sh(f"panal inspect -f '{{{{.State.Pid}}}}' $(panal ps -qf name={service})").check().line
        parent = self.sh(f"grep PPid /proc/{process}/status").check().line.split()[1]
        return int(self.sh(f"grep -q conmon /proc/{parent}/comm && grep VmRSS /proc/{parent}/status").check().line.split()[1])

    def upgrade(self):
        """Installs an archive that differs in one file and lacks another."""
        change = "echo >> licenses/panal && rm licenses/crun && sha256sum $(cut -c67- SHA256SUMS | grep -v licenses/crun) > sums && mv sums SHA256SUMS"
        self.sh(f"cd /root/panal-*/ && {change} && ./panal install && [ ! -e /usr/lib/panal/licenses/crun ]").check()

    def test_install_upgrade_reboot_and_uninstall(self):
        self.assertRegex(self.system.install().check().out, f"^Panal {self.sh('cat /root/panal-*/VERSION').line} is installed and running")
        self.assertEqual(self.system.problems(), set())
        self.assertEqual(self.sh("panal info -f '{{.CgroupVersion}}' && readlink -f /run/docker.sock").lines, ["2", "/run/panal.sock"])
        self.deploy()
        self.assertServes()
        until(lambda: self.monitor_kilobytes("shop_peer") < 1500, "the archive's idle conmon releases its code pages")

        daemon, containers = self.sh(DAEMON_PID).line, self.sh("panal ps -q").lines
        self.system.install().check()
        self.assertEqual(self.sh(DAEMON_PID).line, daemon, "installing the same archive must not restart the daemon")
        self.upgrade()
        self.assertNotEqual(self.sh(DAEMON_PID).line, daemon)
        self.assertServes()
        self.assertEqual(self.sh("panal ps -q").lines, containers)

        self.systems.power_off(1)
        self.systems.power_on(1)
        if self.service_status:
            until(lambda: self.sh(self.service_status).code == 0, "the service has started")
        else:
            self.assertIn("neither systemd nor OpenRC", self.sh("panal install").check().err)
        until(lambda: self.sh("panal node ls").code == 0, "the manager is back")
        self.assertServes()

        self.sh("panal run -d --name saver -v data:/data hostname sh -c 'trap \"echo kept > /data/file; exit\" TERM; echo ready; sleep 999 & wait'").check()
        self.system.wait_logs("saver", "ready")
        self.assertFails(self.sh("panal uninstall", input="y\n"), "is in a swarm")
        self.assertEqual(self.sh("panal uninstall --force").check().err, "")
        left = "ls -d /usr/lib/panal /usr/bin/panal* /run/panal /run/*.sock /usr/lib/systemd/system/panal* /etc/init.d/panal /sys/fs/cgroup/panal"
        self.assertEqual(self.sh(f"{left}; grep /panal/ /proc/self/mounts | grep -v ' / '; grep -lE 'conmon|haproxy|panald' /proc/[0-9]*/comm").out, "")
        until(lambda: self.sh("ls /sys/class/net").lines == ["eth0", "lo"], "the interfaces are gone")
        self.assertEqual(self.system.run_in("nft", "list", "ruleset").check().out, "")

        self.system.install().check()
        self.assertEqual(self.sh("panal run --rm -v data:/data hostname cat /data/file").line, "kept", "containers must be stopped gracefully")
        self.sh("panal swarm leave --force").check()
        self.assertFails(self.sh("panal uninstall --purge", input="\n"), "nothing was changed")
        self.sh("panal uninstall --purge", input="y\n").check()
        self.assertEqual(self.sh("ls -d /var/lib/panal /etc/panal").out, "")


class Debian13Test(_Lifecycle, _SystemCase):
    root = "debian-13"

    def test_docker_service_becomes_an_alias_only_while_the_daemon_is_stopped(self):
        """Otherwise, the systemd of Debian 12 can forget the daemon."""
        unit = "/usr/lib/systemd/system/docker.service"
        self.system.install().check()
        before = self.sh("systemctl show -P MainPID panal").line
        self.sh(f"printf '[Service]\\nExecStart=/bin/true\\n' > {unit}; systemctl daemon-reload; rm {unit}; systemctl daemon-reload").check()
        self.assertEqual(self.sh("systemctl show -P Id docker; systemctl show -P MainPID panal").lines, ["docker.service", before])
        self.assertNotIn(self.sh("systemctl restart docker && systemctl reload docker && systemctl show -P MainPID panal").check().line, (before, "0"))
        self.sh("systemctl stop docker").check()
        until(lambda: self.sh("systemctl is-active panal").line == "inactive", "Panal stops")
        self.assertEqual(self.sh("systemctl daemon-reload && systemctl show -P Id docker").check().line, "panal.service")

    def test_the_hosts_own_bridge_outlasts_the_installation(self):
        self.system.install().check()
        self.sh("ip link add br0 type bridge && panal network create -o com.docker.network.bridge.name=br0 lan && panal network create app").check()
        self.assertEqual(self.sh("panal uninstall --force").check().err, "")
        self.assertEqual(self.sh("ls /sys/class/net").lines, ["br0", "eth0", "lo"])
        self.assertEqual(self.sh("cat /sys/class/net/br0/netdev_group /proc/sys/net/ipv4/conf/br0/route_localnet").lines, ["0", "0"])

    def test_dns_queries_wait_for_a_crashed_daemon(self):
        self.system.install().check()
        self.system.load("hostname")
        self.sh("panal network create app && for name in box gone; do panal run -d --name $name --network app hostname; done").check()
        box, gone = [self.system.inspect(name)["State"]["Pid"] for name in ("box", "gone")]
        with self.system.socket_of(box, socket.SOCK_DGRAM) as client:
            client.connect(("127.0.0.11", 53))
            self.sh(f"systemctl kill -s KILL --kill-whom=main panal && kill -KILL {gone}").check()
            until(lambda: self.sh("systemctl is-active panal").line != "active" or self.sh("systemctl show -p NRestarts --value panal").line == "1", "it has died")
            client.send(question("box"))
            self.assertEqual(len(records(client.recv(4096))), 1)

        # systemd's copies must not keep a namespace alive.
        stored = "systemctl show -p NFileDescriptorStore --value panal"
        until(lambda: self.sh(stored).line == "2", "systemd keeps the sockets of the running container")
        self.sh("panal rm -f box").check()
        until(lambda: self.sh(stored).line == "0", "systemd keeps no socket")


class BusyboxTest(_Lifecycle, _SystemCase):
    service_status = None


class Debian11Test(_Lifecycle, _SystemCase):
    root = "debian-11"
    long = True


class DebianUnstableTest(_Lifecycle, _SystemCase):
    root = "debian-unstable"
    long = True


class OpenRcTest(_Lifecycle, _SystemCase):
    root = "openrc"
    service_status = "rc-service panal status"
    long = True


class HostVariantTest(_SystemCase):
    def fake(self, program, script):
        self.sh(f"cat > /usr/bin/{program} && chmod +x /usr/bin/{program}", input=f"#!/bin/sh\n{script}\n").check()

    def test_an_unsuitable_host_or_archive_is_refused(self):
        self.sh(systems.UNPACK).check()
        install = "/root/panal-*/bin/setup/install"
        self.fake("uname", 'case $1 in -r) echo 5.10.0-8;; -m) echo armv7l;; *) echo Linux;; esac')
        self.fake("nft", "echo nftables v0.9.8")
        symbols = "".join(f"0 T __arm64_sys_{call}\n" for call in ("openat", "openat2", "pidfd_getfd", "close_range"))
        self.sh("cat > /tmp/symbols && mount --bind /tmp/symbols /proc/kallsyms", input=symbols).check()
        # BusyBox's shell may prefer its own uname to the one in PATH.
        result = self.sh("sed 's|uname|/usr/bin/uname|' /root/panal-*/bin/setup/check-host | sh").check()
        self.assertRegex(result.out, "armv7l is not supported.*\nLinux 5.10.0-8 lacks the system call mount_setattr.*\nnftables 0.9.8 is too old")
        self.assertRefused(self.sh(install), "nftables 0.9.8 is too old")
        self.sh(": > /tmp/symbols && rm /usr/bin/uname /usr/bin/nft").check()
        self.sh(install + " --dry-run=true").check()
        # As on NixOS, the directory of the units is a link to a read-only file system.
        self.sh("mkdir -p /run/systemd/system /etc/systemd /store && mount -t tmpfs -o ro tmpfs /store && ln -s /store /etc/systemd/system").check()
        self.assertRefused(self.sh(install + " --dry-run=true"), "/etc/systemd/system is on a read-only file system")
        self.sh("rm -r /run/systemd && mount -t tmpfs -o ro tmpfs /usr/lib").check()
        self.assertRefused(self.sh(install), "/usr/lib is on a read-only file system")
        self.sh("umount /usr/lib && echo >> $(ls /root/panal-*/lib/libz.so.1)").check()
        self.assertRefused(self.sh(install), "do not match their checksums")

    def test_a_vendors_kernel_with_an_selinux_policy_and_no_packages(self):
        rules = "/etc/selinux/targeted/contexts/files/file_contexts.subs"
        self.sh(f"mkdir -p /etc/panal {os.path.dirname(rules)} && touch {rules.removesuffix('.subs')} && printf '/web /var/www' > {rules}").check()
        self.sh("echo me:x:9:9::/: >> /etc/passwd && echo me:x:9: >> /etc/group && echo me:100000:65536 | tee /etc/subuid > /etc/subgid").check()
        self.sh("cat > /etc/panal/daemon.json", input='{"userns-remap": "me"}').check()
        install = self.system.command(systems.UNPACK + " && ./panal install && panal install")
        done = subprocess.run(["setarch", "--uname-2.6", *install], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(self.sh("panal info -f '{{.KernelVersion}} {{.SecurityOptions}}'").line, r"^2\.6\..*userns")
        self.assertEqual(self.system.problems(), set())
        self.assertEqual(self.sh("cat " + rules).lines, ["/web /var/www", "/usr/lib/panal /usr/libexec/panal"])
        self.sh("cd /usr/lib/panal/bin/acme.sh && ls acme.sh dnsapi/dns_cf.sh").check()
        self.system.load("hostname")
        self.sh("panal create --mount type=bind,src=/tmp,dst=/x,ro,bind-recursive=readonly,bind-propagation=rprivate hostname").check()
        self.sh("panal swarm init && mkdir /backups").check()
        self.assertFails(self.sh("panal backup target --time-zone UTC /backups"), "restic is not installed: install it in")
        self.sh("panal uninstall --force").check()
        self.assertEqual(self.sh("cat " + rules).lines, ["/web /var/www"])

    def test_a_purge_spares_the_data_of_another_installation(self):
        self.sh("mkdir /var/lib/panal && touch /var/lib/panal/file /run/panal.sock").check()
        self.assertFails(self.sh(systems.UNPACK + " && ./panal uninstall --force --purge"), "installed in another way")
        self.assertEqual(self.sh("ls /var/lib/panal").lines, ["file"])

    def test_a_member_with_another_data_root_is_not_removed(self):
        self.sh("mkdir /etc/panal && cat > /etc/panal/daemon.json", input='{"data-root": "/var/lib/other"}').check()
        self.system.install().check()
        self.sh("panal swarm init").check()
        self.assertFails(self.sh("panal uninstall", input="y\n"), "is in a swarm")
        self.sh("kill $(cat /run/panal-daemon.pid)").check()
        until(lambda: self.sh(DAEMON_PID).out == "", "the daemon has stopped")
        self.assertFails(self.sh("panal uninstall", input="y\n"), "is in a swarm")

    def test_the_archive_lists_its_static_libraries(self):
        rows = [line.split() for line in self.sh("tar -xzOf /downloads/*.gz $(basename /downloads/*.gz .tar.gz)/PACKAGES").check().lines]
        sources = dict(source.split("=") for _, _, source, kind in rows if kind == "static")
        self.assertLessEqual({"openssl", "zlib", "libarchive", "nghttp2", "libyaml", "protobuf"}, set(sources))
        self.assertRegex(sources["raft"], r"^0\.22\.1-")

    def test_snapshots_need_no_program_of_the_host(self):
        self.sh("! command -v mkfs.xfs && mknod /dev/loop-control c 10 237 && for n in $(seq 0 99); do mknod /dev/loop$n b 7 $n; done").check()
        self.system.install().check()
        self.sh("panal volume create -d panal db && panal volume snapshot db one").check()
        if os.path.exists(image := self.system.path("/var/lib/panal/pool/image")):  # XFS and btrfs need none.
            self.assertNotIn("NREXT64", subprocess.check_output(["xfs_db", "-rc", "version", image], text=True), "Linux 5.15 must mount it")

    def test_a_downgrade_is_refused(self):
        self.sh("mkdir /usr/lib/panal && echo 10.0.0 > /usr/lib/panal/VERSION").check()
        self.assertFails(self.system.install(), "downgrades are not supported")

    def test_the_hosts_programs_are_old_or_broken(self):
        self.fake("nft", '[ "$1" = -f ] || exec /usr/lib/panal/bin/nft "$@"; kill -SEGV $$')
        self.fake("haproxy", "echo HAProxy version 2.4.22; exit 1")
        self.fake("conmon", "echo conmon version 2.0.25; exit 1")
        self.system.install().check()
        self.assertEqual(self.system.problems(), set())
        self.system.load("hostname")
        self.sh("panal run -d -p 8080:3000 --label 'panal.ingress=site.test tls=internal' hostname").check()
        self.systems.get_when_up(1, 8080)
        until(lambda: self.sh("grep -l haproxy /proc/[0-9]*/comm").out, "the archive's HAProxy runs")

    def test_replacing_docker(self):
        self.sh("mkdir /etc/docker && cat > /etc/docker/daemon.json", input='{"data-root": "/srv/docker", "nosuch": 1}').check()
        result = self.system.install("--replace-docker")
        self.assertRefused(result, "sets data-root")
        self.assertIn("nosuch", result.err)
        self.sh("cat > /etc/docker/daemon.json", input='{"labels": ["from=docker"]}').check()
        self.system.install("--replace-docker").check()
        self.assertEqual(self.sh("docker info -f '{{.Labels}}' && docker-compose version --short > /dev/null").check().line, "[from=docker]")
        self.assertIn("--limit-logs", self.sh("cat /etc/panal/options").out)
        self.sh("panal uninstall --force --purge").check()
        self.assertEqual(self.sh("ls /usr/bin /etc/docker").out.split(), ["/etc/docker:", "daemon.json", "/usr/bin:"])


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no such archive")
class ReproducibleArchiveTest(_Case):
    long = True

    def test_the_same_programs_give_the_same_archive(self):
        def digest(directory):
            with open(glob.glob(directory + "/*.tar.gz")[0], "rb") as file:
                return hashlib.sha256(file.read()).hexdigest()

        with tempfile.TemporaryDirectory() as first, tempfile.TemporaryDirectory() as second:
            systems.build_archive(first)
            self.addCleanup(os.umask, os.umask(0o077))
            systems.build_archive(second)
            self.assertEqual(digest(first), digest(second))
