"""Generates command lines for the comparison of the two clients. They refer to the objects that FIXTURES creates.

An option is a flag and its candidate values; a flag without values is a switch. A leading ! marks an invalid value.
"""

import shlex

FIXTURES = (
    "swarm init --advertise-addr 127.0.0.1",
    "network create --subnet 10.50.0.0/24 --label tier=front front", "network create --internal back",
    "network create -d overlay --attachable mesh", "network create -d overlay spare",
    "volume create --label tier=db data", "volume create Upper",
    "secret create --label tier=db key file.env", "secret create Other file.env", "config create settings file.env", "config create more file.env",
    "run -d --name web --network front -l tier=front -l list=a,b -p 8080:80 -p 9000-9001:9000-9001/udp -v data:/data --init alpine sleep 100000",
    "create --name idle --health-cmd true --health-interval 90s --mount type=tmpfs,dst=/t,tmpfs-mode=700 --ulimit nofile=10:20 alpine",
    "service create -d --name plain --no-resolve-image --replicas 0 alpine",
    "service create -d --name full --no-resolve-image --replicas 0 -e OLD=1 -e KEPT=2 -l old=1 --container-label old=1 -p 7000:70 -p published=7001,target=71,mode=host"
    " --network mesh --secret key --config settings --mount src=data,dst=/old --constraint node.role==manager --placement-pref spread=node.labels.old --group 10"
    " --dns 192.0.2.1 --dns-search old.test --dns-option rotate --host old:192.0.2.2 --sysctl net.core.somaxconn=9 --ulimit core=1 --cap-add NET_ADMIN --cap-drop CHOWN"
    " --no-healthcheck --update-delay 3s --restart-max-attempts 2 --limit-memory 64m --generic-resource old=1 --log-driver json-file --log-opt max-size=1m alpine true",
    "node update --label-add old=1 testhost",
)
FILES = {"file.env": "\ufeff# comment\r\nFROM_FILE=a b \r\n  INDENTED=\"quoted\"\nINHERITED\nUNSET\nA=file\n", "file.labels": "from.file=1\nempty=\n", "seccomp.json": '{\n "defaultAction": "SCMP_ACT_ALLOW"\n}\n'}

TEXT = ("value", "two words", "ünï", "a=b,c")
PAIR = ("a=b", "a=c", "key=", "bare", "k=v=w", "list=a,b", "ü=ï")
LABEL = (*PAIR, "!=x")
ENV = ("A=1", "A=2", "B=", "INHERITED", "UNSET", "C=a b=c", "!=x")
BYTES = ("64m", "1g", "1.5G", "100MB", "7340032", "512KiB", "!lots")
CPUS = ("1", "0.5", "1.25", ".1", "!many")
DURATION = ("5s", "1m30s", "1.5h", "100ms", "0", "!5")
COUNT = ("0", "1", "7", "!x")
CAPABILITY = ("NET_ADMIN", "chown", "CAP_SYS_TIME", "all", "ALL", "Kill")
DNS = ("192.0.2.53", "2001:db8::53", "!resolver")
HOST = ("db:192.0.2.9", "db=192.0.2.8", "six:2001:db8::1", "six=[2001:db8::2]", "gateway:host-gateway", "!db", "!db:nowhere")
ULIMIT = ("nofile=100:200", "nofile=50", "nproc=-1", "stack=10:-1", "!nofile=3:2", "!nosuch=1", "!nofile")
SYSCTL = ("net.core.somaxconn=77", "kernel.shmmax=1000", "net.ipv4.ip_local_port_range=1000 2000")
MOUNT = ("type=bind,src=/tmp,dst=/a", "type=bind,source=./here,target=/b,readonly", "type=bind,src=.,dst=/c,ro=false,bind-propagation=rshared", "dst=/d",
         "src=data,destination=/e,volume-nocopy,volume-subpath=sub", "type=tmpfs,dst=/f,tmpfs-size=2m,tmpfs-mode=1770", "type=image,src=alpine,dst=/g,image-subpath=bin",
         'src=nfs,dst=/h,volume-driver=local,volume-label=a=b,"volume-opt=o=addr=192.0.2.1,rw"', "Type=BIND,src=/tmp,dst=/i,readonly=1,bind-recursive=writable,consistency=cached",
         "type=bind,src=/tmp,dst=/j,bind-recursive=disabled", "!dst=/k,nosuch=1", "!type=bind,dst=/l,volume-nocopy", "!dst=/m,readonly=maybe")
