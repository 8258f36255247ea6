"""Service discovery and routing in a swarm: hostnames, shared names, stacks, virtual IPs, and clients in conflicting subnets."""

import json
import socket

import net
from case import SwarmCase
from lab import until
from test_names import A, question, records

PTR = 12
STACK = "com.docker.stack.namespace"
NEVER_HEALTHY = ("--health-cmd", "false", "--health-interval", "1h", "--health-start-period", "1h")


class _Discovery(SwarmCase):
    managers, workers = 1, 1

    def network(self, name, *options):
        return self.docker("network", "create", "-d", "overlay", *options, name).check().line

    def service(self, name, *options, node=1):
        self.create(name, "--constraint", f"node.hostname==node{node}", *options)

    def wait(self, *services):
        for service in services:
            self.cluster.wait_tasks(service, 1)

    def container(self, service):
        """The host of the service's first container, and what it reports about that container."""
        node, identity = self.cluster.containers(service)[0]
        return self.cluster.host(node), self.cluster.host(node).inspect(identity)

    def netns(self, service):
        host, container = self.container(service)
        return host, f"/proc/{container['State']['Pid']}/ns/net"

    def address(self, service, network):
        return self.container(service)[1]["NetworkSettings"]["Networks"][network]["IPAddress"]

    def vip(self, service, network):
        identity = self.inspect(network, "network")["Id"]
        return next(vip["Addr"].split("/")[0] for vip in self.inspect(service)["Endpoint"]["VirtualIPs"] if vip["NetworkID"] == identity)

    def query(self, client, name, kind):
        host, netns = self.netns(client)
        with net.make_socket(host, socket.SOCK_DGRAM, netns) as sock:
            sock.sendto(question(name, kind), ("127.0.0.11", 53))
            return records(sock.recv(4096))

    def resolve(self, client, name):
        return [socket.inet_ntoa(data) for data in self.query(client, name, A)]

    def wait_resolves(self, client, name, *addresses):
        until(lambda: sorted(self.resolve(client, name)) == sorted(addresses), f"{name} resolves to {addresses} in {client}")


