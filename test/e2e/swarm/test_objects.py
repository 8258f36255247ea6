"""Task options, swarm objects and membership through the API: stored values, list filters and lookups by name."""

import json
import socket
import urllib.parse

import net
from case import OwnClusterCase, SwarmCase
from lab import until

FOREVER = ["sh", "-c", "trap 'exit 0' TERM HUP USR1; sleep 100000 & wait"]
SECOND = 10**9


class _ObjectCase(SwarmCase):
    managers, workers = 1, 0

    def setUp(self):
        super().setUp()
        self.api = self.cluster.host(1).api

    def box(self, name="box", *options, command=FOREVER):
        """A service of one task that runs."""
        identity = self.create(name, "--update-monitor", "100ms", *options, image="alpine", command=command)
        self.cluster.wait_tasks(name, 1)
        return identity

    def container(self, service="box"):
        (_, identity), = self.cluster.containers(service)
        return self.cluster.host(1).inspect(identity)

    def run_in(self, *command, service="box"):
        return self.cluster.exec(service, *command).check().out

    def names(self, path, **filters):
        answer = self.api("GET", f"{path}?filters={urllib.parse.quote(json.dumps(filters))}").expect().json
        return sorted(item["Spec"]["Name"] for item in answer)


class TaskOptionsTest(_ObjectCase):
    def test_what_a_container_may_have_a_task_may_have(self):
        self.box("box", "--user", "root:root", "--group", "wheel", "--group", "777", "--tty", "--mount", "type=tmpfs,target=/small,tmpfs-size=1m", "--init",
                 "--mount", "type=volume,source=kinds,target=/kept,volume-nocopy", "--env", "A=b", "--env", "A=c", "--limit-pids", "300")
        self.assertEqual(self.run_in("id").strip(), "uid=0(root) gid=0(root) groups=0(root),10(wheel),777")
        self.assertRegex(self.run_in("cat", "/proc/mounts"), r"tmpfs /small tmpfs \S*size=1024k")
        box = self.container()
        self.assertEqual((box["Config"]["Tty"], box["HostConfig"]["Init"], box["HostConfig"]["PidsLimit"]), (True, True, 300))
        self.assertIn("A=c", box["Config"]["Env"])
        self.assertNotIn("A=b", box["Config"]["Env"])
        mounts = {mount["Target"]: mount for mount in box["HostConfig"]["Mounts"]}
        self.assertTrue(mounts["/kept"]["VolumeOptions"]["NoCopy"])
        self.assertEqual(mounts["/small"]["TmpfsOptions"]["SizeBytes"], 1 << 20)
        plain = self.docker("run", "-d", "alpine", "sleep", "1000").check().line
        for wanted, found in (("true", box["Id"]), ("false", plain)):
            self.assertEqual(self.docker("ps", "-aq", "--no-trunc", "--filter", "is-task=" + wanted).check().lines, [found])
        changes = ["--dns-add", "192.0.2.4", "--dns-search-add", "hive.test", "--dns-option-add", "timeout:3", "--stop-signal", "SIGHUP", "--limit-pids", "0", "--tty=false", "--group-rm", "wheel"]
        self.docker("service", "update", "-d", *changes, "box").check()
        until(lambda: any(identity != box["Id"] for _, identity in self.cluster.containers("box")), "the next container runs")
        self.cluster.wait_tasks("box", 1)
        box = self.container()
        self.assertEqual((box["Config"]["Tty"], box["Config"]["StopSignal"], box["HostConfig"]["PidsLimit"]), (False, "SIGHUP", None))
        self.assertRegex(self.run_in("cat", "/etc/resolv.conf"), r"search hive\.test\n(.*\n)*options .*timeout:3")
        self.assertEqual(self.run_in("id").strip(), "uid=0(root) gid=0(root) groups=0(root),777")

    def test_published_ports_keep_the_order_of_the_spec(self):
        self.create("ports", "--replicas", "0", "--publish", "81", "--publish", "8082:82", image="alpine")
        service = until(lambda: (found := self.api("GET", "/services/ports").json)["Endpoint"].get("Ports") and found, "the ports are allocated")
        self.assertEqual([port["TargetPort"] for port in service["Spec"]["EndpointSpec"]["Ports"]], [81, 82])
        self.assertEqual([port["TargetPort"] for port in service["Endpoint"]["Ports"]], [81, 82])

    def test_rollback_needs_the_objects_of_the_previous_spec(self):
        self.docker("secret", "create", "gone", "-", input="content").check()
        self.create("back", "--replicas", "0", "--secret", "gone", image="alpine")
        self.docker("service", "update", "-d", "--secret-rm", "gone", "back").check()
        self.docker("secret", "rm", "gone").check()
        self.assertIn("secret gone not found", self.docker("service", "rollback", "-d", "back").err)
        self.assertFalse(self.api("GET", "/services/back").json["Spec"]["TaskTemplate"]["ContainerSpec"].get("Secrets"))

    def test_files(self):
        """Secrets and configs where people want them, the same one twice, and templates that name others."""
        for kind in ("secret", "config"):
            self.docker(kind, "create", "word", "-", input=f"a {kind}").check()
            text = "{{.Service.Name}} {{secret \"word\"}} {{config \"/deep/er\"}}"
            self.docker(kind, "create", "--template-driver", "golang", "form", "-", input=text).check()
        self.box("box", "--secret", "word", "--secret", "source=word,target=/etc/word,mode=0777", "--secret", "source=word,target=../up", "--secret", "source=form,target=a/b",
                 "--config", "source=word,target=/deep/er", "--config", "word", "--config", "source=form,target=/form,mode=0440")
        read = lambda *paths: [self.run_in("cat", path) for path in paths]
        self.assertEqual(read("/run/secrets/word", "/etc/word", "/run/up"), ["a secret"] * 3)
        self.assertEqual(read("/deep/er", "/word"), ["a config"] * 2)
        self.assertEqual(read("/run/secrets/a/b", "/form"), ["box a secret a config"] * 2)
        self.assertEqual(self.run_in("stat", "-c", "%a", "/etc/word", "/form"), "777\n440\n")
        self.assertRegex(self.run_in("cat", "/proc/mounts"), " /form tmpfs ")

    def test_logs(self):
        self.box("seen", "--tty", command=["sh", "-c", "trap 'exit 0' TERM; echo out; echo err >&2; sleep 1000 & wait"])
        until(lambda: self.docker("service", "logs", "--raw", "seen").check().out == "out\r\nerr\r\n", "what a terminal shows")
        self.box("box", "--env", "WHO=me", "--log-driver", "json-file", "--log-opt", "env=WHO", command=["sh", "-c", "trap 'exit 0' TERM; echo words; sleep 1000 & wait"])
        until(lambda: "words" in self.docker("service", "logs", "box").out, "its words")
        self.assertRegex(self.docker("service", "logs", "--details", "--raw", "box").out, r"WHO=me.* words")
        self.assertRegex(self.docker("service", "logs", "--details", "box").out, r"\| .*WHO=me.* words")
        much = "line=$(printf %010000d 7); for i in $(seq 6800); do echo $line; done; echo the end"
        self.box("long", command=["sh", "-c", f"trap 'exit 0' TERM; {much}; sleep 1000 & wait"])
        until(lambda: self.docker("service", "logs", "--raw", "--tail", "1", "long").out == "the end\n", "all is said")
        self.assertEqual(len(self.docker("service", "logs", "--raw", "long").out), 6800 * 10_001 + len("the end\n"))
        self.docker("rm", "-f", self.container()["Id"]).check()
        self.docker("service", "logs", "--tail", "2", "box", timeout=5).check()


