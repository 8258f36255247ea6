"""Behavior of containers that Docker's users and tools rely on. Every test passes on dockerd 28.5, unless it is skipped there."""

import contextlib
import io
import json
import os
import re
import socket
import sqlite3
import tarfile
import time
import unittest
import urllib.parse

import lab
from case import EngineCase, OwnHostCase
from lab import until

IDLE = ("alpine", "sleep", "1000")


def create(host, name, version="1.51", command=("sleep", "1000"), config=None, **host_config):
    body = {"Image": "alpine", "Cmd": list(command), "HostConfig": host_config, **(config or {})}
    return host.api("POST", f"/v{version}/containers/create?name={name}", body)


def run(host, name, **options):
    identity = create(host, name, **options).expect().json["Id"]
    host.api("POST", f"/containers/{name}/start").expect()
    return identity


def filters(**values):
    return "filters=" + urllib.parse.quote(json.dumps(values))


class ReferencesTest(EngineCase):
    def test_a_reused_name_does_not_form_a_cycle(self):
        first = run(self.host, "aa", IpcMode="shareable")
        run(self.host, "bb", IpcMode="container:aa", NetworkMode="container:aa")
        modes = self.host.inspect("bb")["HostConfig"]
        self.assertEqual((modes["IpcMode"], modes["NetworkMode"]), (f"container:{first}",) * 2)
        self.docker("rm", "-f", "aa").check()
        result = self.docker("run", "-d", "--name", "aa", "--ipc", "container:bb", "alpine", "true")
        self.assertNotEqual(result.code, 0)
        if not lab.IS_DOCKERD:
            self.assertIn("container bb shares the namespace of a container that has been removed", result.err)
        self.assertTrue(self.host.is_running("bb"))

    def test_a_missing_container_is_rejected_at_creation(self):
        for field in ("IpcMode", "PidMode"):
            response = create(self.host, "box", **{field: "container:nosuch"})
            self.assertEqual((response.status, response.message), (400, "No such container: nosuch"))

    def test_name_files_are_shared_with_the_network(self):
        run(self.host, "vpn")
        run(self.host, "inside", NetworkMode="container:vpn")
        self.host.exec("vpn", "sh", "-c", "echo nameserver 192.0.2.9 > /etc/resolv.conf").check()
        self.assertEqual(self.host.exec("inside", "cat", "/etc/resolv.conf").line, "nameserver 192.0.2.9")
        self.assertEqual(self.host.inspect("inside")["ResolvConfPath"], self.host.inspect("vpn")["ResolvConfPath"])

    @unittest.skipIf(lab.IS_DOCKERD, "Panal's removal waits for a download, which makes the race certain")
    def test_requests_that_wait_for_a_removal_fail(self):
        run(self.host, "doomed", command=("dd", "if=/dev/zero", "of=/big", "bs=1M", "count=16"))
        self.host.wait_exited("doomed")
        self.host.api("POST", "/networks/create", {"Name": "other"}).expect()

        def send(method, path, body=None):
            connection = lab.UnixConnection(self.host.socket, lab.LONGEST_WAIT)
            self.addCleanup(connection.close)
            connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
            return connection
        download = send("GET", "/containers/doomed/archive?path=/big").getresponse()
        removal = send("DELETE", "/containers/doomed")
        until(lambda: self.host.inspect("doomed")["State"]["Status"] == "removing", "the removal has begun")
        waiting = [send("POST", "/containers/doomed/rename?name=renamed"), send("POST", "/containers/doomed/update", {"CpuShares": 5}),
                   send("POST", "/networks/other/connect", {"Container": "doomed"}), send("POST", "/networks/bridge/disconnect", {"Container": "doomed"})]
        self.host.api("GET", "/_ping").expect()
        download.read()
        self.assertEqual(removal.getresponse().status, 204)
        for connection in waiting:
            self.assertIn(connection.getresponse().status, (404, 409))
        create(self.host, "renamed").expect(201)
        self.host.restart()
        self.assertEqual([row["Names"] for row in self.host.containers()], [["/renamed"]])


