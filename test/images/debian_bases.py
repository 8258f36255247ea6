"""Look-alikes of Debian's own images: apt and dpkg as they are, and packages that a Dockerfile would install, there already. So `apt-get
install` has nothing to fetch, and the same Dockerfile builds here and from the real ones."""

import glob
import os
import re

import imagekit
from imagekit import Entry, Image, Layer

SYSTEM = "coreutils dash bash grep sed tar gzip findutils diffutils debianutils hostname dpkg apt passwd login libc-bin debian-archive-keyring".split()
PASSWD = """root:x:0:0:root:/root:/bin/bash
daemon:x:1:1:daemon:/usr/sbin:/usr/sbin/nologin
_apt:x:42:65534::/nonexistent:/usr/sbin/nologin
nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin
"""
GROUP = "root:x:0:\ndaemon:x:1:\nshadow:x:42:\nnogroup:x:65534:\n"
FOLDERS = """/dev /etc/apt/apt.conf.d /etc/apt/sources.list.d /etc/apt/preferences.d /home /opt /run /usr/local/bin /var/cache/apt/archives/partial /var/lib/apt/lists/partial
/var/lib/dpkg/info /var/lib/dpkg/updates /var/log/apt""".split()
LIBRARIES = f"/usr/lib/{os.uname().machine}-linux-gnu"
# Of a compiler all but other languages, link time optimisation, sanitizers and static libraries.
COMPILES = r"^(?!.*(lto1|lto-dump|/cc1$|/lib[atl]san|/libubsan|/libhwasan|gold|dwp|gprof|/plugin/|/lib(c|m-.*|mvec|stdc\+\+|stdc\+\+fs)\.a$))"
COMPILER = "g++* gcc* cpp* binutils* libstdc++-*-dev libgcc-*-dev libc6-dev linux-libc-dev pkgconf* pkg-config".split()
HEADERS = r"^/usr/(include|lib/[^/]*/(glib-2\.0/include|lib[^/]*\.so$))"


def system_layer(packages: list[str]) -> Layer:
    """Debian's basic programs, these packages, and what a container needs of folders and users."""
    layer = Layer("RUN from-debian " + " ".join(packages))
    for path, mode in {"/tmp": 0o1777, "/var/tmp": 0o1777, "/root": 0o700, "/proc": 0o555, "/sys": 0o555}.items():
        layer.dir(path, mode)
    for path in FOLDERS:
        layer.dir(path)
    for package in packages:
        imagekit.add_package(layer, package)
    layer.symlink("/bin/sh", "dash")
    layer.file("/etc/passwd", PASSWD)
    layer.file("/etc/group", GROUP)
    layer.file("/etc/shadow", "root:*:19000:0:99999:7:::\n", 0o640, 0, 42)
    layer.file("/etc/gshadow", "root:*::\n", 0o640, 0, 42)
    layer.file("/var/lib/dpkg/status", "")
    layer.file("/var/lib/dpkg/available", "")
    layer.file("/etc/apt/sources.list", "")
    return layer


def merge_usr(layer: Layer) -> None:
    """/bin, /lib and the like are links into /usr, as on every Debian since 12: a linker looks for a library beside its link."""
    old, layer.entries = layer.entries, {}
    for path, entry in sorted(old.items()):
        merged = re.sub(r"^/(bin|sbin|lib|lib64)(?=/)", r"/usr/\1", path)
        if not re.fullmatch(r"/(bin|sbin|lib|lib64)", path):
            layer._put(merged, entry)
    for name in ("bin", "sbin", "lib", "lib64"):
        layer._put("/usr/" + name, Entry("dir"))
        layer.symlink("/" + name, "usr/" + name)


def has_already(layer: Layer, names: list[str]) -> None:
    status = "".join(f"Package: {name}\nStatus: install ok installed\nArchitecture: all\nVersion: 1\nMaintainer: tests <tests@localhost>\nDescription: is here\n\n" for name in names)
    layer.file("/var/lib/dpkg/status", status)


def add_module(layer: Layer, name: str, seen: set[str]) -> None:
    """What pkg-config reads for a library, and for those that it names."""
    found = [folder + f"/{name}.pc" for folder in (LIBRARIES + "/pkgconfig", "/usr/share/pkgconfig", "/usr/lib/pkgconfig") if os.path.exists(folder + f"/{name}.pc")]
    if name in seen or not found:
        return
    seen.add(name)
    layer.copy(os.path.realpath(found[0]), found[0])
    with open(found[0]) as file:
        for line in re.findall(r"^Requires(?:\.private)?:(.*)$", file.read(), re.M):
            for needed in re.findall(r"[\w.+-]+(?=\s*(?:[<>=!]+\s*\S+)?\s*(?:,|\s|$))", line):
                add_module(layer, needed, seen)


def installed(patterns: list[str]) -> list[str]:
    """Their names have numbers in them, which differ between Debian's releases."""
    lines = imagekit.run("dpkg-query", "-W", "-f", "${db:Status-Status} ${Package}\n", *patterns).splitlines()
    return sorted({line.split()[1] for line in lines if line.startswith("installed ")})


def package_of(path: str) -> str:
    return str(imagekit.run("dpkg-query", "-S", path)).partition(":")[0]


def add_library(layer: Layer, name: str) -> None:
    """The file, the names that lead to it, and what it needs."""
    for path in sorted(glob.glob(f"{LIBRARIES}/{name}.so.*")):
        if os.path.islink(path):
            layer.symlink(path, os.readlink(path))
        else:
            layer.program(path)


def debian() -> Image:
    """With g++ and what image-pipeline is compiled with."""
    layer = system_layer(SYSTEM)
    for package in installed(COMPILER):
        imagekit.add_package(layer, package, COMPILES)
    for header in ("vips/vips.h", "hiredis/hiredis.h", "glib-2.0/glib.h"):
        imagekit.add_package(layer, package_of("/usr/include/" + header), HEADERS)
    for library in ("libvips", "libhiredis", "libmvec"):
        add_library(layer, library)
    for module in ("vips", "hiredis"):
        add_module(layer, module, set())
    merge_usr(layer)
    has_already(layer, "g++ pkg-config libvips-dev libhiredis-dev".split())
    return Image(["debian:12"], [layer], Cmd=["bash"])


def debian_slim() -> Image:
    """With the libraries that image-pipeline needs when it runs."""
    layer = system_layer(SYSTEM)
    for library in ("libvips", "libhiredis"):
        add_library(layer, library)
    merge_usr(layer)
    has_already(layer, "libvips42 libhiredis0.14".split())
    return Image(["debian:12-slim"], [layer], Cmd=["bash"])


def debian_with_prometheus() -> Image:
    """With the package that examples/monitoring installs."""
    layer = system_layer(SYSTEM)
    imagekit.add_package(layer, "prometheus")
    merge_usr(layer)
    has_already(layer, ["prometheus"])
    return Image(["debian:12-slim"], [layer], Cmd=["bash"])
