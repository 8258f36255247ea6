"""What a generated host has besides Docker's objects: files, mounts, units, jobs, firewall rules and bridges."""

import random
import shlex
from dataclasses import dataclass

from migration.generator import IDLE
from migration.hosts import DockerHost

# The scripts run in the directory of units. $root is Docker's root, and $panal is Panal's.
PROLOGUE = f"""set -e; cd /etc/systemd/system
idle() {{ name=$1; shift; docker run -d --name $name --network none "$@" alpine {IDLE}; }}
lines() {{ file=$1; shift; mkdir -p $(dirname $file); printf '%s\\n' "$@" > $file; }}
oneshot() {{ lines $1.service [Unit] $2=docker.service After=docker.service [Service] Type=oneshot RemainAfterExit=yes ExecStart=true "ExecStop=docker rm -f anchor"; }}
remove_unit() {{ rm $1.service; systemctl daemon-reload; systemctl stop $1 || true; }}
"""
RULE = "DOCKER-USER -s 203.0.113.9 -j DROP"
OTHER_ROOT, DISK_ROOT = CUSTOM_ROOTS = ("/var/other/docker", "/mnt/ssd/docker")
# It is mounted at boot only for a unit that requires it.
MOUNT_DISK = "mkdir -p /var/disk /mnt/ssd && echo '/var/disk /mnt/ssd none bind,noauto' >> /etc/fstab && mount /mnt/ssd"


@dataclass(frozen=True)
class Trait:
    """All members but `blocker` are scripts."""
    add: str
    remove: str = ""
    check: str = ""  # passes under both engines
    check_panal: str = ""
    blocker: str = ""  # in the dry run's report, until `remedy` has run
    remedy: str = ""
    roots: tuple[str, ...] = ()  # those of Docker with which it can occur; empty: all


