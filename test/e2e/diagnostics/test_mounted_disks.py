"""The disks to which containers write through their mounts."""

import os
import shutil
import unittest
from typing import Any

from case import OwnHostCase
from hanging_share import HangingShare
from panal_cli import panal


class MountedDiskTest(OwnHostCase):
    def problems(self) -> dict[str, Any]:
        listed = self.host.api("GET", "/panal/doctor").expect().json["Problems"]
        return {problem["Object"]: problem for problem in listed if problem["Check"] in ("mounts", "shares")}

    def add_disk(self, path: str) -> None:
        self.host.run_in("sh", "-c", f"mkdir -p {path} && mount -t tmpfs -o size=1m disk {path} && mkdir {path}/a {path}/b").check()

    def run_container(self, name: str, *flags: str) -> None:
        self.docker("run", "-d", "--name", name, "--network", "none", "--stop-timeout", "0", *flags, "alpine", "sleep", "999").check()

    def test_a_full_disk_is_one_problem_that_names_its_writers(self) -> None:
        self.add_disk("/mnt/photos")
        self.docker("volume", "create", "-o", "type=none", "-o", "o=bind", "-o", "device=/mnt/photos/b", "thumbnails").check()
        self.run_container("app", "-v", "/mnt/photos/a:/data")
        self.run_container("viewer", "-v", "/mnt/photos:/data:ro")
        self.run_container("worker", "-v", "thumbnails:/data")
        self.run_container("monitor", "-v", "/proc:/host/proc", "-v", "/sys:/host/sys", "-v", "/dev:/host/dev", "-v", self.host.socket + ":/api")
        self.assertEqual(self.problems(), {})

        self.assertIn("No space left", self.host.exec("app", "sh", "-c", "cat /dev/zero > /data/video").err)
        problems = self.problems()
        self.assertEqual(list(problems), ["host//mnt/photos"])
        self.assertRegex(problems["host//mnt/photos"]["Message"], r"is 100% full, .*: app, worker\.$")
        status = panal(self.host, "status")
        self.assertIn("The disk at /mnt/photos is 100% full", status.out)
        self.assertNotIn("Everything is working", status.out)

        self.host.exec("app", "rm", "/data/video").check()
        self.assertEqual(self.problems(), {})

    @unittest.skipUnless(shutil.which("rclone") and os.path.exists("/dev/fuse"), "it needs rclone and FUSE")
    def test_a_share_that_hangs_hides_no_other_disk(self) -> None:
        self.add_disk("/mnt/photos")
        with HangingShare(self.host) as share:
            self.run_container("app", "-v", "/mnt/nas:/nas", "-v", "/mnt/photos/a:/data")
            self.host.exec("app", "sh", "-c", "cat /dev/zero > /data/video")
            share.hang()
            kinds = {name: problem["Kind"] for name, problem in self.problems().items()}
            share.resume()
            self.docker("rm", "-f", "app").check()
        self.assertEqual(kinds, {"host//mnt/nas": "share-unresponsive", "host//mnt/photos": "mount-disk-full"})
