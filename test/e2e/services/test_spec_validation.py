"""What a service cannot have is refused when it is asked for, not by its tasks for ever; and what its tasks can have, they get."""

import base64
import json
import os

import net
from case import SwarmCase
from lab import until

GOOD = {"Name": "s", "TaskTemplate": {"ContainerSpec": {"Image": "alpine", "Command": ["sleep", "1000"]}}}


class ServiceSpecTest(SwarmCase):
    managers, workers = 1, 0

    def api(self, *arguments):
        return self.cluster.host(1).api(*arguments)

    def spec(self, task=None, container=None, **fields):
        spec = json.loads(json.dumps(GOOD))
        spec.update(fields)
        spec["TaskTemplate"].update(task or {})
        spec["TaskTemplate"]["ContainerSpec"].update(container or {})
        return spec

    def test_refused_at_create_and_update(self):
        made = self.api("POST", "/services/create", GOOD)
        self.assertEqual(made.status, 201, made.body)
        service = self.api("GET", "/services/s").json
        mount = lambda **fields: {"Mounts": [{"Target": "/x", "Type": "volume", **fields}]}
        for spec, words in (
            (self.spec(Mode={"Global": {}, "GlobalJob": {}}), "must specify only one service mode"),
            (self.spec(Mode={"Replicated": {}, "ReplicatedJob": {}}), "must specify only one service mode"),
            (self.spec(task={"Networks": [{"Target": "host"}, {"Target": "bridge"}]}), "cannot be connected to any other network"),
            (self.spec(task={"Networks": [{"Target": "host"}]}, EndpointSpec={"Ports": [{"TargetPort": 80, "PublishedPort": 80}]}), 'cannot remap port 80 on the "host" network'),
            (self.spec(task={"PluginSpec": {}}), "PluginSpec is not supported yet"),
            (self.spec(task={"Resources": {"SwapBytes": 0}}), "SwapBytes requires a memory limit"),
            (self.spec(task={"Resources": {"MemorySwappiness": 101}}), "valid memory swappiness range is 0-100"),
            (self.spec(task={"Resources": {"Reservations": {"GenericResources": [{"DiscreteResourceSpec": {"Kind": "gpu", "Value": -1}}]}}}), "invalid argument for resource gpu"),
            (self.spec(task={"LogDriver": {"Name": "nowhere"}}), "no log driver named 'nowhere'"),
            (self.spec(container={"CapabilityAdd": ["CAP_FLY"]}), 'unknown capability: "CAP_FLY"'),
            (self.spec(container={"Privileges": {"SELinuxContext": {"Type": "spc_t"}}}), "SELinuxContext.Type is not supported yet"),
            (self.spec(container={"Privileges": {"CredentialSpec": {}}}), "CredentialSpec is not supported yet"),
            (self.spec(container={"Privileges": {"Seccomp": {"Mode": "custom"}}}), 'seccomp mode "custom" requires a profile'),
            (self.spec(container={"Privileges": {"Seccomp": {"Mode": "custom", "Profile": "e30="}}}), "seccomp"),
            (self.spec(container={"Privileges": {"AppArmor": {"Mode": "mine"}}}), 'unknown AppArmor mode "mine"'),
            (self.spec(container={"OomScoreAdj": 1001}), "range for oom score adj is [-1000, 1000]"),
            (self.spec(container={"Dir": "relative"}), "needs to be an absolute path"),
            (self.spec(container={"StopSignal": "SIGNOTHING"}), "invalid signal"),
            (self.spec(container={"Hosts": ["nowhere name"]}), "invalid IP address in add-host"),
            (self.spec(container={"Env": ["A={{.Node.Labels}}"]}), "can't evaluate field Labels"),
            (self.spec(container={"Hostname": "{{.Service.Name"}), "unclosed action"),
            (self.spec(container=mount(Source="v", VolumeOptions={"Labels": {"a": "{{fly}}"}})), 'function "fly" not defined'),
            (self.spec(container={"Healthcheck": {"Test": ["PING"]}}), "unknown type in Healthcheck"),
            (self.spec(container=mount(ClusterOptions={})), "ClusterOptions is not supported yet"),
            (self.spec(container=mount(Target="/proc/1")), "cannot be mounted because it is inside /proc"),
        ):
            with self.subTest(words):
                update = self.api("POST", f"/services/s/update?version={service['Version']['Index']}", spec)
                create = self.api("POST", "/services/create", {**spec, "Name": "t"})
                for answer in (create, update):
                    self.assertGreaterEqual(answer.status, 400)
                    self.assertIn(words, answer.json["message"])
        self.assertEqual(self.api("GET", "/services/s").json["Spec"], service["Spec"])

    def test_ports_of_the_mesh_and_of_the_node(self):
        """As Traefik's stacks have them: some ports on every node, some on the node itself, where clients' addresses are seen."""
        self.create("web", "-p", "8080:3000", "-p", "mode=host,target=3000,published=8081", "-p", "mode=host,target=3000,published=8081,protocol=udp")
        self.cluster.wait_tasks("web", 1)
        self.assertEqual(self.cluster.get_when_up(1, 8081, "/client").split()[0], "10.77.0.100")
        self.assertIn("Saludos", self.cluster.get_when_up(1, 8080))
        self.assertIn("10.77.0.100", net.ask_udp(self.cluster.switch, self.cluster.address(1), 8081, "hello", netns="host"))

    def test_sctp_ports(self):
        """On every node where the kernel knows the protocol; the mesh leads them to the task in any case."""
        self.create("s", "-p", "published=9000,target=3000,protocol=sctp", "-p", "published=9000,target=3000")
        self.cluster.wait_tasks("s", 1)
        host = self.cluster.host(1)
        listed = lambda protocol: host.run_in("nsenter", f"--net={host.folder}/exec/netns/ingress", "nft", "list", "map", "inet", "mesh", f"ep4{protocol}").out
        until(lambda: ": 10.0.0." in listed("sctp"), "the mesh knows the port")
        self.assertEqual(listed("sctp").split("elements")[1], listed("tcp").split("elements")[1])
        self.assertEqual([port["Protocol"] for port in self.inspect("s")["Endpoint"]["Ports"]], ["sctp", "tcp"])

    def test_an_id_before_a_name(self):
        """Whatever is called like another one's id is not taken for it."""
        service = self.create("one", "--replicas", "0")
        self.create(service, "--replicas", "0")
        self.docker("service", "rm", service).check()
        self.assertEqual(self.docker("service", "ls", "--format", "{{.Name}}").lines, [service])
        config = self.docker("config", "create", "one", "-", input="x").check().line
        self.docker("config", "create", config, "-", input="x").check()
        self.docker("config", "rm", config).check()
        self.assertEqual(self.docker("config", "ls", "--format", "{{.Name}}").lines, [config])

    def test_what_a_task_may_do(self):
        seccomp = {"Mode": "custom", "Profile": base64.b64encode(b'{"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]}').decode()}
        privileges = {"NoNewPrivileges": True, "Seccomp": seccomp, "SELinuxContext": {"Disable": True}}
        resources = {"Limits": {"MemoryBytes": 64 << 20}, "Reservations": {}, "SwapBytes": 16 << 20, "MemorySwappiness": 10}
        wish = self.spec(task={"Resources": resources}, container={"Privileges": privileges, "OomScoreAdj": 321})
        self.assertEqual(self.api("POST", "/services/create", wish).status, 201)
        self.cluster.wait_tasks("s", 1)
        (_, box), = self.cluster.containers("s")
        host = self.cluster.host(1).inspect(box)["HostConfig"]
        self.assertEqual((host["OomScoreAdj"], host["MemorySwap"]), (321, 80 << 20))
        swappiness = None if os.path.exists("/sys/fs/cgroup/cgroup.controllers") else "10"  # control groups of version 2 have none
        self.assertEqual(self.cluster.host(1).cgroup_value(box, "memory/memory.swappiness", "memory.swappiness"), swappiness)
        inside = self.cluster.exec("s", "sh", "-c", "grep NoNewPrivs /proc/1/status; cat /proc/1/oom_score_adj; mkdir /x || echo refused").out
        self.assertIn("NoNewPrivs:\t1\n321\nrefused", inside)
        shown = self.api("GET", "/services/s").json["Spec"]["TaskTemplate"]
        self.assertEqual((shown["Resources"], shown["ContainerSpec"]["Privileges"]), (resources, privileges))

    def test_many_large_configs(self):
        config = self.docker("config", "create", "large", "-", input="x" * 1_023_000).check().line
        files = [{"ConfigID": config, "ConfigName": "large", "File": {"Name": f"/c/{n}", "UID": "0", "GID": "0", "Mode": 0o444}} for n in range(70)]
        self.assertEqual(self.api("POST", "/services/create", self.spec(container={"Configs": files})).status, 201)
        self.cluster.wait_tasks("s", 1)
        self.assertEqual(self.cluster.exec("s", "sh", "-c", "cat /c/* | wc -c").line, str(70 * 1_023_000))

    def test_local_image_built_again(self):
        """A service goes on with the image that it was made of, also in its next tasks."""
        build = lambda word: self.docker("build", "-t", "app", "-", input=f"FROM alpine\nRUN echo {word} > /word\n").check()
        self.addCleanup(self.docker, "rmi", "-f", "app")
        build("one")
        self.create("s", "--restart-delay", "0s", image="app", command=["sh", "-c", "trap 'exit 0' TERM; sleep 1000 & wait"])
        self.cluster.wait_tasks("s", 1)
        build("two")
        (_, first), = self.cluster.containers("s")
        self.docker("kill", first).check()
        until(lambda: [box for _, box in self.cluster.containers("s")] not in ([], [first]), "another task runs")
        self.assertEqual(self.cluster.exec("s", "cat", "/word").line, "one")

    def test_hosts_and_templates(self):
        self.create("s", "--host", "one:192.0.2.7", "--env", "WHO={{ .Service.Name }}/{{.Task.Slot}}/{{.Node.Platform.OS}}", "--mount", "source=v-{{.Task.Slot}},target=/v",
                    "--label", "a.b=tier", "--env", 'TIER={{index .Service.Labels "a.b" | printf "%s-%s" "x"}}{{if eq .Task.Slot "1"}}first{{end}}',
                    image="alpine", command=["sh", "-c", "trap 'exit 0' TERM; sleep 1000 & wait"])
        self.cluster.wait_tasks("s", 1)
        self.assertEqual(self.cluster.exec("s", "sh", "-c", "echo $WHO").check().line, "s/1/linux")
        self.assertEqual(self.cluster.exec("s", "sh", "-c", "echo $TIER").check().line, "x-tierfirst")
        self.assertIn("v-1", self.docker("volume", "ls", "-q").lines)
        service = self.api("GET", "/services/s").json
        service["Spec"]["TaskTemplate"]["ContainerSpec"]["Hosts"] = ["192.0.2.8  two  alias"]
        answer = self.api("POST", f"/services/s/update?version={service['Version']['Index']}", service["Spec"])
        self.assertEqual(answer.status, 200, answer.body)
        until(lambda: "192.0.2.8\talias" in self.docker("exec", "s.1", "cat", "/etc/hosts").out, "both names are known")

    def test_templates_of_a_volume(self):
        """Each task's volume is made with its own labels and options, which are what is mounted."""
        self.create("s", "--replicas", "2", "--mount", "source=v-{{.Task.Slot}},target=/v,volume-label=slot={{.Task.Slot}},volume-label=of={{.Service.Name}} on {{.Node.Hostname}},"
                    "volume-opt=type=tmpfs,volume-opt=device=tmpfs,volume-opt=o=uid=70{{.Task.Slot}}",
                    image="alpine", command=["sh", "-c", "trap 'exit 0' TERM; sleep 1000 & wait"])
        self.cluster.wait_tasks("s", 2)
        for slot in "12":
            volume = self.inspect("v-" + slot, "volume")
            self.assertEqual(volume["Labels"], {"slot": slot, "of": "s on node1"})
            self.assertEqual(volume["Options"], {"type": "tmpfs", "device": "tmpfs", "o": "uid=70" + slot})
        self.assertEqual(sorted(self.cluster.host(1).exec(box, "stat", "-c", "%u", "/v").check().line for _, box in self.cluster.containers("s")), ["701", "702"])


class ServiceLogTest(SwarmCase):
    managers, workers = 1, 0

    def test_lines_written_in_pieces(self):
        script = "for n in 1 2 3; do printf ho; sleep .1; printf la; echo $n; done; printf 'no end'; sleep 1000"
        self.create("s", "--replicas", "2", image="alpine", command=["sh", "-c", script])
        self.cluster.wait_tasks("s", 2)
        read = lambda *options: sorted(line.split("|", 1)[1].strip() for line in self.docker("service", "logs", *options, "s").check().lines)
        whole = ["hola1", "hola1", "hola2", "hola2", "hola3", "hola3", "no end", "no end"]
        until(lambda: read() == whole, "lines are whole")
        self.assertEqual(read("--tail", "2"), whole[-4:])
        self.assertEqual(read("--tail", "0"), [])
        stream = self.cluster.host(1).stream("service", "logs", "-f", "--tail", "2", "s")
        stream.read_until("hola3")
