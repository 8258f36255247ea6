"""Generated hosts and swarms are the same after a migration, and again after the rollback or `finish`.

PANAL_MIGRATION_SEED is the first seed, and PANAL_MIGRATION_HOSTS and PANAL_MIGRATION_SWARMS are the numbers of seeds.
"""

import os
import random

import net
from migration import generator
from migration.hosts import IMAGE_STORES, DockerHost, DockerSwarm, MigrationCase
from migration.snapshot import AFTER_ROLLBACK, HostSnapshot, SwarmSnapshot, differences, digest, exported_files, volume_files
from migration.traits import DISK_ROOT, MOUNT_DISK, OTHER_ROOT, HostTraits
from talk import until

FIRST_SEED = int(os.environ.get("PANAL_MIGRATION_SEED", "1"))
HOST_SEEDS = int(os.environ.get("PANAL_MIGRATION_HOSTS", "2"))
SWARM_SEEDS = int(os.environ.get("PANAL_MIGRATION_SWARMS", "1"))
BROKEN_UNIT = "/run/systemd/system/docker.service.d/broken.conf"
# Docker's settings, Panal's data root, and the flags that select it.
LAYOUTS = (
    ({"data-root": DISK_ROOT}, "/mnt/ssd/panal", ""),
    ({"data-root": DISK_ROOT}, "/var/lib/panal", "--data-root /var/lib/panal"),
    ({}, "/var/lib/panal", ""),
    ({"data-root": OTHER_ROOT}, "/var/lib/panal", ""),
    ({"bip": "10.88.0.1/24"}, "/var/lib/panal", ""),
    ({"live-restore": True, "log-opts": {"max-size": "5m"}}, "/var/lib/panal", ""),
    ({}, "/var/lib/panal", ""),
)


class HostSeedTest(MigrationCase):
    deadline = 240 * HOST_SEEDS

    def test_generated_hosts(self):
        """A host serves until a seed finishes its migration, so that most migrations follow a rollback."""
        seeds = list(range(FIRST_SEED, FIRST_SEED + HOST_SEEDS))
        while seeds:
            with DockerHost() as host:
                host.sh(MOUNT_DISK).check()
                is_reusable = True
                while seeds and is_reusable:
                    seed, is_reusable = seeds.pop(0), False
                    with self.subTest(seed=seed):
                        self.check_seed(host, seed)
                        is_reusable = host.engine_name() == "Docker"

    def check_seed(self, host, seed):
        rng = random.Random(seed)
        store = "vfs" if seed % 10 == 0 else ("classic", "containerd")[seed % 2]
        settings, data_root, flags = LAYOUTS[seed % len(LAYOUTS)]
        host.configure_docker(IMAGE_STORES[store] | settings)
        for image in ("alpine", "hostname"):
            host.load(image)
        self.has_project = generator.build_host(rng, host)
        self.traits = HostTraits(host, rng, 0.3, data_root, flags)
        self.traits.add_and_follow_remedies()
        expected = HostSnapshot(host)

        host.migrate(flags).check()
        self.assertSame(expected.compare(HostSnapshot(host)), "the migration")
        self.check_serves(host, "Panal")
        self.traits.run("check_panal")
        if self.has_project:
            identities = {listed["Id"] for listed in host.containers()}
            for client in ("docker", "panal"):
                host.sh(f"cd /root/shop && {client} compose up -d").check()
                self.assertEqual({listed["Id"] for listed in host.containers()}, identities, f"{client} compose has recreated a container")

        generator.change_volumes(rng, host)
        current = volume_files(host)
        for name, files in current.items():
            expected.objects["volumes"][name]["Files"] = files
        if seed % 4 == 3:
            self.check_a_failed_rollback(host)
            self.check_serves(host, "Panal")
            self.assertSame(differences(current, volume_files(host)), "the failed rollback")
        if seed % 5 == 4:
            self.check_finish(host, current)
        else:
            self.check_rollback(host, expected)

    def check_one_engine(self, host, engine):
        self.assertEqual(host.engine_name(), engine)
        if engine == "Panal":
            self.assertCode(host.sh("pgrep -x dockerd"), 1)
        else:
            self.assertCode(host.sh("systemctl is-active panal.socket panal.service"), 3)
            self.assertEqual(host.sh("find /sys/fs/cgroup/panal -name cgroup.procs -exec cat {} +").out, "")

    def check_serves(self, host, engine):
        self.check_one_engine(host, engine)
        self.traits.run("check")
        if self.has_project:
            self.assertTrue(net.get_when_up(host, port=9000))

    def check_rollback(self, host, expected):
        host.migrate("back").check()
        self.check_serves(host, "Docker")
        until(lambda: all("starting" not in listed["Status"] for listed in host.containers()), "the health checks have passed")
        self.assertSame(expected.compare(HostSnapshot(host), AFTER_ROLLBACK), "the rollback")
        host.remove_everything()
        host.remove_images()
        self.traits.run("remove")

    def check_finish(self, host, volumes):
        def read_data():
            return {"volumes": volume_files(host), "containers": {listed["Id"]: exported_files(host, listed["Id"]) for listed in host.containers()}}
        data = {**read_data(), "volumes": volumes}
        host.migrate("finish").check()
        self.check_serves(host, "Panal")
        self.assertSame(differences(data, read_data()), "finish")
        host.power_off()
        host.reboot()
        self.check_one_engine(host, "Panal")
        self.assertSame(differences(data, read_data()), "the reboot")
        self.assertNotIn("migration", host.problems())

    def check_a_failed_rollback(self, host):
        # A restart of the daemon also starts a stopped container with the policy "always".
        until(lambda: all(listed["State"] != "restarting" for listed in host.containers()), "no container is restarting")
        states = {listed["Id"]: listed["State"] for listed in host.containers()}
        host.sh(f"install -D -m 644 /dev/fd/0 {BROKEN_UNIT} && systemctl daemon-reload", input="[Service]\nRestart=no\nExecStartPre=false\n").check()
        self.assertFails(host.migrate("back"), "Docker does not start", "Panal serves again")
        self.assertEqual({listed["Id"]: listed["State"] for listed in host.containers()}, states)
        host.sh(f"rm {BROKEN_UNIT} && systemctl daemon-reload").check()


