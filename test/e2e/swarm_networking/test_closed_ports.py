"""The node label panal.publish=no closes a node's published ports and routes."""

from case import OwnClusterCase
from lab import until
from proxy_client import Client


class ClosedPortsTest(OwnClusterCase):
    managers, workers, images = 1, 1, ("hostname",)

    def is_closed(self):
        return all(self.cluster.is_refused(2, port) for port in (8080, 80, 443))

    def wait_for_saved_mesh(self):
        """Waits until the daemon has applied the tables that it saved, which name the service's virtual IP."""
        host = self.cluster.host(2)
        until(lambda: "10.0.0." in host.run_in("nsenter", f"--net={host.exec_root}/netns/ingress", "nft", "list", "set", "inet", "mesh", "vips4").out,
              "node2 has programmed its tables")

    def test_the_ports_stay_closed_without_a_manager_while_the_tasks_serve(self):
        self.create("web", "-p", "8080:3000", "-p", "mode=host,published=9090,target=3000", "--label", "panal.ingress=web.test port=3000",
                    "--constraint", "node.hostname==node2")
        self.cluster.get_when_up(2, 8080)
        Client.of_node(self.cluster, 2).wait("web.test")

        self.assertFails(self.docker("node", "update", "--label-add", "panal.publish=off", "node2"), "must be yes or no")
        self.docker("node", "update", "--label-add", "panal.publish=no", "node2").check()
        until(self.is_closed, "node2 refuses the published port and the routes")
        self.cluster.get_when_up(1, 8080)
        Client.of_node(self.cluster, 1).wait("web.test")
        self.cluster.get_when_up(2, 9090)

        self.cluster.host(1).stop()
        self.cluster.host(2).restart()
        self.assertTrue(self.is_closed(), "after a restart of the daemon")
        self.cluster.power_off(2)
        self.cluster.power_on(2)
        self.wait_for_saved_mesh()
        self.assertEqual(self.cluster.host(2).run_in("ss", "-Hltn", "sport = 8080").check().out, "")
        self.assertTrue(self.is_closed(), "after a reboot")

        self.cluster.host(1).start()
        self.cluster.wait_manager(1)
        self.cluster.get_when_up(1, 8080)
        self.assertTrue(self.is_closed(), "with a manager")
        self.docker("node", "update", "--label-rm", "panal.publish", "node2").check()
        self.cluster.get_when_up(2, 8080)
        Client.of_node(self.cluster, 2).wait("web.test")
