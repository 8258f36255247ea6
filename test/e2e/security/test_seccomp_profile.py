"""Panal's default seccomp profile, compared with the one that the real dockerd gives to its containers."""

import errno
import json
import os
import socket
import unittest

import lab
from case import EngineCase

AF_ALG, FAMILY_COUNT = 38, 46
OPERATORS = {
    "SCMP_CMP_EQ": lambda value, arg: value == arg["value"],
    "SCMP_CMP_NE": lambda value, arg: value != arg["value"],
    "SCMP_CMP_LT": lambda value, arg: value < arg["value"],
    "SCMP_CMP_GT": lambda value, arg: value > arg["value"],
    "SCMP_CMP_MASKED_EQ": lambda value, arg: value & arg["value"] == arg.get("valueTwo", 0),
}
# Values for the first argument, which is the only one that either profile inspects.
FIRST_ARGUMENTS = sorted({*range(64), *(1 << bit for bit in range(64)), *(1 << bit | 8 for bit in range(32)), 0xffffffff, 0x3d0f00, 1 << 32 | 40})


def runtime_config(host, *flags):
    """The OCI configuration of a container that runs with these flags."""
    container = host.docker("run", "-d", "--network", "none", *flags, "alpine", "sleep", "1000").check().line
    found = host.run_in("find", host.exec_root, host.data_root + "/containers", "-path", f"*/{container}/config.json").lines
    return json.loads(host.run_in("cat", found[0]).check().out)


def allowed_calls(config):
    """The (system call, first argument) pairs that a configuration allows."""
    profile = config["linux"]["seccomp"]
    assert profile["defaultAction"] == "SCMP_ACT_ERRNO"
    matches = {"SCMP_ACT_ALLOW": set(), "SCMP_ACT_ERRNO": set()}
    for rule in profile["syscalls"]:
        conditions = rule.get("args", [])
        assert all(condition["index"] == 0 for condition in conditions)
        values = [value for value in FIRST_ARGUMENTS if all(OPERATORS[condition["op"]](value, condition) for condition in conditions)]
        matches[rule["action"]].update((name, value) for name in rule["names"] for value in values)
    assert not matches["SCMP_ACT_ALLOW"] & matches["SCMP_ACT_ERRNO"], "rules contradict each other"
    return matches["SCMP_ACT_ALLOW"]


def capability_flags(every):
    """Flags for a few capability sets. Subset n has the capabilities whose number has bit n set, so a call that depends on the wrong
    capability differs in at least one of them. CAP_SYS_ADMIN is tested alone, because it also allows the calls of other capabilities."""
    others = sorted(set(every) - {"CAP_SYS_ADMIN"})
    subsets = [[name for number, name in enumerate(others, 1) if number >> bit & 1] for bit in range(len(others).bit_length())]
    return [[], *(["--cap-drop=ALL", *("--cap-add=" + name for name in subset)] for subset in ([], ["CAP_SYS_ADMIN"], every, *subsets))]


@unittest.skipIf(lab.IS_DOCKERD, "it tests Panal's own profile")
class SeccompProfileTest(EngineCase):
    @unittest.skipUnless(os.path.exists(lab.DOCKERD), "bench/peer has not unpacked dockerd")
    def test_it_allows_the_same_calls_as_docker(self):
        with lab.Host(["alpine"], ["--bridge=none", "--iptables=false", "--ip6tables=false"], engine=lab.DOCKERD) as docker:
            every = runtime_config(docker, "--cap-add=ALL")["process"]["capabilities"]["bounding"]
            for flags in capability_flags(every):
                with self.subTest(flags):
                    ours, theirs = runtime_config(self.host, *flags), runtime_config(docker, *flags)
                    self.assertEqual(ours["linux"]["seccomp"]["architectures"], theirs["linux"]["seccomp"]["architectures"])
                    self.assertEqual(sorted(ours["linux"]["maskedPaths"]), sorted(theirs["linux"]["maskedPaths"]))
                    self.assertEqual(allowed_calls(ours) - allowed_calls(theirs), set(), "Docker denies these")
                    # Docker denies AF_ALG too since version 29, and the kernel has no families from FAMILY_COUNT on.
                    missing = {(name, value) for name, value in allowed_calls(theirs) - allowed_calls(ours)
                               if name != "socket" or (value != AF_ALG and value < FAMILY_COUNT)}
                    self.assertEqual(missing, set(), "Docker allows these")

    def test_the_kernel_enforces_it(self):
        families = [socket.AF_UNIX, socket.AF_INET, socket.AF_VSOCK, AF_ALG]
        program = f"""if True:
            import ctypes
            libc = ctypes.CDLL(None, use_errno=True)
            calls = [(libc.socket, family, 2, 0) for family in {[int(family) for family in families]}] + [(libc.personality, 0x40000), (libc.syscall, 999)]
            print([ctypes.get_errno() if call(*arguments) < 0 else 0 for call, *arguments in calls])"""
        mounts = [f"--volume={path}:{path}:ro" for path in ("/usr", "/lib", "/lib64") if os.path.exists(path)]
        for _ in range(2):  # The second container gets the filter that was compiled for the first.
            result = self.docker("run", "--rm", *mounts, "alpine", "/usr/bin/python3", "-c", program).check()
            self.assertEqual(json.loads(result.out), [0, 0, errno.EPERM, errno.EPERM, errno.EPERM, errno.ENOSYS])
