"""A user neither controls a service with more rights through its volumes, nor ends their backups."""

from access.base import ShopCase, bind, spec, volume
from access.world import STACK

IDLE = {"image": "alpine", "deploy": {"replicas": 0}}


class VolumeGuardTest(ShopCase):
    def test_specs_that_can_return_are_guarded(self):
        host_access = bind(self.directory)
        with self.subTest("a pruned service"):
            path = self.stack_file({"web": IDLE, "agent": {**IDLE, "volumes": ["scripts:/data", self.directory + ":/host"]}}, {"scripts": {}})
            self.docker("stack", "deploy", "-d", "-c", path, "shop").check()
            self.user.docker("stack", "deploy", "-d", "-c", path, "shop").check()
            self.user.panal("stack", "deploy", "--dry-run", "-c", path, "shop").check()
            self.stack_file({"web": {**IDLE, "volumes": ["scripts:/data"]}}, {"scripts": {}})
            self.assertFails(self.user.docker("stack", "deploy", "-d", "--prune", "-c", path, "shop"), "shop_scripts is mounted by shop_agent after a rollback to revision 1")
            self.assertFails(self.user.panal("stack", "deploy", "--atomic", "--prune", "-c", path, "shop"), "shop_scripts is mounted by shop_agent")

        with self.subTest("the spec that an update replaces"):
            self.accepted(self.host, spec("shop_cron", volume("shop_jobs"), host_access))
            self.assertIn("shop_jobs is mounted by shop_cron", self.denial(spec("shop_cron", volume("shop_jobs"))))

        with self.subTest("the previous spec of a service in no stack"):
            for mounts in ((volume("shop_shared"), host_access), ()):
                self.accepted(self.host, {**spec("tool", *mounts), "Labels": {}})
            self.assertIn("access to its host mounts the volume shop_shared", self.denial(spec("shop_a", volume("shop_shared"))))

        with self.subTest("a task that outlives its service"):
            self.create("slow", "--stop-grace-period", "1h", "--cap-add", "NET_ADMIN", "--mount", "src=shop_live,dst=/data", image="alpine", command=("sleep", "999"))
            self.cluster.wait_tasks("slow", 1)
            self.docker("service", "rm", "slow").check()
            self.assertIn("access to its host mounts the volume shop_live", self.denial(spec("shop_a", volume("shop_live"))))

        with self.subTest("an image"):
            self.docker("tag", "alpine", "shop-tool").check()
            self.accepted(self.host, spec("shop_tool", host_access, Image="shop-tool"))
            self.accepted(self.user, spec("shop_tool"))
            self.assertFails(self.user.docker("tag", "alpine", "shop-tool"), "is run by shop_tool after a rollback")

        with self.subTest("a new history releases the volume"):
            self.docker("stack", "rm", "shop").check()
            self.accepted(self.host, spec("shop_web"))
            self.accepted(self.user, spec("shop_web", volume("shop_scripts")))

    def test_harmless_earlier_specs_do_not_lock_the_user_out(self):
        plain = spec("shop_db", volume("shop_data"))
        secret = self.docker("secret", "create", "shop_old", "-", input="old").check().line
        self.accepted(self.host, spec("shop_db", volume("shop_data"), Ulimits=[{"Name": "core", "Soft": 1, "Hard": 1}],
                                      Secrets=[{"SecretID": secret, "SecretName": "shop_old", "File": {"Name": "old", "UID": "0", "GID": "0"}}]))
        self.accepted(self.user, plain)
        self.docker("secret", "rm", "shop_old").check()
        self.docker("network", "create", "-d", "overlay", "proxy").check()
        self.update_user("--network-add", "proxy").check()
        self.accepted(self.user, {**plain, "Networks": [{"Target": "proxy"}]})
        self.update_user("--network-rm", "proxy").check()
        self.accepted(self.user, plain)
        self.accepted(self.user, spec("shop_dump", volume("shop_data")))

    def test_templates_count_as_the_names_that_they_expand_to(self):
        slot, node = "{{.Task.Slot}}", self.inspect("self", "node")
        for number, (source, denied, permitted) in enumerate((
                ("shop_a1", "shop_a" + slot, "shop_a1" + slot),
                ("shop_b27", "shop_b2" + slot, "shop_b3" + slot),
                ("shop_c{{ .Task.Slot }}", "shop_c12", "shop_cache" + slot),
                ("shop_d" + slot, "shop_d1" + slot, "shop_d"),
                ("{{.Service.Name}}-e", "shop_agent4-e", "shop_web-e"),
                ("shop_f" + slot, "shop_f" + node["ID"], "shop_files"),
                ("shop_g" + node["ID"], "shop_g" + slot, "shop_g1"),
                ("shop_h{{.Node.ID}}", "shop_h" + slot, "shop_home"),
                ("shop_i-{{.Node.Hostname}}", "shop_i-node" + slot, "shop_i"),
                ('{{index .Service.Labels "' + STACK + '"}}_j', "shop_j", "shop_jobs"),
                ("shop_k{{if true}}x{{end}}", "shop_kx", "shop_l"))):
            with self.subTest(source):
                self.accepted(self.host, spec(f"shop_agent{number}", volume(source), bind(self.directory)))
                self.assertIn(f"is mounted by shop_agent{number},", self.denial(spec("shop_web", volume(denied))))
                self.accepted(self.user, spec("shop_web", volume(permitted)))

        self.docker("volume", "create", "-d", "panal", "--label", STACK + "=bank", "shop_z2").check()
        self.assertIn("the stack has no volume shop_z2", self.denial(spec("shop_web", volume("shop_z" + slot))))

    def test_a_user_cannot_remove_the_backup_option(self):
        def deploy(client, *flags, **options):
            path = self.stack_file({"db": {**IDLE, "volumes": ["data:/data"]}}, {"data": {"driver": "panal", "driver_opts": options}})
            return client("stack", "deploy", *flags, "-c", path, "shop")

        backup = self.directory + ",daily:7"
        deploy(self.user.docker, "-d").check()
        self.docker("volume", "create", "-d", "panal", "-o", "backup=" + backup, "shop_data").check()
        for result in (deploy(self.user.docker, "-d", interval="1m"), deploy(self.user.panal, "-d", interval="1m"),
                       self.user.docker("volume", "create", "-d", "panal", "-o", "interval=1m", "shop_data")):
            self.assertFails(result, f'add backup: "{backup}" to its driver_opts')
        self.assertEqual(self.inspect("shop_data", "volume")["Options"], {"backup": backup})
        deploy(self.user.docker, "-d", interval="1m", backup=backup).check()
        self.assertEqual(self.inspect("shop_data", "volume")["Options"], {"backup": backup, "interval": "1m"})
