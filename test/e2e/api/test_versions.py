"""What API 1.52 to 1.55 add and remove, and that earlier versions and requests without a version do not change."""

import json
import os
import time
import unittest

import lab
from builder.test_buildkit import BuildKitCase
from case import EngineCase, SwarmCase
from images.test_multi_platform import panal, platform_query
from registry import CONFIG, MANIFEST, Registry

SBOM, PROVENANCE = "https://spdx.dev/Document", "https://slsa.dev/provenance/v1"


@unittest.skipIf(lab.IS_DOCKERD, "the tests' dockerd serves API 1.51")
class NewestVersionsTest(EngineCase):
    def get(self, version, path, **options):
        return self.host.api("GET", (f"/v1.{version}" if version else "") + path, **options).expect().json

    def start_box(self, *options):
        self.docker("run", "-d", "--name", "box", "--stop-signal", "KILL", *options, "alpine", "sleep", "1000").check()

    def test_negotiation(self):
        self.assertEqual(self.host.api("GET", "/_ping").headers["Api-Version"], "1.55")
        self.assertEqual(self.get(None, "/version")["ApiVersion"], "1.55")
        for agent in ("docker-sdk-python/7.1.0", "docker-compose/1.29.2 docker-py/5.0.3 Linux/6.1"):
            self.assertEqual(self.get(None, "/version", headers={"User-Agent": agent})["ApiVersion"], "1.51")

    def test_containers(self):
        self.start_box("--mac-address", "02:00:00:00:00:07")
        for version in (None, 51):
            box = self.get(version, "/containers/box/json")
            self.assertTrue(box["NetworkSettings"]["IPAddress"])
            self.assertEqual((box["Config"]["MacAddress"], box["Config"]["OnBuild"]), ("02:00:00:00:00:07", None))
            self.assertNotIn("Health", self.get(version, "/containers/json")[0])
            self.assertNotIn("os_type", self.get(version, "/containers/box/stats?stream=0&one-shot=1"))
        self.assertTrue(panal(self.host, "inspect", "-f", "{{.NetworkSettings.IPAddress}}", "box").check().line)
        box = self.get(52, "/containers/box/json")
        self.assertEqual(sorted(box["NetworkSettings"]), ["Networks", "Ports", "SandboxID", "SandboxKey"])
        self.assertFalse({"MacAddress", "OnBuild"} & set(box["Config"]))
        self.assertEqual(self.get(52, "/containers/json")[0]["Health"], {"Status": "none", "FailingStreak": 0})
        self.assertEqual(self.get(52, "/containers/box/stats?stream=0&one-shot=1")["os_type"], "linux")
        self.host.api("POST", "/v1.52/containers/box/update", {"KernelMemoryTCP": 1 << 20}).expect()

        body = {"Image": "alpine", "Cmd": ["true"], "HostConfig": {"KernelMemoryTCP": 1 << 20, "PortBindings": {"80/tcp": []}}}
        created = self.host.api("POST", "/v1.52/containers/create", body).expect(201).json
        self.assertEqual(len(created["Warnings"]), 1, created)
        self.assertIn("empty list of port-bindings: 80/tcp", created["Warnings"][0])
        body["MacAddress"] = "02:00:00:00:00:08"
        self.assertIn("container-wide MacAddress", self.host.api("POST", "/v1.52/containers/create", body).expect(400).json["message"])
        self.host.api("POST", "/v1.51/containers/create", body).expect(201)

    def test_networks(self):
        self.docker("network", "create", "--ipv6", "--subnet", "fd00:5::/64", "--subnet", "10.55.0.0/24", "--ip-range", "10.55.0.128/26", "--gateway", "10.55.0.1", "net").check()
        self.start_box()
        self.host.api("POST", "/v1.54/networks/net/connect", {"Container": "box", "EndpointConfig": {"MacAddress": "02:00:00:00:00:09"}}).expect()
        self.assertIn("02:00:00:00:00:09", self.docker("exec", "box", "ip", "link").check().out)
        self.assertEqual(self.get(52, "/networks/net")["Status"]["IPAM"]["Subnets"],
                         {"10.55.0.0/24": {"IPsInUse": 4, "DynamicIPsAvailable": 63}, "fd00:5::/64": {"IPsInUse": 3, "DynamicIPsAvailable": 2**64 - 3}})
        self.assertNotIn("Status", self.get(None, "/networks/net"))
        self.assertEqual(["Containers" in self.get(version, "/networks")[0] for version in (None, 52)], [True, False])

    def test_events(self):
        since = time.time()
        self.docker("create", "alpine", "true").check()
        path = f"/events?since={since}&until={time.time()}"
        for prefix, accept, media_type in (("", "application/json-seq", "application/json"), ("/v1.52", "*/*", "application/jsonl"),
                                           ("/v1.52", "application/jsonl;q=0.1, application/x-ndjson", "application/x-ndjson"),
                                           ("/v1.55", "application/json-seq", "application/json-seq")):
            response = self.host.api("GET", prefix + path, headers={"Accept": accept}).expect()
            self.assertEqual((response.headers["Content-Type"], response.body.startswith(b"\x1e")), (media_type, media_type.endswith("seq")))
            event = json.loads(response.body.lstrip(b"\x1e").split(b"\n")[0])
            self.assertEqual({"status", "id", "from"} & set(event), set() if prefix else {"status", "id", "from"})

    def test_disk_usage(self):
        self.start_box("-v", "used:/data")
        self.docker("volume", "create", "unused").check()
        lists, sections = {"LayersSize", "Images", "Containers", "Volumes", "BuildCache"}, {"ImageUsage", "ContainerUsage", "VolumeUsage", "BuildCacheUsage"}
        for version, query, keys in ((None, "?verbose=1", lists), (52, "", lists | sections), (52, "?verbose=1", sections), (53, "", sections), (55, "?type=volume", {"VolumeUsage"})):
            self.assertEqual(set(self.get(version, "/system/df" + query)), keys)
        usage = self.get(55, "/system/df?verbose=1")
        self.assertEqual([usage["VolumeUsage"][key] for key in ("TotalCount", "ActiveCount")], [2, 1])
        self.assertEqual([usage["ImageUsage"][key] for key in ("TotalSize", "Reclaimable")], [self.get(51, "/system/df")["LayersSize"], 0])
        self.assertEqual(usage["ContainerUsage"]["Items"][0]["Names"], ["/box"])
        self.assertNotIn("Items", self.get(55, "/system/df")["ContainerUsage"])

    def test_image_fields(self):
        self.assertLessEqual({"Parent", "Comment", "DockerVersion", "Author"}, set(self.get(None, "/images/alpine/json")))
        image = self.get(55, "/images/alpine/json")
        self.assertFalse({"Parent", "DockerVersion", "Author", "Identity"} & set(image))
        self.assertTrue(image["Config"] and all(image["Config"].values()), image["Config"])

    @unittest.skipUnless(os.path.exists(lab.CURRENT_CLIENTS), lab.NO_CURRENT_CLIENTS)
    def test_the_current_client(self):
        self.host.use_clients(lab.CURRENT_CLIENTS)
        self.addCleanup(self.host.use_clients, lab.CLIENTS)
        self.assertGreater(self.docker("version", "-f", "{{.Client.APIVersion}}").check().line, "1.52")
        since = time.time()
        self.start_box()
        self.assertIn("Containers 1 1", self.docker("system", "df", "--format", "{{.Type}} {{.TotalCount}} {{.Active}}").check().lines)
        self.assertIn("box", self.docker("system", "df", "-v").check().out)
        self.assertIn("start", self.docker("events", f"--since={since}", f"--until={time.time()}", "--format", "{{.Action}}").check().lines)
        self.assertIn('"IPsInUse":4', self.docker("network", "inspect", "-f", "{{json .Status}}", "bridge").check().out)
        self.assertIn("alpine", self.docker("images").check().out)


