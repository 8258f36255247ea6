"""Generated hosts and swarms are the same after a migration, and again after the rollback.

PANAL_MIGRATION_SEED is the first seed, and PANAL_MIGRATION_HOSTS and PANAL_MIGRATION_SWARMS are the numbers of seeds.
"""

import os
import random

from migration import generator
from migration.hosts import IMAGE_STORES, DockerHost, DockerSwarm, MigrationCase
from migration.snapshot import AFTER_ROLLBACK, HostSnapshot, SwarmSnapshot, digest
from migration.traits import HostTraits
from talk import until

FIRST_SEED = int(os.environ.get("PANAL_MIGRATION_SEED", "1"))
HOST_SEEDS = int(os.environ.get("PANAL_MIGRATION_HOSTS", "2"))
SWARM_SEEDS = int(os.environ.get("PANAL_MIGRATION_SWARMS", "1"))
SEEDS_PER_HOST = 10
BROKEN_UNIT = "/run/systemd/system/docker.service.d/broken.conf"


class HostSeedTest(MigrationCase):
    deadline = 240 * HOST_SEEDS

    def test_generated_hosts(self):
        """A host serves several seeds, so that most migrations follow a rollback."""
        seeds = list(range(FIRST_SEED, FIRST_SEED + HOST_SEEDS))
        while seeds:
            with DockerHost() as host, self.subTest(first_seed=seeds[0]):
                for _ in seeds[:SEEDS_PER_HOST]:
                    seed = seeds.pop(0)
                    try:
                        self.check_seed(host, seed)
                    except AssertionError as error:
                        raise AssertionError(f"seed {seed}: {error}") from error

    def check_seed(self, host, seed):
        rng = random.Random(seed)
        store = "vfs" if seed % 10 == 0 else ("classic", "containerd")[seed % 2]
        host.configure_docker(IMAGE_STORES[store] | rng.choice(({}, {}, {"bip": "10.88.0.1/24"}, *[{"data-root": "/var/other/docker"}] * 2, {"live-restore": True, "log-opts": {"max-size": "5m"}})))
        for image in ("alpine", "hostname"):
            host.load(image)
        has_project = generator.build_host(rng, host)
        traits = HostTraits(host, rng, share=0.3)
        traits.add_and_follow_remedies()
        before = HostSnapshot(host)

        host.migrate().check()
        self.assertEqual(host.engine_name(), "Panal")
        self.assertSame(before.compare(HostSnapshot(host)), "the migration")
        traits.run("check")
        traits.run("check_panal")
        if has_project:
            identities = {listed["Id"] for listed in host.containers()}
            for client in ("docker", "panal"):
                host.sh(f"cd /root/shop && {client} compose up -d").check()
                self.assertEqual({listed["Id"] for listed in host.containers()}, identities, f"{client} compose has recreated a container")

        if seed % 4 == 3:
            self.check_a_failed_rollback(host)
            traits.run("check")
        host.migrate("back").check()
        self.assertEqual(host.engine_name(), "Docker")
        until(lambda: all("starting" not in listed["Status"] for listed in host.containers()), "the health checks have passed")
        self.assertSame(before.compare(HostSnapshot(host), AFTER_ROLLBACK), "the rollback")
        self.assertCode(host.sh("systemctl is-active panal.socket panal.service"), 3)
        traits.run("check")
        host.remove_everything()
        host.remove_images()
        traits.run("remove")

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
