"""Secrets and configs on a host whose exec root is in a noexec tmpfs, as /run is on Debian."""

from case import OwnHostCase
from lab import until


class SecretsTmpfsTest(OwnHostCase):
    images = ("alpine",)

    def setUp(self):
        super().setUp()
        self.host.stop()
        self.host.exec_root = self.host.scratch
        self.secrets = self.host.exec_root + "/secrets"
        self.host.run_in("mount", "-t", "tmpfs", "-o", "nosuid,nodev,noexec", "tmpfs", self.host.exec_root).check()

    def mount_count(self):
        return len(self.host.run_in("findmnt", "--noheadings", "--mountpoint", self.secrets).lines)

    def test_a_config_can_be_executed_before_and_after_a_restart(self):
        self.host.start()
        self.docker("swarm", "init").check()
        self.docker("config", "create", "script", "-", input="#!/bin/sh\necho executed\n").check()
        self.docker("service", "create", "-d", "--no-resolve-image", "--config", "src=script,mode=0555", "alpine", "sleep", "900").check()
        container = until(lambda: self.docker("ps", "-q").out.strip(), "the task runs")
        self.assertEqual(self.docker("exec", container, "/script").check().line, "executed")
        self.host.restart()
        self.assertEqual(self.docker("exec", container, "/script").check().line, "executed")
        self.assertEqual(self.mount_count(), 1)

    def test_the_files_of_an_earlier_release_are_not_hidden(self):
        self.host.run_in("mkdir", "-p", self.secrets + "/task").check()
        self.host.start()
        self.assertEqual(self.mount_count(), 0)
