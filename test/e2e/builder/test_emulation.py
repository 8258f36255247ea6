"""RUN for another platform under binfmt_misc. The daemon runs in a user namespace, which has its own handlers since Linux 6.7, so the machine's stay as
they are."""

import os
import shutil
import subprocess
import sys

import lab
from case import _Case
from images.test_mixed_platform_swarm import compile_program
from images.test_multi_platform import panal

# Enters new user, mount, network, UTS and IPC namespaces with the host's user IDs, registers qemu there, and becomes the daemon.
WRAPPER = r"""
import ctypes, os, subprocess, sys
ready, signal_ready = os.pipe()
if os.fork() == 0:
    os.read(ready, 1)
    for name in ("uid_map", "gid_map"):
        with open(f"/proc/{os.getppid()}/{name}", "w") as file:
            file.write("0 0 65536")
    os._exit(0)
assert ctypes.CDLL(None).unshare(0x10000000 | 0x00020000 | 0x40000000 | 0x04000000 | 0x08000000) == 0
os.write(signal_ready, b"x")
assert os.wait()[1] == 0
subprocess.run(["mount", "-t", "binfmt_misc", "none", "/proc/sys/fs/binfmt_misc"], check=True)
with open("/proc/sys/fs/binfmt_misc/register", "w") as file:
    file.write(r":qemu-aarch64:M:18:\xb7\x00::" + QEMU + ":F")  # the ELF header's machine field
os.execv(ENGINE, [ENGINE, *sys.argv[1:]])
"""


class EmulatedRunTest(_Case):
    long = True

    def test_run_for_arm64(self):
        if subprocess.run(["unshare", "-Urm", "mount", "-t", "binfmt_misc", "none", "/mnt"], capture_output=True, check=False).returncode != 0:
            self.skipTest("this kernel has no binfmt_misc in user namespaces")
        with lab.Host() as host:
            host.stop()
            host.engine = os.path.join(host.folder, "panald-with-qemu")
            with open(host.engine, "w") as file:
                file.write(f"#!{sys.executable}\nENGINE, QEMU = {lab.ENGINE!r}, {shutil.which('qemu-aarch64-static')!r}\n{WRAPPER}")
            os.chmod(host.engine, 0o755)
            host.start()

            for architecture in ("amd64", "arm64"):
                compile_program(architecture, f"{host.scratch}/program-{architecture}", "-DEXITS")
            with open(host.scratch + "/Dockerfile", "w") as file:
                file.write('FROM scratch\nARG TARGETARCH\nCOPY program-$TARGETARCH /program\nRUN --network=none ["/program"]\n')
            built = panal(host, "build", "--progress=plain", "--platform", "linux/amd64,linux/arm64", "-t", "app", host.scratch).check()
            for architecture in ("amd64", "arm64"):
                self.assertIn("running on " + architecture, built.err)
            self.assertEqual(panal(host, "run", "--rm", "--network", "none", "--platform", "linux/arm64", "app", "/program").check().out, "running on arm64\n")
            self.assertIn("linux/arm64", host.docker("buildx", "inspect").check().out)