class NameTest(_Discovery):
    def test_hostnames(self):
        self.network("shop")
        self.network("blog")
        self.service("db", "--network", "shop", "--hostname", "db")
        self.service("app", "--network", "shop", "-p", "8080:3000", "-p", "mode=host,target=3000")
        self.service("mq", "--network", "shop", "--hostname", "mq-{{.Task.Slot}}.{{.Node.Hostname}}", node=2)
        self.service("stranger", "--network", "blog", "-p", "8081:3000")
        self.service("loner", "--network", "blog")
        self.wait("db", "app", "mq", "stranger", "loner")

        self.wait_resolves("app", "db", self.vip("db", "shop"))
        self.assertIn("Saludos desde db", self.cluster.exec("app", "wget", "-qO-", "http://db:3000/").out)
        for client, name in (("loner", "db"), ("stranger", "app"), ("stranger", self.container("app")[1]["Id"][:12])):
            self.assertEqual(self.resolve(client, name), [], "neither docker_gwbridge nor ingress has names")

        for service, networks in (("db", {"shop"}), ("app", {"shop", "ingress"})):
            self.assertEqual(self.cluster.exec(service, "hostname", "-i").out.split(), [self.address(service, "shop")])
            self.assertEqual(set(self.container(service)[1]["NetworkSettings"]["Networks"]), networks)
        self.assertIn(self.address("db", "shop") + "/", self.cluster.exec("db", "ip", "address", "show", "eth0").out)

        remote = self.container("mq")[1]
        address = self.address("mq", "shop")
        task = remote["Name"][1:]
        for name in ("mq-1.node2", "MQ-1.node2.shop", remote["Id"][:12], task, task + ".shop"):
            self.wait_resolves("app", name, address)
        reverse = ".".join(reversed(address.split("."))) + ".in-addr.arpa"
        expected = b"".join(bytes([len(label)]) + label.encode() for label in (task + ".shop").split(".")) + b"\0"
        self.assertEqual(self.query("app", reverse, PTR), [expected])

    def test_shared_alias_and_order(self):
        self.network("front")
        self.service("client", "--network", "front")
        for name, options in (("blue", ()), ("green", ()), ("red", NEVER_HEALTHY)):
            self.service(name, "--network", "name=front,alias=shop", *options)
        self.wait("client", "blue", "green")
        self.wait_resolves("client", "red", self.vip("red", "front"))
        self.wait_resolves("client", "shop", self.vip("blue", "front"), self.vip("green", "front"))
        self.assertEqual(len({self.resolve("client", "shop")[0] for _ in range(40)}), 2, "each address comes first sometimes")

    def test_own_stack_comes_first(self):
        self.network("a-proxy")
        self.network("shop_default")
        shop, blog = (("--container-label", f"{STACK}={name}") for name in ("shop", "blog"))
        self.service("shop_app", *shop, "--network", "a-proxy", "--network", "shop_default")
        self.service("shop_db", *shop, "--network", "name=shop_default,alias=db")
        self.service("blog_db", *blog, "--network", "name=a-proxy,alias=db,alias=cache", node=2)
        self.wait("shop_app", "shop_db", "blog_db")
        self.wait_resolves("shop_app", "cache", self.vip("blog_db", "a-proxy"))
        self.wait_resolves("shop_app", "db", self.vip("shop_db", "shop_default"))
        self.docker("service", "scale", "-d", "shop_db=0").check()
        self.wait_resolves("shop_app", "db")

    def test_members_that_need_each_other_to_be_healthy(self):
        self.network("ring")
        for name, peer, node in (("a", "b", 1), ("b", "a", 2)):
            self.service(name, "--network", "ring", "--hostname", name, "--health-cmd", f"timeout 1 wget -qO- http://{peer}:3000/",
                         "--health-interval", "200ms", "--health-start-interval", "200ms", "--health-start-period", "5m", node=node)
        self.wait("a", "b")
        self.wait_resolves("a", "b", self.vip("b", "ring"))

    def test_members_of_a_stack_that_need_each_other_to_be_healthy(self):
        def member(name, peer, port):
            check = {"test": f"timeout 1 wget -qO- http://{peer}:3000/", "interval": "200ms", "start_interval": "200ms", "start_period": "5m"}
            return {"image": "hostname", "hostname": name, "ports": [f"{port}:3000"], "healthcheck": check}
        file = json.dumps({"services": {"a": member("a", "b", 8301), "b": member("b", "a", 8302)}})
        self.docker("stack", "deploy", "-d", "-c", "-", "pair", input=file).check()
        self.wait("pair_a", "pair_b")