class SwarmSeedTest(MigrationCase):
    deadline = 480 * SWARM_SEEDS
    long = True

    def test_generated_swarms(self):
        for seed in range(FIRST_SEED, FIRST_SEED + SWARM_SEEDS):
            with self.subTest(seed=seed), DockerSwarm(3) as swarm:
                self.check_seed(swarm, seed)

    def check_seed(self, swarm, seed):
        rng = random.Random(seed)
        manager = swarm.host(1)
        swarm.share_ssh_key()
        for host in swarm.hosts:
            host.configure_docker(IMAGE_STORES[rng.choice(("classic", "containerd"))])
            for image in ("alpine", "hostname"):
                host.load(image)
        swarm.form(managers=(1, 3)[seed % 2])
        if rng.random() < 0.3:
            manager.docker("swarm", "update", "--autolock").check()
        secrets = generator.build_swarm(rng, swarm)
        before = SwarmSnapshot(swarm)
        for data in secrets.values():
            self.assertIn(digest(data), before.objects["tasks"]["app_web.1"]["Files"])

        output = manager.migrate(timeout=300).check()
        self.assertEqual([host.engine_name() for host in swarm.hosts], ["Panal"] * 3)
        self.assertSame(before.compare(SwarmSnapshot(swarm)), "the migration")
        self.assertNotIn(secrets["small"].decode(), output.out + output.err)
        for host in swarm.hosts:
            found = host.sh("grep -rlsF -f - /etc /root /tmp /var /run/log --exclude-dir=mounts --exclude-dir=merged --exclude-dir=rootfs -D skip", input=secrets["small"].decode())
            self.assertEqual(found.out, "", "the secret is on a disk")

        manager.migrate("back", timeout=300).check()
        self.assertEqual([host.engine_name() for host in swarm.hosts], ["Docker"] * 3)
        generator.wait_for_services(manager)
        self.assertSame(before.compare(SwarmSnapshot(swarm), is_rollback=True), "the rollback")
