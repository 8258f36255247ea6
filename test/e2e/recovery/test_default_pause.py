"""Which containers a backup pauses without a label, and what they notice of it."""

import contextlib
import ctypes
import os
import select
import struct
import threading
from pathlib import Path

import cluster
from proxy_client import Client
from recovery import test_content
from recovery.base import prevent_local_copy
from recovery.rest_server import RestServer

FAN_CLOEXEC, FAN_CLASS_CONTENT, FAN_MARK_ADD, FAN_OPEN_PERM, FAN_ALLOW, FAN_DENY = 1, 4, 1, 0x10000, 1, 2


def counter(*paths):
    return f"i=0; while true; do i=$((i+1)); for path in {' '.join(paths)}; do echo $i >> $path; done; usleep 10000; done"


@contextlib.contextmanager
def changed_when_opened(path, change, response):
    """A process that opens the file waits until `change` has been applied to it."""
    libc, ended = ctypes.CDLL(None, use_errno=True), threading.Event()
    events = libc.fanotify_init(FAN_CLOEXEC | FAN_CLASS_CONTENT, os.O_RDONLY)
    if events < 0 or libc.fanotify_mark(events, FAN_MARK_ADD, ctypes.c_uint64(FAN_OPEN_PERM), -1, path.encode()) != 0:
        raise OSError(ctypes.get_errno(), "fanotify")

    def serve():
        while not ended.is_set():
            if select.select([events], [], [], 0.2)[0]:
                [file] = struct.unpack("16xi4x", os.read(events, 24))
                change(path)
                os.write(events, struct.pack("iI", file, response))
                os.close(file)
    (thread := threading.Thread(target=serve)).start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
        os.close(events)


