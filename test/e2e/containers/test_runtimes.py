"""Other OCI runtimes by name, as Docker's daemon.json has them: here Debian's runc, also behind a program that changes the
configuration first, as NVIDIA's does."""

import os
import signal

import test_daemon
from lab import until

CHANGING = r"""#!/bin/sh
# Adds a variable to what a container is made of, and runs runc.
for word; do
  [ "$before" = --bundle ] && sed -i 's/"env":\[/"env":["CHANGED=yes",/' "$word/config.json"
  before=$word
done
exec runc "$@"
"""


class RuntimeTest(test_daemon.DaemonCase):
    def setUp(self):
        super().setUp()
        self.changing = os.path.join(self.host.folder, "changing-runtime")
        with open(self.changing, "w") as file:
            file.write(CHANGING)
        os.chmod(self.changing, 0o755)

    def test_a_life_in_another_runtime(self):
        self.configure(runtimes={"nvidia": {"args": [], "path": self.changing}, "gone": {"path": "no-such-runtime"},
                                 "typed": {"runtimeType": "io.containerd.runc.v2", "options": {"BinaryName": "runc"}}})
        info = self.info()
        self.assertEqual(info["Runtimes"]["nvidia"]["path"], self.changing)
        self.assertEqual((info["Runtimes"]["typed"]["path"], info["DefaultRuntime"]), ("runc", "runc"))
        self.assertIn("CHANGED=yes", self.inside("env", options=("--runtime", "nvidia")))
        self.assertNotIn("CHANGED", self.inside("env", options=("--runtime", "typed")))
        self.assertEqual(self.docker("run", "--rm", "-i", "--runtime", "typed", "alpine", "cat", input="said").check().out, "said")
        self.assertFails(self.docker("run", "--runtime", "gone", "alpine", "true"), 'runtime gone: exec: "no-such-runtime": executable file not found in $PATH', code=127)
        self.assertFails(self.docker("run", "--runtime", "other", "alpine", "true"), "unknown or invalid runtime name: other", code=125)

        box = self.docker("run", "-d", "--name", "box", "--runtime", "nvidia", "-m", "64m", "alpine", "sh", "-c", "trap 'exit 3' TERM; echo up; while :; do sleep 0.1; done").check().line
        self.host.wait_logs("box", "up")
        self.assertIn("CHANGED=yes", self.docker("exec", "box", "cat", "/proc/1/environ").check().out)
        self.assertEqual(self.docker("exec", "-u", "nobody", "box", "id", "-un").check().line, "nobody")
        self.docker("update", "--memory", "96m", "--memory-swap", "96m", "box").check()
        self.assertEqual(self.host.cgroup_value(box, "memory/memory.limit_in_bytes", "memory.max"), str(96 << 20))
        self.docker("pause", "box").check()
        self.docker("unpause", "box").check()

        self.write_config({"runtimes": {"later": {"path": self.changing}}, "default_runtime": "later"})
        self.signal(signal.SIGHUP)
        until(lambda: "later" in self.info()["Runtimes"], "the engine has read its file again")
        self.assertIn("CHANGED=yes", self.inside("env"))
        self.assertFails(self.docker("run", "--runtime", "nvidia", "alpine", "true"), "unknown or invalid runtime name: nvidia", code=125)
        self.host.kill9()
        self.host.start()
        self.assertTrue(self.host.is_running("box"), "its runtime has left the settings, not the machine")
        self.docker("stop", "box").check()
        self.assertEqual(self.host.inspect("box")["State"]["ExitCode"], 3)
        self.assertFails(self.docker("start", "box"), "unknown or invalid runtime name: nvidia")
        self.docker("rm", "box").check()

    def test_by_flags(self):
        self.configure("--add-runtime", "mine=" + self.changing, "--default-runtime=mine")
        self.assertIn("CHANGED=yes", self.inside("env"))
        self.assertNotIn("CHANGED", self.inside("env", options=("--runtime", "crun")))
        self.assertEqual(self.docker("run", "--rm", "-t", "alpine", "tty").check().line, "/dev/pts/0")
