"""What Docker's API does not show: other files in Docker's root, disks, units and settings."""

import json

from migration.hosts import IMAGE_STORES, MIGRATE
from migration.test_host import HostCase
from talk import until

# The disk is mounted only for a unit that requires it.
ADD_DISK = """
systemctl stop docker.socket docker && { umount /var/lib/docker; mkdir -p /var/disk $1 /etc/systemd/system/docker.service.d; } &&
echo "/var/disk $1 none bind,noauto" >> /etc/fstab && cd /etc/systemd/system &&
printf '[Service]\\nType=oneshot\\nRemainAfterExit=yes\\nExecStart=/bin/touch /run/unlocked\\n' > 'un\\x2dlock.service' &&
printf '%s\\n' [Unit] "RequiresMountsFor=$1" 'Requires=un\\x2dlock.service' 'After=un\\x2dlock.service' > docker.service.d/disk.conf &&
systemctl daemon-reload && systemctl start docker
"""
PURGE_ADVICE = "You can now remove Docker's packages"


class HostFilesCase(HostCase):
    long = True

    def sh(self, script):
        return self.host.sh(script).check().out

    def write(self, *paths):
        for path in paths:
            self.sh(f"mkdir -p $(dirname {path}) && echo mine > {path}")

    def run_database(self):
        self.run_idle("db", "--restart", "always", "-v", "data:/data")
        self.shell("db", "echo row > /data/file")

    def create_bind_volume(self, name, device):
        self.docker("volume", "create", "-o", "type=none", "-o", "o=bind", "-o", "device=" + device, name).check()

    def restart_panal(self):
        return self.host.sh("systemctl reset-failed && systemctl restart panal")

    def reboot(self):
        self.sh("sync")
        self.host.power_off()
        self.host.reboot()

    def check_database(self, engine="Panal"):
        self.assertEqual(self.host.engine_name(), engine)
        self.assertIn(["/db"], [listed["Names"] for listed in self.host.containers()])
        until(lambda: self.host.is_running("db"), "the container runs")
        self.assertEqual(self.shell("db", "cat /data/file"), "row\n")