HEALTH = {"--health-cmd": ("true", "wget -q localhost || exit 1"), "--health-interval": DURATION, "--health-timeout": DURATION, "--health-start-period": DURATION, "--health-retries": COUNT}
RESOURCES = {"--blkio-weight": ("100",), "--cpu-period": ("50000",), "--cpu-quota": ("25000", "-1"), "-c": ("512",), "--cpus": CPUS, "--cpuset-cpus": ("0", "0-1"), "--cpuset-mems": ("0",),
             "--cpu-rt-period": ("1000",), "--cpu-rt-runtime": ("500",), "-m": BYTES, "--memory-reservation": BYTES, "--memory-swap": (*BYTES, "-1"), "--pids-limit": ("50", "-1"),
             "--restart": ("no", "always", "unless-stopped", "on-failure", "on-failure:3", "!on-failure:x")}
CREATE = {
    **RESOURCES, **HEALTH, "--health-start-interval": DURATION, "--add-host": HOST, "--annotation": PAIR, "--blkio-weight-device": ("/dev/sda:200", "!sda:200"), "--cap-add": CAPABILITY, "--cap-drop": CAPABILITY,
    "--cgroup-parent": ("/parent",), "--cgroupns": ("host", "private", "!shared"), "--device-cgroup-rule": ("c 42:* rmw", "!42"), "--device-read-bps": ("/dev/sda:1mb", "!/dev/sda"),
    "--device": ("/dev/null", "/dev/null:/dev/void", "/dev/null:r", "/dev/null:/dev/void:rw", "vendor.test/gpu=all", "!/dev/null:/a:x", "!/dev/null:relative"), "--device-write-iops": ("/dev/sda:100",),
    "--dns": DNS, "--dns-option": ("ndots:2",), "--dns-opt": ("rotate",), "--dns-search": ("example.test", "."), "--domainname": ("example.test",), "--entrypoint": ("", "/bin/sh -c"),
    "-e": ENV, "--env-file": ("file.env", "!missing"), "--expose": ("80", "53/udp", "100-102", "!80:80"), "--gpus": ("all", "2", '"device=0,1"', "driver=nvidia,capabilities=utility", "!count=x"),
    "--group-add": ("audio", "10"), "-h": ("name",), "--init": (), "--init=false": (), "-i": (), "--ipc": ("host", "shareable", "container:web"), "-l": LABEL, "--label-file": ("file.labels",),
    "--link": ("web", "web:alias", "!a:b:c"), "--log-driver": ("local", "none"), "--log-opt": ("max-size=1m", "tag={{.Name}}"), "--memory-swappiness": ("0", "60", "!101"), "--mount": MOUNT,
    "--name": ("named",), "--oom-kill-disable": (), "--oom-score-adj": ("-500",), "--pid": ("host", "container:web", "!web"), "--platform": ("linux/amd64", "linux/arm/v7"), "--privileged": (),
    "-p": ("80", "8080:80", "8081:80", "127.0.0.1::80", "127.0.0.1:53:53/udp", "[::1]:443:443", "7000-7002:7000-7002", "7000-7010:80", "9/sctp", "published=81,target=82,protocol=udp",
           "!80:80/icmp", "!99999", "!1-2:1-3", "!nowhere:1:1"),
    "-P": (), "--pull": ("never", "missing", "!sometimes"), "--read-only": (), "--rm": (), "--runtime": ("runc",), "--shm-size": BYTES, "--stop-signal": ("SIGUSR1", "9"), "--stop-timeout": ("0", "3", "-1"),
    "--security-opt": ("no-new-privileges", "no-new-privileges:true", "label=disable", "seccomp=unconfined", "seccomp=seccomp.json", "systempaths=unconfined", "apparmor:unconfined", "!nonsense"),
    "--storage-opt": ("size=1G",), "--sysctl": (*SYSCTL, "!vm.swappiness=1"), "--tmpfs": ("/run", "/tmp:size=1m,exec"), "--ulimit": ULIMIT, "-u": ("guest", "1:2"), "--userns": ("host", "!guest"), "--uts": ("host", "!guest"),
    "-v": ("/anonymous", "data:/data", "/tmp:/tmp:ro,z", "./here:/here", ".:/dot:ro", "../up:/up", "!:/x", "!", "!data::ro", "!one:/two:ro:more"),
    "--volume-driver": ("local",), "--volumes-from": ("web", "web:ro"), "-w": ("/work",), "--no-healthcheck": (),
}
NETWORKING = ("", "", "--network host", "--net none", "--network container:web", "--network bridge --mac-address 02:11:22:33:44:55", "--network front --network-alias a --net-alias b --ip 10.50.0.9",
              "--network front --network back", "--network front --ip6 2001:db8::9 --link-local-ip 169.254.0.9", "--network name=front,alias=a,ip=10.50.0.8,gw-priority=-1 --network name=back,driver-opt=a=b",
              "--network name=front,mac-address=02:11:22:33:44:56,link-local-ip=169.254.0.8", "--network host --network front", "--network front --network front", "--network-alias a", "--network alias=a")