class InitLayerTest(EngineCase):
    def names_in_top_layer(self, image):
        with tarfile.open(fileobj=io.BytesIO(self.host.api("GET", f"/images/{image}/get").body)) as archive:
            top = json.load(archive.extractfile("manifest.json"))[0]["Layers"][-1]
            with tarfile.open(fileobj=io.BytesIO(archive.extractfile(top).read())) as layer:
                return layer.getnames()

    def test_the_files_exist_and_are_no_change(self):
        run(self.host, "box")
        self.assertEqual(self.host.exec("box", "sh", "-c", "stat -c '%a %s' /.dockerenv; readlink /etc/mtab; touch /mine").lines, ["755 0", "/proc/mounts"])
        self.assertEqual(self.docker("diff", "box").check().lines, ["A /mine"])
        self.docker("commit", "box", "committed").check()
        self.assertEqual(self.names_in_top_layer("committed"), ["mine"])
        self.host.exec("box", "rm", "/.dockerenv").check()
        self.assertIn("D /.dockerenv", self.docker("diff", "box").lines)

    def test_the_image_decides_the_attributes_of_etc(self):
        dockerfile = "FROM alpine\nRUN test -f /.dockerenv && test -L /etc/mtab && chown 7:8 /etc && chmod 775 /etc\n"
        self.docker("build", "-t", "owned", "-", input=dockerfile).check()
        self.assertEqual(self.names_in_top_layer("owned"), ["etc"])
        self.assertEqual(self.docker("run", "--rm", "--read-only", "owned", "stat", "-c", "%a %u %g", "/etc", "/.dockerenv").check().lines, ["775 7 8", "755 0 0"])


class StreamsTest(EngineCase):
    def attach(self, name, body=b"", length_header=None):
        connection = socket.socket(socket.AF_UNIX)
        self.addCleanup(connection.close)
        connection.settimeout(lab.LONGEST_WAIT * lab.SLOW)
        connection.connect(self.host.socket)
        head = (f"POST /containers/{name}/attach?stream=1&stdin=1&stdout=1 HTTP/1.1\r\nHost: docker\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n"
                f"{length_header or f'Content-Length: {len(body)}'}\r\n\r\n")
        connection.sendall(head.encode() + body)
        response = connection.makefile("rb")
        self.addCleanup(response.close)
        while response.readline().strip():
            pass
        return connection, response

    def test_the_body_of_an_attach_request_is_not_input(self):
        for name, request in (("sized", {"body": b'{"stream":true,"hijack":true}'}), ("chunked", {"length_header": "Transfer-Encoding: chunked"})):
            run(self.host, name, command=("cat",), config={"OpenStdin": True, "StdinOnce": True})
            connection, response = self.attach(name, **request)
            connection.sendall(b"12345")
            connection.shutdown(socket.SHUT_WR)
            self.assertEqual(response.read()[8:], b"12345")

    def test_the_exit_code_is_recorded_before_the_stream_ends(self):
        create(self.host, "box", command=("sh", "-c", "exit 7"), NetworkMode="none").expect()
        for _ in range(10):
            _, response = self.attach("box")
            self.host.api("POST", "/containers/box/start").expect()
            response.read()
            state = self.host.inspect("box")["State"]
            self.assertEqual((state["Status"], state["ExitCode"]), ("exited", 7))

    def test_following_a_log_ends_with_the_run(self):
        run(self.host, "box", command=("sh", "-c", "echo up; until rm /stop 2> /dev/null; do sleep 0.05; done"), RestartPolicy={"Name": "always"})
        stream = self.host.stream("logs", "-f", "box")
        stream.read_until("up\n")
        self.host.exec("box", "touch", "/stop")
        self.assertCode(stream.finish(), 0)


