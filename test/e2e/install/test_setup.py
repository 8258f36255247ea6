"""scripts/setup with the real apt and systemd, on a machine that is in use. Empty packages stand in for Debian's and Docker's."""

import os
import re
import shutil
import unittest

import lab
from case import _Case

from install import systems

# Builds a package and adds it to the only repository: NAME FIELDS [SERVICE]
PUBLISH = r"""
publish() {
  root=/root/packages/$1 && mkdir -p $root/DEBIAN /repository
  printf "Package: $1\nVersion: 1\nArchitecture: all\nMaintainer: test\nDescription: stand-in\n$2" > $root/DEBIAN/control
  if [ -n "$3" ]; then
    mkdir -p $root/usr/lib/systemd/system
    printf '[Service]\nExecStart=/bin/sleep 900\n[Install]\nWantedBy=multi-user.target\n' > $root/usr/lib/systemd/system/$3.service
    printf '#!/bin/sh\ndeb-systemd-helper enable %s.service && deb-systemd-invoke start %s.service\n' $3 $3 > $root/DEBIAN/postinst
    chmod +x $root/DEBIAN/postinst
  fi
  dpkg-deb -Znone --build $root /repository/$1.deb
  { cat $root/DEBIAN/control; printf 'Filename: ./%s.deb\nSize: %s\nSHA256: %.64s\n\n' $1 $(stat -c %s /repository/$1.deb) "$(sha256sum < /repository/$1.deb)"; } >> /repository/Packages
}
set -e
rm -f /etc/apt/sources.list.d/*
echo 'deb [trusted=yes] file:/repository ./' > /etc/apt/sources.list
"""
INSTALLED = "Package: {}\nStatus: install ok installed\nVersion: 99:1\nArchitecture: all\nMaintainer: test\nDescription: stand-in\n\n"


@unittest.skipIf(lab.IS_DOCKERD, "the script does not involve an engine")
class SetupTest(_Case):
    def setUp(self):
        self.system = self.enterContext(systems.System("debian-13"))
        shutil.copytree(os.path.join(lab.REPO, "scripts"), self.system.path("/home/panal/scripts"))

    def prepare(self, absent, script):
        """Every package that setup lists is installed, apart from `absent`."""
        with open(os.path.join(lab.REPO, "scripts", "setup")) as file:
            listed = set(" ".join(re.findall(r"\b(?:build|run|demo|check|test)\+?=\(([^)]*)\)", file.read())).split())
        known = set(self.system.sh("dpkg-query -W -f '${Package}\n'").check().lines)
        self.system.sh("cat >> /var/lib/dpkg/status", input="".join(map(INSTALLED.format, listed - known - absent))).check()
        self.system.sh(PUBLISH + script).check()

    def installed(self):
        return {line.split()[1] for line in self.system.sh("dpkg-query -W -f '${db:Status-Status} ${Package}\n'").check().lines if line.startswith("installed ")}

    def setup(self):
        return self.system.sh("/home/panal/scripts/setup demo test")

    def test_docker_stays_and_only_the_users_own_services_start_at_boot(self):
        self.prepare({"runc", "busybox-static", "docker-compose", "redis-server", "haproxy"}, r"""
            publish runc ''; publish busybox ''; publish docker-compose ''; publish docker-compose-plugin ''
            publish busybox-static 'Conflicts: busybox\nProvides: busybox\n'
            publish containerd.io 'Conflicts: runc\nProvides: containerd, runc (= 1.3)\n'
            publish docker-ce 'Depends: containerd.io\n' docker
            publish haproxy '' haproxy
            publish redis-sentinel '' redis-sentinel
            publish redis-server 'Depends: redis-sentinel\n' redis-server
            mkdir /usr/local/lib/panal-busybox /usr/local/share/acme.sh
            apt-get update && apt-get install -y docker-ce docker-compose-plugin busybox haproxy""")
        before = self.installed()

        self.setup().check()

        self.assertEqual(self.installed(), before | {"redis-server", "redis-sentinel"})
        services = "docker haproxy redis-server redis-sentinel"
        self.assertEqual(self.system.sh("systemctl is-enabled " + services).lines, ["enabled", "enabled", "disabled", "disabled"])
        self.assertEqual(self.system.sh("systemctl is-active " + services).lines, ["active", "active", "inactive", "inactive"])
        self.assertEqual(self.setup().check().out, "")

    def test_a_conflict_is_refused_by_name(self):
        self.prepare({"libcurl4-openssl-dev", "jq"}, r"""
            publish jq ''; publish libcurl4-gnutls-dev ''
            publish libcurl4-openssl-dev 'Conflicts: libcurl4-gnutls-dev\n'
            apt-get update && apt-get install -y libcurl4-gnutls-dev""")
        before = self.installed()

        self.assertFails(self.setup(), "would remove these packages: libcurl4-gnutls-dev")
        self.assertEqual(self.installed(), before)
