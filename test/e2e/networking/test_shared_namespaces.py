"""A stopped container leaves no interface in its namespace, even if another container has joined that."""

import net
from lab import until
from networking.test_macvlan_ipvlan import ON_THE_WIRE, ParentCase, need


class SharedNamespaceTest(ParentCase):
    def join(self, owner):
        self.docker("run", "-d", "--name", "app", "--network", f"container:{owner}", "hostname").check()
        self.assertNotEqual(self.interfaces(), ["lo"])

    def interfaces(self):
        pid = self.host.inspect("app")["State"]["Pid"]
        return [line.split()[0] for line in self.host.run_in("nsenter", f"--net=/proc/{pid}/ns/net", "ip", "-brief", "link").check().lines]

    def test_the_next_container_has_the_address_to_itself(self):
        self.docker("network", "create", "lan").check()
        self.box("vpn", "--cap-add", "NET_ADMIN")
        address = self.endpoint("vpn")["IPAddress"]
        self.docker("exec", "vpn", "sh", "-c", "ip link set eth0 down && ip link set eth0 name uplink && ip link set uplink up").check()
        self.join("vpn")
        self.docker("stop", "-t", "0", "vpn").check()
        self.assertEqual(self.interfaces(), ["lo"])
        self.assertEqual(self.web("next", "--network", "lan", "-p", "8232:3000"), address)
        self.assertEqual(net.get_when_up(self.host, port=8232), "Saludos desde next!")

    def test_an_exit_while_the_daemon_is_down(self):
        self.box("vpn", network="bridge")
        self.join("vpn")
        pid = self.host.inspect("vpn")["State"]["Pid"]
        self.host.kill9()
        self.host.run_in("kill", "-9", str(pid)).check()
        self.host.start()
        self.host.wait_exited("vpn")
        self.assertEqual(self.interfaces(), ["lo"])

    def test_macvlan(self):
        need(self, "macvlan")
        self.docker("network", "create", "-d", "macvlan", *ON_THE_WIRE, "lan").check()
        self.box("vpn")
        self.docker("network", "connect", "bridge", "vpn").check()
        self.join("vpn")
        self.docker("rm", "-f", "vpn").check()
        self.assertEqual(self.interfaces(), ["lo"])

    def test_a_task_on_an_overlay_and_the_mesh(self):
        self.docker("swarm", "init", "--advertise-addr", "192.0.2.1").check()
        self.addCleanup(self.docker, "swarm", "leave", "--force")
        self.docker("network", "create", "-d", "overlay", "back").check()
        self.docker("service", "create", "-d", "--name", "vpn", "--network", "back", "-p", "8080:80", "--stop-grace-period", "1ms", "alpine", "sleep", "1000").check()
        self.join(until(lambda: self.docker("ps", "-q", "-f", "name=vpn").out.strip(), "the task runs"))
        self.docker("service", "rm", "vpn").check()
        until(lambda: not self.docker("ps", "-aq", "-f", "name=vpn").out, "the task is removed")
        self.assertEqual(self.interfaces(), ["lo"])
