"""Shared assertions for the tests of the paths between nodes."""

import fcntl
import json
import os
import select
import socket
import struct
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import lab
import net
from lab import until

BYTES = 200_000
# Serves BYTES bytes on port 80, and returns the size of a request's body at /cgi-bin/count.
FILE_SERVER = ("sh", "-c", f"mkdir -p /www/cgi-bin; head -c {BYTES} /dev/zero | tr '\\0' x > /www/big; "
               "printf '#!/bin/sh\\necho; head -c $CONTENT_LENGTH | wc -c\\n' > /www/cgi-bin/count; chmod +x /www/cgi-bin/count; exec httpd -f -h /www")


def panal(host: lab.Host, *words: str) -> lab.Result:
    done = subprocess.run([os.path.join(lab.BIN, "panal"), *words], env=host.environment(), capture_output=True, text=True)
    return lab.Result(list(words), done.returncode, done.stdout, done.stderr)


def paths(host: lab.Host) -> dict[tuple[str, str], dict]:
    """Returns the paths that the host knows, by the names of both nodes."""
    return {(path["From"], path["To"]): path for path in host.api("GET", "/panal/paths").expect().json["Paths"]}


def problems(host: lab.Host) -> list[str]:
    return [problem["Message"] for problem in host.api("GET", "/panal/paths?summary=1").expect().json["Problems"]]


def warnings(host: lab.Host) -> str:
    return "\n".join(host.api("GET", "/info").expect().json["Warnings"] or [])


def wait_mtu(host: lab.Host, source: str, destination: str, mtu: int) -> None:
    until(lambda: paths(host).get((source, destination), {}).get("MTU") == mtu, f"the path from {source} to {destination} has the MTU {mtu}", 60)


def filter_input(host: lab.Host, rule: str) -> None:
    """Adds a rule for the packets that arrive at the host, after their fragments are reassembled."""
    script = f"add table inet test\nadd chain inet test input {{ type filter hook prerouting priority 0; }}\nadd rule inet test input {rule}\n"
    host.run_in("nft", "-f", "-", input=script).check()


def remove_filter(host: lab.Host) -> None:
    host.run_in("nft", "-f", "-", input="add table inet test\ndelete table inet test\n").check()


def container_namespace(host: lab.Host, container: str) -> str:
    """Returns the `netns` argument of net.py's functions for a container."""
    return f"/proc/{host.inspect(container)['State']['Pid']}/ns/net"


def transfer(host: lab.Host, address: str, port: int, netns: str) -> tuple[int, int]:
    """Downloads from and uploads to FILE_SERVER. Returns the number of bytes that arrived in each direction."""
    def request(head: str, body: bytes = b"") -> bytes:
        with net.connect(host, address, port, netns) as sock:
            sock.settimeout(40)  # A new limit takes a few seconds to find, and TCP backs off meanwhile.
            sock.sendall(f"{head} HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)
            return sock.makefile("rb").read()
    return request("GET /big").partition(b"\r\n\r\n")[2].count(b"x"), int(request("POST /cgi-bin/count", b"y" * BYTES).split()[-1])


def send_datagram(sender: tuple[lab.Host, str], receiver: tuple[lab.Host, str], address: str, size: int) -> int:
    """Sends one datagram between two network namespaces, and returns the size that arrived."""
    with net.make_socket(receiver[0], socket.SOCK_DGRAM, receiver[1]) as server, net.make_socket(sender[0], socket.SOCK_DGRAM, sender[1]) as client:
        server.bind((address, 0))
        client.sendto(b"z" * size, server.getsockname())
        return len(server.recv(65536))


def json_lines(result: lab.Result) -> list[dict]:
    return [json.loads(line) for line in result.check().lines]


def open_tun(host: lab.Host) -> int:
    """Creates the device tun0 on the host, and returns its descriptor."""
    tunsetiff, tun_without_header = 0x400454CA, 0x1001

    def enter_and_open() -> int:
        with open(f"/proc/{host.init_pid}/ns/net") as namespace:
            if net.libc.setns(namespace.fileno(), net.CLONE_NEWNET) != 0:
                raise lab.LabError("cannot enter the host's network namespace")
        device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(device, tunsetiff, struct.pack("16sH22x", b"tun0", tun_without_header))
        return device
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(enter_and_open).result()


@contextmanager
def vpn(first: lab.Host, second: lab.Host) -> Iterator[None]:
    """Connects two hosts through TUN devices with the MTU 1280 and the public addresses 198.51.100.1 and .2."""
    devices, stopping = [open_tun(first), open_tun(second)], threading.Event()
    for number, host in enumerate((first, second), 1):
        host.run_in("ip", "-batch", "-", input=f"addr add 198.51.100.{number}/24 dev tun0\nlink set tun0 mtu 1280 up\n").check()

    def forward() -> None:
        while not stopping.is_set():
            for device in select.select(devices, [], [], 0.1)[0]:
                os.write(devices[1 - devices.index(device)], os.read(device, 2048))
    thread = threading.Thread(target=forward, daemon=True)
    thread.start()
    try:
        yield
    finally:
        stopping.set()
        thread.join()
        for device in devices:
            os.close(device)
