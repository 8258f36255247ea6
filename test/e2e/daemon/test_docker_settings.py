"""The daemon.json of a machine that ran Docker: what Panal has is used, what it has not is told, what it must not go on without ends the start."""

import json
import os

import test_daemon
from lab import HOST_ADDRESS


class DockerSettingsTest(test_daemon.DaemonCase):
    def test_it_starts(self):
        self.docker("volume", "create", "before").check()
        self.configure(exec_opts=["native.cgroupdriver=systemd"], storage_driver="overlay2", log_driver="json-file", log_opts={"max-size": "10m"},
                       runtimes={"nvidia": {"args": [], "path": "nvidia-container-runtime"}}, default_runtime="nvidia", features={"containerd-snapshotter": True, "buildkit": False},
                       ipv6=True, fixed_cidr_v6="2001:db8:77::/64", cgroup_parent="limited", host_gateway_ip=HOST_ADDRESS, metrics_addr="127.0.0.1:9323",
                       default_address_pools=[{"base": "172.16.0.0/12", "size": 16}, {"base": "2001:db8:88::/56", "size": 64}],
                       default_network_opts={"bridge": {"com.docker.network.driver.mtu": "1400"}}, proxies={"https-proxy": "http://user:word@192.0.2.9:3128"})
        info = self.info()
        self.assertEqual(self.host.api("GET", "/_ping").headers["Builder-Version"], "1")
        told = [line for line in info["Warnings"] if "has no effect" in line]
        self.assertEqual(sorted(line.split()[1].split("=")[0] for line in told), ["default-runtime", "exec-opts", "feature", "runtimes"])
        self.assertIn("WARNING: exec-opts=[native.cgroupdriver=systemd] has no effect: the cgroup driver is cgroupfs", told)
        self.assertIn("the cgroup driver is cgroupfs", self.host.engine_log(200))
        self.assertEqual(info["HttpsProxy"], "http://xxxxx:xxxxx@192.0.2.9:3128")
        bridge = self.host.inspect("bridge", "network")
        self.assertTrue(bridge["EnableIPv6"])
        self.assertEqual(bridge["IPAM"]["Config"][1]["Subnet"], "2001:db8:77::/64")
        out = self.inside("sh", "-c", "ip -6 -o addr show eth0 scope global; grep gate /etc/hosts; env", options=("--add-host", "gate:host-gateway"))
        self.assertIn("inet6 2001:db8:77::", out)
        self.assertIn(f"{HOST_ADDRESS}\tgate", out)
        self.assertNotIn("word", out)
        self.docker("network", "create", "mine").check()
        self.assertIn("mtu 1400", self.inside("ip", "link", "show", "eth0", options=("--network", "mine")))
        self.docker("network", "create", "--ipv6", "six").check()
        self.assertEqual(self.host.inspect("six", "network")["IPAM"]["Config"][1]["Subnet"], "2001:db8:88::/64")
        box = self.docker("run", "-d", "alpine", "sleep", "1000").check().line
        self.assertTrue([root for root in self.host.cgroups if os.path.isdir(f"{root}/limited/{box}")])
        self.assertEqual(self.docker("volume", "ls", "-q").line, "before")

    def test_dockers_own_data_stays(self):
        """Its data root may be named there: Panal keeps to a folder of its own in it, also when Docker's data are gone."""
        root = os.path.join(self.host.folder, "docker-data")
        strange = os.path.join(root, "containers", "a" * 64)
        os.makedirs(strange)
        os.makedirs(os.path.join(root, "image", "overlay2"))
        self.host.data_root = root
        self.host.restart()
        self.assertEqual(self.info()["DockerRootDir"], root + "/panal")
        self.docker("volume", "create", "mine").check()
        self.assertTrue(os.path.isdir(strange))
        os.rmdir(os.path.join(root, "image", "overlay2"))
        os.rmdir(os.path.join(root, "image"))
        self.host.restart()
        self.assertEqual(self.docker("volume", "ls", "-q").line, "mine")

    def test_a_file_in_another_encoding(self):
        with open(self.config, "wb") as file:
            file.write('{\n  "labels": ["ort=Köln"]\n}'.encode("latin-1"))
        self.assertIn("line 2, column 20: byte 0xf6 is not valid UTF-8", self.engine("--config-file", self.config, "--validate").err)
        with open(self.config, "wb") as file:
            file.write(json.dumps({"labels": ["ort=Köln"]}).encode("utf-16"))
        self.engine("--config-file", self.config, "--validate").check()
