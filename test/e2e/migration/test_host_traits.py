"""A host's units, jobs, firewall and bridges, and a way back that fails."""

import json
import random

import net
from migration.hosts import MIGRATE
from migration.test_host import IS_DOCKER
from migration.test_host_files import PURGE_ADVICE, HostFilesCase
from migration.test_interruptions import AGENT, await_output
from migration.traits import RULE, HostTraits

RESTORE_UNIT = """[Service]
Type=oneshot
ExecStart=iptables-restore /etc/iptables/rules.v4
[Install]
WantedBy=multi-user.target
"""
ARCHIVE_NFT = '#!/bin/sh\ncd /root/panal-*/ && exec bin/ld.so --library-path lib bin/nft "$@"\n'
# As an old database does, it refuses data that a newer one has upgraded.
DATABASE = f"if {IS_DOCKER} && test -e /data/upgraded; then echo tried >> /data/file; echo too new; exit 4; fi; trap exit TERM; sleep 600 & wait"


class HostTraitsTest(HostFilesCase):
    def check_blockers_of_the_firewall_and_of_jobs(self):
        self.host.configure_docker({"data-root": "/var/other/docker", "iptables": False})
        self.host.load("hostname")
        self.docker("create", "--name", "web", "--restart", "always", "-p", "8080:3000", "hostname").check()
        self.sh("mkdir -p /etc/cron.d && echo '0 3 * * * root sh /root/backup.sh' > /etc/cron.d/backup && echo 'systemctl stop docker' > /root/backup.sh")
        self.sh("echo 'table ip nat { chain DOCKER { } }' > /etc/nftables.conf")
        self.host.sh("install /dev/fd/0 /usr/local/bin/nft", input=ARCHIVE_NFT).check()
        self.sh("nft 'table inet own { chain guests { iifname docker0 drop; }; }' && iptables -t raw -A PREROUTING -i docker0 -j DROP")
        self.sh("""nft 'add set inet own bridges { type ifname; elements = { "a0", "docker0" }; }' && iptables -t mangle -A FORWARD -i docker+ -j DROP""")
        result = self.host.migrate("--dry-run")
        self.sh("nft add element inet own bridges { panal0 } && iptables -t mangle -F")
        self.sh("nft add rule inet own guests iifname panal0 drop && iptables -t raw -D PREROUTING -i docker0 -j DROP")
        self.assertFails(result, "7 blockers")
        for text in ("iptables=false", "/root/backup.sh: it uses Docker's unit", "/etc/nftables.conf: it restores", "inet own guests iifname", "-A PREROUTING -i docker0",
                     "inet own bridges elements", "-i docker+"):
            self.assertIn(text, result.out)
        self.assertFails(self.host.migrate("--dry-run --skip /root/backup.sh"), "2 blockers")
        self.sh("rm /etc/cron.d/backup /etc/nftables.conf")
        self.host.configure_docker({"data-root": "/var/other/docker"})

    def check_a_target_that_the_boot_does_not_reach(self):
        self.sh("echo [Unit] > /etc/systemd/system/unlocked.target && systemctl disable docker && systemctl add-wants unlocked.target docker")
        self.assertIn("docker.service is not enabled at boot", self.host.migrate("--dry-run").out)
        self.sh("systemctl enable docker")

    def check_doctor_names_what_has_no_effect(self):
        self.sh("touch /etc/docker/daemon.json && mv /etc/systemd/system/panal.service.d/rule.conf /root")
        report = self.host.sh("panal doctor").out
        for text in ("/etc/docker/daemon.json has no effect", "rule.conf no longer runs"):
            self.assertIn(text, report)
        self.sh("touch /etc/panal/daemon.json && mv /root/rule.conf /etc/systemd/system/panal.service.d")
        self.assertNotIn("migration", self.host.problems())

    def check_a_reboot_without_docker(self):
        self.sh("sed -i /203.0.113.9/d /etc/iptables/rules.v4 && rm /usr/lib/systemd/system/docker.s* /usr/sbin/dockerd /etc/init.d/docker")
        self.sh("cd /etc/systemd/system && printf '[Service]\\nRestart=always\\nExecStart=\\nExecStart=/usr/sbin/dockerd\\n' > docker.service.d/rule.conf")
        self.host.sh("cat > /etc/systemd/system/netfilter-persistent.service && systemctl --no-reload enable netfilter-persistent", input=RESTORE_UNIT).check()
        self.sh("cd /etc/systemd/system && mkdir docker.service.wants && ln -s ../part.service docker.service.wants")
        self.reboot()
        self.assertTrue(net.get_when_up(self.host, port=8080))
        self.sh(f"iptables -C {RULE} && systemctl is-active part && systemctl start bound")

    def test_all_traits_until_docker_is_removed(self):
        self.check_blockers_of_the_firewall_and_of_jobs()
        self.check_a_target_that_the_boot_does_not_reach()
        self.host.load("alpine")
        self.run_idle("anchor")
        traits = HostTraits(self.host, random.Random(), share=1)
        traits.add_and_follow_remedies()
        self.docker("start", "web").check()
        self.host.migrate().check()
        traits.run("check")
        traits.run("check_panal")
        self.check_doctor_names_what_has_no_effect()
        output = self.host.migrate("finish").check().out
        self.assertNotIn(PURGE_ADVICE, output)
        self.assertIn("systemctl start part.service", output)
        traits.run("check")
        self.check_a_reboot_without_docker()