class ObjectApiTest(_ObjectCase):
    def test_what_was_given_is_given_back(self):
        """Each field of a long specification, as a program wrote it."""
        container = {
            "Image": "alpine", "Labels": {"a": "b"}, "Command": ["sh"], "Args": ["-c", "sleep 1000"], "Hostname": "box", "Env": ["A=1"], "Dir": "/tmp", "User": "root", "Groups": ["wheel"], "TTY": True,
            "OpenStdin": True, "ReadOnly": True, "StopSignal": "SIGINT", "StopGracePeriod": SECOND, "Hosts": ["192.0.2.8 there"], "Init": True, "Isolation": "default", "Sysctls": {"net.core.somaxconn": "99"},
            "CapabilityAdd": ["CAP_SYS_CHROOT"], "CapabilityDrop": ["CAP_NET_RAW"], "Ulimits": [{"Name": "nofile", "Soft": 100, "Hard": 200}], "DNSConfig": {"Nameservers": ["192.0.2.9"], "Search": ["x.test"]},
            "Mounts": [{"Type": "tmpfs", "Target": "/t", "TmpfsOptions": {"SizeBytes": 1 << 20}}],
            "Healthcheck": {"Test": ["CMD", "true"], "Interval": SECOND, "Timeout": SECOND, "Retries": 3, "StartPeriod": SECOND}}
        rollout = {"Parallelism": 2, "Delay": SECOND, "FailureAction": "continue", "Monitor": SECOND, "MaxFailureRatio": 0.25, "Order": "start-first"}
        spec = {
            "Name": "full", "Labels": {"c": "d"}, "Mode": {"Replicated": {"Replicas": 2}}, "UpdateConfig": rollout, "RollbackConfig": rollout,
            "EndpointSpec": {"Mode": "vip", "Ports": [{"Name": "web", "Protocol": "tcp", "TargetPort": 80, "PublishedPort": 8080, "PublishMode": "ingress"}]},
            "TaskTemplate": {
                "ContainerSpec": container, "ForceUpdate": 1, "Runtime": "container", "LogDriver": {"Name": "json-file", "Options": {"max-size": "1m"}},
                "Resources": {"Limits": {"NanoCPUs": SECOND, "MemoryBytes": 64 << 20, "Pids": 100}, "Reservations": {"NanoCPUs": SECOND // 100, "MemoryBytes": 8 << 20}},
                "RestartPolicy": {"Condition": "on-failure", "Delay": SECOND, "MaxAttempts": 3, "Window": SECOND},
                "Placement": {"Constraints": ["node.role==manager"], "Preferences": [{"Spread": {"SpreadDescriptor": "node.labels.rack"}}], "MaxReplicas": 2, "Platforms": [{"OS": "linux"}]}}}
        self.assertEqual(self.api("GET", "/services").json, [])
        identity = self.api("POST", "/services/create", spec).expect(201).json["ID"]
        self.assertEqual(self.api("GET", "/services/" + identity).json["Spec"], spec)
        again = self.api("POST", "/services/create", {**spec, "EndpointSpec": {}})
        self.assertEqual(again.status, 409)
        self.assertIn("name conflicts with an existing object: service full already exists", again.message)
        self.cluster.wait_tasks("full", 2)
        self.assertNotIn("ServiceStatus", self.api("GET", "/services").json[0])
        status = self.api("GET", "/services?status=true").json[0]["ServiceStatus"]
        self.assertEqual((status["RunningTasks"], status["DesiredTasks"]), (2, 2))

    def test_lists_are_narrowed(self):
        for name, mode in (("web-cache", "replicated"), ("web", "global"), ("other", "replicated")):
            self.create(name, "--mode", mode)
        listed = lambda *options: sorted(self.docker("service", "ls", "--format", "{{.Name}}", *options).check().lines)
        self.assertEqual(listed("-f", "name=web"), ["web", "web-cache"])
        self.assertEqual(listed("-f", "name=web-cache"), ["web-cache"])
        self.assertEqual(listed("-f", "mode=global"), ["web"])
        self.assertFails(self.docker("service", "ls", "-f", "mode=some"), "Invalid mode filter: 'some'")
        self.assertFails(self.docker("node", "ls", "-f", "membership=some"), "Invalid membership filter: 'some'")
        self.assertFails(self.docker("node", "ls", "-f", "role=boss"), "Invalid role filter: 'boss'")
        self.assertEqual(self.docker("node", "ls", "-f", "role=Manager", "-f", "name=nod", "--format", "{{.Hostname}}").check().lines, ["node1"])
        self.assertIn({"Type": "Log", "Name": "local"}, self.inspect("self", "node")["Description"]["Engine"]["Plugins"])
        self.cluster.wait_tasks("web", 1)
        self.assertEqual(len(self.docker("service", "ps", "-q", "-f", "name=web-cache.1", "web-cache").check().lines), 1)
        self.assertEqual(self.docker("service", "ps", "-q", "-f", "name=none", "web-cache").check().lines, [])
        self.assertEqual(len(self.docker("node", "ps", "-q", "-f", "name=web", "self").check().lines), 2)

    def test_secrets_and_configs_are_found(self):
        for kind in ("secret", "config"):
            with self.subTest(kind):
                path = f"/{kind}s"
                self.assertEqual(self.api("GET", path).json, [])
                one = self.docker(kind, "create", "-l", "tier=front", "one", "-", input="x").check().line
                two = self.docker(kind, "create", "-l", "tier=back", "two", "-", input="x").check().line
                self.assertEqual([self.names(path, **wish) for wish in ({"name": ["one"]}, {"id": [two]}, {"label": ["tier"]}, {"label": ["tier=back"]})], [["one"], ["two"], ["one", "two"], ["two"]])
                for name in (one, "one", one[:12]):
                    item = self.api("GET", f"{path}/{one}").json
                    self.api("POST", f"{path}/{name}/update?version={item['Version']['Index']}", {**item["Spec"], "Labels": {"by": name}}).expect()
                    self.assertEqual(self.api("GET", f"{path}/{one}").json["Spec"]["Labels"], {"by": name})
                item = self.api("GET", f"{path}/{one}").json
                answer = self.api("POST", f"{path}/{one}/update?version={item['Version']['Index']}", {**item["Spec"], "Data": "eHl6"})
                self.assertEqual((answer.status, "only updates to Labels are allowed" in answer.message), (400, True))
                self.assertFails(self.docker(kind, "rm", "on"), "on")  # neither a name nor the beginning of an id
                self.docker(kind, "rm", one[:12], "two").check()
                self.assertEqual(self.api("GET", f"{path}/{one}").status, 404)

    def test_ports(self):
        self.create("box", "--publish", "5005:3000", "--publish", "5006:3000", "--publish", "3000", "--publish", "3000")
        ports = [port["PublishedPort"] for port in until(lambda: self.inspect("box")["Endpoint"].get("Ports"), "the swarm has chosen ports")]
        self.assertEqual((len(set(ports)), ports[:2]), (4, [5005, 5006]))
        for port in ports:
            self.assertIn("Saludos", self.cluster.get_when_up(1, port))
        update = lambda *options: self.docker("service", "update", "-d", *options, "web")
        self.create("web")
        for _ in range(2):
            update("--publish-add", "80:80").check()
        self.assertNotEqual(update("--publish-add", "80:80", "--publish-add", "80:20").code, 0)
        self.assertEqual([(port["PublishedPort"], port["TargetPort"]) for port in self.inspect("web")["Spec"]["EndpointSpec"]["Ports"]], [(80, 80)])

    def test_networks(self):
        create = lambda *options: self.docker("network", "create", *options).check().line
        hive = create("-d", "overlay", "--attachable", "--ipam-opt", "its=own", "hive")
        self.assertEqual(self.cluster.host(1).inspect("hive", "network")["IPAM"]["Options"]["its"], "own")
        self.assertEqual(self.api("GET", "/networks/hive?scope=swarm").json["Id"], hive)
        self.assertEqual(self.api("GET", "/networks/hive?scope=local").status, 404)
        way_in = self.cluster.host(1).inspect("ingress", "network")["Id"]
        create("-d", "overlay", way_in[:2])  # a name that another's id begins with
        self.docker("network", "rm", way_in[:2]).check()
        self.docker("run", "-d", "--name", "by-id", "--network", hive, "--network-alias", "other", "alpine", "sleep", "1000").check()
        self.docker("run", "-d", "--name", "near", "--network", "hive", "alpine", "sleep", "1000").check()
        for name in ("by-id", "other"):
            self.docker("exec", "near", "ping", "-c", "1", "-W", "5", name).check()
        before = self.cluster.host(1).inspect("near")["NetworkSettings"]
        self.assertFails(self.docker("network", "connect", "hive", "near"), "already")
        self.assertEqual(self.cluster.host(1).inspect("near")["NetworkSettings"], before)
        self.box("task", "--network", "name=hive,alias=second-name")
        self.docker("exec", "near", "ping", "-c", "1", "-W", "5", "second-name").check()
        shown = json.loads(self.docker("network", "inspect", "--verbose", "hive").check().out)[0]
        self.assertEqual([peer["IP"] for peer in shown["Peers"]], ["10.77.0.1"])
        vip = self.inspect("task")["Endpoint"]["VirtualIPs"][0]["Addr"].split("/")[0]
        self.assertEqual((shown["Services"]["task"]["VIP"], {task["Name"] for task in shown["Services"][""]["Tasks"]}), (vip, {"by-id", "near"}))
        address = self.container("task")["NetworkSettings"]["Networks"]["hive"]["IPAddress"]
        self.assertEqual([(task["EndpointIP"], task["Info"]) for task in shown["Services"]["task"]["Tasks"]], [(address, {"Host IP": "10.77.0.1"})])
        self.docker("service", "update", "-d", "--network-rm", "hive", "task").check()
        until(lambda: not any("task" in item["Name"] for item in self.cluster.host(1).inspect("hive", "network")["Containers"].values()), "the service is off the network")


class MembershipTest(OwnClusterCase):
    managers, workers = 2, 0
    formed = False

    def test_coming_and_going(self):
        refused = lambda *options: self.docker("swarm", "init", *options)
        self.assertFails(refused("--advertise-addr", "0.0.0.0"), "advertise address must be a non-zero IP address")
        for address in ("0.0.0.0", "0.0.0.0:2000"):
            self.assertFails(refused("--data-path-addr", address), "data path address must be a non-zero IP")
        with net.make_socket(self.cluster.host(1), netns="host") as taken:
            taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            taken.bind(("0.0.0.0", 2377))
            taken.listen()
            self.assertFails(refused(), "address already in use")
        self.docker("swarm", "init").check()
        api = self.cluster.host(2).api
        for token, words in (("", "join token is necessary"), ("words", "invalid join token")):
            answer = api("POST", "/swarm/join", {"ListenAddr": "0.0.0.0:2377", "RemoteAddrs": ["10.77.0.1:2377"], "JoinToken": token})
            self.assertIn(words, answer.message)
        self.assertEqual(api("POST", "/swarm/join", {"ListenAddr": "0.0.0.0:2377", "RemoteAddrs": [""]}).status, 400)
        token = self.cluster.token("worker")
        for _ in range(5):
            self.docker("swarm", "join", "--token", token, "10.77.0.1:2377", node=2).check()
            self.docker("swarm", "leave", node=2).check()
        self.docker("network", "create", "-d", "overlay", "--attachable", "hive").check()
        self.create("all", "--mode", "global", "--network", "hive")
        self.create("Web", "--network", "name=hive,alias=DataBase", "--constraint", "node.hostname==node1")
        self.cluster.wait_tasks("all", 1)
        self.docker("swarm", "join", "--token", token, "10.77.0.1:2377", node=2).check()
        self.cluster.wait_tasks("all", 2)
        for name in ("web", "Web", "database"):  # names are the same in small and capital letters, also from another node
            self.assertIn("Saludos", self.cluster.exec("all", "wget", "-qO-", f"http://{name}:3000/", number=2).out)
        # A container with a policy is back on its network after a restart of the daemon; who was removed is not back in the swarm.
        self.docker("run", "-d", "--name", "kept", "--restart", "always", "--network", "hive", "alpine", "sleep", "1000").check()
        self.docker("stop", "-t", "0", "kept").check()
        identity = self.cluster.host(2).api("GET", "/info").json["Swarm"]["NodeID"]
        self.docker("node", "rm", "-f", identity).check()
        for number in (1, 2):
            self.cluster.host(number).restart()
        self.cluster.wait_manager(1)
        until(lambda: self.cluster.host(1).is_running("kept"), "it runs again")
        self.assertNotIn(identity, self.docker("node", "ls", "-q").check().lines)
        events = self.docker("events", "--since", "10m", "--until", "0s", "--filter", "type=node", "--format", "{{.Action}} {{.Actor.ID}}").check().lines
        self.assertEqual([event for event in events if event in (f"create {identity}", f"remove {identity}")], [f"create {identity}", f"remove {identity}"])
