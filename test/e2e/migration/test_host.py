"""The report, the automatic rollback, the way back and the end of a migration, on one host."""

import json
import shlex

import net
from migration.generator import IDLE
from migration.hosts import DockerHost, MigrationCase
from migration.snapshot import tree
from talk import until

# crun creates this link, and runc does not.
IS_DOCKER = "test ! -L /dev/core"
DEPENDENT_UNIT = """[Unit]
Requires=docker.service
After=docker.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'docker ps > /run/dependent-has-started'
ExecStop=/bin/touch /root/dependent-has-stopped
[Install]
WantedBy=multi-user.target
"""


class HostCase(MigrationCase):
    def setUp(self):
        self.host = self.enterContext(DockerHost())
        self.docker = self.host.docker
        self.host.load("alpine")

    def run_idle(self, name, *options):
        self.docker("run", "-d", "--name", name, *options, "alpine", *shlex.split(IDLE)).check()

    def shell(self, container, script):
        return self.host.exec(container, "sh", "-c", script).check().out


class HostLifecycleTest(HostCase):
    def firewall(self):
        return self.host.sh("iptables-save").check().out

    def check_dry_run(self):
        self.run_idle("fleeting", "--rm")
        self.docker("create", "--name", "shipper", "--log-driver", "splunk", "--log-opt", "splunk-token=x", "--log-opt", "splunk-url=http://192.0.2.9", "alpine").check()
        state = "find /etc /usr /var/lib -xdev -not -path '/var/lib/docker*' -not -path '/var/lib/containerd*' -printf '%p %T@\\n'; iptables -S; ip -br link; systemctl list-units --plain --type=service,socket"
        before = self.host.sh(state).out
        for arguments in ("--dry-run", ""):
            result = self.host.migrate(arguments + " --skip typo")
            self.assertFails(result, "Nothing was changed, because of 3 blockers")
            for text in ("container fleeting: it runs with --rm", "container shipper:", "splunk", "--skip container/shipper", "--skip typo", "Disk space:", "Expected downtime:", "panal0"):
                self.assertIn(text, result.out)
        self.assertEqual(self.host.sh(state).out, before)
        self.docker("stop", "fleeting").check()
        self.assertIn("There are no blockers", self.host.migrate("--dry-run --skip shipper").check().out)

    def check_panal_serves(self):
        self.assertEqual(self.host.engine_name(), "Panal")
        self.assertTrue(net.get_when_up(self.host, port=8080))
        self.assertEqual(self.shell("backup", "cat /direct/file"), self.shell("web", "cat /data/file"))
        self.assertEqual(self.host.problems(), set())

    def check_doctor_reports_lost_mounts(self):
        self.host.sh("umount /var/lib/docker/volumes && mkdir /var/lib/docker/volumes/stray && systemctl restart panal").check()
        self.assertIn("Move the files in /var/lib/docker/volumes", " ".join(self.host.sh("panal doctor").out.split()))
        # This is the effect of a purge.
        self.host.sh("rm -r /var/lib/docker /usr/sbin/dockerd").check()
        self.assertEqual(self.host.problems(), {"migration"})
        self.host.sh("panal install --replace-docker && test -e /var/lib/docker/volumes/data/_data/file").check()
        self.assertEqual(self.host.problems(), set())

    def test_from_the_dry_run_to_the_removal_of_docker(self):
        self.host.load("hostname")
        self.host.sh("cat > /etc/systemd/system/dependent.service && systemctl enable --now dependent", input=DEPENDENT_UNIT).check()
        self.host.sh("iptables -I DOCKER-USER -s 203.0.113.7 -j DROP && iptables -A FORWARD -i docker0 -d 203.0.113.8 -j DROP").check()
        self.docker("run", "-d", "--name", "web", "--restart", "always", "-p", "8080:3000", "-v", "data:/data", "hostname").check()
        self.run_idle("backup", "--restart", "always", "-v", "/var/lib/docker/volumes/data/_data:/direct")
        self.shell("web", "echo docker > /data/file")
        self.check_dry_run()
        self.assertIn("no migration to roll back", self.host.migrate("back").check().out)

        self.host.migrate("--skip shipper").check()
        self.check_panal_serves()
        self.assertNotRegex(self.firewall(), r"DOCKER(?!-USER)|MASQUERADE")
        self.assertRegex(self.firewall(), r"(?s)203\.0\.113\.8.*203\.0\.113\.7")
        self.assertCode(self.host.sh("test -e /root/dependent-has-stopped"), 1)
        self.host.sh("systemctl restart docker").check()
        self.assertCode(self.host.sh("pgrep dockerd"), 1)
        self.assertIn("already taken over", self.host.migrate().check().out)
        self.assertFails(self.host.sh("panal uninstall --purge --force"), "panal migrate back")

        self.shell("web", "echo panal >> /data/file && mkdir -p /opt && echo kept > /opt/outside")
        self.docker("run", "--rm", "--mount", "src=new,dst=/new,volume-label=made=later", "alpine", "sh", "-c", "echo later > /new/file").check()
        result = self.host.migrate("back")
        self.assertFails(result, "--force")
        self.assertIn("volume new was created", result.out)
        self.assertEqual(self.host.engine_name(), "Panal")
        self.host.migrate("back --force").check()
        self.assertEqual(self.host.engine_name(), "Docker")
        self.assertTrue(net.get_when_up(self.host, port=8080))
        self.assertEqual(self.shell("web", "cat /data/file"), "docker\npanal\n")
        self.assertEqual(self.docker("run", "--rm", "-v", "new:/new", "alpine", "cat", "/new/file").check().out, "later\n")
        self.assertEqual(self.host.inspect("new", "volume")["Labels"], {"made": "later"})
        self.assertEqual(self.host.sh("cat /var/lib/panal/rolled-back-*/containers/*/rootfs/diff/opt/outside").out, "kept\n")

        self.host.migrate("--skip shipper").check()
        self.assertFails(self.host.migrate("finish"), "container/shipper", "--force")
        self.host.migrate("finish --force").check()
        self.assertFails(self.host.migrate("back"), "no way back")
        self.assertEqual(self.host.sh("ls /var/lib/docker").lines, ["containers", "volumes"])
        self.host.sh("rm -rf /var/lib/docker; sync")
        self.host.power_off()
        self.host.reboot()
        until(lambda: len(self.host.containers(all=False)) == 2, "the containers run")
        self.check_panal_serves()
        self.assertEqual(self.shell("web", "cat /data/file"), "docker\npanal\n")
        self.assertIn("web", self.host.sh("cat /run/dependent-has-started").out)
        self.check_doctor_reports_lost_mounts()


