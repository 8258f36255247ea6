"""Traefik's image."""

import fcntl
import os
import subprocess

import lab
from imagekit import LOADER
from tools import TOOLS

TRAEFIK = os.path.join(TOOLS, "traefik-3", "bin", "traefik")
IMAGE = "traefik:v3"


def load_traefik(host):
    """The image has only the program's loader, and each container mounts the program, which is large."""
    archive = os.path.join(TOOLS, "traefik-loader.tar")
    with open(archive + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        subprocess.run([os.path.join(lab.REPO, "test", "images", "from-debian"), "--tag", IMAGE, "-o", archive, "--entrypoint", "/traefik",
                        "--elf", "/bin/true", "--file", f"{os.path.realpath(LOADER)}:{LOADER}"], stdout=subprocess.DEVNULL, check=True)
        host.docker("load", "-i", archive).check()