TRAITS = {
    "files in Docker's root": Trait(
        add="lines $root/media/file mine; idle media -v $root/media:/media",
        check="docker exec media grep mine /media/file",
        remove="rm -r $root/media"),
    "files among the volumes": Trait(
        add="lines $root/volumes/cloud/config/file mine; docker create --name cloud -v $root/volumes/cloud/config:/config alpine",
        blocker="container cloud: it mounts",
        remedy="docker rm cloud; mv $root/volumes/cloud /srv; idle cloud -v /srv/cloud/config:/config",
        check="docker exec cloud grep mine /config/file",
        remove="rm -r /srv/cloud"),
    "a disk in a volume": Trait(
        add='docker volume create films; echo "/srv $root/volumes/films/_data/disk none bind,noauto" >> /etc/fstab',
        blocker="/films/_data/disk is a mount point",
        remedy="sed -i /films/d /etc/fstab"),
    "an empty volume with an owner": Trait(
        add="docker volume create uploads; install -d -o 33 -m 750 $root/volumes/uploads/_data",
        check="stat -c %u:%a $(docker volume inspect -f '{{.Mountpoint}}' uploads) | grep -x 33:750"),
    "a backup container": Trait(
        add="docker volume create saved; docker create --name backup -v $root:/source:ro alpine",
        blocker="container backup: it mounts",
        remedy="docker rm backup; docker create --name backup -v $root:/source:ro -v /:/disk:ro alpine",
        roots=CUSTOM_ROOTS),
    "a backup of the volumes' path": Trait(
        add='docker volume create saved; ln -sfn $root /srv/link; lines /etc/cron.daily/volumes "tar -cf /srv/volumes.tar /srv/link/volumes"',
        blocker="/etc/cron.daily/volumes: it would no longer find",
        remedy='sed -i "s|$| $panal/volumes|" /etc/cron.daily/volumes',
        check_panal="test -d $panal/volumes/saved/_data",
        remove="rm /etc/cron.daily/volumes",
        roots=CUSTOM_ROOTS),
    "the socket's directory in a container": Trait(
        add="idle monitor -v /var/run:/host/run",
        check="docker exec monitor test -S /host/run/docker.sock"),
    "a dependent unit": Trait(
        add="oneshot part PartOf; systemctl start part",
        check="systemctl is-active part",
        remove="remove_unit part"),
    "a bound unit": Trait(
        add="oneshot bound BindsTo; systemctl start bound",
        blocker="unit bound.service: it runs only while",
        remedy="oneshot bound Requires; systemctl daemon-reload",
        check="systemctl is-active bound",
        remove="remove_unit bound"),
    "an attached unit": Trait(
        add="idle attached; lines attached.service [Service] 'ExecStart=timeout 900 timeout 900 docker wait attached' 'ExecStop=docker rm -f attached';"
            "systemctl start attached; until pgrep -x docker; do sleep 0.1; done",
        blocker="unit attached.service: it ends when",
        remedy="systemctl stop attached",
        remove="rm attached.service"),
    "a firewall command in Docker's unit": Trait(
        add=f"lines docker.service.d/rule.conf [Service] 'ExecStartPost=-iptables -I {RULE}'; systemctl daemon-reload; iptables -I {RULE}",
        blocker="rule.conf: Panal's unit would lack its ExecStartPost=",
        remedy="mkdir -p panal.service.d; cp docker.service.d/rule.conf panal.service.d",
        check=f"iptables -C {RULE}",
        remove="rm docker.service.d/rule.conf panal.service.d/rule.conf; systemctl daemon-reload; iptables -F DOCKER-USER"),
    "a chain that restricts docker0": Trait(
        add="iptables -N DOCKER-USER-DENY; iptables -A DOCKER-USER-DENY -s 203.0.113.5 -o docker0 -j DROP",
        blocker="-o docker0 -j DROP' would no longer match",
        remedy="iptables -A DOCKER-USER-DENY -s 203.0.113.5 -o panal0 -j DROP",
        check="iptables -C DOCKER-USER-DENY -s 203.0.113.5 -o docker0 -j DROP",
        remove="iptables -F DOCKER-USER-DENY; iptables -X DOCKER-USER-DENY"),
    "saved firewall rules": Trait(
        add="mkdir -p /etc/iptables; iptables-save > /etc/iptables/rules.v4",
        check_panal="iptables-restore /etc/iptables/rules.v4; systemctl restart panal; test -z \"$(iptables-save | grep -vE 'DOCKER-USER|PANAL-' | grep -E 'docker0|^:DOCKER ')\"",
        remove="rm /etc/iptables/rules.v4"),
    "a bridge with a guest": Trait(
        add="ip link add lxcbr0 up type bridge; ip address add 10.98.0.1/24 dev lxcbr0; ip link add vethGUEST1 up master lxcbr0 type veth peer name guest0;"
            "docker network create --subnet 10.98.0.0/24 -o com.docker.network.bridge.name=lxcbr0 lxc; docker network connect lxc anchor",
        check="test -e /sys/class/net/lxcbr0/brif/vethGUEST1; docker exec anchor ping -c 1 10.98.0.1",
        remove="ip link delete guest0; ip link delete lxcbr0"),
    "a bridge without guests": Trait(
        add="ip link add virbr0 up type bridge; ip link set virbr0 alias mine; ip address add 10.97.0.1/24 dev virbr0;"
            "docker network create --subnet 10.97.0.0/24 -o com.docker.network.bridge.name=virbr0 virt",
        check="grep mine /sys/class/net/virbr0/ifalias",
        remove="ip link delete virbr0"),
    "an exported volume": Trait(
        add='echo "$root/volumes/export/_data /srv/export none bind,noauto" >> /etc/fstab',
        blocker="/export/_data, which would be empty",
        remedy="sed -i /export/d /etc/fstab"),
    "a mount unit in a volume": Trait(
        add="docker volume create music; lines music.mount [Mount] What=/srv Where=$root/volumes/music/_data/disk",
        blocker="/music/_data/disk is a mount point",
        remedy="rm music.mount"),
    "a volume in a volume": Trait(
        add="docker volume create all; docker volume create -o type=none -o o=bind -o device=$root/volumes/all/_data/part part",
        blocker="volume part: it mounts",
        remedy="docker volume rm part"),
    "a volume through another mount of its disk": Trait(
        add="docker volume create photos; lines $root/volumes/photos/_data/file mine; docker create --name album -v /var/disk/docker/volumes/photos/_data:/photos alpine",
        blocker="container album: it mounts",
        remedy="docker rm album; idle album -v photos:/photos",
        check="docker exec album grep mine /photos/file",
        roots=(DISK_ROOT,)),
    "unused files among Docker's": Trait(
        add="lines $root/swarm/stacks/file mine",
        check="grep mine $root/swarm/stacks/file",
        remove="rm -r $root/swarm/stacks"),
    "a job that stops Docker": Trait(
        add="lines /etc/cron.daily/cold 'systemctl stop docker'",
        blocker="/etc/cron.daily/cold: it uses Docker's unit",
        remedy="lines /etc/cron.daily/cold 'docker stop anchor'",
        remove="rm /etc/cron.daily/cold"),
    "a unit that restarts Docker after a mount": Trait(
        add="lines nas.service.d/after.conf [Service] ExecStartPost=-/root/mounted.sh; lines /root/mounted.sh 'sh /root/reload.sh';"
            "lines /root/reload.sh 'service docker restart'",
        blocker="/root/reload.sh: it uses Docker's unit",
        remedy="lines /root/reload.sh 'docker restart anchor'",
        remove="rm -r nas.service.d /root/mounted.sh /root/reload.sh"),
    "a Docker that only its socket starts": Trait(
        add="systemctl disable docker.service; systemctl enable docker.socket",
        blocker="docker.service is not enabled at boot",
        remedy="systemctl enable docker"),
    "a mounted directory that has moved": Trait(
        add="lines /srv/old/db/file mine; idle moved -v /srv/old/db:/data; mv /srv/old /srv/new; mkdir -p /srv/old/db",
        blocker="it mounts /srv/old/db, which is no longer what it has mounted",
        remedy="rm -r /srv/old; mv /srv/new /srv/old",
        check="docker exec moved grep mine /data/file",
        remove="rm -r /srv/old"),
    "a mounted file that an editor has replaced": Trait(
        add="lines /srv/app.conf old; idle edited -v /srv/app.conf:/var/run/app.conf; sed -i s/old/new/ /srv/app.conf",
        check="docker exec edited grep new /var/run/app.conf",
        remove="rm /srv/app.conf"),
    "a device that was renamed": Trait(
        add="mknod /srv/ttyUSB0 c 1 3; idle radio --device /srv/ttyUSB0:/dev/ttyUSB0; mv /srv/ttyUSB0 /srv/ttyUSB1",
        blocker="its device /srv/ttyUSB0 no longer exists",
        remedy="mv /srv/ttyUSB1 /srv/ttyUSB0",
        remove="rm /srv/ttyUSB0"),
    "a shared network whose container was recreated": Trait(
        add=f"idle vpn; docker run -d --name tunneled --network container:vpn alpine {IDLE}; docker rm -f vpn; idle vpn",
        blocker="container tunneled: it would not start again",
        remedy=f"docker rm -f tunneled; docker run -d --name tunneled --network container:vpn alpine {IDLE}"),
}


class HostTraits:
    """The host must run the container "anchor". `flags` are those of `panal migrate`."""

    def __init__(self, host: DockerHost, rng: random.Random, share: float, data_root: str = "/var/lib/panal", flags: str = "") -> None:
        self.host, self.data_root, self.flags = host, data_root, flags
        self.root = host.settings.get("data-root", "/var/lib/docker")
        self.traits = {name: trait for name, trait in TRAITS.items() if rng.random() < share and (self.root in trait.roots or not trait.roots)}

    def run(self, step: str) -> None:
        for name, trait in self.traits.items():
            if script := getattr(trait, step):
                result = self.host.sh(f"root={shlex.quote(self.root)} panal={self.data_root}; {PROLOGUE}{script}")
                assert result.code == 0, f"{name}: {script}\n{result.out}{result.err}"

    def add_and_follow_remedies(self) -> None:
        self.run("add")
        blockers = [trait.blocker for trait in self.traits.values() if trait.blocker]
        if blockers:
            report = self.host.migrate("--dry-run " + self.flags).out
            assert report.count("BLOCKER:") == len(blockers) and all(text in report for text in blockers), f"expected {blockers}, but:\n{report}"
            self.run("remedy")
