"""The Debian package's scripts, under systemd. test/vm/package also covers a reboot and a Docker beside Panal."""

import subprocess
import unittest

import lab
from case import _Case
from talk import until

from install import systems


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no such package")
class PackageTest(_Case):
    long = True
    deadline = 400

    def test_install_upgrade_remove_and_purge(self):
        with systems.Systems("package") as machines:
            system = machines.host(1)
            sh = system.sh
            arch = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
            systems.run_script("packaging/deb/build", arch, lab.BIN, lab.BIN, system.folder + "/disk/var/tmp")
            install = "dpkg -i /var/tmp/panal_*.deb"

            system.install().check()
            self.assertFails(sh(install), "installed from an archive")
            sh("panal uninstall --force --purge").check()

            sh(install).check()
            self.assertIn('"limit-logs": true', sh("cat /etc/panal/daemon.json").out)
            self.assertIn('"limit-logs": true', sh("cat /etc/panal/daemon.json").out)
            self.assertFails(system.install(), "installed from a Debian package")
            self.assertFails(sh("panal uninstall --force"), "apt remove panal")
            system.load("hostname")
            sh("panal run -d --name web --restart always -p 8080:3000 -v data:/data hostname").check()
            sh("panal install --replace-docker").check()
            pid = sh("docker inspect -f '{{.State.Pid}}' web").check().line
            sh(install).check()
            self.assertEqual(sh("docker inspect -f '{{.State.Pid}}' web").check().line, pid)
            machines.get_when_up(1, 8080)

            sh("dpkg -r panal").check()
            left = "ls -d /usr/lib/panal /usr/bin/docker /run/panal /run/*.sock /sys/fs/cgroup/panal; nft list ruleset; grep -l conmon /proc/[0-9]*/comm"
            self.assertEqual(sh(left).out, "")
            until(lambda: sh("ls /sys/class/net").lines == ["eth0", "lo"], "the interfaces are gone")
            self.assertEqual(sh("ls /var/lib/panal/volumes").lines, ["data"])
            sh("dpkg -P panal").check()
            self.assertEqual(sh("find /var/lib/panal /etc/panal").out, "")

            # A user switches to the archive, and later purges the removed package.
            sh(install + " && panal volume create kept && dpkg -r panal").check()
            system.install().check()
            sh("dpkg -P panal").check()
            self.assertEqual(sh("ls /var/lib/panal/volumes && systemctl is-enabled panal").lines, ["kept", "enabled"])
