"""`panal lab` as an ordinary user, with systemd's user manager."""

import json
import os
import re
import subprocess
import unittest

import lab
import net
from case import _Case
from talk import Stream, Terminal, until

from install import systems

# The kernel lets a user namespace mount these file systems only if no other mount hides a part of them, as `boot` does.
SHOW_PROC_AND_SYS = "mkdir -m 700 /run/whole && cd /run/whole && mkdir proc sys && mount -t proc proc proc && mount -t sysfs sysfs sys"
# The commands start outside the user's cgroups, as in a login session.
AS_USER = "cd /var/home/me && exec setpriv --reuid me --regid me --init-groups --reset-env env XDG_RUNTIME_DIR=/run/user/1000 "


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no lab")
class RootlessLabTest(_Case):
    long = True
    deadline = 400

    def setUp(self):
        self.system = self.enterContext(systems.Systems("desktop")).host(1)
        # Only /var is not on an overlay file system.
        self.system.sh(f"mkdir /var/home && useradd -m -b /var/home -u 1000 me && chmod 700 /var/home/me && {SHOW_PROC_AND_SYS}").check()
        self.system.install().check()

    def lab(self, arguments):
        return self.system.sh(AS_USER + "panal lab " + arguments, timeout=120)

    def leftovers(self):
        return self.system.sh("pgrep -a -u me,$(seq -s, 100000 100100) | grep -E 'panal|conmon|greeter'; ls /var/home/me/.local/state/panal-lab").lines

    def test_missing_prerequisites_are_named(self):
        self.system.sh("rm /usr/bin/newuidmap && : > /etc/subuid").check()
        self.assertFails(self.lab("up"), "use sudo", "newuidmap is not installed", "/etc/subuid", "the user has no cgroup")
        self.assertFails(self.lab("down"), "does not exist", "use sudo")

    def test_a_lab_from_up_to_down(self):
        self.system.sh("systemctl start user@1000").check()
        self.assertIn("unix:///var/home/me/.local/state/panal-lab/lab/node2/docker.sock", self.lab("up --managers 1 --workers 1").check().out)
        self.lab("exec node1 panal service create -q --name web --mode global --user 1000 -p 8080:3000 saludos:1").check()
        self.assertEqual(self.lab("exec node1 sh -c 'x=text; echo ${x} $(id -u)'").check().line, "text 0")

        def assert_tasks_respond(count):
            seen = set()
            request = "exec switch curl -sf --max-time 2 http://10.88.0.1:8080/"
            until(lambda: seen.update(self.lab(request).lines) or len(seen) == count, f"{count} tasks respond")

        assert_tasks_respond(2)
        self.lab("kill node2").check()
        self.lab("exec node1 panal lab start node2").check()
        self.lab("site add home").check()
        self.lab("add").check()
        assert_tasks_respond(3)
        self.check_web_ui()

        self.lab("--name other up --managers 1 --workers 0").check()
        self.lab("down").check()
        self.lab("--name other exec node1 panal node ls").check()
        self.log_out()
        for command, code in (("start node1", 1), ("exec node1 true", 126)):
            self.assertFails(self.lab("--name other " + command), "logged out", "cannot resume", code=code)
        terminal = Terminal(self.system.command(AS_USER + "panal lab --name other up"), os.environ, 24, 200)
        self.addCleanup(terminal.stop)
        terminal.read_until("with its images and volumes?")
        terminal.send("n\n")
        self.assertEqual(self.lab("--name other ls").check().out.count("stopped"), 1)
        self.lab("--name other down").check()
        until(lambda: self.leftovers() == ["_holder"], "only the holder's directory is left")

    def log_out(self):
        """Ends all of the user's processes, as a logout does."""
        self.system.sh("systemctl kill -s KILL user@1000; systemctl restart user@1000").check()

    def check_web_ui(self):
        process = subprocess.Popen(self.system.command(AS_USER + "panal lab ui --no-browser --port 7000"), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, start_new_session=True)
        ui = Stream(process, "panal lab ui")
        self.system.streams.append(ui)
        code = re.search(r"Code: +(\w+)", ui.read_until("Ctrl+C"))[1]

        def request(path, options):
            return self.system.sh(f"curl -sN --max-time 3 -H 'Content-Type: application/json' {options} http://127.0.0.1:7000{path}").lines[0]

        session = "-H 'X-Panal-Session: " + json.loads(request("/session", f"""-d '{{"code": "{code}"}}'"""))["token"] + "'"
        self.assertEqual(json.loads(request("/lab", session))["state"], "up")
        port = json.loads(request("/lab/ports", session + """ -d '{"port": "8080"}'"""))["port"]
        self.assertIn("Saludos", net.get(self.system, "127.0.0.1", port, netns="host"))
        self.system.sh("pkill -u me -f 'ui --lab'").check()