@unittest.skipIf(lab.IS_DOCKERD, "the tests' dockerd serves API 1.51")
class ImageProvenanceTest(BuildKitCase):
    def put_attested_index(self, registry):
        entries = []
        for architecture in ("amd64", "arm64"):
            image = registry.put_image("app", architecture, [{"platform": architecture.encode()}], architecture=architecture)
            statements = {kind: json.dumps({"predicateType": kind, "platform": architecture}).encode() for kind in (SBOM, PROVENANCE)}
            manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": {"mediaType": CONFIG, "digest": registry.put_blob("app", b"{}"), "size": 2},
                        "layers": [{"mediaType": "application/vnd.in-toto+json", "digest": registry.put_blob("app", text), "size": len(text),
                                    "annotations": {"in-toto.io/predicate-type": kind}} for kind, text in statements.items()]}
            entries += [image, {**registry.put_manifest("app", "attestation", manifest), "platform": {"os": "unknown", "architecture": "unknown"},
                                "annotations": {"vnd.docker.reference.type": "attestation-manifest", "vnd.docker.reference.digest": image["digest"]}}]
        registry.put_index("app", "1", entries)

    def test_identity_and_attestations(self):
        registry = Registry(self.host).start()
        self.put_attested_index(registry)
        name, api = registry.name + "/app:1", self.host.api
        for platform in ("linux/amd64", "linux/arm64"):
            self.docker("pull", "--platform", platform, name).check()
        identity = {"Pull": [{"Repository": registry.name + "/app"}]}
        self.assertEqual([api("GET", f"/v1.{minor}/images/{name}/json").json.get("Identity") for minor in (52, 53)], [None, identity])
        manifests, = [image["Manifests"] for image in api("GET", "/v1.54/images/json?manifests=1&identity=1").json if name in image["RepoTags"]]
        self.assertEqual([entry["ImageData"]["Identity"] for entry in manifests if entry["Kind"] == "image"], [identity] * 2)
        self.assertEqual(api("GET", "/v1.54/images/json?identity=1").status, 400)

        route = f"/images/{name}/attestations"
        self.assertEqual([(entry["PredicateType"], "Statement" in entry) for entry in api("GET", "/v1.55" + route).expect().json], [(SBOM, False), (PROVENANCE, False)])
        found, = api("GET", f"/v1.55{route}?statement=1&type={SBOM}&" + platform_query("arm64")).expect().json
        self.assertEqual(found["Statement"], {"predicateType": SBOM, "platform": "arm64"})
        self.assertEqual([api("GET", path).status for path in ("/v1.54" + route, f"/v1.55{route}?" + platform_query("s390x"), f"/v1.55{route}?" + platform_query("amd64", "arm64"))], [404, 404, 400])
        self.assertEqual(api("GET", "/v1.55/images/alpine/attestations").expect().json, [])

    def test_a_build_is_part_of_the_identity(self):
        self.docker("build", "-t", "built", "-", input="FROM alpine\nENV A=1\n").check()
        build, = self.host.api("GET", "/v1.53/images/built/json").json["Identity"]["Build"]
        self.assertTrue(build["Ref"] and build["CreatedAt"].startswith("2"))


@unittest.skipIf(lab.IS_DOCKERD, "the tests' dockerd serves API 1.51")
class SwarmVersionsTest(SwarmCase):
    managers, workers = 1, 1

    def test_swap_settings_and_the_status_of_an_overlay_network(self):
        manager = self.cluster.host(1)
        self.docker("network", "create", "-d", "overlay", "--subnet", "10.66.0.0/24", "net").check()
        panal(manager, "service", "create", "-d", "--name", "web", "--network", "net", "--limit-memory", "64m", "--memory-swap", "16m", "--memory-swappiness", "10", "hostname").check()
        self.cluster.wait_tasks("web", 1)
        task, = manager.api("GET", "/v1.52/tasks").json
        self.assertEqual([task["Spec"]["Resources"][key] for key in ("SwapBytes", "MemorySwappiness")], [16 << 20, 10])
        # The task and the service's virtual IP have an address each.
        self.assertEqual(manager.api("GET", "/v1.52/networks/net").json["Status"]["IPAM"]["Subnets"], {"10.66.0.0/24": {"IPsInUse": 5, "DynamicIPsAvailable": 251}})
