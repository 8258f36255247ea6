"""`panal swarm upgrade`, on machines that `panal node add` has set up."""

import os
import re
import subprocess
import unittest

import lab
from case import _Case
from talk import until

from install import load, systems

# A step of the upgrade, as a program that the scripts run and a pattern for its arguments.
STEPS = {
    "receiving": ("mktemp", "*panal-upload*"),
    "verifying": ("sha256sum", "-c*panal-upload*"),
    "staging": ("tar", "*.staged*"),
    "restarting": ("systemctl", "restart*panal.service"),
    "switching": ("mv", "*/usr/lib/panal/./lib"),
    "checking": ("systemctl", "start*panal.service"),
    "cleaning": ("rm", "-rf*/usr/lib/.panal-upgrade"),
}
PAUSE = """
case "$*" in {pattern})
  if {{ [ {step} != cleaning ] || [ -e /run/panal-upgrade.pid ]; }} && unlink /pauses/{step} 2> /dev/null; then
    touch /run/paused
    while [ -e /run/paused ]; do sleep 0.1; done
  fi
esac
"""


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no such command")
class _UpgradeCase(_Case):
    deadline = 900
    roots = ["debian-13"] * 3

    def setUp(self):
        self.systems = systems.Systems(*self.roots)
        self.addCleanup(self.systems.close)
        self.first = self.systems.__enter__().host(1)

    def form_swarm(self, role="worker"):
        self.systems.share_ssh_key()
        self.first.install().check()
        self.first.sh(f"panal node add --role {role} 10.77.0.2 10.77.0.3", timeout=200).check()
        load.deploy(self.first)

    def upgrade(self, arguments, key=""):
        return self.first.sh("panal swarm upgrade " + arguments, input=key, timeout=300)

    def versions(self):
        return self.first.sh("panal node ls --format '{{.EngineVersion}}'").check().lines

    def pause_at(self, number, *steps):
        """Makes the node's scripts pause once at each of these steps, until /run/paused is deleted."""
        system = self.systems.host(number)
        for program in {program for program, _ in STEPS.values()}:
            pauses = "".join(PAUSE.format(step=step, pattern=pattern) for step, (name, pattern) in STEPS.items() if name == program)
            system.sh(f"cd /usr/local/bin && cat > new && chmod +x new && /bin/mv new {program}", input=f'#!/bin/sh\n{pauses}exec /bin/{program} "$@"\n').check()
        system.sh("mkdir -p /pauses && cd /pauses && touch " + " ".join(steps)).check()

    def paused_node(self):
        return next((number for number in self.systems.numbers if os.path.exists(self.systems.host(number).path("/run/paused"))), None)

    def upgrade_with_faults(self, archive, fault, key=""):
        """Calls `fault` with the client and the node at each pause, and repeats the command until it succeeds."""
        output = ""
        for _ in range(6 * len(STEPS)):
            with subprocess.Popen(self.first.command(f"echo {key} | panal swarm upgrade {archive}"), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  text=True, start_new_session=True) as client:
                while until(lambda: self.paused_node() or client.poll() is not None, "the upgrade pauses or ends", 200) and (number := self.paused_node()):
                    fault(client, number)
                    self.systems.host(number).sh("unlink /run/paused")
                output += client.stdout.read()
            if client.returncode == 0 and not self.first.sh("cat /run/panal-upgrade.pid").out:
                self.assertEqual([system.sh("ls /pauses").out for system in self.systems.hosts], [""] * 3, output)
                return
            until(lambda: self.first.sh("panal node ls --format '{{.Status}}'").lines == ["Ready"] * 3 or self.paused_node(), "all nodes are ready", 120)
        self.fail(output)

    def assertUpgraded(self, version):
        self.assertEqual(self.versions(), [version] * len(self.roots))
        for system in self.systems.hosts:
            self.assertEqual(system.sh("cd /usr/lib/panal && sha256sum -c SHA256SUMS > /dev/null && ls -A | grep -F .staged; cat VERSION").lines, [version])
            until(lambda: not system.problems(), f"doctor finds no problem on {system.name}")


