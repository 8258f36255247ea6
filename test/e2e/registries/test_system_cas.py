"""The places in which distributions and administrators keep the host's trusted CAs."""

import os
import shutil

import lab
from mock_registry import OpenRegistry
from mock_web import MockWebCase
from registry import tar_of

IMAGE = "registry.test/public/app:1"


class SystemCasTest(MockWebCase):
    names = ["registry.test", "auth.test"]

    def setUp(self):
        super().setUp()
        OpenRegistry(self.web).add_image("public/app", "1", [tar_of({"file": b"content"})])
        self.certs = self.host.folder + "/private/etc/ssl/certs"
        for name in os.listdir(self.certs):
            os.remove(f"{self.certs}/{name}")

    def pull(self, **environment):
        self.host.engine_environment = environment
        self.host.restart()
        return self.docker("pull", IMAGE)

    def test_a_host_without_cas(self):
        advice = () if lab.IS_DOCKERD else ("install the ca-certificates package",)
        self.assertFails(self.pull(), "certificate signed by unknown authority", *advice)

    def test_a_file_in_the_environment(self):
        self.pull(SSL_CERT_FILE=self.web.public_ca).check()

    def test_directories_in_the_environment(self):
        directory = self.host.scratch + "/cas"
        os.mkdir(directory)
        shutil.copy(self.web.public_ca, directory + "/company.pem")
        self.pull(SSL_CERT_DIR=f"/missing:{directory}").check()

    def test_the_directory_counts_beside_a_file_in_the_environment(self):
        shutil.copy(self.web.public_ca, self.certs + "/company.pem")
        self.pull(SSL_CERT_FILE="/missing").check()

    def test_a_damaged_file_is_skipped(self):
        shutil.copy(self.web.public_ca, self.certs + "/company.pem")
        with open(self.web.public_ca) as file:
            lines = file.readlines()
        with open(self.certs + "/broken.pem", "w") as file:
            file.writelines(lines[:3] + lines[-1:])
        self.pull().check()