EXEC = {"-d": (), "-i": (), "-e": ENV, "--env-file": ("file.env",), "--privileged": (), "-u": ("guest",), "-w": ("/work",), "--detach-keys": ("ctrl-a,x",)}
NETWORK = {"--attachable": (), "-d": ("overlay", "macvlan"), "--internal": (), "--ipv6": (), "--ipv4=false": (), "--ingress": (), "--label": LABEL, "-o": PAIR, "--scope": ("swarm",),
           "--ipam-opt": PAIR, "--ipam-driver": ("null",), "--config-only": (), "--config-from": ("back",)}
SUBNETS = ("", "--subnet 10.1.0.0/16", "--subnet 10.1.0.0/16 --gateway 10.1.0.9 --ip-range 10.1.5.0/24", "--subnet 10.1.0.0/16,2001:db8::/64 --gateway 2001:db8::9",
           "--subnet 10.1.0.0/16 --subnet 10.2.0.0/16 --gateway 10.2.0.9 --gateway 10.1.0.9 --aux-address a=10.2.0.3 --aux-address b=10.1.0.3 --ip-range 10.2.1.0/24",
           "--gateway 10.1.0.1", "--subnet 10.1.0.0/16 --gateway 10.2.0.1", "--subnet 10.1.0.0/16 --subnet 10.1.1.0/24", "--subnet 10.1.0.0/16 --aux-address a=10.2.0.1")
