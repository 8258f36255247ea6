"""`panal compose logs` with several containers."""

import json
import subprocess

import lab
from compose.test_projects import PANAL, PanalComposeCase

# More lines than the client holds for one container.
BATCH = 300


class LogOrderTest(PanalComposeCase):
    def say(self, service: str, word: str) -> list[str]:
        self.host.exec(f"day-{service}-1", "sh", "-c", f"seq {BATCH} | sed s/^/{word}/ > /proc/1/fd/1").check()
        self.host.wait_logs(f"day-{service}-1", f"{word}{BATCH}")
        return [f"{word}{number + 1}" for number in range(BATCH)]

    def test_stored_lines_come_in_the_order_of_time(self) -> None:
        idle = {"image": "alpine", "command": "sleep 999", "stop_signal": "KILL", "network_mode": "none"}
        self.write({"compose.yaml": json.dumps({"services": {"a": idle, "b": {**idle, "tty": True}, "silent": idle}})})
        self.panal("up", "-d").check()
        lines = self.say("b", "one") + self.say("a", "two") + self.say("b", "three") + self.say("a", "four")

        self.assertEqual(self.panal("logs", "--no-log-prefix").check().lines, lines)
        self.assertEqual([line.split()[-1] for line in self.panal("logs", "-t", "a", "b").check().lines], lines)
        self.assertEqual(self.panal("logs", "--no-log-prefix", "--tail", "1").check().lines, [f"three{BATCH}", f"four{BATCH}"])

        process = subprocess.Popen([PANAL, "compose", "logs", "-f", "--no-log-prefix"], cwd=self.folder, env=self.environment(),
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        self.addCleanup(process.kill)
        assert process.stdout
        self.assertEqual([process.stdout.readline().strip() for _ in lines], lines)
        later = self.say("silent", "five") + self.say("a", "six")
        self.panal("kill").check()
        rest = process.stdout.read().splitlines()
        process.communicate(timeout=lab.LONGEST_WAIT * lab.SLOW)
        self.assertCountEqual([line for line in rest if "exited with code" not in line], later)
