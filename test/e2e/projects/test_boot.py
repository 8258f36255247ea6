"""After a boot, a deployed container waits for its disk, and its dependents wait for it."""

import os

from case import OwnHostCase
from lab import until
from panal_cli import panal
from projects.fixture import Copy, service


class BootTest(OwnHostCase):
    def state(self, name):
        return self.host.inspect(f"shop-{name}-1")["State"]

    def mount_disk(self):
        self.host.run_in("sh", "-c", "mkdir -p /srv/disk && mount -t tmpfs disk /srv/disk").check()

    def problems(self):
        return [problem for problem in self.host.api("GET", "/panal/doctor").expect().json["Problems"] if problem["Kind"] == "container"]

    def test_a_late_disk(self):
        self.docker("swarm", "init", "--advertise-addr", "127.0.0.1").check()
        self.mount_disk()
        shop = Copy(self.host, "/srv/shop")
        os.symlink("../disk", shop.path("link"))
        shop.describe(db=service(restart="always", volumes=["./link/db:/data"]), app=service(restart="always", depends_on=["db"]))
        shop.deploy("--yes").check()

        self.host.power_off()
        self.host.power_on()
        self.host.start()
        problem, = until(self.problems, "the disk is reported")
        self.assertIn("waits for the file system at /srv/disk, which held /srv/shop/link/db", problem["Message"])
        self.assertEqual(problem["Commands"], ["mount /srv/disk"])
        self.assertIn("panal start shop-db-1", problem["Fix"])
        self.assertIn("/srv/disk", panal(self.host, "status").out)
        until(lambda: self.state("app")["Error"] == "it waits for shop-db-1", "the application waits")
        self.assertEqual(os.listdir(self.host.path("/srv/disk")), [])

        self.mount_disk()
        until(lambda: self.state("app")["Status"] == "running", "the application runs")
        self.assertEqual(self.state("db")["Status"], "running")
        until(lambda: not self.problems(), "the problem ends")