class AutomaticRollbackTest(HostCase):
    long = True

    def test_what_has_worked_must_work_again(self):
        self.run_idle("db", "-v", "data:/data")
        self.run_idle("broken", "--health-cmd", "false", "--health-interval", "100ms", "--health-retries", "1")
        until(lambda: self.host.inspect("broken")["State"]["Health"]["Status"] == "unhealthy", "the container is unhealthy")
        failures = {
            "is not healthy": ("--health-cmd", IS_DOCKER, "--health-interval", "100ms", "alpine", *shlex.split(IDLE)),
            "has exited with code 7; its log ends with: no good": ("alpine", "sh", "-c", f"{IS_DOCKER} || {{ echo no good; exit 7; }}; trap exit TERM; sleep 600 & wait"),
            "has exited with code 0": ("-p", "80", "alpine", "sh", "-c", f"{IS_DOCKER} || exit 0; httpd; trap exit TERM; sleep 600 & wait"),
            "does not listen on port 80": ("-p", "80", "alpine", "sh", "-c", f"{IS_DOCKER} && httpd; trap exit TERM; sleep 600 & wait"),
        }
        for message, arguments in failures.items():
            with self.subTest(message):
                self.docker("run", "-d", "--name", "app", *arguments).check()
                until(lambda: self.host.inspect("app")["State"].get("Health", {}).get("Status") != "starting", "the health check has passed")
                self.shell("db", f"echo '{message}' > /data/file")
                self.assertFails(self.host.migrate("--timeout 1s"), "container app " + message, "Docker serves as before")
                self.assertEqual(self.host.engine_name(), "Docker")
                self.assertEqual({listed["Names"][0] for listed in self.host.containers(all=False)}, {"/db", "/broken", "/app"})
                self.assertEqual(self.shell("db", "cat /data/file"), message + "\n")
                self.docker("rm", "-f", "app").check()
        self.check_a_closed_port_and_a_lost_container()
        self.check_jobs_may_complete()

    def check_jobs_may_complete(self):
        for name in ("job", "paused"):
            self.docker("run", "-d", "--name", name, "alpine", "sh", "-c", f"{IS_DOCKER} || exit 0; trap exit TERM; sleep 600 & wait").check()
        self.docker("pause", "paused").check()
        # This one completes while Panal's first daemon stops, after the last inventory.
        self.docker("run", "-d", "--name", "early", "-v", "data:/data", "alpine", "sh", "-c", "echo run >> /data/runs; trap 'exit 0' TERM; sleep 600 & wait").check()
        hook = "[Service]\nExecStopPost=-sh -c '! grep -q switching /var/lib/panal-migration/journal.json || timeout 20 docker stop early'\n"
        self.host.sh("install -D -m 644 /dev/fd/0 /etc/systemd/system/panal.service.d/early.conf && systemctl daemon-reload", input=hook).check()
        self.assertIn("WARNING: container job has run again and exited with code 0", self.host.migrate().check().out)
        self.assertEqual((self.host.engine_name(), self.host.is_running("early"), self.shell("db", "cat /data/runs")), ("Panal", False, "run\n"))

    def check_a_closed_port_and_a_lost_container(self):
        drop_in = "/etc/systemd/system/docker.service.d/remove.conf"
        self.host.load("hostname")
        self.docker("run", "-d", "--name", "web", "-p", "8080:3000", "hostname").check()
        net.get_when_up(self.host, port=8080)
        self.host.sh(f"install -D -m 644 /dev/fd/0 {drop_in} && systemctl daemon-reload", input="[Service]\nExecStartPost=docker rm -f web\n").check()
        self.host.sh("iptables -I INPUT -i panal0 -j DROP").check()
        result = self.host.migrate(f"--timeout 1s --skip {drop_in}")
        self.assertFails(result, "container web cannot be reached through its published port", "container web no longer exists")
        self.assertNotIn("serves as before", result.err)
        self.host.sh(f"rm {drop_in} && systemctl daemon-reload").check()

    def test_the_way_back_needs_no_working_daemon(self):
        self.run_idle("db", "-v", "data:/data")
        self.host.migrate().check()
        self.docker("run", "--rm", "-v", "data:/data", "-v", "new:/new", "alpine", "sh", "-c", "echo current | tee /data/file /new/file").check()
        self.host.sh("echo broken > /etc/panal/daemon.json && systemctl restart panal")
        self.assertFails(self.host.migrate("back"), "--force")
        self.host.migrate("back --force").check()
        self.assertEqual(self.shell("db", "cat /data/file"), "current\n")
        self.assertEqual(self.docker("run", "--rm", "-v", "new:/new", "alpine", "cat", "/new/file").check().out, "current\n")

    def test_a_full_disk_stops_nothing(self):
        self.run_idle("db", "-v", "data:/data")
        self.host.sh("mkdir /var/small && mount -t tmpfs -o size=100m tmpfs /var/small").check()
        result = self.host.migrate("--data-root /var/small/panal")
        self.assertFails(result, "2 blockers")
        self.assertIn("would be lost at a reboot", result.out)
        self.assertRegex(result.out, "/var/small/panal needs .*, but has 104.9MB free")
        self.assertTrue(self.host.is_running("db"))