class SingleNodeUpgradeTest(_UpgradeCase):
    roots = ["busybox"]

    def test_refusals_and_an_upgrade(self):
        sh = self.first.sh
        self.first.install().check()
        self.first.load("hostname")
        sh("panal swarm init && printf hunter2 | panal secret create password - && panal service create -q --name web hostname").check()
        container, (old_version,) = sh("panal ps -q").line, self.versions()
        self.assertEqual(self.upgrade("/downloads/*").check().lines, [f"All nodes run Panal {old_version}."])
        self.assertFails(self.upgrade("/etc/passwd"), "is not an archive or a Debian package")
        self.assertEqual(self.first.api("POST", "/panal/nodes/node1/upgrade?sha256=" + "0" * 64).message, "the node has not received this release")

        # BusyBox's sed cannot edit programs, so only the directory has the later version.
        arch = sh("cat /usr/lib/panal/ARCH").line
        sh(f"cd /root && cp -a panal-*/ panal-9.0.0-linux-{arch} && tar -czf next.tgz panal-9.0.0-*/ && head -c 1000000 next.tgz > part.tgz").check()
        sh("cd /root && mkdir panal-9.0.0-linux-riscv64 && tar -cf other.tar panal-9.0.0-linux-riscv64").check()
        self.assertFails(self.upgrade("/root/other.tar"), "nothing was changed", f"node1: it needs panal-9.0.0-linux-{arch}.tar.gz")
        self.assertFails(self.upgrade("/root/next.tgz /downloads/*.gz"), "must have one version")
        self.assertFails(self.upgrade("/root/part.tgz"), "nothing was changed", "damaged")
        sh("cat > /etc/panal/daemon.json", input='{"nosuch": 1}').check()
        self.assertFails(self.upgrade("/root/next.tgz"), "nothing was changed", "nosuch")
        sh("rm /etc/panal/daemon.json").check()
        failed = self.upgrade("/root/next.tgz")
        self.assertFails(failed, "still runs " + old_version)
        self.assertEqual(sh("panal ps -q; ls -d /usr/lib/.panal-*").lines, [container])
        self.assertEqual(sh("stat -c %a /root/.local/state/panal/swarm-*.backup").lines, ["600"])
        self.assertEqual(sh("grep -rlE 'hunter2|aHVudGVyMg|PRIVATE KEY|BACKUPKEY' /root/.local/state").lines, [])

        # Another daemon, such as a lab's, must leave the installation alone.
        sh("rm /run/panal-daemon.pid").check()
        self.assertFails(self.upgrade("/root/next.tgz"), "nothing was changed", "was not started by")

        # The way back needs the key that the command has printed.
        [key] = re.findall(r"BACKUPKEY\S+", failed.out)
        restore = "panal swarm restore /root/.local/state/panal/swarm-*.backup"
        sh("panal swarm leave --force").check()
        self.assertFails(sh(restore), "the backup is encrypted")
        sh(restore, input=key).check()
        self.assertEqual(sh("panal secret ls --format '{{.Name}}'").lines, ["password"])


class SwarmUpgradeTest(_UpgradeCase):
    long = True

    def test_managers_with_autolock_and_a_killed_client(self):
        self.form_swarm("manager")
        self.first.sh("panal node update --availability drain node3 && panal swarm update --autolock").check()
        key = self.first.sh("panal swarm unlock-key -q").check().line
        version, archive = self.first.build_later_archive(8)
        self.assertFails(self.upgrade(archive, key="wrong"), "nothing was changed", "key is wrong")

        with load.Load(self.systems) as traffic:
            tasks = load.running_tasks(self.first)
            leader = self.systems.leader(asked=[1])
            order = re.findall(r"node(\d): upgrading", self.upgrade(archive, key).check().out)
            self.assertEqual((sorted(order), int(order[-1])), (["1", "2", "3"], leader))
            self.assertUpgraded(version)

            version, archive = self.first.build_later_archive(9)
            for number in self.systems.numbers:
                self.pause_at(number, *STEPS)
            self.upgrade_with_faults(archive, lambda client, _: client.poll() is None and os.killpg(client.pid, 9), key)
        self.assertEqual(traffic.failures, [])
        self.assertEqual(load.running_tasks(self.first), tasks)
        self.assertUpgraded(version)
        self.assertFails(self.upgrade("/downloads/*.gz", key), "downgrades are not supported")


