"""Test hosts with a firewall, and a second network behind a host.

A FirewallHost sees the packages that test/firewalls unpacks as if they were installed: they are overlaid on /usr and /etc in its
own mount namespace.
"""

import os
import socket
from collections.abc import Iterable
from typing import Any

import lab
import net
from talk import Result, until

PACKAGES = os.path.join(lab.REPO, "build", "firewalls")
NO_PACKAGES = "run test/firewalls to fetch ufw and firewalld"
PEER = os.path.join(lab.REPO, "build", "peer")
NO_PEER = "run bench/peer to fetch Docker and iptables"
FAR_ADDRESS, FAR_ADDRESS6 = "198.51.100.2", "2001:db8:1::2"

INSTALL = """set -e
mkdir -p {work}/usr {work}/usr.work {work}/etc {work}/etc.work
cp /etc/resolv.conf {work}/etc/
mount -t overlay overlay -o lowerdir={packages}/usr:/usr,upperdir={work}/usr,workdir={work}/usr.work /usr
mount -t overlay overlay -o lowerdir={packages}/etc:/etc,upperdir={work}/etc,workdir={work}/etc.work /etc
for name in iptables iptables-save iptables-restore ip6tables ip6tables-save ip6tables-restore; do
  ln -sf xtables-{backend}-multi /usr/sbin/$name
done
ln -sf /bin/true /usr/sbin/modprobe  # kernel modules belong to the machine
cp -n /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw/ || true
"""

BUS = """<busconfig>
  <type>system</type>
  <listen>unix:path=/run/dbus/system_bus_socket</listen>
  <policy context="default"><allow user="root"/><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy>
</busconfig>
"""


class FirewallHost(lab.Host):
    backend = "nft"  # of the iptables command: nft or legacy
    at_boot: Iterable[str] = ()  # names of methods that run before the engine starts
    installed_for = 0

    def start(self) -> None:
        if self.installed_for != self.init_pid:
            self.installed_for = self.init_pid
            self.run_in("sh", "-c", INSTALL.format(work=self.folder + "/overlay", packages=os.path.realpath(PACKAGES), backend=self.backend)).check()
            for name in self.at_boot:
                getattr(self, name)()
        super().start()

    def enable_ufw(self) -> None:
        self.run_in("ufw", "--force", "enable").check()

    def boot_ufw(self) -> None:
        self.run_in("/lib/ufw/ufw-init", "start").check()

    def start_firewalld(self) -> None:
        self.run_in("sh", "-c", "mkdir -p /run/dbus && cat > /run/dbus/bus.conf", input=BUS).check()
        self.spawn("/usr/bin/dbus-daemon", "--nofork", "--config-file=/run/dbus/bus.conf")
        until(lambda: self.run_in("test", "-S", "/run/dbus/system_bus_socket").code == 0, "the system bus listens")
        self.spawn("/usr/sbin/firewalld", "--nofork", "--nopid", "--log-target=console")
        until(lambda: self.run_in("firewall-cmd", "--state").code == 0, "firewalld runs", 60)

    def use_firewalld_iptables_backend(self) -> None:
        self.run_in("sed", "-i", "s/^FirewallBackend=.*/FirewallBackend=iptables/", "/etc/firewalld/firewalld.conf").check()

    def spawn(self, *command: str) -> None:
        self._ask({"op": "spawn", "argv": list(command), "env": {}, "log": self.folder + "/services.log"})


def iptables(host: lab.Host, *arguments: str, command: str = "iptables-nft", **options: Any) -> Result:
    """Runs iptables on a host whose engine does not see that program."""
    libraries = os.path.join(PEER, "usr", "lib", os.uname().machine + "-linux-gnu")
    program = os.path.join(PEER, "usr", "sbin", command)
    return host.run_in("env", "LD_LIBRARY_PATH=" + libraries, f"XTABLES_LIBDIR={libraries}/xtables", program, *arguments, **options)


def remove_rules(host: lab.Host) -> None:
    """Does what removing the package does about the firewall."""
    host.stop()
    host.run_in(host.engine, "--data-root", host.data_root, "--exec-root", host.exec_root, "--remove-firewall-rules").check()


def add_far_network(host: lab.Host) -> None:
    """Connects the namespace "far" to the host's eth1, and gives it and the client routes through the host."""
    batch = ("netns add far\nlink add eth1 type veth peer name eth0 netns far\naddr add 198.51.100.1/24 dev eth1\n"
             "addr add 2001:db8:1::1/64 dev eth1 nodad\nlink set eth1 up\n")
    host.run_in("ip", "-batch", "-", input=batch).check()
    batch = (f"addr add {FAR_ADDRESS}/24 dev eth0\naddr add {FAR_ADDRESS6}/64 dev eth0 nodad\nlink set eth0 up\n"
             "route add default via 198.51.100.1\nroute add ::/0 via 2001:db8:1::1\n")
    host.run_in("ip", "-batch", "-", input=batch, netns="far").check()
    host.run_in("ip", "-batch", "-", input=f"route add default via {lab.HOST_ADDRESS}\nroute add ::/0 via 2001:db8::1\n", netns="client").check()


def connects(host: lab.Host, address: str, port: int, netns: str = "client", timeout: float = 0.5) -> bool:
    with net.make_socket(host, netns=netns, family=socket.AF_INET6 if ":" in address else socket.AF_INET) as client:
        client.settimeout(timeout)
        return client.connect_ex((address, port)) == 0


def routes(host: lab.Host, address: str = FAR_ADDRESS, timeout: float = 0.5) -> bool:
    """Whether the client can connect to the far network through the host."""
    with net.make_socket(host, netns="far", family=socket.AF_INET6 if ":" in address else socket.AF_INET) as server:
        server.bind((address, 0))
        server.listen()
        return connects(host, address, server.getsockname()[1], timeout=timeout)
