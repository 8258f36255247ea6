"""Network settings that Docker ignores, and that working files therefore contain."""

import json

from case import EngineCase
from panal_cli import panal

PREFIX = "com.docker.network."


class IgnoredSettingsTest(EngineCase):
    def addresses(self, *options):
        lines = self.docker("run", "--rm", *options, "alpine", "ip", "-o", "address", "show", "eth0").check().lines
        return [line.split()[3] for line in lines if "scope global" in line]

    def test_the_subnet_of_a_disabled_ip_version(self):
        subnets = ("--subnet", "172.22.1.0/24", "--subnet", "fd00:233::/64")
        static = ("--ip", "172.22.1.9", "--ip6", "fd00:233::9")
        created = panal(self.host, "network", "create", *subnets, "mail").check()
        self.assertIn("the subnet fd00:233::/64 has no effect", created.err)
        self.host.restart()
        config = self.host.inspect("mail", "network")["IPAM"]["Config"]
        self.assertEqual([pool["Subnet"] for pool in config], ["172.22.1.0/24", "fd00:233::/64"])
        self.assertEqual(self.addresses("--network", "mail", *static), ["172.22.1.9/24"])
        self.assertFails(self.docker("run", "--rm", "--network", "mail", "--ip6", "fd00:9::9", "alpine"), "no configured subnet", code=125)

        self.docker("network", "create", "--ipv4=false", "--ipv6", *subnets, "only6").check()
        self.assertEqual(self.addresses("--network", "only6", *static), ["fd00:233::9/64"])

    def test_options_of_a_local_network_and_an_endpoint(self):
        created = panal(self.host, "network", "create", "-o", PREFIX + "bridge.mtu=1300", "-o", PREFIX + "driver.mtu=1400", "lan").check()
        self.assertIn("bridge.mtu has no effect on the bridge network lan", created.err)
        self.assertEqual(self.host.inspect("lan", "network")["Options"][PREFIX + "bridge.mtu"], "1300")
        endpoint = f"name=lan,driver-opt={PREFIX}driver.mtu=1200,driver-opt={PREFIX}endpoint.ifname=lan0"
        result = self.docker("run", "--rm", "--network", endpoint, "alpine", "cat", "/sys/class/net/lan0/mtu").check()
        self.assertEqual(result.line, "1400")
        self.assertIn("driver.mtu has no effect on an endpoint", result.err)

    def test_options_of_a_stack(self):
        def deploy(option, value):
            networks = {"default": {"driver_opts": {PREFIX + option: value}}}
            web = {"image": "alpine", "deploy": {"replicas": 0}, "networks": {"default": {"driver_opts": {PREFIX + "driver.mtu": "1200"}}}}
            return panal(self.host, "stack", "deploy", "-c", "-", "mail", input=json.dumps({"services": {"web": web}, "networks": networks}).encode())

        self.docker("swarm", "init", "--advertise-addr", "127.0.0.1").check()
        self.addCleanup(self.docker, "swarm", "leave", "--force")
        self.assertFails(deploy("bridge.enable_icc", "false"), "enable_icc")
        warnings = deploy("bridge.name", "br-mail").check().err
        self.assertIn("bridge.name has no effect on the overlay network mail_default", warnings)
        self.assertIn("driver.mtu has no effect on an endpoint", warnings)
