"""A cluster whose hosts are on a public segment or at sites behind NAT. It has no route to anywhere else.

    sites = {"home": Site(), "cafe": Site(random_ports=True)}
    with SiteCluster(managers=1, workers=2, sites=sites, places={2: "home", 3: "home"}) as cluster:
        cluster.form_swarm()
        with cluster.capture() as capture:
            cluster.move(3, "cafe")
        assert not capture.find(b"marker")

The public segment is 203.0.113.0/24, and host N starts with the last byte N wherever it is. A site is a bridge and a router
namespace that masquerades and drops unsolicited packets, as a home router does. All bridges and routers live in the switch host,
so they end with it.
"""

import dataclasses
import itertools
import re
import socket
import struct
import subprocess
import threading

import lab
import net
from cluster import Cluster, Switch
from lab import until

PUBLIC = "public"  # the place of a host that is at no site
PUBLIC_PREFIX = "203.0.113"
CLIENT, GATEWAY = f"{PUBLIC_PREFIX}.100", f"{PUBLIC_PREFIX}.254"  # Both belong to the switch, which does not forward.
ROUTER = 254  # the last byte of a router's address at its site


@dataclasses.dataclass(frozen=True)
class Site:
    prefix: str = "192.168.1"  # Several sites may use the same private range.
    random_ports: bool = False  # The router picks a new source port for each destination.
    mtu: int = 0  # If set, the router silently drops larger packets and all fragments, in both directions.
    udp: bool = True  # If false, the router drops all UDP except DNS.
    forwards: tuple = ()  # (protocol, port, private address) for each forwarded port
    fixed_ports: tuple = ()  # (private address, port) for each host whose WireGuard packets always get that public source port


def router_rules(site):
    """Returns the nftables script that replaces all rules of the site's router."""
    size_limit = f"ip length > {site.mtu} drop; ip frag-off & 0x3fff != 0 drop;" if site.mtu else ""
    udp_filter = "" if site.udp else "udp dport 53 accept; udp sport 53 accept; ip protocol udp drop;"
    forwards = "".join(f"iifname wan {protocol} dport {port} dnat to {address};" for protocol, port, address in site.forwards)
    fixed_ports = "".join(f"oifname wan ip saddr {address} udp sport 7946 masquerade to :{port};" for address, port in site.fixed_ports)
    # The first chain runs before the kernel reassembles fragments. The input chain drops unsolicited packets before conntrack
    # records them; otherwise they would occupy the port that a host at the site is about to use.
    return f"""flush ruleset
        table ip router {{
            chain limits {{ type filter hook prerouting priority -450; {size_limit} }}
            chain forwards {{ type nat hook prerouting priority -100; {forwards} }}
            chain input {{ type filter hook input priority 0; iifname wan ct state new drop; }}
            chain forward {{ type filter hook forward priority 0; {udp_filter} iifname wan ct state new ct status & dnat == 0 drop; }}
            chain nat {{ type nat hook postrouting priority 100; {fixed_ports} oifname wan masquerade {"fully-random" if site.random_ports else ""}; }}
        }}
        """


class PublicSwitch(Switch):
    def start(self):
        self.ip("link add lan0 type bridge mcast_snooping 0", f"addr add {CLIENT}/24 dev lan0", f"addr add {GATEWAY}/24 dev lan0", "link set lan0 up")

    def ip(self, *commands, netns=None):
        self.run_in("ip", "-batch", "-", input="\n".join(commands) + "\n", netns=netns).check()