class FailedRollbackTest(HostFilesCase):
    def check_panal_serves(self, rows):
        self.assertEqual((self.host.engine_name(), self.host.journal_phase()), ("Panal", "migrated"))
        self.assertCode(self.host.sh("pgrep dockerd"), 1)
        self.assertEqual(self.shell("db", "cat /data/file").split(), rows)
        self.assertEqual(self.sh("systemctl is-enabled panal && cat /var/lib/panal/volumes/new/_data/file"), "enabled\nmine\n")

    def migrate_database(self, arguments=""):
        self.docker("run", "-d", "--name", "db", "-v", "data:/data", "alpine", "sh", "-c", DATABASE).check()
        self.host.migrate(arguments).check()
        self.shell("db", "echo row > /data/file && touch /data/upgraded /tmp/transient")
        self.docker("volume", "create", "new").check()
        self.write("/var/lib/panal/volumes/new/_data/file")

    def test_renamed_volumes(self):
        self.migrate_database()
        self.assertNotIn("outside its volumes", self.host.migrate("back").out)
        self.shell("db", "echo setting > /etc/db.conf")
        self.assertIn("container db has written files outside its volumes, such as /etc/db.conf", self.host.migrate("back").out)

        # The guard completes the return.
        process = self.host.start_migration("back --force")
        await_output(process, "Stopping Docker")
        self.sh(f"kill -KILL $({AGENT})")
        process.communicate()
        self.host.wait_until_settled()
        self.check_panal_serves(["row", "tried"])
        self.assertEqual(self.shell("db", "cat /etc/db.conf"), "setting\n")

        # A journal of an earlier release lacks these members.
        path = "/var/lib/panal-migration/journal.json"
        journal = {key: value for key, value in json.loads(self.sh("cat " + path)).items() if key not in ("WorkingContainers", "Units")}
        self.host.sh("cat > " + path, input=json.dumps(journal)).check()
        self.docker("stop", "db").check()
        self.assertIn("WARNING: container db has exited with code 4", self.host.migrate("back --force").check().out)
        self.assertEqual(self.sh("cat /var/lib/docker/volumes/new/_data/file"), "mine\n")

    def test_a_recreated_container_must_be_healthy_again(self):
        self.run_idle("db", "-v", "data:/data", "--health-cmd", "test ! -e /data/upgraded", "--health-interval", "1s")
        self.host.migrate().check()
        self.docker("rm", "-f", "db").check()
        self.run_idle("db", "-v", "data:/data")
        self.shell("db", "touch /data/upgraded")
        self.assertFails(self.host.migrate("back --force --timeout 1s"), "container db is not healthy", "Panal serves again")

    def test_copied_volumes(self):
        self.sh("systemctl stop docker.socket docker && mount -t tmpfs -o size=20m tmpfs /var/lib/docker/volumes && systemctl start docker")
        self.assertRegex(self.host.migrate("--dry-run").out, r"use --data-root /var/lib/panal to copy \S+\n")
        create_cache = "docker volume create -o type=tmpfs -o device=tmpfs -o o=size={} cache"
        self.sh(create_cache.format("1m"))
        self.migrate_database("--data-root /var/lib/panal")
        self.sh("docker volume rm cache && " + create_cache.format("2m"))
        self.shell("db", "head -c 21000000 /dev/zero > /data/large")
        self.run_idle("fleeting", "--rm")
        self.assertFails(self.host.migrate("back --force"), "Nothing was changed", "the volumes need another", "container fleeting runs with --rm")
        self.docker("stop", "fleeting").check()
        self.shell("db", "rm /data/large")

        full_disk = "strace -f --seccomp-bpf -o /dev/null -e trace=sendfile -e inject=sendfile:error=ENOSPC"
        self.assertFails(self.host.sh(f"{full_disk} {MIGRATE} back --force", timeout=180), "no space left", "Panal serves again")
        self.check_panal_serves(["row"])
        self.assertFails(self.host.migrate("back --force"), "container db has exited with code 4; its log ends with: too new", "Panal serves again")
        self.check_panal_serves(["row", "tried"])
        self.host.migrate("finish").check()
        self.assertEqual((self.host.journal_phase(), self.sh("ls /var/lib/docker/volumes")), (None, ""))