class RoutingTest(_Discovery):
    def add_client_address(self, address):
        """Gives the switch a further address, which the nodes reach over their wire."""
        self.cluster.switch.run_in("ip", "address", "add", address + "/32", "dev", "lan0").check()
        self.addCleanup(self.cluster.switch.run_in, "ip", "address", "del", address + "/32", "dev", "lan0")
        for host in self.cluster.hosts:
            host.run_in("ip", "route", "add", address, "dev", "eth0").check()
            self.addCleanup(host.run_in, "ip", "route", "del", address)

    def test_clients_in_the_subnets_of_the_swarm(self):
        self.network("back", "--subnet", "10.0.1.0/24")
        self.service("web", "--network", "back", "-p", "8080:3000", "-p", "8080:3000/udp", node=2)
        self.wait("web")
        for client in ("10.0.1.200", "10.0.0.200"):
            self.add_client_address(client)
            for node in (1, 2):
                seen = self.cluster.get_when_up(node, 8080, "/client", source=client).split()[0]
                self.assertEqual(seen == client, client == "10.0.1.200", "only a client in the ingress subnet is masqueraded")
                self.assertIn("hello", net.ask_udp(self.cluster.switch, self.cluster.address(node), 8080, "hello", netns="host", source=client))

    def test_default_subnet_avoids_routes(self):
        self.add_client_address("10.0.1.200")
        self.network("back")
        self.assertEqual(self.inspect("back", "network")["IPAM"]["Config"][0]["Subnet"], "10.0.2.0/24")

    def test_virtual_ips(self):
        self.network("back")
        self.service("web", "--network", "back", "-p", "8080:3000", node=2)
        self.service("router", "--network", "back", "-p", "8081:3000", "--sysctl", "net.ipv4.ip_forward=1")
        self.wait("web", "router")
        self.assertEqual(self.inspect("web")["Endpoint"]["VirtualIPs"][0]["NetworkID"], self.inspect("ingress", "network")["Id"])
        host, netns = self.netns("router")
        self.assertIn("Saludos", net.get_when_up(host, self.vip("web", "ingress"), 8080, netns=netns))

        host.run_in("ip", "netns", "add", "behind").check()
        self.addCleanup(host.run_in, "ip", "netns", "del", "behind")
        host.run_in("nsenter", "--net=" + netns, "sh", "-ec", """
            ip link add lan1 type veth peer name up0 netns behind
            ip address add 198.51.100.1/24 dev lan1
            ip link set lan1 up
            ip -n behind address add 198.51.100.2/24 dev up0
            ip -n behind link set up0 up
            ip -n behind route add default via 198.51.100.1
            nft 'table ip vpn { chain out { type nat hook postrouting priority 100; iifname "lan1" masquerade; }; }'""").check()
        self.assertIn("Saludos", net.get_when_up(host, self.vip("web", "back"), 3000, netns="behind"))

    def test_host_process_keeps_its_port(self):
        host = self.cluster.host(1)
        with net.make_socket(host, netns="host") as public, net.make_socket(host, netns="host") as private:
            for sock, address in ((public, ("0.0.0.0", 8181)), (private, ("127.0.0.1", 8182))):
                sock.bind(address)
                sock.listen()
            created = self.docker("service", "create", "-d", "--name", "web", "-p", "8181:3000", "-p", "8182:3000", "hostname").check()
            self.assertIn("port 8181/tcp is in use by a process", created.err)
            self.cluster.get_when_up(2, 8181)
            self.cluster.get_when_up(1, 8182)
            with net.connect(self.cluster.switch, self.cluster.address(1), 8181, netns="host"):
                public.accept()[0].close()
            with net.connect(host, "127.0.0.1", 8182, netns="host"):
                private.accept()[0].close()
            self.assertIn("port 8181/tcp is in use by a process", " ".join(host.api("GET", "/info").json["Warnings"]))

    def test_port_is_published_once_it_is_free(self):
        self.docker("run", "-d", "--name", "first", "--hostname", "first", "-p", "8183:3000", "hostname").check()
        self.create("web", "--hostname", "web", "-p", "8183:3000")
        self.cluster.get_when_up(2, 8183)
        self.assertIn("desde first", self.cluster.get_when_up(1, 8183))
        self.docker("rm", "-f", "first").check()
        self.assertIn("desde web", self.cluster.get_when_up(1, 8183))

    def test_prune_keeps_the_egress_bridge(self):
        self.docker("network", "rm", "docker_gwbridge").check()
        self.docker("network", "create", "--subnet", "10.78.0.0/24", "-o", "com.docker.network.bridge.name=docker_gwbridge", "docker_gwbridge").check()
        self.network("unused", "--ipam-opt", "foo=bar")
        self.assertEqual(self.inspect("unused", "network")["IPAM"]["Options"], {"foo": "bar", "com.docker.network.ipam.serial": "true"})
        self.assertEqual(self.docker("network", "ls", "-f", "dangling=true", "--format", "{{.Name}}").lines, ["unused"])
        self.assertEqual(self.cluster.host(1).api("POST", "/networks/prune").json["NetworksDeleted"], ["unused"])

    def test_unsupported_overlay_option(self):
        self.assertFails(self.docker("network", "create", "-d", "overlay", "-o", "com.docker.network.driver.overlay.vxlanid_list=257", "fixed"), "vxlanid_list")
        for option in ("com.docker.network.advertise_addr_nmsgs=1", "encrypted=perhaps"):
            self.assertFails(self.docker("network", "create", "-d", "overlay", "-o", option, "other"), option.partition("=")[0])

    def test_connect_replaces_the_settings_of_a_created_container(self):
        self.network("open", "--attachable")
        self.docker("create", "--name", "box", "--network", "open", "hostname").check()
        self.docker("network", "connect", "--alias", "db", "open", "box").check()
        self.docker("start", "box").check()
        self.assertIn("Saludos", self.docker("exec", "box", "wget", "-qO-", "http://db:3000/").check().out)