class SiteCluster(Cluster):
    def __init__(self, managers=1, workers=2, sites=None, places=None, **options):
        """sites: {name: Site}; a name has at most 10 characters. places: {host number: site name}; other hosts are public."""
        super().__init__(managers, workers, **options)
        self.switch = PublicSwitch()
        for host in self.hosts:
            host.name_server = CLIENT
        self.sites = dict(sites or {})
        self.places = {number: (places or {}).get(number, PUBLIC) for number in self.numbers}
        self.last_bytes = {number: number for number in self.numbers}
        self._leases = itertools.count(20)
        self._router_leases = itertools.count(150)
        self._router_addresses = {}
        self._routers_lock = threading.Lock()

    # --- addresses
    def address(self, number):
        """Returns the address that the host itself has."""
        return f"{self._prefix(self.places[number])}.{self.last_bytes[number]}"

    def public_address(self, place_or_number):
        """Returns the address under which the public segment sees a site or a host."""
        place = self.places.get(place_or_number, place_or_number)
        return self.address(place_or_number) if place == PUBLIC else self._router_addresses[place]

    def _prefix(self, place):
        return PUBLIC_PREFIX if place == PUBLIC else self.sites[place].prefix

    # --- sites
    def _create_routers(self):
        with self._routers_lock:  # The hosts boot in parallel.
            for name in self.sites:
                if name not in self._router_addresses:
                    self._create_router(name)

    def _create_router(self, name):
        # With gso_max_segs 1, the router receives packets in their real size instead of as offloaded batches.
        self.switch.ip(f"netns add {name}", f"link add s-{name} type bridge mcast_snooping 0", f"link set s-{name} up",
                       f"link add w-{name} gso_max_segs 1 type veth peer name wan netns {name}", f"link set w-{name} master lan0 up",
                       f"link add l-{name} gso_max_segs 1 type veth peer name lan netns {name}", f"link set l-{name} master s-{name} up")
        self.switch.ip("link set lo up", "link set wan up", "link set lan up", f"addr add {self._prefix(name)}.{ROUTER}/24 dev lan", netns=name)
        self.switch.run_in("sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward", netns=name).check()
        self.change_public_address(name)
        self.configure(name)

    def configure(self, name, **changes):
        """Changes fields of a Site while its router runs."""
        self.sites[name] = dataclasses.replace(self.sites[name], **changes)
        self.switch.run_in("nft", "-f", "-", input=router_rules(self.sites[name]), netns=name).check()

    def forward_port(self, number, port, protocol):
        """Makes the router of the host's site forward a public port to the host's current address."""
        name = self.places[number]
        self.configure(name, forwards=(*self.sites[name].forwards, (protocol, port, self.address(number))))

    def change_public_address(self, name):
        """Gives the router a new public address. The kernel drops its NAT mappings with the old one."""
        address = f"{PUBLIC_PREFIX}.{next(self._router_leases)}"
        self.switch.ip("addr flush dev wan", f"addr add {address}/24 dev wan", f"route replace default via {GATEWAY}", netns=name)
        self._router_addresses[name] = address

    def public_tunnel_port(self, number, peer):
        """Returns the public source port that the host's router has chosen for its WireGuard packets to the peer, or None."""
        flows = self.switch.run_in("conntrack", "-L", "-p", "udp", netns=self.places[number]).check().out
        request = f"src={self.address(number)} dst={self.public_address(peer)} sport=7946 dport=7946 "
        found = re.search(rf"{re.escape(request)}.* dst={re.escape(self.public_address(number))} sport=7946 dport=(\d+)", flows)
        return int(found[1]) if found else None

    # --- hosts
    def _plug_in(self, number):
        self._create_routers()
        # A socket that was closed after the cut keeps the old namespace for minutes, while it retransmits.
        self.switch.run_in("ip", "link", "del", f"n{number}")
        until(lambda: f"n{number}" not in net.links(self.switch), f"the old link of node{number} is gone")
        # The peer's namespace is named by a PID of the machine, which the switch's own PID namespace does not know.
        command = f"ip link add n{number} type veth peer name eth0 netns {self.host(number).init_pid}"
        done = subprocess.run(["nsenter", "-t", str(self.switch.init_pid), "-n", *command.split()], text=True, stderr=subprocess.PIPE)
        if done.returncode != 0:
            raise lab.LabError(done.stderr)
        self._connect(number)

    def power_off(self, number):
        """Cuts the link first. While the kernel removes the namespaces, a container's socket could retransmit by its default route."""
        if self.is_on(number):
            self.cut(number)
        super().power_off(number)

    def _connect(self, number):
        place = self.places[number]
        self.switch.ip(f"link set n{number} master {'lan0' if place == PUBLIC else 's-' + place} up")
        commands = (f"link set eth0 up\naddr add {self.address(number)}/24 dev eth0\n"
                    f"route replace default via {self._prefix(place)}.{ROUTER} dev eth0\n")
        self.host(number).run_in("ip", "-batch", "-", input=commands).check()

    def move(self, number, place=None, last_byte=None):
        """Moves a running or stopped host to a site or to PUBLIC. It gets an unused address unless `last_byte` is given.
        Without a place, the host stays where it is, as with a new DHCP lease. Returns the new address."""
        self.places[number] = place or self.places[number]
        self.last_bytes[number] = last_byte or next(self._leases)
        if self.is_on(number):
            self.cut(number)
            self.host(number).run_in("ip", "-4", "addr", "flush", "dev", "eth0").check()
            self._connect(number)
        return self.address(number)

    def block(self, first, second, match=""):
        """Silently drops what two hosts send to each other's current addresses, private and public. `match` narrows the block
        with an nftables expression, such as "udp dport 4789"."""
        script = "add table bridge blocks\nadd chain bridge blocks input { type filter hook prerouting priority 0; }\n"
        for sender, receiver in ((first, second), (second, first)):
            addresses = ", ".join({self.address(receiver), self.public_address(receiver)})
            script += f"add rule bridge blocks input iifname n{sender} ip daddr {{ {addresses} }} {match} drop\n"
        self.switch.run_in("nft", "-f", "-", input=script).check()

    def unblock(self):
        """Removes all blocks."""
        self.switch.run_in("nft", "flush", "ruleset").check()

    # --- clients: a public host is reached from the switch, and a host at a site from its router
    def client_netns(self, number):
        """Returns the `netns` argument for net.py's functions that reaches the host from its own segment."""
        return "host" if self.places[number] == PUBLIC else self.places[number]

    def get(self, number, port, path="/", source=None):
        return net.get(self.switch, self.address(number), port, path, netns=self.client_netns(number), source=source)

    def is_refused(self, number, port):
        return net.is_refused(self.switch, self.address(number), port, netns=self.client_netns(number))

    def capture(self):
        """Returns a Capture of all segments, without the traffic of the test's own clients."""
        return Capture(self.switch, ignored=[CLIENT, *(f"{site.prefix}.{ROUTER}" for site in self.sites.values())])


