"""Kills each party of a backup and of a restore, once during each run of restic."""

import contextlib
import itertools
import os
import signal
import time

from recovery.base import RecoveryCase, sandboxed_pids

IS_FULL_SIZE = float(os.environ.get("PANAL_E2E_SCALE", "1")) >= 1


def steps_for(offset):
    """The short form kills each party during one run, which differs between the parties."""
    return itertools.count() if IS_FULL_SIZE else [offset]


class InterruptionTest(RecoveryCase):
    long = True
    deadline = 3000
    managers, workers = 1, 2

    def restic_processes(self):
        """Returns the node, the PID and the command of each."""
        found = set()
        for node in filter(self.cluster.is_on, self.cluster.numbers):
            for pid in sandboxed_pids(self.cluster.host(node)):
                with contextlib.suppress(OSError), open(f"/proc/{pid}/cmdline", encoding="utf-8") as file:
                    if (words := file.read().split("\0"))[0] == "/bin/restic":
                        found.add((node, pid, words[1]))
        return found

    def interrupt(self, step, party, has_ended):
        """Kills restic or a daemon during the run with this number. Returns false if the work has fewer runs."""
        seen = set()
        while len(seen) <= step:
            if has_ended():
                return False
            time.sleep(0.05)
            new = self.restic_processes() - seen
            seen |= new
        node, pid, command = new.pop()
        print(f"    {party} during restic {command} on node{node}", flush=True)
        time.sleep(0.15 * (step % 5))  # This varies how far restic gets.
        if party == "restic":
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        else:
            host = self.cluster.host(node if party == "node" else self.leader)
            host.kill9()
            host.start()
            self.cluster.wait_manager(self.leader)
        return True

    def set_up_data(self):
        self.leader = 1
        self.form_swarm(2)
        self.panal("service", "create", "-d", "--name", "app", "--constraint", "node.role==worker", "--mount", "src=plain,dst=/plain",
                   "--mount", "src=pooled,dst=/pooled,volume-driver=panal,volume-opt=replicas=0", "--stop-grace-period", "0s",
                   "alpine", "sh", "-c", "cat /plain/note /pooled/note; exec sleep 5000").check()
        self.cluster.wait_tasks("app", 1)
        self.write("first")
        self.target = self.storage.directory()
        self.key = self.set_target(self.target, "--keep", "last:1")

    def write(self, text):
        script = f"for dir in /plain /pooled; do echo {text} > $dir/note; head -c 3000000 /dev/urandom > $dir/bulk; done"
        self.cluster.exec("app", "sh", "-ec", script).check()

    def notes(self):
        return {self.panal("backup", "restore", "--volume", volume, "--path", "note").check().line for volume in ("plain", "pooled")}

    def is_idle(self, request):
        state = self.status()["State"]
        return state["ServedBackup"] >= request and not state["Activity"]

    def test_a_backup_and_its_expiry(self):
        self.set_up_data()
        for offset, party in enumerate(("restic", "node", "leader")):
            for step in steps_for(offset):
                self.write(f"{party}{step}")
                request = self.cluster.host(1).api("POST", "/panal/backups/run").expect().json
                was_interrupted = self.interrupt(step, party, lambda: self.is_idle(request))
                self.cluster.wait_nodes(2)
                self.wait(lambda: self.is_idle(request), "the backup ends")
                self.back_up()
                self.wait(lambda: self.is_idle(request), "the expiry ends")
                self.assertEqual((self.notes(), self.status()["State"]["ExpiryError"]), ({f"{party}{step}"}, ""))
                if not was_interrupted:
                    break
            self.panal("backup", "check", "--all").check()

    def test_a_restore(self):
        self.set_up_data()
        self.leader = 3
        cluster = self.cluster
        cluster.power_off(1)

        def is_restored():
            return all(entry["Step"] == "done" for entry in self.status(3)["Restore"]["Items"])
        for offset, party in enumerate(("restic", "node", "leader")):
            for step in steps_for(offset):
                for node in (2, 3):
                    self.panal("swarm", "leave", "--force", node=node)
                    self.wait(lambda: not cluster.host(node).containers(), "the tasks are gone")
                    cluster.host(node).remove_everything()
                with open(self.key, encoding="ascii") as file:
                    request = {"Target": self.target.url, "Key": file.read(), "AdvertiseAddr": cluster.address(3)}
                cluster.host(3).api("POST", "/panal/backups/restore", request).expect(204)
                cluster.join(2, "worker", through=3)
                was_interrupted = self.interrupt(step, party, is_restored)
                self.wait(is_restored, "the restore ends")
                self.assertEqual(self.wait(lambda: cluster.service_logs("app", node=3).count("\n") > 1 and cluster.service_logs("app", node=3), "app starts"), "first\nfirst\n")
                if not was_interrupted:
                    break