class ExecTest(EngineCase):
    def test_an_unknown_user_is_rejected_at_creation(self):
        run(self.host, "box")
        self.assertFails(self.docker("exec", "-u", "nosuch", "box", "true"), "unable to find user nosuch")
        self.assertEqual(self.host.api("POST", "/containers/box/exec", {"Cmd": ["true"], "User": "0:nosuch"}).status, 400)

    def test_an_exec_has_the_oom_score_of_its_container(self):
        run(self.host, "box", OomScoreAdj=200)
        for _ in range(3):
            self.assertEqual(self.host.exec("box", "cat", "/proc/self/oom_score_adj").line, "200")

    def test_a_terminal_has_its_size_from_the_start(self):
        run(self.host, "box")
        for _ in range(3):
            request = {"Cmd": ["stty", "size"], "Tty": True, "AttachStdout": True, "ConsoleSize": [31, 97]}
            identity = self.host.api("POST", "/containers/box/exec", request).expect().json["Id"]
            self.assertEqual(self.host.api("POST", f"/exec/{identity}/start", {"Tty": True}).body.split(), [b"31", b"97"])
        self.assertGreater(self.host.api("GET", f"/exec/{identity}/json").json["Pid"], 0)

    @unittest.skipIf(lab.IS_DOCKERD, "Docker kills only the first process")
    def test_a_health_check_that_times_out_leaves_no_process(self):
        script = "mkdir /once 2> /dev/null || exit 0; (sleep 300 &); setsid sleep 301 & sleep 302 | cat"
        run(self.host, "box", config={"Healthcheck": {"Test": ["CMD-SHELL", script], "Interval": 10**8, "Timeout": 5 * 10**8}})
        until(lambda: self.host.inspect("box")["State"]["Health"]["Status"] == "healthy", "the second check has passed")
        until(lambda: "sleep 30" not in self.docker("top", "box").check().out, "the processes of the first check are gone")
        self.assertTrue(self.host.is_running("box"))


class MountsTest(EngineCase):
    def test_the_source_of_a_bind_is_created_at_every_start(self):
        source = os.path.join(self.host.scratch, "cache")
        os.mkdir(source)
        create(self.host, "strict", Mounts=[{"Type": "bind", "Source": source, "Target": "/cache"}]).expect()
        create(self.host, "box", command=("touch", "/cache/file"), Binds=[source + ":/cache"]).expect()
        os.rmdir(source)
        self.assertFails(self.docker("start", "strict"), "bind source path does not exist: " + source)
        self.docker("start", "-a", "box").check()
        self.assertEqual(os.listdir(source), ["file"])

    def test_a_subpath_may_not_leave_its_volume(self):
        self.docker("run", "--rm", "-v", "data:/v", "alpine", "sh", "-c", "mkdir /v/d; touch /v/d/f; ln -s d /v/inside; ln -s / /v/root; ln -s ../../.. /v/up").check()
        self.assertEqual(self.docker("run", "--rm", "--mount", "src=data,dst=/m,volume-subpath=inside", "alpine", "ls", "/m").check().line, "f")
        for link in ("root", "up"):
            self.assertFails(self.docker("run", "--rm", "--mount", f"src=data,dst=/m,volume-subpath={link}", "alpine", "true"), "escapes the base directory", code=125)

    def test_a_mount_point_behind_a_dangling_link_in_a_volume(self):
        self.docker("run", "--rm", "-v", "outer:/v", "alpine", "ln", "-s", "releases/1", "/v/current").check()
        script = "touch /app/current/uploads/f && grep -c ' /app/releases/1/uploads ' /proc/mounts"
        self.assertEqual(self.docker("run", "--rm", "-v", "outer:/app", "-v", "inner:/app/current/uploads", "alpine", "sh", "-c", script).check().line, "1")

    def test_a_bind_of_the_data_root_follows_the_host(self):
        run(self.host, "box", Binds=[self.host.data_root + "/volumes:/volumes", "/:/host:ro"])
        self.assertEqual([mount["Propagation"] for mount in self.host.inspect("box")["Mounts"]], ["rslave", "rslave"])
        self.assertIn(" master:", self.host.exec("box", "grep", " /volumes ", "/proc/self/mountinfo").out)

    def test_prune_keeps_volumes_with_driver_options(self):
        self.host.api("POST", "/volumes/create", {"Name": "remote", "DriverOpts": {"type": "tmpfs", "device": "tmpfs"}}).expect()
        self.host.api("POST", "/volumes/create", {"Name": "plain"}).expect()
        self.assertEqual(self.host.api("POST", "/volumes/prune?" + filters(all=["true"])).json["VolumesDeleted"], ["plain"])


