"""Overlay networks that are created at the same time, through several managers, stay separate."""

from concurrent.futures import ThreadPoolExecutor

from case import SwarmCase


class ConcurrentOverlaysTest(SwarmCase):
    def create_concurrently(self, count, **fields):
        def create(index):
            return self.cluster.host(1 + index % 3).api("POST", "/networks/create", {"Name": f"net{index}", "Driver": "overlay", **fields}).status

        with ThreadPoolExecutor(count) as pool:
            return sorted(pool.map(create, range(count)))

    def test_each_network_gets_its_own_subnet_and_vni(self):
        self.assertEqual(self.create_concurrently(30), [201] * 30)
        networks = [self.cluster.host(1 + index % 3).api("GET", f"/networks/net{index}").json for index in range(30)]
        self.assertEqual(len({network["IPAM"]["Config"][0]["Subnet"] for network in networks}), 30)
        self.assertEqual(len({network["Options"]["com.docker.network.driver.overlay.vxlanid_list"] for network in networks}), 30)

    def test_only_one_request_gets_an_explicit_subnet(self):
        self.assertEqual(self.create_concurrently(6, IPAM={"Config": [{"Subnet": "10.77.0.0/24"}]}), [201] + [403] * 5)