class DefaultRootTest(HostFilesCase):
    def check_mounts_that_would_be_empty_are_blockers(self):
        self.write("/var/lib/docker/volumes/cloud/config/file", "/var/lib/docker/volumes/data/beside", "/var/lib/docker/containers/media/file")
        self.sh("ln -s /var/lib/docker/volumes/cloud /srv/inward && ln -s /opt /var/lib/docker/volumes/outward")
        sources = {"cloud": "/var/lib/docker/volumes/cloud/config", "beside": "/var/lib/docker/volumes/data", "media": "/var/lib/docker/containers/media",
                   "inward": "/srv/inward", "outward": "/var/lib/docker/volumes/outward"}
        for name, source in sources.items():
            self.docker("create", "--name", name, "-v", source + ":/mounted", "alpine").check()
        self.create_bind_volume("device", "/var/lib/docker/volumes/data/_data")
        result = self.host.migrate("--dry-run")
        self.docker("rm", *sources).check()
        self.docker("volume", "rm", "device").check()
        self.assertFails(result, "6 blockers")
        for name, source in sources.items():
            self.assertIn(f"container {name}: it mounts {source},", result.out)
        self.assertIn("volume device: it mounts", result.out)

    def check_back_leaves_no_file_behind(self):
        self.docker("run", "--rm", "-v", "/var/lib/docker/volumes/later:/later", "alpine", "touch", "/later/file").check()
        self.assertFails(self.host.migrate("back --force"), "Nothing was changed", "/var/lib/panal/volumes/later/file")
        self.sh("rm -r /var/lib/panal/volumes/later")

    def check_doctor_names_displaced_files(self):
        self.assertNotIn("migration", self.host.problems())
        self.docker("run", "--rm", "-v", "/var/lib/docker/volumes/cloud/config:/config", "alpine", "true").check()
        self.assertIn("/var/lib/docker/before-panal/volumes/cloud/config", self.host.sh("panal doctor").out)
        self.sh("rm -r /var/lib/panal/volumes/cloud")

    def check_back_needs_the_same_devices(self):
        self.sh("docker volume rm plain bound && docker volume create bound")
        self.create_bind_volume("plain", "/srv")
        result = self.host.migrate("back --force")
        self.assertFails(result, "Nothing was changed", "volume plain has other options", "volume bound has other options")
        self.assertNotIn("volume unchanged", result.err)
        self.sh("docker volume rm plain bound")

    def check_an_unreadable_directory_is_not_empty(self):
        failing = "strace -f --seccomp-bpf -o /dev/null -e trace=getdents64 -e inject=getdents64:error=EIO -P /var/lib/panal/volumes/data/_data"
        self.assertFails(self.host.sh(f"{failing} {MIGRATE} back --force", timeout=180), "input/output error")
        self.check_database()

    def check_back_needs_dockers_files(self):
        for name in ("before-panal", "before-panal/containers", "overlay2"):
            self.sh(f"mv /var/lib/docker/{name} /var/lib/docker/lost")
            result = self.host.migrate("back --force")
            self.sh(f"mv /var/lib/docker/lost /var/lib/docker/{name}")
            self.assertFails(result, "Nothing was changed", "Docker's data is missing")
            self.assertNotIn("other data", result.err)
        self.check_database()

    def check_back_needs_containerds_files(self):
        self.host.configure_docker(IMAGE_STORES["containerd"])
        self.host.load("alpine")
        self.run_idle("stored")
        self.run_idle("later")
        self.docker("kill", "later").check()
        self.host.migrate().check()
        self.docker("start", "later").check()
        self.sh("mv /var/lib/containerd /var/lib/lost")
        # A containerd that starts again creates an empty store.
        for command in ("true", "systemctl stop containerd", "systemctl start containerd"):
            self.sh(command)
            self.assertFails(self.host.migrate("back --force"), "Nothing was changed", "Docker's data is missing from /var/lib/containerd")
        self.sh("systemctl stop containerd && rm -r /var/lib/containerd && mv /var/lib/lost /var/lib/containerd")
        self.assertIn("container later is stopped", self.host.migrate("back").check().out)
        self.assertTrue(self.host.is_running("stored"))
        self.docker("rm", "-f", "stored", "later").check()
        self.host.configure_docker(IMAGE_STORES["classic"])

    def check_finish_keeps_other_files(self):
        self.sh("rm /var/lib/docker/before-panal/volumes/metadata.db")
        output = self.host.migrate("finish --force").check().out
        self.assertIn("If its disk is not mounted, the data stays there", output)
        for path in ("volumes/cloud/config/file", "volumes/data/beside", "containers/media/file"):
            self.assertEqual(self.sh("cat /var/lib/docker/before-panal/" + path), "mine\n")
            self.assertIn("Keeping /var/lib/docker/before-panal/" + path.removesuffix("/file"), output)
        self.assertNotIn(PURGE_ADVICE, output)
        self.sh("mv /var/lib/docker/before-panal /srv")
        self.assertIn(PURGE_ADVICE, self.host.migrate("finish").check().out)

    def test_other_files_and_missing_files(self):
        self.check_back_needs_containerds_files()
        self.run_database()
        self.check_mounts_that_would_be_empty_are_blockers()
        self.sh("docker volume create plain && mkdir /var/lib/docker/tmp/moby-detect-rro1")
        for name in ("bound", "unchanged"):
            self.create_bind_volume(name, "/srv")
        self.host.migrate().check()
        self.check_back_needs_the_same_devices()
        self.check_back_leaves_no_file_behind()
        self.check_doctor_names_displaced_files()
        self.check_an_unreadable_directory_is_not_empty()
        self.check_back_needs_dockers_files()
        self.check_finish_keeps_other_files()


