"""Test hosts that run another system: a root from test/roots, with its own init, cgroup v2, and no Panal."""

import fcntl
import functools
import os
import re
import shlex
import shutil
import subprocess
import types

import cluster
import lab
import net
import sites
from talk import LONGEST_WAIT, SLOW, Result, until

BOOT = os.path.join(os.path.dirname(__file__), "boot")
ENVIRONMENT = ["env", "-i", "HOME=/root", "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"]
UNPACK = "cd /root && rm -rf panal-* && tar -xzf /downloads/panal-*.tar.gz && cd panal-*/"

ADD_USER = """
useradd -m -G sudo me && echo 'me:pass word' | chpasswd
for home in /root /home/me; do mkdir -p $home/.ssh && cp /key.pub $home/.ssh/authorized_keys && cp /key $home/.ssh/id_ed25519; done
echo 'StrictHostKeyChecking accept-new' | tee /root/.ssh/config > /home/me/.ssh/config
chown -R me /home/me
"""
# Derives a later release from the archive in /downloads. Only the first digit changes, so that the text fits into the programs.
BUILD_LATER_ARCHIVE = """
cd $(mktemp -d /root/later.XXXXXX) && tar -xzf /downloads/panal-*.tar.gz && old=$(cat panal-*/VERSION) && new=$1${old#?} &&
name=panal-$new-linux-$(cat panal-*/ARCH) && mv panal-* $name && cd $name && echo $new > VERSION &&
LC_ALL=C sed -i "s/$(echo $old | sed 's/[.]/[.]/g')\\x00/$new\\x00/" bin/panal bin/panald && eval "$2" &&
sha256sum $(cut -c67- SHA256SUMS) > ../sums && mv ../sums SHA256SUMS && cd .. &&
tar -c $name | gzip -1 > /root/$name.tar.gz && rm -r $PWD && echo $new /root/$name.tar.gz
"""


