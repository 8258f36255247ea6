"""The builds and downloads that the suites need."""
import os
import shlex
from enum import Enum

from jobs import ROOT, Job, Kind


class Level(Enum):
    QUICK = "quick"
    CI = "ci"
    ALL = "all"
    RELEASE = "release"


PACKAGED_PROGRAMS = "build/packaged/usr/lib/panal"
SANITIZED_PROGRAMS = "build-asan/programs"


def download(name: str, command: str) -> Job:
    return Job("download", name, command, kind=Kind.STEP)


CLIENTS = download("clients", "test/clients; test/e2e/recovery/fetch; bench/peer")
FIREWALLS = download("firewalls", "test/firewalls")
ROOTS = download("roots", "test/roots busybox debian-13 desktop docker package")
RELEASE_ROOTS = download("release-roots", "test/roots debian-11 debian-unstable openrc")
PROGRAMS = download("programs", "test/roots programs")
TRAEFIK = download("traefik", "test/traefik/fetch 3")


class Builds:
    def __init__(self, level: Level) -> None:
        self.level = level
        if "PANAL_BIN" in os.environ:
            directory = os.path.abspath(os.environ["PANAL_BIN"])
            self.programs = Job("build", "given", f"ls {shlex.quote(directory)}/panald", kind=Kind.STEP)
        elif level is Level.RELEASE:
            directory = str(ROOT / PACKAGED_PROGRAMS)
            unpack = 'rm -rf build/packaged; dpkg-deb -x "build/panal_$(< VERSION)_$(dpkg --print-architecture).deb" build/packaged'
            self.programs = Job("build", "package", f"werror=ON scripts/package; {unpack}", kind=Kind.STEP, lock="build")
        else:
            directory = str(ROOT / "build/bin")
            self.programs = self.plain("panald", "panal", "panal-unpack")
        self.bin = shlex.quote(directory)

    def plain(self, *targets: str) -> Job:
        # An existing directory keeps its build type, except for a release.
        option = "-DCMAKE_BUILD_TYPE=Release" if self.level is Level.RELEASE else ""
        command = f"werror=ON compile build '{' '.join(targets)}' {option}"
        return Job("build", targets[0], command, kind=Kind.STEP, lock="build")

    def sanitized(self, target: str) -> Job:
        # Tracing comparisons slows down the build and every sanitized test, and pays off only if a fuzzer runs for more than seconds.
        comparisons = "ON" if self.level is Level.RELEASE else "OFF"
        command = f"werror=ON compile build-asan {target} -DPANAL_SANITIZE=address -DPANAL_FUZZ=ON -DPANAL_FUZZ_COMPARISONS={comparisons}"
        return Job("build", f"sanitized-{target}", command, kind=Kind.STEP, lock="build")

    def sanitized_programs(self) -> Job:
        """Only the daemon is sanitized: the sanitizers' runtime does not work in the sandbox of panal-unpack."""
        copy = f"cp -aL build-asan/bin/panald {self.bin}/{{panal,panal-unpack,panal-slim.so,setup}} {SANITIZED_PROGRAMS}"
        command = f"rm -rf {SANITIZED_PROGRAMS}; mkdir {SANITIZED_PROGRAMS}; {copy}"
        return Job("build", "sanitized-programs", command, (self.programs, self.sanitized("panald")), Kind.STEP)

    def archive(self) -> Job:
        command = f"cd test/e2e; PANAL_BIN={self.bin} /usr/bin/python3 -B -c 'from install import systems; systems.downloads()'"
        return Job("build", "archive", command, (self.programs,), Kind.STEP)