class OwnDiskTest(HostFilesCase):
    def migrate_from_a_custom_root(self):
        self.sh("set -- /mnt/ssd\n" + ADD_DISK)
        self.host.configure_docker({"data-root": "/mnt/ssd/docker"})
        self.host.load("alpine")
        self.run_database()
        self.write("/mnt/ssd/docker/containers/media/file")
        self.create_bind_volume("aliased", "/var/disk/docker/volumes/data/_data")
        self.sh("docker volume create linked && cd /mnt/ssd/docker/volumes/linked && mv _data real && ln -s real _data && ln -s /mnt/ssd/docker/none /srv/link")
        report = self.host.migrate("--dry-run --data-root /srv/link").out
        for text in ("volume aliased: it mounts", "linked/_data is a link that would lose", "/srv/link overlaps Docker's", "has no target"):
            self.assertIn(text, report)
        self.sh("cd /mnt/ssd/docker/volumes/linked && ln -sfn $PWD/real _data")
        self.assertRegex(self.host.migrate("--dry-run --data-root /var/lib/panal-migration").out, "(?s)would be deleted with.*linked/_data is a link")
        self.sh("echo '/var/new /srv/new none bind,noauto' >> /etc/fstab")
        self.assertRegex(self.host.migrate("--dry-run --data-root /srv/new/panal").out, "(?s)overlayfs cannot write.*/srv/new is not mounted")
        self.sh("cd /mnt/ssd/docker/volumes/linked && rm _data && mv real _data && docker volume rm aliased linked")
        self.host.migrate().check()

    def check_dockerd_does_not_start(self):
        self.assertEqual(self.sh("ls /mnt/ssd/docker/containers"), "media\n")
        self.assertFails(self.host.sh("dockerd"), "docker.pid")
        self.check_database()

    def check_doctor_reports_a_dockerd(self):
        """A shell of that name stands in for one that has run since before an upgrade."""
        database = "/mnt/ssd/panal/volumes/metadata.db"
        self.sh("rmdir /run/docker.pid && ln -s /bin/sh /run/dockerd")
        for file, message in (("/dev/null", "dockerd runs on this migrated host"), (database, "dockerd uses Panal's data root")):
            self.assertIn(message, self.sh(f"/run/dockerd -c 'echo $$ > /run/docker.pid; panal doctor; true' 3> {file}"))
        self.assertNotIn("migration", self.host.problems())
        self.sh("rm " + database)

    def check_panal_waits_for_its_disk(self):
        self.reboot()
        self.check_database()
        self.sh("test -e /run/unlocked")
        self.assertIn("/mnt/ssd/panal", self.sh("systemctl show -p RequiresMountsFor panal"))

    def check_finish_keeps_other_files(self):
        paths = ["/mnt/ssd/docker/" + path for path in ("containers/media", "volumes/photos/file", "swarm/stacks", "volumes/manual/_data", "plugins/storage/file", "runtimes/aliased")]
        self.write(*(path + "/file" for path in paths))
        self.create_bind_volume("used", "/mnt/ssd/docker/plugins/storage")
        self.create_bind_volume("aliased", "/var/disk/docker/runtimes/aliased")
        output = self.host.migrate("finish --force").check().out
        self.assertCountEqual(self.sh("find /mnt/ssd/docker ! -type d").split(), [path + "/file" for path in paths])
        self.assertIn("Keeping /mnt/ssd/docker/swarm/stacks", output)
        self.assertIn(PURGE_ADVICE, output)
        self.assertNotIn("data-root", self.sh("cat /etc/docker/daemon.json"))

    def check_dockers_settings_do_not_locate_the_data(self):
        for change in ("cp /etc/docker/daemon.json.before-panal /etc/docker/daemon.json", "rm -r /etc/docker"):
            self.sh(change)
            self.restart_panal().check()
            self.check_database()

    def check_a_reinstallation_repairs_an_earlier_migration(self):
        self.sh("rm -rf /etc/panal/*data-root /etc/systemd/system/panal.service.d && mkdir -p /etc/docker")
        self.host.sh("cat > /etc/docker/daemon.json", input=json.dumps({"data-root": "/mnt/ssd/panal", "labels": ["a=b"]})).check()
        self.sh("panal uninstall --force")
        self.assertEqual(json.loads(self.sh("cat /etc/docker/daemon.json")), {"labels": ["a=b"]})
        self.sh("/root/panal-*/panal install")
        self.check_panal_waits_for_its_disk()
        self.assertCode(self.host.sh("pgrep dockerd"), 1)

    def check_a_vanished_data_root_is_not_recreated(self):
        self.sh("docker stop db && systemctl stop panal.socket panal && mv /mnt/ssd/panal /mnt/ssd/lost")
        self.assertCode(self.restart_panal(), 1)
        self.sh("systemctl stop panal.socket panal && test ! -e /mnt/ssd/panal")
        self.assertIn("/etc/panal/last-data-root", self.host.sh("panal doctor").out)
        self.sh("rm /etc/panal/last-data-root")
        self.restart_panal().check()

    def test_a_custom_root(self):
        self.migrate_from_a_custom_root()
        self.check_dockerd_does_not_start()
        self.check_doctor_reports_a_dockerd()
        self.check_panal_waits_for_its_disk()
        self.check_finish_keeps_other_files()
        self.check_dockers_settings_do_not_locate_the_data()
        self.check_a_reinstallation_repairs_an_earlier_migration()
        self.check_a_vanished_data_root_is_not_recreated()

    def set_phase(self, phase):
        self.sh(f"sed -i s/{self.host.journal_phase()}/{phase}/ /var/lib/panal-migration/journal.json")

    def check_finish_needs_a_data_root_that_lasts(self):
        """Release 0.15.0 migrated to both of these."""
        self.sh("echo '/srv /var/lib/panal none bind,noauto' >> /etc/fstab")
        self.assertFails(self.host.migrate("finish --force"), "/var/lib/panal is not mounted")
        self.sh("sed -i '$d' /etc/fstab && systemctl stop panal.socket panal && cd /var/lib && mv panal panal-migration/root && ln -s panal-migration/root panal")
        self.sh("systemctl start panal")
        self.assertFails(self.host.migrate("finish --force"), "would be deleted with /var/lib/panal-migration")

    def test_an_interrupted_step_waits_for_the_disk(self):
        self.sh("set -- /mnt/ssd\n" + ADD_DISK)
        self.host.configure_docker({"data-root": "/mnt/ssd/docker"})
        self.host.migrate("--data-root /var/lib/panal").check()
        self.check_finish_needs_a_data_root_that_lasts()
        self.sh("systemctl stop panal-migration panal.socket panal mnt-ssd.mount && test -e /var/disk/docker/image")
        # Nothing mounts a disk that systemd does not know.
        self.sh("mv /etc/fstab /root && systemctl daemon-reload")
        for phase in ("switching", "leaving", "returning"):
            self.set_phase(phase)
            self.assertFails(self.host.migrate("back"), "does not have Docker's data")
            self.assertEqual((self.host.journal_phase(), self.sh("ls /mnt/ssd")), (phase, ""))
        self.sh("mv /root/fstab /etc && systemctl daemon-reload")
        self.set_phase("finishing")
        self.host.migrate("finish").check()
        self.assertEqual(self.sh("ls /var/disk/docker"), "")
        self.sh("test -e /var/lib/panal-migration/root/node.db")

    def test_files_that_only_an_old_copy_has(self):
        self.sh("set -- /mnt/docker\n" + ADD_DISK)
        self.host.configure_docker({"data-root": "/mnt/docker"})
        self.host.load("alpine")
        self.run_database()
        volumes = "/mnt/docker/volumes"
        for name in ("recreated", "open", "earlier"):
            self.docker("volume", "create", name).check()
            self.write(f"{volumes}/{name}/_data/old")
        self.host.migrate("--data-root /var/lib/panal").check()
        self.assertEqual(self.sh(f"find {volumes} -name _data"), "")

        # Release 0.19.0 left the copies in their places, and did not record the time.
        self.sh(f"""cd {volumes}/earlier && mv _data.before-panal _data && sed -i -E 's/,"SwitchTime":[0-9]+//' /var/lib/panal-migration/journal.json""")
        written = [f"{volumes}/{directory}/new" for directory in ("recreated/_data", "open/_data.before-panal", "earlier/_data")]
        self.write(*written)
        result = self.host.migrate("back --force")
        self.assertFails(result, "Nothing was changed", *written)
        self.assertNotIn("volume data", result.err)
        output = self.host.migrate("finish").check().out
        for path in written:
            self.assertEqual(self.sh("cat " + path), "mine\n")
            self.assertIn(f"Keeping {path.removesuffix('/new')},", output)
        self.assertEqual(self.sh(f"ls {volumes}").split(), ["earlier", "open", "recreated"])
        self.check_database()

    def test_a_data_root_inside_dockers(self):
        self.sh("set -- /var/lib/docker\n" + ADD_DISK)
        self.host.load("alpine")
        self.run_database()
        self.host.migrate("--data-root /var/lib/docker/panal").check()
        self.host.migrate("back").check()
        self.check_database("Docker")
        self.host.migrate("--data-root /var/lib/docker/panal").check()
        for _ in range(2):
            output = self.host.migrate("finish").check().out
            self.assertNotIn(PURGE_ADVICE, output)
            self.assertIn("Panal's data root /var/lib/docker/panal", output)
        self.assertIn("Purging Docker's package can delete", self.host.sh("panal doctor").out)
        # These are the guide's steps, with the effect of the purge.
        self.sh("panal ps -q | xargs -r panal stop && systemctl stop panal.socket panal && umount -R /var/lib/docker && test ! -e /var/lib/docker/panal")
        self.sh("rm -r /var/lib/docker && mkdir -p /var/lib/docker && mount /var/lib/docker && systemctl start panal && panal start db")
        self.check_database()
