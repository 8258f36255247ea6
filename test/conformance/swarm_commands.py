"""Generates seeded command sequences for a swarm.

The services have no replicas, so that only the commands change their specs. The fixed scenarios cover running tasks.
"""

# No name may be a possible prefix of an ID, because the engines also look up objects by such prefixes.
SERVICES = ("s-a", "s-b")
NETWORKS = ("n_a", "n_b")
FILES = ("f_a", "f_b")
COMMAND_COUNT = 10

# (flag of `service create`, flag of `service update`, flag that removes the value, values)
LIST_OPTIONS = (
    ("--env", "--env-add", "--env-rm", ("A=1", "A=2", "B=")),
    ("--label", "--label-add", "--label-rm", ("team=a", "empty")),
    ("--container-label", "--container-label-add", "--container-label-rm", ("c=1",)),
    ("--constraint", "--constraint-add", "--constraint-rm", ("node.role==worker", "node.labels.zone!=a")),
    ("--placement-pref", "--placement-pref-add", "--placement-pref-rm", ("spread=node.labels.zone",)),
    ("--network", "--network-add", "--network-rm", (*NETWORKS, "name=n_a,alias=alias1")),
    ("--publish", "--publish-add", None, ("8080:80", "8081:53/udp", "published=8082,target=80,mode=host", "81")),
    ("--mount", "--mount-add", None, ("src=va,dst=/data", "type=tmpfs,dst=/t,tmpfs-size=1m", "type=bind,src=/etc,dst=/e,readonly", "dst=/anonymous,volume-nocopy")),
    ("--secret", "--secret-add", "--secret-rm", (*FILES, "source=f_a,target=other,mode=0400,uid=5")),
    ("--config", "--config-add", "--config-rm", FILES),
    ("--host", "--host-add", "--host-rm", ("extra:192.0.2.9",)),
    ("--dns", "--dns-add", "--dns-rm", ("192.0.2.53",)),
    ("--group", "--group-add", "--group-rm", ("77",)),
    ("--sysctl", "--sysctl-add", "--sysctl-rm", ("net.core.somaxconn=77",)),
    ("--ulimit", "--ulimit-add", None, ("nofile=100:200",)),
    ("--cap-add", "--cap-add", "--cap-drop", ("NET_ADMIN", "ALL")),
    ("--generic-resource", "--generic-resource-add", None, ("gpu=1",)),
)
SCALAR_OPTIONS = (
    "--hostname 'h-{{.Task.Slot}}'", "--user guest", "--workdir /tmp", "--read-only", "--init", "--tty", "--stop-signal USR1", "--stop-grace-period 3s", "--entrypoint true",
    "--limit-cpu 0.5", "--limit-memory 64m", "--limit-pids 20", "--reserve-cpu 0.1", "--reserve-memory 8m", "--replicas-max-per-node 2", "--oom-score-adj 10",
    "--restart-condition on-failure", "--restart-condition none", "--restart-delay 1s", "--restart-max-attempts 3", "--restart-window 1m",
    "--update-parallelism 0", "--update-delay 1s", "--update-order start-first", "--update-failure-action rollback", "--update-max-failure-ratio 0.5", "--update-monitor 1s",
    "--rollback-parallelism 2", "--rollback-order start-first", "--rollback-failure-action continue", "--endpoint-mode dnsrr", "--endpoint-mode vip",
    "--health-cmd true --health-interval 5s", "--health-retries 2", "--no-healthcheck", "--log-driver json-file --log-opt max-size=1m", "--isolation default",
)


def service_options(rng, updating):
    options = rng.sample(SCALAR_OPTIONS, rng.randrange(3))
    for create, add, remove, values in rng.sample(LIST_OPTIONS, rng.randrange(5)):
        flag = create if not updating else remove if remove and rng.random() < 0.4 else add
        options.append(f"{flag} {rng.choice(values)}")
    return " ".join(options)


def create_service(rng, name):
    return f"service create -d --no-resolve-image --replicas 0 --name {name} {service_options(rng, False)} alpine"


def command(rng):
    service, network, file, kind = rng.choice(SERVICES), rng.choice(NETWORKS), rng.choice(FILES), rng.choice(("secret", "config"))
    weighted = (
        (3, create_service(rng, service)), (8, f"service update -d --no-resolve-image {service_options(rng, True)} {service}"),
        (1, f"service update -d --no-resolve-image --force {service}"), (2, f"service rollback -d {service}"), (1, f"service rm {service}"),
        (1, f"network create -d overlay {network}"), (1, f"network rm {network}"), (1, f"{kind} create -l team=a {file} content"), (1, f"{kind} rm {file}"),
        (1, f"service ls -f {rng.choice(('name=s', 'name=s-a', 'label=team', 'label=team=b', 'mode=global'))} --format '{{{{.Name}}}} {{{{.Replicas}}}}'"),
    )
    return rng.choices([line for _, line in weighted], [weight for weight, _ in weighted])[0]


def generate(rng):
    first = [f"network create -d overlay {name}" for name in NETWORKS] + [f"{kind} create {name} content" for kind in ("secret", "config") for name in FILES]
    return [line for line in first if rng.random() < 0.8] + [create_service(rng, SERVICES[0])] + [command(rng) for _ in range(COMMAND_COUNT)]


def rolls_back_to_removed_object(side, line):
    """Panal rejects such a rollback by design, which changes all later results. See "rollback-to-removed-object" in differences.toml."""
    if not line.startswith("service rollback"):
        return False
    task = (side.get(f"/services/{line.split()[-1]}").get("PreviousSpec") or {}).get("TaskTemplate", {})
    container = task.get("ContainerSpec", {})
    needed = {network["Target"] for network in task.get("Networks", [])}
    needed |= {reference[kind + "ID"] for kind in ("Secret", "Config") for reference in container.get(kind + "s", [])}
    existing = {item.get("ID") or item["Id"] for kind in ("networks", "secrets", "configs") for item in side.get("/" + kind)}
    return not needed <= existing


def wait_for_allocation(side):
    """Both engines write a service again after they have allocated its addresses and ports. A client that updates it meanwhile gets a version conflict."""
    versions = []

    def stable():
        versions.append([service["Version"] for service in side.get("/services")])
        return len(versions) > 3 and versions[-1] == versions[-4]
    side.wait_for(stable, "the services stop changing")