class DefaultPauseTest(test_content.ContentCase):
    long = True
    deadline = 600
    images = ("alpine", "echo")

    def run_container(self, name, *flags, script="exec sleep 1000"):
        self.panal("run", "-d", "--name", name, "--network", "none", "--stop-timeout", "0", *flags, "alpine", "sh", "-c", script).check()

    def back_up_through(self, on_write):
        self.set_target(self.enterContext(RestServer(self.cluster.switch, cluster.CLIENT, on_write)).target, "--keep", "all")

    def warned_items(self):
        last = self.status()["State"]["Last"]
        self.assertEqual(last["Gaps"], [])
        return [text.split()[2] for text in last["Warnings"]]

    def test_only_the_writers_of_a_busy_item_are_paused(self):
        self.set_target(self.storage.directory(), "--keep", "all", "--bind-mounts", "labeled")
        below = Path(self.storage.directory("srv/app/db").directory)
        self.run_container("reader", "-l", "panal.backup.binds=/v", "-v", f"{below.parent}:/v:ro", "-v", "logs:/logs:ro")
        self.run_container("below", "-v", f"{below}:/v", script=counter("/v/log"))
        self.run_container("above", "-v", f"{below.parent.parent}:/v")
        self.run_container("beside", "-v", f"{below.parent}2:/v", "-v", "quiet:/quiet")
        self.run_container("live", "-l", "panal.backup=live", "-v", "logs:/v", script=counter("/v/log"))
        self.run_container("sharing", "-l", "panal.backup=live", "-v", "shared:/v")
        self.run_container("db", "-v", "shared:/v", script=counter("/v/log"))
        self.back_up()
        self.assertEqual((sorted(self.pauses()), self.warned_items()), (["above", "below", "db", "sharing"], ["logs"]))

    def test_the_items_of_a_container_are_from_one_instant(self):
        self.set_target(self.storage.directory(), "--keep", "all")
        device, file = self.storage.directory("device").directory, self.storage.write("file", "")
        self.panal("volume", "create", "-d", "panal", "pooled").check()
        self.panal("volume", "create", "-o", "type=none", "-o", "o=bind", "-o", "device=" + device, "bound").check()
        self.run_container("db", "-l", "panal.backup.binds=/c,/file", "-v", "plain:/a", "-v", "pooled:/b", "-v", "bound:/c", "-v", file + ":/file",
                           script=counter("/a/log", "/b/log", "/c/log", "/file"))
        self.back_up()
        self.assertEqual((self.pauses(), self.warned_items()), (["db"], []))
        self.panal("backup", "restore", "--volume", file, "--to", file + ".copy").check()
        logs = [*(self.stored(volume, "log") for volume in ("plain", "pooled", "bound")), Path(file + ".copy").read_text(encoding="ascii")]
        counts = [log.count("\n") for log in logs]
        self.assertTrue(0 < max(counts) <= min(counts) + 1, counts)

    def test_an_item_that_changes_after_its_own_pass_is_read_again(self):
        first = self.create_volume("first")
        self.run_container("db", "-v", "first:/a", "-v", "second:/b")
        self.back_up_through(lambda repository, directory: repository.startswith("volume-second") and self.storage.write(first + "/note", "late"))
        self.assertEqual((self.pauses(), self.stored("first", "note")), (["db"], "late"))

    def test_a_container_that_starts_during_the_pause_is_paused_too(self):
        data = self.create_volume("data")
        prevent_local_copy(data)
        self.run_container("db", "-v", "data:/v", script=counter("/v/log"))

        def start_another(_repository, directory):
            if directory == "locks" and self.is_paused() and not os.path.exists(data + "/late"):
                self.run_container("late", "-v", "data:/v", script=counter("/v/late"))
                self.wait(lambda: os.path.exists(data + "/late"), "the new container writes")
        self.back_up_through(start_another)
        self.assertEqual((sorted(self.pauses()), self.warned_items()), (["db", "db", "late"], []))

    def test_a_host_process_leaves_a_warning(self):
        self.enterContext(changed_when_opened(self.storage.write(self.create_volume("data") + "/note", "text"), os.utime, FAN_ALLOW))
        self.run_container("db", "-v", "data:/v")
        self.set_target(self.storage.directory(), "--keep", "all")
        self.assertEqual((self.pauses(), self.warned_items()), (["db"], ["data"]))

    def test_a_file_that_vanishes_as_it_is_opened_is_no_failure(self):
        data = self.create_volume("data")
        self.storage.write(data + "/note", "text")
        self.enterContext(changed_when_opened(self.storage.write(data + "/journal", "text"), os.unlink, FAN_DENY))
        self.set_target(self.storage.directory(), "--keep", "all")
        self.assertEqual((self.warned_items(), self.stored("data", "note")), ([], "text"))

    def test_requests_and_probes_outlast_the_pause(self):
        data, host = self.create_volume("data"), self.cluster.host(1)
        prevent_local_copy(data)
        hold = Path(self.storage.write(self.storage.directory("gate").directory + "/hold", ""))
        probe = "[ -e /gate/hold ] || exit 0; touch /v/probing; while [ -e /gate/hold ]; do sleep 0.2; done; exit 1"
        self.run_container("db", "-v", "data:/v", "-v", f"{hold.parent}:/gate:ro", "--health-cmd", probe, "--health-interval", "1s", "--health-timeout", "1h",
                           "--health-retries", "1", script=counter("/v/log"))
        self.panal("run", "-d", "--name", "web", "-v", "data:/v", "-l", "panal.ingress=web.test port=3000 tls=off", "echo").check()
        client, connections, problems = Client.of_node(self.cluster, 1), [], {}
        client.wait("web.test")
        self.wait(lambda: os.path.exists(data + "/probing"), "a probe runs")

        def act(_repository, directory):
            if directory == "snapshots" and self.is_paused():
                hold.unlink()
                problems.update(self.problems())
                connections.append(client.connection("web.test"))
                connections[0].request("GET", "/")
        self.back_up_through(act)
        self.addCleanup(connections[0].close)
        self.assertEqual(connections[0].getresponse().status, 200)
        self.wait(lambda: host.inspect("db")["State"]["Health"]["Status"] == "healthy", "the next probe passes")
        self.assertEqual((self.containers_with_event("health_status: unhealthy"), problems), ([], {}))

    def test_a_link_without_a_container_is_followed_only_to_where_it_led(self):
        link = Path(self.storage.root, "link")
        for name in ("first", "second"):
            self.storage.write(self.storage.directory(name).directory + "/note", name)
        link.symlink_to("first")
        self.run_container("db", "-l", "panal.backup.binds=/v", "-v", f"{link}:/v")
        self.set_target(self.storage.directory(), "--keep", "all")
        self.panal("rm", "-f", "db").check()
        self.storage.write("first/note", "later")
        self.back_up()
        link.unlink()
        link.symlink_to("second")
        self.assertIn("no container mounts it", self.panal("backup", "now").check(1).out)
        self.assertEqual(self.stored(str(link), "note"), "later")

    def test_a_crash_leaves_no_local_copy(self):
        host, uploading, ended = self.cluster.host(1), threading.Event(), threading.Event()
        copies = host.data_root + "/backup-copies"
        self.addCleanup(ended.set)
        self.back_up_through(lambda *_: os.path.exists(copies) and (uploading.set(), ended.wait()))
        self.run_container("db", "-v", "data:/v", script=counter("/v/log"))
        self.panal("backup", "now", "-d").check()
        self.wait(uploading.is_set, "the copy is being uploaded")
        self.panal("rm", "-f", "db").check()
        host.kill9()
        self.assertTrue(os.path.exists(copies))
        host.start()
        self.panal("backup", "pause").check()
        self.wait(lambda: not os.path.exists(copies), "the copy is removed")

    def test_a_local_copy_does_not_fill_the_disk(self):
        host = self.cluster.host(1)
        self.set_target(self.storage.directory(), "--keep", "all")
        os.mkdir(copies := host.data_root + "/backup-copies")
        host.run_in("nsenter", "-t", str(host.engine_pid), "-m", "mount", "-t", "tmpfs", "-o", "size=10m", "small", copies).check()
        self.storage.write(self.create_volume("data") + "/bulk", "x" * 9_800_000)
        self.run_container("db", "-v", "data:/v", script=counter("/v/log"))
        self.back_up()
        self.assertEqual((self.pauses(), self.warned_items()), (["db"], []))
        self.assertIn("less than 10%", host.engine_log(100))