class RequestsTest(EngineCase):
    engine_flags = ("--default-cgroupns-mode=private", "--init", "--experimental")

    def test_the_version_is_a_docker_release(self):
        version = self.host.api("GET", "/version").json
        self.assertEqual(self.host.api("GET", "/info").json["ServerVersion"], version["Version"])
        self.assertEqual(re.findall(r"\d+\.\d+\.\d+", version["Version"]), ["29.6.0"])
        self.assertEqual(self.host.api("GET", "/_ping").headers["Docker-Experimental"], "true")
        if not lab.IS_DOCKERD:
            with open(os.path.join(lab.REPO, "VERSION")) as file:
                self.assertIn(("Panal", file.read().strip()), [(part["Name"], part["Version"]) for part in version["Components"]])

    def test_defaults_in_inspect(self):
        self.docker("create", "--name", "box", "--mac-address", "02:11:22:33:44:55", "--pids-limit", "-1", *IDLE).check()
        box = self.host.inspect("box")
        self.assertEqual([box["HostConfig"].get(key) for key in ("Runtime", "Init", "PidsLimit")], ["runc", None, None])
        self.assertEqual(box["Config"]["MacAddress"], "02:11:22:33:44:55")
        self.assertEqual(self.docker("run", "--rm", "--network", "host", "alpine", "sh", "-c", "echo $HOSTNAME; cat /proc/1/comm").lines, [self.host.name, "docker-init"])

    def test_older_api_versions_keep_their_behavior(self):
        create(self.host, "old", version="1.39", Annotations={"a": "b"}).expect()
        options = self.host.inspect("old")["HostConfig"]
        on_cgroup_v2 = self.host.api("GET", "/info").json["CgroupVersion"] == "2"
        self.assertEqual((options["CgroupnsMode"], options["IpcMode"], options.get("Annotations")), ("private" if on_cgroup_v2 else "host", "shareable", None))
        mount = {"Type": "volume", "Source": "data", "Target": "/m", "VolumeOptions": {"Subpath": "a"}}
        self.assertIn("needs API v1.45", create(self.host, "box", version="1.44", Mounts=[mount]).expect(400).message)
        self.host.api("POST", "/networks/create", {"Name": "mine"}).expect()
        identity = run(self.host, "member", NetworkMode="mine")
        self.assertEqual(self.host.api("GET", "/v1.44/containers/member/json").json["NetworkSettings"]["Networks"]["mine"]["Aliases"], [identity[:12]])
        self.assertIn("seccomp", self.host.api("GET", "/v1.24/info").json["SecurityOptions"])

    def test_harmless_values_are_accepted(self):
        create(self.host, "box", CpuCount=2, CpuPercent=50, CapAdd="NET_ADMIN", SecurityOpt=["label=type:container_runtime_t"]).expect(201)
        self.assertIn(b'"create"', self.host.api("GET", f"/events?since=1&until={time.time():.9f}&" + filters(unknown=["x"], container=["box"])).expect().body)
        self.host.api("POST", "/containers/box/wait?condition=").expect(200)
        self.host.api("POST", "/containers/box/start", {"Binds": ["/tmp:/tmp"]}).expect(400)
        self.host.api("POST", "/containers/box/start", {}).expect(204)

    def test_only_the_status_filter_includes_stopped_containers(self):
        run(self.host, "box", command=("true",), config={"Healthcheck": {"Test": ["CMD", "true"]}})
        self.host.wait_exited("box")
        for query, count in ((filters(health=["unhealthy"]), 0), (filters(exited=["0"]), 0), (filters(status=["exited"]), 1), ("all=1&" + filters(exited=["0"]), 1)):
            self.assertEqual(len(self.host.api("GET", "/containers/json?" + query).json), count, query)


