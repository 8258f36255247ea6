"""What docs/reference/swarm-security.md promises: who may make which call between nodes, tried with the certificates of real nodes; and what a worker
gets of images."""

import itertools
import json
import os
import re
import subprocess
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

import lab
from case import OwnClusterCase
from lab import until
from sealed import certificate_with_key

PAGE = os.path.join(lab.REPO, "docs/reference/swarm-security.md")
ROLES = ("no certificate", "removed", "worker", "manager")
CALLERS = {"Anyone": ROLES, "Workers and managers": ("worker", "manager"), "Managers only": ("manager",)}  # by the page's headings
REFUSALS = ("is not allowed to call", "is not part of this swarm")
PORTS = {"Images": 7946, "Node": 7946}  # the others: a manager's
PARALLEL_CALLS = 12  # A node closes the oldest connection of a peer that has more than 32.


def promised():
    """{call: {who: whether it is let in}}"""
    with open(PAGE, encoding="utf-8") as file:
        sections = re.findall(r"^### ([^\n]+)\n(.*?)(?=^#|\Z)", file.read(), re.M | re.S)
    return {call: {who: who in CALLERS[heading] for who in ROLES} for heading, text in sections for call in re.findall(r"`(/panal\.\w+/\w+)`", text)}


def served():
    """Every call that the daemon's code names."""
    found = subprocess.run(["grep", "-rhE", "--include=*.cc", "--include=*.h", "--exclude=*_test.cc", r'"/panal\.[A-Za-z]+/[A-Za-z]+"', "src"],
                           cwd=lab.REPO, stdout=subprocess.PIPE, text=True, check=True).stdout
    return {name for line in found.splitlines() if not line.lstrip().startswith("//") for name in re.findall(r'"(/panal\.\w+/\w+)"', line)}


class NodePermissionsTest(OwnClusterCase):
    managers, workers = 2, 1

    def keep_certificate(self, number):
        """The node's certificate and key as they are now, for whoever got hold of them."""
        host = self.cluster.host(number)
        path = os.path.join(self.cluster.switch.scratch, f"node{number}-{next(self.copies)}.pem")
        with open(path, "w", encoding="ascii") as copy:
            copy.write(certificate_with_key(host.data_root))
        return path

    def call(self, method, certificate=None, message=None, number=1):
        """(status, text) of a call to a node, as gRPC's trailers say them. Without a message nothing is on its way when the answer comes, which curl
        does not always survive."""
        service = re.match(r"/panal\.(\w+)/", method)[1]
        address = f"https://{self.cluster.address(number)}:{PORTS.get(service, 2377)}{method}"
        body = os.path.join(self.cluster.switch.scratch, f"body-{next(self.copies)}")
        with open(body, "wb") as file:
            file.write(b"" if message is None else b"\0" + len(message).to_bytes(4, "big") + message)
        identity = ["--cert", certificate] if certificate else []
        said = self.cluster.switch.run_in("curl", "-sk", "--http2", "-m", "20", "-o", "/dev/null", "-D", "-", *identity, "-H", "content-type: application/grpc", "-H", "te: trailers",
                                          "--data-binary", "@" + body, address).out
        fields = dict(line.split(": ", 1) for line in said.splitlines() if ": " in line)
        if "grpc-status" not in fields:
            return None, "cut off"
        return int(fields["grpc-status"]), urllib.parse.unquote(fields.get("grpc-message", ""))

    def let_in(self, method, certificate, number):
        status, text = self.call(method, certificate, number=number)
        self.assertTrue(status is not None or certificate, "a stranger is answered")
        return status is not None and not (status == 7 and any(refusal in text for refusal in REFUSALS))

    def check(self, who, certificate, calls, number=1):
        with ThreadPoolExecutor(PARALLEL_CALLS) as pool:
            found = dict(zip(calls, pool.map(lambda call: self.let_in(call, certificate, number), calls)))
        self.assertEqual(found, {call: row[who] for call, row in calls.items()}, f"{who}, asking node{number}")

    def test_the_table(self):
        self.copies = itertools.count()
        calls = promised()
        self.assertEqual(set(calls), served(), "the page names every call")
        anywhere = {call: row for call, row in calls.items() if re.match(r"/panal\.(\w+)/", call)[1] in PORTS}
        manager, worker = self.keep_certificate(2), self.keep_certificate(3)
        for who, certificate in (("no certificate", None), ("worker", worker), ("manager", manager)):
            self.check(who, certificate, calls)
            self.check(who, certificate, anywhere, number=3)
        self.check_images(worker)
        self.docker("node", "demote", "node2").check()
        until(lambda: "ManagerStatus" not in self.inspect("node2", "node"), "node2 has given up its place among the managers")
        until(lambda: not self.let_in("/panal.Node/Logs", manager, 3), "the workers have heard of it")
        self.check("worker", manager, calls)
        self.docker("node", "rm", "-f", "node2").check()
        self.docker("node", "rm", "-f", "node3").check()
        for certificate in (manager, worker):
            self.check("removed", certificate, calls)
        until(lambda: not self.cluster.containers("web", all=True), "a removed node hears that it has nothing to run")
        self.docker("swarm", "ca", "--rotate").check()
        until(lambda: self.call("/panal.Join/Certificate", manager)[0] is None, "certificates of the old authority are worth nothing")

    def check_images(self, worker):
        """A worker gets the image that its task has, by digest or name, and no other."""
        self.create("web", "--constraint", "node.hostname==node3")
        self.cluster.wait_tasks("web", 1)
        pinned = self.inspect("web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]
        other = self.cluster.host(1).inspect("alpine", "image")["Id"]
        find = lambda name: self.call("/panal.Images/FindVariant", worker, json.dumps({"Reference": name, "Platform": "linux/amd64"}).encode())[0]  # noqa: E731
        self.assertEqual(find(pinned), 0)
        for name in ("alpine", other, other.removeprefix("sha256:")[:12], "alpine@" + other):
            self.assertEqual(find(name), 5, name)