def run_script(script, *arguments):
    environment = {**os.environ, "DPKG_DEB_COMPRESSOR_LEVEL": "1"}  # The default level takes a minute for unoptimized programs.
    done = subprocess.run([os.path.join(lab.REPO, script), *arguments], env=environment, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise lab.LabError(f"{script} failed:\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout.strip()


def build_archive(directory):
    arch = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    run_script("packaging/archive", arch, lab.BIN, os.path.join(lab.BIN, "panal"), directory)


@functools.cache
def downloads():
    """Returns a directory with the archive of the programs under test. Test processes share it until one of its inputs changes."""
    directory = os.path.join(lab.REPO, "build", "test-archive")
    os.makedirs(directory, exist_ok=True)
    programs = [os.path.join(lab.BIN, name) for name in ("panal", "panald", "panal-unpack", "panal-slim.so")]
    inputs = subprocess.check_output(["find", *programs, "packaging", "VERSION", "-type", "f", "-printf", "%p %T@\n"], cwd=lab.REPO, text=True)
    with open(directory + ".inputs", "a+") as stamp:
        fcntl.flock(stamp, fcntl.LOCK_EX)
        stamp.seek(0)
        if stamp.read() != inputs:
            stamp.truncate(0)
            for name in os.listdir(directory):
                os.unlink(os.path.join(directory, name))
            build_archive(directory)
            stamp.write(inputs)
    return directory


class System(lab.Host):
    """The archive is in /downloads. Once Panal is installed, the methods of lab.Host that use the API reach it."""

    def __init__(self, root, **options):
        super().__init__(**options)
        self.root, self.downloads = run_script("test/roots", root), downloads()
        self.booter = None

    def _start_init(self):
        super()._start_init()
        if lab.cgroup_controllers():
            self.group = os.path.join("/sys/fs/cgroup/unified", self.id)
            self.cgroups.append(self.group)
            self._write_state()
        else:
            self.group = os.path.join(self.cgroups[0], "system")
        os.mkdir(self.group)

    def start(self):
        join = ["sh", "-c", 'echo $$ > "$0/cgroup.procs" && exec "$@"', self.group]
        enter = ["nsenter", "-t", str(self.init_pid), "-m", "-n", "-u", "-i", "-p", "unshare", "--pid", "--mount", "--cgroup", "--fork"]
        with open(self.log, "a") as log:
            self.booter = subprocess.Popen([*join, *enter, BOOT, self.root, self.folder + "/disk", self.downloads], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.pid = until(self._booted_init, f"{self.name} has booted")
        self.socket = self.path("/run/panal.sock")
        self.sh("[ ! -d /run/systemd/system ] || until systemctl is-system-running --wait | grep -qE 'running|degraded'; do sleep 0.2; done").check()

    def _booted_init(self):
        if self.booter.poll() is not None:
            raise lab.LabError(f"{self.name} has not booted:\n{self.engine_log()}")
        for parent in lab.children_of(self.booter.pid):
            for pid in lab.children_of(parent):
                if os.path.exists(f"/proc/{pid}/root/run/booted") or os.path.exists(f"/proc/{pid}/root/run/systemd/private"):
                    return pid
        return None

    def power_off(self):
        super().power_off()
        if self.booter:
            self.booter.wait()
            self.booter = None

    def path(self, path):
        return f"/proc/{self.pid}/root{path}"

    def socket_of(self, pid, kind):
        """Returns a socket in the network namespace of one of the system's processes."""
        return net.make_socket(types.SimpleNamespace(init_pid=self.pid), kind, f"/proc/{pid}/ns/net")

    def command(self, script):
        join = ["sh", "-c", 'echo $$ > "$0/init.scope/cgroup.procs" && exec "$@"', self.group]
        return [*join, "nsenter", "-t", str(self.pid), "-m", "-n", "-u", "-i", "-p", "-C", *ENVIRONMENT, "sh", "-c", script]

    def sh(self, script, input="", timeout=LONGEST_WAIT):
        """Runs a shell script as root, without a terminal."""
        done = subprocess.run(self.command(script), input=input, capture_output=True, text=True, timeout=timeout * SLOW, start_new_session=True, check=False)
        return Result([script], done.returncode, done.stdout, done.stderr)

    def problems(self):
        """Returns the kinds of problems that doctor reports. Test hosts have no name server, and with hybrid cgroups no controllers."""
        result = self.sh("panal doctor")
        kinds = set(re.findall(r"^\[([a-z-]+)\]", result.out, re.M))
        assert kinds or result.code == 0, result
        return kinds - {"dns", "hint"} - ({"cgroup"} if lab.cgroup_controllers() else set())

    def install(self, *options):
        return self.sh(f"{UNPACK} && ./panal install {' '.join(options)}")

    def build_later_archive(self, major=9, change="true"):
        """Returns the version and the path of an archive. `change` is a shell command that edits its files."""
        return self.sh(f"set -- {major} {shlex.quote(change)}\n{BUILD_LATER_ARCHIVE}", timeout=120).check().line.split()

    def provide_wireguard(self):
        shutil.copy(shutil.which("wireguard-go"), self.path("/usr/bin"))
        self.sh("mkdir -p /dev/net && mknod /dev/net/tun c 10 200").check()


class _SshAccess:
    def share_ssh_key(self):
        """Makes all machines accept each other's logins, as root and as the user "me", who needs a password for sudo."""
        first = self.host(1)
        first.sh("ssh-keygen -q -t ed25519 -N '' -f /key").check()
        for system in self.hosts:
            for name in ("/key", "/key.pub"):
                system.sh(f"umask 077 && cat > {name}.new && mv {name}.new {name}", input=first.sh("cat " + name).out).check()
            system.sh(ADD_USER).check()


class SiteSystems(_SshAccess, sites.SiteCluster):
    """Debian 13 systems, of which some are behind NAT."""

    def __init__(self, count, site_table, places):
        super().__init__(1, count - 1, site_table, places)
        self.hosts = [System("debian-13", name=f"node{number}", wired=False, name_server=sites.CLIENT) for number in self.numbers]


class Systems(_SshAccess, cluster.Cluster):
    """One system for each root, named node1, node2 and so on."""

    def __init__(self, *roots):
        super().__init__(managers=0, workers=0)
        self.hosts = [System(root, name=f"node{number}", wired=False, name_server=cluster.CLIENT) for number, root in enumerate(roots, 1)]

    def _plug_in(self, number):
        super()._plug_in(number)
        self.host(number).run_in("ip", "route", "add", "default", "via", cluster.CLIENT).check()
