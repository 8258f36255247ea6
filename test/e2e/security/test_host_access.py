"""An unprivileged user cannot read the daemon's files, and another host cannot reach a port that is published on the loopback address.
The file modes inside containers stay the same."""

import json
import os
import sys
import unittest

import lab
import net
from case import EngineCase
from lab import CLIENT_ADDRESS, HOST_ADDRESS

# Run inside the host: those of the paths that an account without any rights can read.
AS_NOBODY = """
import json, os, sys
paths = json.load(sys.stdin)
os.setgroups([]), os.setresgid(65534, 65534, 65534), os.setresuid(65534, 65534, 65534)
found = []
for path in paths:
    try:
        os.close(os.open(path, os.O_RDONLY | os.O_NONBLOCK))
        found.append(path)
    except OSError:
        pass
print(json.dumps(found))
"""


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own folders")
class HostAccessTest(EngineCase):
    images = ("alpine", "hostname")

    def paths(self):
        """Everything of the engine but the images' own files, as the host's processes see it."""
        for root in (self.host.data_root, self.host.exec_root):
            inside = f"/proc/{self.host.init_pid}/root{root}"
            for folder, folders, files in os.walk(inside):
                yield from (os.path.join(folder, name).replace(inside, root, 1) for name in [".", *files])
                if folder.endswith("/layers"):
                    folders.clear()

    def test_an_account_without_rights_finds_nothing(self):
        self.docker("run", "-d", "--name", "box", "-e", "PASSWORD=secret", "-v", "data:/data", "alpine", "sh", "-c",
                    "cp /bin/busybox /data/root && chmod 4755 /data/root && sleep 1000").check()
        self.host.stop()
        for path in (self.host.data_root, os.path.join(self.host.data_root, "node.db"), os.path.join(self.host.exec_root, "netns")):
            os.chmod(f"/proc/{self.host.init_pid}/root{path}", 0o755)  # as an older version left them
        self.host.start()
        paths = list(self.paths())
        for known in ("node.db", "_data/root", "hosts", "panald.pid"):
            self.assertTrue([path for path in paths if path.endswith("/" + known)], f"{known} is among what is tried")
        opened = json.loads(self.host.run_in(sys.executable, "-c", AS_NOBODY, input=json.dumps(paths)).check().out)
        self.assertEqual(opened, [os.path.join(self.host.exec_root, "panald.pid")])
        self.assertEqual(self.docker("exec", "box", "cat", "/data/root").code, 0)

    def test_modes_inside_stay(self):
        script = "umask; stat -c '%a %n' / /etc /etc/hosts /etc/resolv.conf /etc/hostname /new /new/deep /new/deep/volume /work /work/here /proc /tmp"
        out = self.docker("run", "--rm", "-u", "1000", "-v", "/new/deep/volume", "-w", "/work/here", "alpine", "sh", "-c", script).check().out
        self.assertEqual(out.split("\n")[:-1], ["0022", "755 /", "755 /etc", "644 /etc/hosts", "644 /etc/resolv.conf", "644 /etc/hostname", "1755 /new",
                                                "1755 /new/deep", "755 /new/deep/volume", "755 /work", "755 /work/here", "555 /proc", "1777 /tmp"])
        bound = os.path.join(self.host.scratch, "made", "for", "it")
        self.docker("run", "--rm", "-v", bound + ":/bound", "alpine", "touch", "/bound/file").check()
        self.assertEqual([oct(os.stat(path).st_mode & 0o7777) for path in (bound, os.path.dirname(bound), bound + "/file")], ["0o755", "0o755", "0o644"])

    def test_a_neighbour_does_not_reach_the_hosts_loopback(self):
        """He sends what is addressed to 127.0.0.1 to the host's network card."""
        self.docker("run", "-d", "--name", "web", "-p", "127.0.0.1:8080:3000", "-p", "8081:3000", "hostname").check()
        self.assertIn("Saludos", net.get_when_up(self.host, "127.0.0.1", 8080, netns="host"))
        self.assertIn("Saludos", net.get(self.host, HOST_ADDRESS, 8081))
        undo = "ip route del 127.0.0.1; ip addr add 127.0.0.1/8 dev lo"
        self.addCleanup(lambda: self.host.run_in("sh", "-c", undo, netns="client"))
        self.host.run_in("sh", "-ec", "echo 1 > /proc/sys/net/ipv4/conf/lan0/route_localnet; ip addr del 127.0.0.1/8 dev lo; "
                         f"ip route add 127.0.0.1 via {HOST_ADDRESS} dev lan0 src {CLIENT_ADDRESS}", netns="client").check()
        for port in (8080, 8081):
            self.assertTrue(net.is_refused(self.host, "127.0.0.1", port), f"port {port} by way of the loopback address")
        self.assertIn("Saludos", net.get(self.host, HOST_ADDRESS, 8081))