CONNECT = {"--alias": ("a", "b,c"), "--driver-opt": ("a=b", "c=d,e=f"), "--gw-priority": ("5", "-1"), "--ip": ("10.50.0.9",), "--ip6": ("2001:db8::9",), "--link": ("web:alias",), "--link-local-ip": ("169.254.0.9",)}
ROLLOUT = {"-delay": DURATION, "-failure-action": ("continue", "pause"), "-max-failure-ratio": ("0.25", "0.1", "!half"), "-monitor": DURATION, "-order": ("start-first", "stop-first"), "-parallelism": COUNT}
SERVICE = {
    **HEALTH, "--health-retries": COUNT[1:], **{f"--{kind}{flag}": values for kind in ("update", "rollback") for flag, values in ROLLOUT.items()}, "--cap-add": (*CAPABILITY, "RESET"), "--cap-drop": (*CAPABILITY, "RESET"),
    "--endpoint-mode": ("dnsrr", "vip"), "--entrypoint": ("", "sh -c 'a b'", 'x "y z" \\"'), "--hostname": ("{{.Task.Slot}}",), "--init": (), "--limit-cpu": CPUS, "--limit-memory": BYTES, "--limit-pids": COUNT,
    "--log-driver=local --log-opt": ("max-size=1m",), "--no-healthcheck": (), "--oom-score-adj": ("-5",), "--read-only": (), "--replicas": COUNT, "--reserve-cpu": CPUS, "--reserve-memory": BYTES,
    "--restart-condition": ("none", "on-failure"), "--restart-delay": DURATION, "--restart-max-attempts": COUNT, "--restart-window": DURATION, "--stop-grace-period": DURATION,
    "--stop-signal": ("SIGINT",), "-t": (), "-u": ("guest",), "-w": ("/work",),
}
REFERENCE = ("{0}", "source={0},target=/etc/file,uid=1,gid=2,mode=0400", "src={0},target=renamed", "!missing", "!target=x")
SERVICE_LISTS = {
    "--config": tuple(form.format("more") for form in REFERENCE), "--secret": tuple(form.format("Other") for form in REFERENCE), "--constraint": ("node.labels.a==b", "node.role != worker"),
    "--container-label": LABEL, "--label": LABEL, "--dns": DNS, "--dns-option": ("ndots:2",), "--dns-search": ("example.test",), "--env": ENV, "--generic-resource": ("gpu=2", "!gpu=name", "!gpu"),
    "--group": ("audio",), "--host": HOST, "--mount": MOUNT, "--network": ("spare", "name=spare,alias=a,driver-opt=a=b", "!missing"), "--placement-pref": ("spread=node.labels.zone", "!pack=x"),
    "--publish": ("80", "8080:80", "53:53/udp", "7100-7102:7100-7102", "target=81,mode=host", "published=82,target=83,protocol=sctp", "!published=1", "!192.0.2.1:1:1"), "--sysctl": SYSCTL, "--ulimit": ULIMIT,
}
SERVICE_REMOVALS = {
    "--config-rm": ("settings",), "--secret-rm": ("key",), "--constraint-rm": ("node.role==manager",), "--container-label-rm": ("old",), "--label-rm": ("old", "absent"), "--dns-rm": ("192.0.2.1",),
    "--dns-option-rm": ("rotate",), "--dns-search-rm": ("old.test",), "--env-rm": ("OLD", "ABSENT"), "--group-rm": ("10",), "--host-rm": ("old", "old:192.0.2.2", "old:192.0.2.3"), "--mount-rm": ("/old",),
    "--network-rm": ("mesh",), "--placement-pref-rm": ("spread=node.labels.old",), "--publish-rm": ("70", "7000:70", "71", "target=71,mode=host", "70/udp"), "--sysctl-rm": ("net.core.somaxconn", "net.core.somaxconn=9"),
    "--ulimit-rm": ("core", "core=1"),
}
IMAGES = ("alpine", "alpine:3", "docker.io/library/alpine", "registry.test:5000/team/app", "alpine@sha256:" + "a" * 64)
PLAIN = ("stop web idle", "stop -t 0 web", "stop -s INT --time 3 web", "restart -t -1 web", "kill web", "kill -s HUP web", "rm -fv web idle", "pause web", "unpause web", "rename web other", "start idle web",
         "commit -a me -m text -c 'ENV A=1' -c 'CMD [\"x\"]' web registry.test:5000/app:1", "commit --pause=false web app", "commit web", "tag alpine app", "tag alpine registry.test:5000/app:1", "rmi -f --no-prune alpine",
         "tag alpine app@sha256:" + "a" * 64, "commit web app:1@sha256:" + "a" * 64,
         "network disconnect -f front web", "network rm back front", "volume rm -f data Upper", "service rm plain full", "service scale -d plain=3 full=0", "service scale -d plain=x", "service rollback -d full",
         "service update -d --rollback full", "service update -d --rollback --replicas 2 full", "secret rm key Other", "config rm more", "node demote testhost", "node promote testhost", "node rm -f testhost",
         "container prune -f --filter until=24h --filter label!=a", "image prune -af", "network prune -f --filter label=a=b", "volume prune -af", "system prune -af --volumes", "system prune -f --filter label=a",
         "create --pull sometimes alpine", "create --no-healthcheck --health-retries 0 alpine", "service create -d --no-resolve-image --cap-add ALL --cap-add KILL --cap-drop KILL alpine",
         "volume create --name named", "volume create --name one two", "swarm update --task-history-limit 0 --dispatcher-heartbeat 9s --cert-expiry 100h", "swarm leave -f")
