"""A new volume gets a copy of the image's files."""

from concurrent.futures import ThreadPoolExecutor

from case import EngineCase


class VolumePopulationTest(EngineCase):
    def commit(self, script):
        self.docker("run", "--name", "source", "alpine", "sh", "-ec", script).check()
        self.docker("commit", "source", "filled").check()

    def test_metadata_links_and_special_files_are_copied(self):
        self.commit("mkdir -p /real/sub; ln -s /real /data; cd /real; echo text > sub/file; ln sub/file hard; ln -s /etc/passwd link; mkfifo fifo;"
                    "mknod null c 1 3; chown -h 7:8 . sub/file link; chmod 4750 sub/file; chmod 1770 .; chmod 500 sub; touch -d 2001-02-03 sub/file sub")
        report = "cd /data; stat -c '%N %F %a %u:%g %t:%T' . * sub/*; stat -c '%h %Y' hard; stat -c %Y sub; cat hard"
        expected = self.docker("run", "--rm", "filled", "sh", "-c", report).check().out
        self.assertEqual(self.docker("run", "--rm", "-v", "volume:/data", "filled", "sh", "-c", report).check().out, expected)
        self.assertIn("4750 7:8", expected)

    def test_containers_that_start_together_share_one_copy(self):
        self.commit("mkdir /data; cd /data; touch $(seq 500)")
        containers = [self.docker("create", "-v", "shared:/data", "filled", "sh", "-c", "ls /data | wc -l").check().line for _ in range(4)]
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda container: self.host.api("POST", f"/containers/{container}/start").expect(), containers))
        for container in containers:
            self.host.wait_exited(container)
            self.assertEqual(self.host.logs(container)[0].strip(), "500")
