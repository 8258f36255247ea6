"""Grants of paths on the host."""

import os
import re

from access.base import ShopCase, bind, spec
from panal_cli import panal

ONE_TASK = {"Mode": {"Replicated": {"Replicas": 1}}}


class BindGrantTest(ShopCase):
    def test_no_grant_or_advice_gives_control_of_the_host(self):
        for path in ("/etc/passwd", "/etc/localtime", "/etc/cron.d", "/etc/ld.so.preload", "/etc/systemd/system", "/usr/local/bin", "/home/ana/.bashrc", "/var/lib/dpkg"):
            with self.subTest(path):
                self.assertIn("is not read-only; only the role admin", self.denial(spec("shop_web", bind(path))))
                self.assertFails(self.update_user("--bind-add", path), "append :ro")
        os.mkdir(self.directory + "/.ssh")
        for path in ("/", "/etc", "/etc/shadow", "/root/.ssh", "/home/ana/.ssh/id_rsa", "/run", self.host.data_root, self.directory):
            with self.subTest(path):
                self.assertFails(self.update_user("--bind-add", path + ":ro"), "invalid --bind")
        for path in ("/root/.ssh", "/etc/shop", "/home/ana"):
            with self.subTest(path):
                self.assertNotIn("--bind-add", self.denial(spec("shop_web", bind(path, ReadOnly=True))))
        self.assertIn("WARNING", self.update_user("--bind-add", "/etc/shop").check().err)

        reader = spec("shop_web", bind("/etc/passwd", ReadOnly=True))
        self.assertRegex(self.denial(reader), "--bind-add /etc/passwd:ro$")
        self.assertEqual(self.update_user("--bind-add", "/etc/passwd:ro").check().err, "")
        self.accepted(self.user, reader)

    def test_a_read_only_grant_permits_no_write(self):
        uploads = self.directory + "/uploads"
        self.update_user("--bind-add", self.directory + "/:ro").check()
        self.assertEqual(self.user.api("GET", "/panal/whoami").json["Binds"], [self.directory + ":ro"])
        for mount in (bind(uploads), bind(uploads, ReadOnly=True, BindOptions={"ReadOnlyNonRecursive": True})):
            self.assertIn("is not read-only", self.denial(spec("shop_web", mount)))
        self.assertIn("may not write", self.denial(spec("shop_web", bind(uploads, ReadOnly=True), labels={"panal.backup.binds": "/host"})))
        self.accepted(self.user, spec("shop_web", bind(uploads, ReadOnly=True)) | ONE_TASK)
        self.cluster.wait_tasks("shop_web", 1)
        self.assertFails(self.user.docker("exec", "shop_web.1", "touch", "/host/file"), "Read-only file system")
        self.assertFails(self.user.docker("cp", "ca.pem", "shop_web.1:/host/file"), "read-only")
        self.assertEqual(os.listdir(uploads), [])

        self.update_user("--bind-add", uploads).check()
        self.accepted(self.user, spec("shop_writer", bind(uploads)))
        self.assertFails(self.update_user("--bind-add", uploads + "/link:ro"), "lies below")

    def test_a_grant_changes_neither_the_source_nor_the_backup_label(self):
        uploads = self.directory + "/uploads"
        service = spec("shop_web", bind(uploads), labels={"panal.backup.binds": uploads}) | ONE_TASK
        self.update_user("--bind-add", self.directory).check()
        self.accepted(self.host, service)
        self.cluster.wait_tasks("shop_web", 1)
        with self.subTest("inspect"):
            container = self.host.inspect(self.cluster.containers("shop_web")[0][1])
            self.assertEqual(container["Mounts"][0]["Source"], uploads)
            self.assertEqual(container["HostConfig"]["Mounts"], [bind(uploads)])
            self.assertEqual(self.docker("ps", "-q", "--no-trunc", "--filter", "volume=" + uploads).check().lines, [container["Id"]])

        self.accepted(self.user, service)
        self.accepted(self.user, spec("shop_web", bind(uploads), Labels={"panal.backup.binds": "/host"}))
        self.assertIn("end the backups of " + uploads, self.denial(spec("shop_web", bind(uploads))))
        self.assertIn("remove panal.backup=skip", self.denial(spec("shop_web", bind(uploads), Labels={"panal.backup.binds": "/host", "panal.backup": "skip"})))
        self.assertIn("lists /srv/bank", self.denial(spec("shop_web", bind(uploads), labels={"panal.backup.binds": "/host,/srv/bank"})))
        for label in ("panal.backup.exclude", "panal.backup.spool"):
            self.assertIn("remove " + label, self.denial(spec("shop_web", bind(uploads), Labels={"panal.backup.binds": "/host", label: "/host"})))
        self.accepted(self.user, spec("shop_web"))

    def test_backups_cover_no_path_that_the_user_may_only_read(self):
        granted, uploads, settings, cache, target = (self.host.scratch + "/" + name for name in ("granted", "shop/uploads", "settings", "shop/cache", "nas"))
        for path in (granted, settings, cache, target):
            os.mkdir(path)
        self.update_user("--bind-add", granted + ":ro", "--bind-add", self.directory).check()
        mounts = bind(granted, ReadOnly=True), bind(uploads, Target="/uploads"), bind(cache, Target="/cache")
        self.accepted(self.user, spec("shop_web", *mounts, labels={"panal.backup.exclude": "/cache"}) | ONE_TASK)
        self.accepted(self.host, spec("bank_web", bind(settings, ReadOnly=True)) | ONE_TASK)
        for name in ("shop_web", "bank_web"):
            self.cluster.wait_tasks(name, 1)
        listing = panal(self.host, "backup", "target", target).check().err
        self.assertEqual(set(re.findall(r"yes +bind mount (\S+)", listing)), {uploads, settings})
        self.assertIn(f"{granted} of service shop_web: it is a read-only mount of a path that is granted to a user", listing)
