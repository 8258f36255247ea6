"""Builds a host or a swarm in Docker from a seed. It starts with the conformance suite's commands, and adds data and the features that only a
migration has to get right."""

import glob
import os
import shlex
import sys

import lab
from talk import until

sys.path.append(os.path.join(lab.REPO, "test", "conformance"))
import engine_commands
import swarm_commands

IDLE = engine_commands.IDLE
STATIC_SUFFIX = ".77"
NAMES = (*engine_commands.CONTAINERS, *engine_commands.ALIASES, "extra0", "extra1", "db", "web")
PROJECT = """
name: shop
services:
  db:
    image: alpine
    command: {idle}
    restart: {restart}
    volumes: [data:/data, /scratch]
    healthcheck: {{test: [CMD, "true"], interval: 2s}}
  web:
    image: hostname
    ports: ["9000:3000"]
    depends_on: {{db: {{condition: {condition}}}}}
    networks: [default, front]
volumes: {{data: {{}}}}
networks: {{front: {{}}}}
"""
# Changes to the image's files, of which a writable layer records some as whiteouts and opaque directories.
IMAGE_CHANGES = ("rm /bin/yes", "rm -r /home /var/tmp; mkdir /home; echo new > /home/new", "echo more >> /etc/passwd", "chown 7:8 /etc/group", "mv /etc/group /etc/moved; cp /etc/moved /etc/group")
CAPABILITY = bytes.fromhex("0100000200200000000000000000000000000000")
ACL = bytes.fromhex("02000000" "01000600ffffffff" "02000400e8030000" "04000400ffffffff" "10000400ffffffff" "20000000ffffffff")


def extra_options(rng, number):
    groups = (
        ("--restart always", "--restart unless-stopped", "--restart on-failure:3"),
        ("-v /anonymous", "--mount dst=/anonymous", "-v /var/shared:/shared", "--mount type=bind,src=/var/shared,dst=/shared,readonly", "-v ram:/ram"),
        (f"--network fixed --ip 10.99.0.{20 + number}", "--network fixed --mac-address 02:00:00:00:07:0" + str(number), "--network host", "--network container:anchor", "--link anchor:peer",
         "--network fixed --network-alias alias1", "--pid container:anchor"),
        ("--log-driver local", "--log-driver local -t", "--log-opt max-size=1k --log-opt max-file=3"),
        ("--health-cmd true --health-interval 2s", "--entrypoint ''", "--privileged", "--uts host"),
    )
    return " ".join(rng.choice(group) for group in groups if rng.random() < 0.6)


def write_files(rng, directory, has_attributes):
    """Fills a directory with every kind of file."""
    base = f"{directory}/files-{rng.randrange(1000)}"
    os.makedirs(base + "/sub/empty", exist_ok=True)
    for name in ("plain", "sub/with space", "sub/ü", "setuid", "capable"):
        with open(f"{base}/{name}", "wb") as file:
            file.write(rng.randbytes(rng.choice((0, 10, 70_000))))
        os.chown(f"{base}/{name}", rng.choice((0, 999, 70_000)), rng.choice((0, 50)))
    with open(base + "/sparse", "wb") as file:
        file.seek(1 << 20)
        file.write(b"end")
    os.chmod(base + "/setuid", 0o4751)
    os.setxattr(base + "/capable", "security.capability", CAPABILITY)
    if has_attributes:
        os.setxattr(base + "/plain", "user.note", b"\0binary")
        os.setxattr(base + "/sub/ü", "system.posix_acl_access", ACL)
    if not os.path.lexists(base + "/link"):
        os.symlink("/etc/shadow", base + "/link")
        os.link(base + "/plain", base + "/sub/hard")
        os.mkfifo(base + "/fifo")
    os.chown(base + "/sub", 5, 6)
    os.chmod(base + "/sub", 0o2750)


def add_data(rng, host):
    has_attributes = host.api("GET", "/info").json["Driver"] != "vfs"  # A commit keeps only capabilities.
    for listed in host.containers(all=False):
        container = host.inspect(listed["Id"])
        if container["State"]["Status"] == "running" and not container["HostConfig"]["ReadonlyRootfs"] and "com.docker.swarm.task.id" not in listed["Labels"]:
            write_files(rng, host.path(f"/proc/{container['State']['Pid']}/root/opt"), has_attributes)
            host.docker("exec", "-u", "0", listed["Id"], "sh", "-c", "; ".join(rng.sample(IMAGE_CHANGES, 2)))
    for volume in host.api("GET", "/volumes").json["Volumes"]:
        if not volume["Options"]:
            write_files(rng, host.path(volume["Mountpoint"]), True)


def change_volumes(rng, host):
    """Overwrites, removes and adds files in the volumes that add_data() has filled."""
    for volume in host.api("GET", "/volumes").json["Volumes"]:
        for base in glob.glob(host.path(volume["Mountpoint"]) + "/files-*"):
            with open(base + "/sparse", "r+b") as file:
                file.write(rng.randbytes(8))
            os.unlink(base + "/sub/with space")
            write_files(rng, base, True)


