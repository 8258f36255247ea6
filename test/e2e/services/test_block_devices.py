"""A loop device in a task, and an image that was committed from a task with a device."""

import os
import subprocess
import unittest

import lab
from case import SwarmCase
from services.test_devices import QUICK, SLEEP, TUN, DeviceCase


@unittest.skipIf(lab.IS_DOCKERD, "Docker's services have no devices")
class BlockDeviceTest(DeviceCase, SwarmCase):
    managers, workers = 1, 0
    engine_flags = ("--label", "devices=inside")  # Other classes must not reuse this swarm.

    def attach_loop_device(self):
        """Returns the device and its backing file."""
        backing = os.path.join(self.cluster.host(1).scratch, "disk")
        with open(backing, "wb") as file:
            file.truncate(1 << 20)
        attached = subprocess.run(["losetup", "--find", "--show", backing], capture_output=True, text=True)
        if attached.returncode != 0:
            self.skipTest("no loop device is available: " + attached.stderr)
        device = attached.stdout.strip()
        self.addCleanup(subprocess.run, ["losetup", "--detach", device], check=True)
        return device, backing

    def test_a_loop_device_has_the_requested_permissions(self):
        device, backing = self.attach_loop_device()
        self.configure(1, devices=[device])
        self.start_service("writer", "--device", device + ":/dev/disk0")
        self.cluster.wait_tasks("writer", 1)
        self.shell("writer", "test -b /dev/disk0 && printf marker | dd of=/dev/disk0 conv=fsync").check()
        with open(backing, "rb") as file:
            self.assertEqual(file.read(6), b"marker")

        self.start_service("reader", "--device", device + ":/dev/disk0:r")
        self.cluster.wait_task_error("reader", f"has {device} in use")
        self.docker("service", "rm", "writer").check()
        self.cluster.wait_tasks("reader", 1)
        self.assertEqual(self.shell("reader", "head -c 6 /dev/disk0").check().out, "marker")
        self.assertFails(self.shell("reader", "printf other > /dev/disk0"), "Operation not permitted")

    def test_an_image_committed_from_a_task_holds_no_device(self):
        stick = self.plug(1, "stick", TUN)
        self.configure(1, devices=[stick])
        self.start_service("original", "--device", stick)
        self.cluster.wait_tasks("original", 1)
        (_, container), = self.cluster.containers("original")
        self.docker("commit", container, "committed").check()
        self.docker("service", "rm", "original").check()
        self.create("copy", *QUICK, image="committed", command=SLEEP[1:])
        self.cluster.wait_tasks("copy", 1)
        self.start_service("next", "--device", stick)
        self.cluster.wait_tasks("next", 1)