class Capture:
    """Records every frame that enters the switch host while the `with` block runs."""

    ETH_P_ALL, SO_RCVBUFFORCE = 3, 33
    SOL_PACKET, PACKET_STATISTICS, PACKET_IGNORE_OUTGOING = 263, 6, 23
    BUFFER_BYTES = 64 << 20

    def __init__(self, switch, ignored):
        self.switch, self.ignored = switch, {socket.inet_aton(address) for address in ignored}
        self.frames, self.dropped = [], 0  # `dropped` counts the frames that the kernel had no room for.
        self._lock, self._stopping = threading.Lock(), threading.Event()
        self._thread = threading.Thread(target=self._record, daemon=True)

    def __enter__(self):
        self.sock = net.make_socket(self.switch, socket.SOCK_RAW, "host", socket.AF_PACKET, socket.htons(self.ETH_P_ALL))
        self.sock.setsockopt(socket.SOL_SOCKET, self.SO_RCVBUFFORCE, self.BUFFER_BYTES)
        self.sock.setsockopt(self.SOL_PACKET, self.PACKET_IGNORE_OUTGOING, 1)
        self.sock.setblocking(False)
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._stopping.set()
        self._thread.join()
        self._drain()
        self.sock.close()

    def _record(self):
        while not self._stopping.wait(0.2):
            self._drain()

    def _drain(self):
        with self._lock:
            if self.sock.fileno() < 0:
                return
            try:
                while True:
                    frame = self.sock.recv(1 << 17)
                    if not self._is_ignored(frame):
                        self.frames.append(frame)
            except BlockingIOError:
                self.dropped += struct.unpack("II", self.sock.getsockopt(self.SOL_PACKET, self.PACKET_STATISTICS, 8))[1]

    def _is_ignored(self, frame):
        return is_ipv4(frame) and bool({frame[26:30], frame[30:34]} & self.ignored)

    def find(self, marker):
        """Describes each frame so far that contains the marker. Fails if the capture is incomplete."""
        self._drain()
        if self.dropped:
            raise lab.LabError(f"the capture lost {self.dropped} frames")
        return [describe(frame) for frame in list(self.frames) if marker in frame]


def is_ipv4(frame):
    return frame[12:14] == b"\x08\x00"


def describe(frame):
    """Returns a line such as "udp 203.0.113.1:40000 > 203.0.113.2:4789"."""
    protocol = {6: "tcp", 17: "udp"}.get(frame[23]) if is_ipv4(frame) else None
    if not protocol:
        return "other " + frame[:54].hex()
    source_port, destination_port = struct.unpack_from(">HH", frame, 14 + 4 * (frame[14] & 0xF))
    return f"{protocol} {socket.inet_ntoa(frame[26:30])}:{source_port} > {socket.inet_ntoa(frame[30:34])}:{destination_port}"