# Command, filters, and the fields that templates use.
LISTS = (
    ("ps -a", ("name=web", "status=created", "label=tier", "label=tier=front", "ancestor=alpine", "network=front", "volume=data", "publish=8080", "nosuch=1"),
     ("ID", "Image", "Command", "Names", "Ports", "State", "Mounts", "Networks", "LocalVolumes", "CreatedAt", 'Label "tier"', 'Label "list"')),
    ("images", ("reference=alp*", "dangling=true", "label=none"), ("ID", "Repository", "Tag", "Digest", "Size", "CreatedAt")),
    ("network ls", ("driver=overlay", "scope=local", "type=custom", "name=front", "label=tier"), ("ID", "Name", "Driver", "Scope", "IPv6", "Internal", "CreatedAt", 'Label "tier"')),
    ("volume ls", ("dangling=true", "name=data", "label=tier=db", "driver=local"), ("Name", "Driver", "Scope", "Mountpoint", 'Label "tier"')),
    ("service ls", ("name=full", "mode=replicated", "label=old"), ("ID", "Name", "Mode", "Replicas", "Image", "Ports")),
    ("secret ls", ("name=key", "label=tier"), ("ID", "Name", "Driver", 'Label "tier"')),
    ("config ls", ("name=more",), ("ID", "Name", "Labels")),
    ("node ls", ("role=manager", "role=worker", "node.label=old"), ("ID", "Hostname", "Status", "Availability", "ManagerStatus", "TLSStatus", "EngineVersion", "Self")),
)
CONTAINER_FIELDS = ("ID Id State.Status State.Health Config.Cmd Config.Labels Config.Labels.tier Config.Labels.absent Config.Healthcheck Config.StopTimeout Config.Entrypoint Config.ExposedPorts Args "
                    "HostConfig.DNS HostConfig.Dns HostConfig.NanoCPUs HostConfig.Resources.CPUShares HostConfig.CPUCount HostConfig.Init HostConfig.Tmpfs HostConfig.RestartPolicy HostConfig.PortBindings "
                    "HostConfig.LogConfig.Config NetworkSettings.Ports NetworkSettings.IPAddress Mounts SizeRw Nosuch")
SERVICE_FIELDS = ("ID Version.Index CreatedAt Meta.UpdatedAt Spec.Name Spec.Annotations.Name Spec.Labels Spec.Mode.Replicated.Replicas Spec.Mode.Global Spec.UpdateConfig.Delay Spec.UpdateConfig.Order UpdateStatus "
                  "Spec.TaskTemplate.ContainerSpec.User Spec.TaskTemplate.ContainerSpec.Env Spec.TaskTemplate.ContainerSpec.StopGracePeriod Spec.TaskTemplate.ContainerSpec.ReadOnly "
                  "Spec.TaskTemplate.Placement.Constraints Spec.TaskTemplate.RestartPolicy.Delay Spec.EndpointSpec.Ports Endpoint.VirtualIPs Nosuch")
# Command, and the fields that templates use.
OBJECTS = (
    ("inspect web", CONTAINER_FIELDS), ("container inspect idle", CONTAINER_FIELDS), ("service inspect plain", SERVICE_FIELDS), ("service inspect full", SERVICE_FIELDS), ("inspect full", SERVICE_FIELDS),
    ("image inspect alpine", "ID Id RepoTags RepoDigests Os Variant Size Config.Cmd Config.Entrypoint Config.Labels Config.User RootFS.Layers"),
    ("network inspect front", "ID Id Created EnableIPv6 IPAM.Config IPAM.Options ConfigFrom Containers Peers Labels"), ("inspect Upper", "Name Labels Options Status UsageData CreatedAt"),
    ("inspect Other", "ID Spec.Name Spec.Labels Spec.Driver UpdatedAt"), ("config inspect more", "Spec.Data Spec.Templating CreatedAt.Unix"),
    ("node inspect self", "Spec.Name Spec.Role Spec.Labels Description.Platform Description.Resources.NanoCPUs Status ManagerStatus.Leader CreatedAt"),
    ("version", "Server.APIVersion Server.MinAPIVersion Server.Version Server.Os Server.Platform.Name Server.Experimental Client.APIVersion Client.Os Client.Context"),
    ("info", "CPUCfsQuota CPUShares HTTPProxy HTTPSProxy NCPU OSType ServerVersion Swarm.LocalNodeState Swarm.Nodes Swarm.Cluster.Spec.Dispatcher.HeartbeatPeriod Plugins.Volume ClientInfo.Context"),
)