class HostVariantTest(HostCase):
    long = True

    def test_volumes_on_another_file_system_are_copied_both_ways(self):
        self.host.sh("systemctl stop docker.socket docker && umount /var/lib/docker; mount -t tmpfs tmpfs /var/lib/docker && systemctl start docker").check()
        self.host.load("alpine")
        self.run_idle("db", "-v", "data:/data")
        self.shell("db", "echo docker | tee /data/file /data/removed && chown 5:6 /data/file && ln /data/file /data/link")
        before = tree(self.host.path("/var/lib/docker/volumes/data/_data"))
        self.assertIn("different file systems", self.host.migrate().out)

        self.host.migrate("--data-root /var/lib/panal").check()
        self.assertEqual(tree(self.host.path("/var/lib/panal/volumes/data/_data")), before)
        self.shell("db", "echo panal >> /data/file && rm /data/removed")
        self.docker("run", "--rm", "-v", "new:/new", "alpine", "sh", "-c", "echo later > /new/file").check()
        current = {name: tree(self.host.path(f"/var/lib/panal/volumes/{name}/_data")) for name in ("data", "new")}
        self.host.migrate("back --force").check()
        self.assertEqual({name: tree(self.host.path(f"/var/lib/docker/volumes/{name}/_data")) for name in current}, current)

        self.host.migrate("--data-root /var/lib/docker/panal").check()
        self.host.migrate("finish").check()
        self.assertEqual(self.shell("db", "cat /data/link"), "docker\npanal\n")

    def test_a_lost_data_root_leaves_dockers_older_copies(self):
        self.host.sh("systemctl stop docker.socket docker && umount /var/lib/docker; mount -t tmpfs tmpfs /var/lib/docker && systemctl start docker").check()
        self.host.load("alpine")
        self.run_idle("db", "-v", "data:/data")
        self.shell("db", "echo old > /data/file")
        self.host.migrate("--data-root /var/lib/panal").check()
        self.docker("stop", "db").check()
        self.host.sh("systemctl stop panal.socket panal && mv /var/lib/panal /var/lib/lost && systemctl start panal").check()
        self.host.sh("docker volume create data && echo unrelated > /var/lib/panal/volumes/data/_data/file").check()
        for arguments in ("back --force", "finish --force"):
            self.assertFails(self.host.migrate(arguments), "does not have the volumes", "--use-old-copies")
            self.assertEqual(self.host.engine_name(), "Panal")
        self.assertNotIn("current data", self.host.migrate("back --force --use-old-copies").check().out)
        self.assertEqual(self.shell("db", "cat /data/file"), "old\n")

    def test_the_way_back_names_the_volumes_that_docker_would_mistake(self):
        self.docker("run", "--rm", "-v", "skipped:/data", "alpine", "touch", "/data/docker").check()
        self.run_idle("db", "-v", "/anonymous")
        self.assertFails(self.host.migrate("--data-root /var/lib/docker"), "1 blocker")
        self.host.migrate("--skip skipped").check()
        self.docker("run", "--rm", "-v", "skipped:/data", "alpine", "touch", "/data/panal").check()
        self.assertFails(self.host.migrate("back --force"), "Nothing was changed", "Docker has other data in its volume skipped")
        self.assertTrue(self.host.is_running("db"))
        self.docker("volume", "rm", "skipped").check()
        self.docker("rm", "-f", "db").check()
        self.run_idle("db", "-v", "/anonymous")
        self.assertIn("the anonymous volume /anonymous of container db was replaced", self.host.migrate("back").out)

    def test_the_settings_move_from_the_file_the_flags_and_the_environment(self):
        self.host.sh("echo 'DOCKER_OPTS=\"-H tcp://127.0.0.1:2375 --tls=false --label rack=7\"' >> /etc/default/docker && echo NO_PROXY=example.test >> /etc/default/docker").check()
        self.host.configure_docker({"log-driver": "local", "default-address-pools": [{"base": "10.120.0.0/16", "size": 24}], "builder": {"gc": {"enabled": True}}})
        self.assertIn("The setting builder", self.host.migrate().check().out)
        info = json.loads(self.host.sh("docker -H tcp://127.0.0.1:2375 info -f json").check().out)
        self.assertEqual((info["Labels"], info["LoggingDriver"], info["NoProxy"], info["DefaultAddressPools"][0]["Base"]), (["rack=7"], "local", "example.test", "10.120.0.0/16"))
        self.host.migrate("back").check()
        self.assertEqual(json.loads(self.host.sh("cat /etc/panal/daemon.json").out), {})

    def test_a_panal_that_is_in_use_is_left_alone(self):
        self.host.sh("cd /root/panal-*/ && ./panal install && panal volume create mine").check()
        self.assertIn("Panal already has volume/mine", self.host.migrate().out)
        self.host.sh("panal volume rm mine").check()
        self.host.sh("panal migrate").check()
        self.assertEqual(self.host.engine_name(), "Panal")
