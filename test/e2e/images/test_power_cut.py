"""Images after a power cut that discards unsynced data."""

import cluster
from case import _Case
from disk import Disk
from panal_cli import panal


class Machine(cluster.Cluster):
    def __init__(self):
        super().__init__(1, 0)
        self.disk = Disk(self.host(1), "ext4")

    def _plug_in(self, number):
        self.disk.mount()
        self.disk.renew_boot_id()
        super()._plug_in(number)


class ImagePowerCutTest(_Case):
    def test_an_image_that_was_just_loaded_is_intact_or_gone(self):
        machine = self.enterContext(Machine())
        host = machine.host(1)
        host.load("alpine")
        panal(host, "volume", "create", "synced").check()  # This also syncs the image's record, but not its files.
        machine.cut(1)
        machine.disk.cut_power()
        machine.power_on(1)
        if not panal(host, "images", "-q", "alpine").check().line:
            host.load("alpine")
        self.assertEqual(panal(host, "run", "--rm", "--network", "none", "alpine", "echo", "intact").check().line, "intact")
