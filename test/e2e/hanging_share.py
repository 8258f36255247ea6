"""Shares that stop responding, like the mount of a NAS that is switched off. They are FUSE mounts inside a test host."""

import os
import signal
import sys
from typing import Self

import lab
from talk import until

# Reads each request and never replies. Not even SIGKILL ends a process that waits for such a request.
SILENT_SERVER = """
import ctypes, os, struct, sys
device = os.open("/dev/fuse", os.O_RDWR)
options = f"fd={device},rootmode=40000,user_id=0,group_id=0,allow_other".encode()
assert ctypes.CDLL(None).mount(b"silent", sys.argv[1].encode(), b"fuse.silent", ctypes.c_ulong(0), options) == 0
request = struct.unpack_from("8xQ", os.read(device, 1 << 20))[0]
os.write(device, struct.pack("IiQ", 80, 0, request) + struct.pack("II56x", 7, 31))
while True:
    os.read(device, 1 << 20)
"""


class _FuseMount:
    def __init__(self, host: lab.Host, path: str, command: list[str]) -> None:
        self.host, self.path, self._command = host, path, command
        self._pid = 0

    def __enter__(self) -> Self:
        self.host.run_in("mkdir", "-p", self.path).check()
        log = os.path.join(self.host.scratch, "share.log")
        self._pid = self.host._ask({"op": "spawn", "argv": self._command, "env": {"PATH": os.environ["PATH"], "HOME": "/root"}, "log": log})["pid"]
        until(lambda: f" {self.path} fuse." in self.host.run_in("cat", "/proc/mounts").out, self.path + " is mounted")
        return self

    def __exit__(self, *_: object) -> None:
        """The end of the server fails all requests, which frees the processes that wait for them."""
        self._signal(signal.SIGKILL)
        self.host.run_in("umount", "--lazy", "--no-canonicalize", "--internal-only", self.path).check()

    def _signal(self, number: int) -> None:
        self.host._ask({"op": "kill", "pid": self._pid, "signal": number})


class HangingShare(_FuseMount):
    """Serves the directory `storage`, which the test can use even while the share hangs."""

    def __init__(self, host: lab.Host, path: str = "/mnt/nas") -> None:
        self.storage = os.path.join(host.scratch, "share" + path.replace("/", "-"))
        os.makedirs(self.storage, exist_ok=True)
        flags = ["--config=", "--allow-other", "--attr-timeout=0s", "--dir-cache-time=0s", "--devname=nas:" + path]
        super().__init__(host, path, ["/usr/bin/rclone", "mount", *flags, self.storage, path])

    def hang(self) -> None:
        self._signal(signal.SIGSTOP)

    def resume(self) -> None:
        self._signal(signal.SIGCONT)


class SilentShare(_FuseMount):
    """Hangs from the start, as sshfs does without its server."""

    def __init__(self, host: lab.Host, path: str = "/mnt/silent") -> None:
        super().__init__(host, path, [sys.executable, "-I", "-S", "-c", SILENT_SERVER, path])