@unittest.skipIf(lab.IS_DOCKERD, "Panal differs on purpose")
class DifferencesTest(EngineCase):
    def test_another_signal_leaves_the_restart_policy_in_force(self):
        run(self.host, "box", command=("sh", "-c", "trap 'exit 3' HUP; echo up; while :; do sleep 0.05; done"), RestartPolicy={"Name": "unless-stopped"})
        self.host.wait_logs("box", "up")
        self.host.api("POST", "/containers/box/kill?signal=HUP").expect()
        self.host.wait_logs("box", "up\nup\n")

    def test_a_created_container_with_rm_survives_the_daemon(self):
        create(self.host, "box", AutoRemove=True).expect()
        self.host.restart()
        self.host.api("POST", "/containers/box/start").expect(204)

    def test_a_container_with_rm_does_not_sync(self):
        run(self.host, "box", AutoRemove=True)
        self.assertIn("volatile", self.host.exec("box", "grep", " / overlay ", "/proc/mounts").out)

    def test_the_cgroup_is_below_panal(self):
        identity = run(self.host, "box", CgroupnsMode="host")
        self.assertIn(f":/panal/{identity}", self.host.exec("box", "cat", "/proc/self/cgroup").out)

    def test_read_only_binds_are_recursive_at_every_api_version(self):
        self.host.run_in("sh", "-c", "mkdir -p /run/outer/inner && mount -t tmpfs inner /run/outer/inner").check()
        run(self.host, "box", version="1.43", Binds=["/run/outer:/outer:ro"])
        self.assertIn("Read-only file system", self.host.exec("box", "touch", "/outer/inner/file").err)

    def test_checkpoints_are_rejected(self):
        create(self.host, "box").expect()
        self.assertIn("checkpoint", self.host.api("POST", "/containers/box/start?checkpoint=one").expect(400).message)
        self.assertIn("checkpoint", self.host.api("DELETE", "/containers/box/checkpoints/one").expect(501).message)


class DaemonRestartTest(OwnHostCase):
    def test_without_live_restore_a_killed_daemon_stops_containers_later(self):
        self.host.engine_flags = ["--live-restore=false"]
        self.host.restart()
        script = ("sh", "-c", "trap 'exit 3' TERM; echo up; while :; do sleep 0.05; done")
        run(self.host, "plain", command=script)
        run(self.host, "policy", command=script, RestartPolicy={"Name": "always"})
        before = self.host.inspect("policy")["State"]["StartedAt"]
        self.host.wait_logs("plain", "up")
        self.host.wait_logs("policy", "up")
        self.host.kill9()
        self.host.start()
        self.assertFalse(self.host.is_running("plain"))
        until(lambda: self.host.inspect("policy")["State"]["StartedAt"] != before, "the restart policy has started it again")

    @unittest.skipIf(lab.IS_DOCKERD, "edits Panal's database")
    def test_state_of_release_0_5_0(self):
        """References by name and container.log, as that release stored them."""
        first = run(self.host, "aa", IpcMode="shareable")
        second = run(self.host, "bb", IpcMode="container:aa", command=("sh", "-c", "echo before; until [ -e /go ]; do sleep 0.05; done; echo after; sleep 1000"))
        create(self.host, "cc", IpcMode="container:bb").expect()
        self.host.stop()
        directory = f"{self.host.data_root}/containers/{second}"
        os.rename(directory + "/output", directory + "/container.log")
        with contextlib.closing(sqlite3.connect(self.host.data_root + "/node.db")) as database, database:
            for identity, old, new in ((first, "shareable", "container:bb"), (second, f"container:{first}", "container:aa")):
                database.execute("UPDATE rows SET json = replace(json, ?, ?) WHERE id = ?", (old, new, identity))
        self.host.start()
        self.assertFails(self.docker("start", "cc"), "refers back to itself")
        self.host.exec("bb", "touch", "/go").check()
        self.host.wait_logs("bb", "before\nafter\n")
        self.assertEqual([name for name in os.listdir(directory) if "log" in name], [second + "-json.log"])
