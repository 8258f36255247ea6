"""The daemon restores the kernel state of the swarm's networks after another program has removed it."""


from case import SwarmCase
from lab import until

FOREVER = ["sh", "-c", "trap 'exit 0' TERM; sleep 100000 & wait"]


class RepairTest(SwarmCase):
    def inside(self, number, namespace, *command):
        host = self.cluster.host(number)
        return host.run_in("nsenter", f"--net={host.exec_root}/netns/{namespace}", *command)

    def test_everything_comes_back(self):
        network = self.docker("network", "create", "-d", "overlay", "hive").check().line
        self.create("web", "--network", "hive", "-p", "8080:3000", "--constraint", "node.hostname==node5")
        self.create("box", "--network", "hive", "--constraint", "node.hostname==node4", image="alpine", command=FOREVER)
        self.cluster.wait_tasks("web", 1)
        self.cluster.wait_tasks("box", 1)
        ask = lambda: "Saludos" in self.cluster.exec("box", "timeout", "1", "wget", "-q", "-O", "-", "http://web:3000/").out  # noqa: E731
        until(ask, "the box reaches the service")
        self.cluster.get_when_up(4, 8080)
        box = self.cluster.containers("box")[0][1][:24]
        overlay = "ov-" + network[:12]
        entries = "for mac in $(bridge fdb show dev vxlan0 | grep dst | cut -d' ' -f1); do bridge fdb del $mac dev vxlan0; done"
        for what, damage in (("entries and rules", ((overlay, entries + "; ip neigh flush dev vxlan0 nud permanent"), (box, "nft flush ruleset"),
                                                    ("ingress", "ip route flush dev mesh0; ip route del default"))),
                             ("devices", ((overlay, "ip link del vxlan0"), ("ingress", "ip link del mesh0; ip link del gw0")))):  # and with it the host's panal-gw
            with self.subTest(what):
                for namespace, script in damage:
                    self.inside(4, namespace, "sh", "-c", script).check()
                until(ask, "the overlay is whole again")
                self.cluster.get_when_up(4, 8080)

    def test_a_service_change_does_not_hide_a_flushed_dns_redirect(self):
        self.docker("network", "create", "-d", "overlay", "backend").check()
        self.create("client", "--network", "backend", "--constraint", "node.hostname==node4", image="alpine", command=FOREVER)
        self.cluster.wait_tasks("client", 1)
        namespace = self.cluster.containers("client")[0][1][:24]
        # The second round starts just after a repair, so that the new service precedes the next periodic check.
        for service in ("first", "second"):
            self.inside(4, namespace, "nft", "flush", "ruleset").check()
            self.create(service, "--network", "backend")
            until(lambda: "Saludos" in self.cluster.exec("client", "timeout", "1", "wget", "-qO-", f"http://{service}:3000/").out, "the name resolves")

    def test_a_flush_during_the_repair_is_repaired_too(self):
        self.docker("network", "create", "-d", "overlay", "inner").check()
        self.create("target", "--network", "inner")
        self.create("vpn", "--network", "inner", "--constraint", "node.hostname==node4", image="alpine", command=FOREVER)
        self.cluster.wait_tasks("target", 1)
        self.cluster.wait_tasks("vpn", 1)
        namespace = self.cluster.containers("vpn")[0][1][:24]
        flush_twice = "nft flush ruleset; until nft list table ip panal-dns; do :; done 2> /dev/null; nft flush ruleset"
        flush_chain = "nft flush chain ip lb output"
        for script in (flush_twice, "nft flush table ip panal-dns; nft flush table ip lb", flush_chain, flush_chain):
            self.inside(4, namespace, "sh", "-c", script).check()
            until(lambda: "Saludos" in self.cluster.exec("vpn", "timeout", "1", "wget", "-qO-", "http://target:3000/").out, "the service responds")