def options(rng, table, most, once=()):
    """Chooses up to `most` options. The flags in `once` are not repeated."""
    result = []
    for flag in rng.sample(sorted(table), rng.randint(0, min(most, len(table)))):
        values = [value for value in table[flag] if not value.startswith("!") or rng.random() < 0.15]
        if not values:
            result.append(flag)
        count = 1 if flag in once or len(values) < 2 else rng.choice((1, 1, 2))
        for value in rng.sample(values, min(count, len(values))):
            *before, name = flag.split()
            value = value.removeprefix("!")
            result += [*before, f"{name}={value}"] if name.startswith("--") and rng.random() < 0.3 else [*before, name, value]
    return result


def container(rng):
    start = rng.choice(("create", "container create -t", "create -a stdout", "run -d", "run -dt", "run", "run -a stdin -a STDERR"))
    return [*start.split(), *options(rng, CREATE, 8), *rng.choice(NETWORKING).split(), rng.choice(IMAGES), *rng.choice(([], ["sh", "-c", "echo a"], ["--flag", ""]))]


def service_create(rng):
    mode = rng.choice(("", "", "--mode global", "--mode replicated-job", "--mode replicated-job --max-concurrent 2", "--mode global-job", "--replicas-max-per-node 2", "--env-file file.env", "--mode nosuch"))
    return ["service", "create", "-d", "--name", "new", "--no-resolve-image", *mode.split(), *options(rng, SERVICE, 4), *options(rng, SERVICE_LISTS, 4, once=SINGLE), rng.choice(IMAGES), *rng.choice(([], ["-x", "y"]))]


# Two values of these would name the same object or target twice.
SINGLE = {f"--{name}{suffix}" for name in ("config", "secret", "network", "generic-resource") for suffix in ("", "-add")}


def service_update(rng):
    additions = {flag + "-add": values for flag, values in SERVICE_LISTS.items()}
    changes = {**SERVICE, "--args": ("", "a 'b c'"), "--force": (), "--image": IMAGES, "--replicas-max-per-node": COUNT}
    return ["service", "update", "-d", "--no-resolve-image", *options(rng, changes, 4), *options(rng, additions, 3, once=SINGLE), *options(rng, SERVICE_REMOVALS, 3), rng.choice(("plain", "full", "full"))]


def other_change(rng):
    return rng.choice((
        lambda: ["exec", *options(rng, EXEC, 4), "web", "sh", "-c", rng.choice(TEXT)],
        lambda: ["update", *options(rng, RESOURCES, 4), "web"],
        lambda: ["network", "create", *options(rng, NETWORK, 4), *rng.choice(SUBNETS).split(), "new"],
        lambda: ["network", "connect", *options(rng, CONNECT, 3), "back", "web"],
        lambda: ["volume", "create", *options(rng, {"-d": ("local",), "--label": LABEL, "-o": PAIR}, 3), *rng.choice(([], ["new"]))],
        lambda: [rng.choice(("secret", "config")), "create", *options(rng, {"-l": LABEL, "--template-driver": ("golang",)}, 2), "new", rng.choice(("file.env", "-", "missing"))],
        lambda: ["node", "update", *options(rng, {"--availability": ("drain", "pause"), "--role": ("worker",), "--label-add": PAIR, "--label-rm": ("old", "!absent")}, 3), "testhost"],
        lambda: shlex.split(rng.choice(PLAIN)),
        lambda: shlex.split(rng.choice(PLAIN)),
    ))()


def listing(rng):
    command, filters, fields = rng.choice(LISTS)
    cells = [rng.choice(("{{.%s}}", "{{.%s}}", "{{.%s | json}}", "{{.%s | print | upper}}")) % field for field in rng.sample(fields, rng.randint(1, 3))]
    table = "table " + "\\t".join("{{.%s}}" % field for field in rng.sample(fields, 2) if field != "Self")
    output = rng.choice(([], ["-q"], ["--format", " ".join(cells)], ["--format", " ".join(cells)], ["--format", table.strip()]))
    return [*command.split(), *options(rng, {"--filter": filters}, 1), *output]


def inspection(rng):
    command, fields = rng.choice(OBJECTS)
    form = rng.choice(("{{.%s}}", "{{.%s}}", "{{json .%s}}", "{{if .%s}}yes{{else}}no{{end}}"))
    return [*command.split(), "--format", form % rng.choice(fields.split())]


CHANGES = (container, container, service_create, service_update, other_change, other_change)
QUERIES = (listing, inspection, inspection)