class DaemonFaultUpgradeTest(_UpgradeCase):
    long = True

    def test_a_killed_daemon_and_a_bad_release(self):
        self.form_swarm()
        version, archive = self.first.build_later_archive(8)
        for number in self.systems.numbers:
            self.pause_at(number, *STEPS)

        def kill_daemon(_, number):
            self.systems.host(number).sh("/bin/systemctl reset-failed panal; /bin/systemctl kill -s KILL --kill-whom=main panal")

        with load.Load(self.systems) as traffic:
            tasks = load.running_tasks(self.first)
            self.upgrade_with_faults(archive, kill_daemon)
        self.assertEqual(traffic.failures, [])
        self.assertEqual(load.running_tasks(self.first), tasks)
        self.assertUpgraded(version)

        _, archive = self.first.build_later_archive(9, "sed -i 's|^ExecStart=.*|ExecStart=/bin/false|' host/usr/lib/systemd/system/panal.service")
        self.assertFails(self.upgrade("--parallelism 2 " + archive), "stopped at node2", "has not returned")
        self.assertFails(self.upgrade(archive), "node2 is down", "nothing was changed")
        self.assertEqual(self.versions(), [version] * 3)


class PowerLossUpgradeTest(_UpgradeCase):
    long = True

    def test_a_power_loss_at_each_step(self):
        self.form_swarm()
        version, archive = self.first.build_later_archive()
        # A node completes the upgrade by itself after the last of its steps.
        self.pause_at(2, "receiving", "verifying", "staging", "switching")
        self.pause_at(3, "checking")
        self.pause_at(1, "staging", "restarting")

        def cut_power(_, number):
            self.systems.power_off(number)
            self.systems.power_on(number)

        self.upgrade_with_faults(archive, cut_power)
        self.assertUpgraded(version)
        load.Load(self.systems).wait_until_served()


class PackageUpgradeTest(_UpgradeCase):
    long = True
    roots = ["package", "openrc"]

    def test_a_package_and_an_archive_under_openrc(self):
        sh, second = self.first.sh, self.systems.host(2)
        arch = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
        systems.run_script("packaging/deb/build", arch, lab.BIN, lab.BIN, self.first.folder + "/disk/var/tmp")
        sh("dpkg -i /var/tmp/panal_*.deb && panal swarm init").check()
        second.install().check()
        self.systems.join(2, "worker")
        self.first.load("hostname")
        sh("panal service create -q --name web --mode global hostname").check()
        tasks = sh("panal service ps -q web").lines

        version, archive = self.first.build_later_archive()
        old = self.versions()[0].replace(".", "[.]")
        sh(f"""cd /root && dpkg-deb -R /var/tmp/panal_*.deb next && sed -i 's/^Version: .*/Version: {version}/' next/DEBIAN/control &&
               LC_ALL=C sed -i 's/{old}\\x00/{version}\\x00/' next/usr/lib/panal/panald && dpkg-deb -Znone -b next next.deb""").check()
        self.assertFails(self.upgrade(archive), f"node1: it needs panal_{version}_{arch}.deb")
        self.upgrade(archive + " /root/next.deb").check()
        self.assertEqual(self.versions(), [version] * 2)
        self.assertEqual(sh("dpkg-query -W -f '${Version} ${db:Status-Status}' panal").out, version + " installed")
        self.assertEqual(sh("panal service ps -q web").lines, tasks)
        second.sh("rc-service panal status").check()
