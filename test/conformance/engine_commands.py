"""Generates seeded command sequences for one engine.

The commands draw from a few names, so that many of them hit an object in an unexpected state. Each command has finished its work when it
returns, and no container exits by itself while another command runs, so the result does not depend on timing.
"""

IDLE = """sh -c 'trap exit TERM USR1; sleep 600 & wait'"""
CONTAINERS = ("xa", "xb", "xc")  # not hexadecimal, so that no name is a prefix of an ID
NETWORKS = ("na", "nb")
VOLUMES = ("va", "vb")
ALIASES = ("alias1", "host1")
COMMAND_COUNT = 14


def run_options(rng):
    network, volume, other = rng.choice(NETWORKS), rng.choice(VOLUMES), rng.choice(CONTAINERS)
    groups = (
        (f"--network {network}", f"--network {network}", f"--network name={network},alias=alias1", "--network na --network nb", "--network none", "--network bridge"),
        (f"-v {volume}:/data", f"-v {volume}:/data:ro", f"--mount src={volume},dst=/etc/app", "--tmpfs /data", "--mount type=tmpfs,dst=/data,tmpfs-mode=700", f"--volumes-from {other}"),
        ("-p 8080:80", "-p 127.0.0.1:8081:80/udp", "-p 80", "-p 8082-8083:82-83", "-P --expose 81"),
        ("--hostname host1", "--add-host extra:192.0.2.9", "--dns-search example.test", "--dns-option ndots:3"),
        ("-u guest", "-u 1000:1000", "--group-add 77", "-w /tmp", "-w /made/here", "-e A=1 -e A=2", "-l team=a", "-l team=b -l empty"),
        ("--cap-drop ALL", "--cap-add SYS_PTRACE --cap-drop MKNOD", "--read-only", "--security-opt no-new-privileges", "--security-opt seccomp=unconfined", "--init"),
        ("-m 64m", "--cpus 0.5", "--cpu-shares 512", "--pids-limit 40", "--ulimit nofile=512", "--shm-size 4m", "--memory-reservation 16m"),
        ("-t", "-i", "--stop-timeout 20", "--stop-signal USR1", "--log-driver none", "--log-opt max-size=1m", "--ipc shareable", "--annotation a=b", "--no-healthcheck"),
    )
    return " ".join(rng.choice(group) for number, group in enumerate(groups) if rng.random() < (0.7 if number == 0 else 0.3))


def command(rng):
    """Returns a command line and the function that arranges its output for Side.docker()."""
    name, other, network, volume = rng.choice(CONTAINERS), rng.choice(CONTAINERS), rng.choice(NETWORKS), rng.choice(VOLUMES)
    container_filter = rng.choice(("status=running", "status=exited", "status=created", "label=team", "label=team=a", f"name={name}", f"network={network}", f"volume={volume}",
                                   "ancestor=alpine", "exited=137", "publish=8080", "expose=81", f"before={name}", f"since={name}"))
    weighted = (
        (5, f"run -d --name {name} {run_options(rng)} alpine {IDLE}"),
        (2, f"create --name {name} {run_options(rng)} alpine {IDLE}"),
        (2, f"start {name}"), (2, f"stop {name}"), (1, f"kill {name}"), (1, f"restart {name}"), (1, f"pause {name}"), (1, f"unpause {name}"),
        (1, f"rm {name}"), (1, f"rm -f {name}"), (1, f"rename {name} {other}"),
        (1, f"update {rng.choice(('--cpu-shares 256', '--pids-limit 60', '--cpus 1', '-m 128m --memory-swap 128m', '--restart on-failure:0 --restart no'))} {name}"),
        (2, f"network create {rng.choice(('', '--internal', '--label team=a', '-o com.docker.network.bridge.enable_icc=false'))} {network}"),
        (2, f"network connect {rng.choice(('', '--alias alias1', '--gw-priority 5'))} {rng.choice((network, network, 'bridge'))} {name}"),
        (2, f"network disconnect {rng.choice((network, network, 'bridge'))} {name}"),
        (1, f"network rm {network}"), (1, f"volume create {volume}"), (1, f"volume rm {volume}"),
        (1, f"{rng.choice(('container prune -f', 'network prune -f', 'volume prune -af'))}"),
        (1, f"port {name} {rng.choice(('8080', '82', '80/udp'))}"), (1, f"logs {name}"),
        (2, f"ps -a -f {container_filter} --format '{{{{.Names}}}} {{{{.State}}}}'"),
    )
    line = rng.choices([line for _, line in weighted], [weight for weight, _ in weighted])[0]
    return line, lambda lines: sorted(line for line in lines if not line.startswith("Total reclaimed"))


def generate(rng):
    first = [(f"network create {name}", list) for name in NETWORKS if rng.random() < 0.85]
    first += [(f"run -d --name {name} {run_options(rng)} alpine {IDLE}", list) for name in CONTAINERS[:2]]
    return first + [command(rng) for _ in range(COMMAND_COUNT)]
