"""An entry, a pause or a connection that fails costs as little as possible."""

import collections
import contextlib
import os
import select
import socket
import threading
import time

import cluster
import net
from recovery import test_content
from recovery.base import prevent_local_copy
from recovery.offsite import HAS_CURRENT_PROGRAMS, Target, listen
from recovery.rest_server import RestServer
from recovery.test_default_pause import FAN_ALLOW, FAN_DENY, changed_when_opened
from talk import until


class FlawTest(test_content.ContentCase):
    def last(self):
        return self.status()["State"]["Last"]

    def test_an_unreadable_entry_spares_the_other_files_and_the_last_whole_copy(self):
        data = self.create_volume("data")
        self.shell("data", "echo one > note; mkdir private; echo secret > private/file")
        self.set_target(self.storage.directory(), "--keep", "last:1")
        whole = self.last()["ID"]
        self.shell("data", "echo two > note; touch private/file")
        with changed_when_opened(data + "/private/file", lambda _path: None, FAN_DENY):
            for _ in range(2):
                self.panal("backup", "now").check(1)
        self.assertRegex(self.problems()["backup-failed"]["Message"], rf"partial: .* such as \./private/file .* backup {whole} keeps its last whole copy")
        self.assertEqual((self.stored("data", "note"), self.last()["Warnings"]), ("two\n", []))
        self.assertEqual(self.panal("backup", "restore", "--volume", "data", "--path", "private/file", "--at", whole).check().out, "secret\n")
        newest = self.back_up()
        self.assertEqual((self.stored("data", "private/file"), self.problems()), ("secret\n", {}))
        self.wait(lambda: self.panal("backup", "ls", "-q").lines == [newest], "the others expire")

    def test_a_vanishing_file_does_not_fail_a_live_volume(self):
        self.panal("volume", "create", "--label", "panal.backup=live", "data").check()
        data = self.cluster.host(1).inspect("data", "volume")["Mountpoint"]
        self.storage.write(data + "/note", "text")
        # restic opens the second file, and then looks its attributes up by name.
        self.enterContext(changed_when_opened(self.storage.write(data + "/denied", "text"), os.unlink, FAN_DENY))
        self.enterContext(changed_when_opened(self.storage.write(data + "/journal", "text"), os.unlink, FAN_ALLOW))
        self.set_target(self.storage.directory())
        self.assertEqual((self.last()["Gaps"], self.stored("data", "note")), ([], "text"))


class CurrentResticFlawTest(FlawTest):
    long = True
    has_current_restic = True

    def setUp(self):
        if not HAS_CURRENT_PROGRAMS:
            self.skipTest("the current restic needs micromamba")
        super().setUp()


@contextlib.contextmanager
def limited_relay(switch, port):
    """Passes connections on to port 22, but closes the sixth within 30 seconds, as `ufw limit` does. Yields the times of those."""
    listener, attempts, refusals, ended = listen(switch, cluster.CLIENT, port), collections.deque(maxlen=6), [], threading.Event()

    def relay(client):
        with client, net.make_socket(switch, netns="host") as server, contextlib.suppress(OSError):
            server.connect((cluster.CLIENT, 22))
            for end in (client, server):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := (source := select.select([client, server], [], [])[0][0]).recv(65536):
                (server if source is client else client).sendall(data)

    def accept():
        while not ended.is_set():
            if select.select([listener], [], [], 0.2)[0]:
                client = listener.accept()[0]
                attempts.append(time.monotonic())
                if len(attempts) == 6 and attempts[-1] - attempts[0] < 30:
                    refusals.append(attempts[-1])
                    client.close()
                else:
                    threading.Thread(target=relay, args=(client,), daemon=True).start()
    (thread := threading.Thread(target=accept)).start()
    try:
        yield refusals
    finally:
        ended.set()
        thread.join()
        listener.close()


class SlowFlawTest(test_content.ContentCase):
    long = True
    deadline = 600

    def test_a_pause_that_times_out_leaves_the_first_passes_and_is_not_repeated(self):
        ended = threading.Event()
        self.addCleanup(ended.set)
        prevent_local_copy(data := self.create_volume("data"))
        self.storage.write(data + "/note", "busy")
        self.shell("quiet", "printf quiet > note")
        self.panal("run", "-d", "--name", "db", "--network", "none", "-l", "panal.backup.max-pause=2s", "-v", "data:/a", "-v", "quiet:/b", "alpine", "sleep", "1000").check()
        server = self.enterContext(RestServer(self.cluster.switch, cluster.CLIENT, lambda *_: ended.wait() if self.is_paused() else os.utime(data)))
        # Another item fails, which causes a retry.
        self.shell("other", "echo one > note")
        server.is_unavailable = lambda path: "/volume-other-" in path and path.endswith("/config")
        self.set_target(server.target, "--keep", "all")
        first = self.status()["State"]["Last"]
        self.assertEqual((len(first["Gaps"]), self.stored("data", "note"), self.stored("quiet", "note")), (3, "busy", "quiet"))

        server.is_unavailable = lambda _path: False
        until(lambda: self.status()["State"]["Last"]["ID"] != first["ID"], "the retry ends", 200)
        status = self.status()
        self.assertEqual(([gap["Message"].endswith("is doubtful") for gap in status["State"]["Last"]["Gaps"]], self.pauses()), ([True, True], ["db"]))
        self.assertEqual(status["NextAt"] % (3600 * 10**9), 0, "the next backup is the scheduled one")

    def test_an_outage_during_a_check_is_no_damage(self):
        self.shell("notes", "echo one > note")
        server = self.enterContext(RestServer(self.cluster.switch, cluster.CLIENT, lambda *_: None))
        self.set_target(server.target)
        repository = self.items()["notes"]["Repository"]
        server.is_unavailable = lambda path: f"/{repository}/data/" in path and not path.endswith("/")
        self.cluster.host(1).api("POST", "/panal/backups/check?all=1").expect()
        until(lambda: self.status()["State"]["CheckError"], "restic gives up", 400)
        server.is_unavailable = lambda _path: False
        self.back_up()
        self.panal("backup", "check").check()
        self.assertEqual((self.items()["notes"]["Repository"], self.panal("backup", "ls", "--format", "{{.State}}").lines), (repository, ["complete"] * 2))

    def test_a_backup_completes_at_a_server_that_limits_connections(self):
        self.shell("notes", "echo one > note")
        server = self.storage.sftp()
        self.storage.stop(22)
        self.cluster.switch.run_in("/usr/sbin/sshd", "-f", self.storage.root + "/sshd_config", "-o", "Banner=" + self.storage.write("banner", "Authorized use only.\n")).check()
        self.wait(lambda: net.kind_is_listening(self.cluster.switch, 22), "sshd listens")
        wrong = Target(server.url, server.directory, self.storage.make_ssh_key("wrong"))
        self.assertRegex(self.panal("backup", "target", *wrong.arguments).check(1).err, "Permission denied|refuses the key")
        refusals = self.enterContext(limited_relay(self.cluster.switch, 2222))
        self.panal("backup", "target", f"sftp://root@{cluster.CLIENT}:2222/{server.directory}", "--credentials", server.credentials, "--keep", "all").check()
        until(lambda: "FinishedAt" in self.status()["State"]["Last"], "the backup ends", 400)
        self.assertEqual((self.problems(), bool(refusals)), ({}, True))
