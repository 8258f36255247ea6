"""The view from inside a container: a script for BusyBox, and the parser for its output."""

import re

SECTIONS = {
    "root": "ls -A /",
    "engine files": "for f in /.dockerenv /etc/hostname /etc/hosts /etc/resolv.conf /etc/mtab /dev/shm /dev/pts /dev/mqueue; do stat -c '%n %F %a %u:%g' $f; done; readlink /etc/mtab",
    "dev": "stat -c '%n %F %a %t:%T' /dev/*",
    "hosts": "cat /etc/hosts",
    "resolv.conf": "grep -v '^#' /etc/resolv.conf",
    "hostname": "hostname; cat /etc/hostname; hostname -i 2>&1",
    "identity": "id; umask; pwd",
    "environment": "env",
    "status": "grep -E '^(Cap|NoNewPrivs|Seccomp:|SigBlk)' /proc/self/status; echo oom_score_adj: $(cat /proc/self/oom_score_adj)",
    "limits": "cat /proc/self/limits",
    "sysctls": "cd /proc/sys; grep . net/ipv4/ip_unprivileged_port_start net/ipv4/ping_group_range net/core/somaxconn kernel/domainname",
    "links": "ip -o link",
    "addresses": "ip -o address",
    "routes": "ip route",
    "mounts": "cat /proc/self/mountinfo",
}
SCRIPT = "; ".join(f"echo '== {name}'; ({command}) 2>/dev/null" for name, command in SECTIONS.items()) + "; true"
ENGINE_INTERFACE = re.compile(r"\b(veth|br-|docker0|panal0)")  # visible in the network of the host
MOUNT_FLAGS = {"ro", "rw", "nosuid", "nodev", "noexec"}


def mounts(lines):
    result = {}
    for line in lines:
        before, _, after = line.partition(" - ")
        _, _, _, _, target, flags, *propagation = before.split()
        kind, _, options = after.split()[:3]
        result[target] = {"type": kind, "flags": sorted(set(flags.split(",")) & MOUNT_FLAGS), "propagation": [word.partition(":")[0] for word in propagation]}
        if kind == "tmpfs":
            result[target]["options"] = sorted(option for option in options.split(",") if option.startswith(("size=", "mode=")))
    return result


def links(lines):
    found = (re.match(r"\d+: ([^:@]+)\S*: <([^>]*)> mtu (\d+).*link/\w+ (\S+)", line) for line in lines)
    return [f"{match[1]} mtu {match[3]} {match[4]}" for match in found if match and "UP" in match[2].split(",")]


def by_first_word(lines):
    return {words[0]: " ".join(words[1:]) for words in map(str.split, lines)}


PARSERS = {
    "root": lambda lines: dict.fromkeys(lines, True),
    "dev": by_first_word,
    "engine files": by_first_word,
    "status": by_first_word,
    "environment": lambda lines: dict(line.partition("=")[::2] for line in lines),
    "limits": lambda lines: {line[:25].strip(): " ".join(line[25:].split()) for line in lines},
    "hosts": lambda lines: [" ".join(line.split()) for line in lines],
    "links": links,
    "addresses": lambda lines: [" ".join(line.split()[1:4]) for line in lines if "scope link" not in line],
    "routes": lambda lines: [" ".join(line.split()) for line in lines],
    "mounts": mounts,
}


def canonical(view):
    """Sorts what has no defined order. Docker numbers the interfaces of a container in the random order of a map."""
    for section in ("links", "addresses", "routes"):
        view[section] = sorted(re.sub(r"\beth\d+", "eth", line) for line in view[section] if not ENGINE_INTERFACE.search(line))
    own = [line for line in view["hosts"] if line.split()[-1] == view["hostname"][0]]
    if len(own) > 1:  # The container's own lines follow the order of its interfaces, and `hostname -i` prints the first.
        view["hosts"] = [line for line in view["hosts"] if line not in own] + sorted(own)
        view["hostname"][-1] = "an own address" if any(line.startswith(view["hostname"][-1] + " ") for line in own) else view["hostname"][-1]
    return view


def parse(output):
    view = {}
    for section in re.split(r"^== ", output, flags=re.M)[1:]:
        name, *lines = [line for line in section.splitlines() if line.strip()]
        view[name] = PARSERS.get(name, list)(lines)
    return view


def lookup_command(name: str, kind: str) -> list[str]:
    return ["nslookup", "-timeout=1", "-retry=1", f"-type={kind}", name]


def dns_answers(output):
    """Returns the addresses and names in the output of BusyBox's nslookup, or its error code."""
    _, _, answers = output.partition("\n\n")
    found = re.findall(r"^Address: (\S+)|name = (\S+)", answers, re.M)
    return [address or name for address, name in found] or ["no answer"]