def build_host(rng, host):
    """Returns whether the host has the Compose project in /root/shop. A command may fail, as it may in the conformance suite."""
    for command, _ in engine_commands.generate(rng):
        host.docker(*shlex.split(command))
    host.sh("mkdir -p /var/shared /root/shop").check()
    host.docker("network", "create", "--subnet", "10.99.0.0/24", *rng.choice(([], ["--ip-range", "10.99.0.128/25"], ["--ipv6", "--subnet", "fd99::/64"])), "fixed").check()
    host.docker("volume", "create", "-o", "type=tmpfs", "-o", "device=tmpfs", "--label", "kind=ram", "ram").check()
    host.docker("run", "-d", "--name", "anchor", "alpine", *shlex.split(IDLE)).check()
    # The tag moves on, so only a container keeps the first image.
    for number in range(2):
        host.docker("commit", "--change", f"ENV VERSION={number}", "anchor", "own:latest").check()
        script = "seq 200; echo to-stderr >&2; trap exit TERM; sleep 600 & wait"
        host.docker("run", "-d", "--name", f"extra{number}", *shlex.split(extra_options(rng, number)), "own", "sh", "-c", script).check()
    has_project = rng.random() < 0.5
    if has_project:
        project = PROJECT.format(idle=IDLE, restart=rng.choice(('"no"', "unless-stopped")), condition=rng.choice(("service_started", "service_healthy")))
        host.sh("cat > /root/shop/compose.yaml && cd /root/shop && docker compose up -d --wait", input=project).check()
    add_data(rng, host)
    if rng.random() < 0.5:
        host.docker("stop", "extra0").check()
    until(lambda: all("starting" not in container["Status"] for container in host.containers()), "the health checks have passed")
    return has_project


STACK = """
services:
  web:
    image: hostname
    networks: [front]
    secrets: [small, {{source: large, target: big, uid: "7", mode: 0440}}]
    configs: [page]
    deploy: {{replicas: {replicas}, endpoint_mode: {mode}}}
  db:
    image: hostname
    networks: {{front: {{aliases: [database]}}}}
    volumes: ["data:/data"]
    deploy: {{restart_policy: {{condition: {restart}}}}}
  shards:
    image: hostname
    volumes: ["shard:/data"]
    deploy: {{replicas: 3}}
  agent:
    image: hostname
    deploy: {{mode: global}}
networks: {{front: {{attachable: true}}}}
volumes: {{data: {{}}, shard: {{name: "shard-{{{{.Task.Slot}}}}"}}}}
secrets: {{small: {{external: true}}, large: {{external: true}}}}
configs: {{page: {{external: true}}}}
"""


def wait_for_services(manager):
    def is_converged():
        return all(service["ServiceStatus"]["RunningTasks"] == service["ServiceStatus"]["DesiredTasks"] for service in manager.api("GET", "/services?status=1").json
                   if "JobStatus" not in service)
    until(is_converged, "all services run their tasks", 120)


def build_swarm(rng, swarm):
    """Returns the content of the secrets that the service app_web mounts, by file name."""
    manager = swarm.host(1)
    with open(manager.scratch + "/content", "w") as file:
        file.write("content")
    for command in swarm_commands.generate(rng):
        manager.docker(*shlex.split(command), cwd=manager.scratch)
    for number in swarm.numbers:
        manager.docker("node", "update", "--label-add", f"zone={rng.choice('ab')}", f"node{number}").check()
    secrets = {"small": b"SECRET-" + rng.randbytes(12).hex().encode(), "big": rng.randbytes(rng.choice((1000, 511_999)))}
    manager.docker("secret", "create", "small", "-", input=secrets["small"]).check()
    manager.docker("secret", "create", "large", "-", input=secrets["big"]).check()
    manager.docker("config", "create", "--template-driver", "golang", "page", "-", input="slot {{.Task.Slot}}").check()
    stack = STACK.format(replicas=rng.randrange(1, 4), mode=rng.choice(("vip", "dnsrr")), restart=rng.choice(("any", "on-failure")))
    manager.docker("stack", "deploy", "-d", "--resolve-image", "never", "-c", "-", "app", input=stack).check()
    manager.docker("service", "create", "-d", "--no-resolve-image", "--name", "job", "--mode", rng.choice(("replicated-job", "global-job")), "--mount", "src=runs,dst=/runs",
                   "alpine", "sh", "-c", "echo run >> /runs/log").check()
    wait_for_services(manager)
    until(lambda: {task["Status"]["State"] for task in manager.api("GET", '/tasks?filters={"service":["job"]}').json} == {"complete"}, "the job has completed")
    address = manager.inspect("app_front", "network")["IPAM"]["Config"][0]["Subnet"].replace(".0/24", STATIC_SUFFIX)
    swarm.host(rng.choice(swarm.numbers)).docker("run", "-d", "--name", "visitor", "--network", "app_front", *rng.choice(([], ["--ip", address])), "alpine", *shlex.split(IDLE)).check()
    for host in swarm.hosts:
        add_data(rng, host)
    if rng.random() < 0.3:
        manager.docker("node", "update", "--availability", "pause", "node3").check()
    return secrets
