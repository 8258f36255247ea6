"""The routes that show an admin the images, volumes and disk of any node."""

import json
from urllib.parse import quote, urlencode

from access.test_node_containers import NodeCase
from case import OwnHostCase
from hanging_share import HangingShare
from talk import LONGEST_WAIT, UnixConnection

PREFIX = "/panal/nodes/node2/engine"
FILES = """cd /data; mkdir sub; seq 400000 > 'sub/a "b".txt'; touch empty; mkfifo fifo; mknod zero c 1 5
    ln -s /etc/passwd absolute; ln -s ../../.. up; ln -s sub inside"""


class NodeStorageTest(NodeCase):
    def get(self, path):
        return self.manager.api("GET", PREFIX + path).expect().json

    def files(self, volume="data", **query):
        return self.manager.api("GET", f"{PREFIX}/panal/volumes/{volume}/files?{urlencode(query)}")

    def download(self, path, method="POST"):
        return self.manager.api(method, f"{PREFIX}/panal/volumes/data/download?path={quote(path)}")

    def test_the_browser_stays_in_the_volume(self):
        self.run_idle(self.worker, "box", "-v", "data:/data", script=FILES)
        mounted = self.worker.inspect("data", "volume")["Mountpoint"] + "/mounted"
        self.worker.run_in("sh", "-c", f"mkdir {mounted} && mount -t tmpfs none {mounted} && touch {mounted}/file").check()
        self.addCleanup(self.worker.run_in, "umount", mounted)
        listing = self.files().expect().json
        self.assertEqual([(entry["Name"], entry["Type"], entry["LinkTarget"]) for entry in listing["Entries"]],
                         [("sub", "directory", ""), ("absolute", "symlink", "/etc/passwd"), ("empty", "file", ""), ("fifo", "other", ""),
                          ("inside", "symlink", "sub"), ("mounted", "other", ""), ("up", "symlink", "../../.."), ("zero", "other", "")])
        for limit, is_truncated in ((7, True), (8, False)):
            page = self.files(limit=limit).json
            self.assertEqual((len(page["Entries"]), page["Truncated"]), (limit, is_truncated))

        content = "".join(f"{number}\n" for number in range(1, 400001)).encode()
        self.assertEqual([entry["SizeBytes"] for entry in self.files(path="/sub").json["Entries"]], [len(content)])
        response = self.download('/sub/a "b".txt').expect(200)
        self.assertEqual(response.body, content)
        self.assertEqual([response.headers[name] for name in ("Content-Type", "Content-Disposition", "X-Content-Type-Options")],
                         ["application/octet-stream", "attachment; filename*=UTF-8''a%20%22b%22.txt", "nosniff"])
        self.assertEqual(self.download("empty").expect(200).body, b"")

        self.download("empty", method="GET").expect(404)
        self.download("/etc/passwd").expect(404)
        for path in ("absolute", "fifo", "zero", "sub", "", "up/etc/passwd", "../_data/empty", "mounted/file", "empty/x", "empty\0", "x" * 5000):
            self.download(path).expect(400)
        for path in ("..", "up", "up/", "inside", "empty", "fifo", "mounted"):
            self.files(path=path).expect(400)
        for limit in (0, 10001, "many"):
            self.files(limit=limit).expect(400)
        self.files("missing").expect(404)

    def test_only_present_data_is_shown(self):
        self.worker.docker("volume", "create", "-o", "type=tmpfs", "-o", "device=tmpfs", "device").check()
        self.assertIn("not mounted", self.files("device").expect(409).message)
        self.run_idle(self.worker, "box", "-v", "device:/data", script="touch /data/file")
        self.assertEqual([entry["Name"] for entry in self.files("device").expect().json["Entries"]], ["file"])
        self.assertEqual([volume["SizeBytes"] for volume in self.get("/panal/volume-usage")], [None])

    def test_a_cluster_volume_is_shown_on_its_primary(self):
        self.manager.docker("volume", "create", "-d", "panal", "shared").check()
        self.run_idle(self.manager, "box", "-v", "shared:/data", script="touch /data/file")
        listing = self.manager.api("GET", "/panal/nodes/node1/engine/panal/volumes/shared/files").expect().json
        self.assertEqual([entry["Name"] for entry in listing["Entries"]], ["file"])
        self.files("shared").expect(404, 409)

    def test_sizes_and_users(self):
        script = "head -c 300000 /dev/zero > /data/file; head -c 200000 /dev/zero > /file; seq 5000"
        identity = self.run_idle(self.worker, "box", "-v", "data:/data", "--label", "com.docker.compose.project=blog", script=script)
        service = self.create("idle", "--replicas", "0", "--mount", "src=data,dst=/data")
        volume, = self.get("/panal/volume-usage")
        self.assertEqual((volume["Name"], volume["SizeBytes"], volume["Containers"]),
                         ("data", 300000, [{"Id": identity, "Name": "box", "Running": True, "Service": "", "Project": "blog"}]))
        self.assertEqual([row["services"] for row in self.manager.api("GET", "/panal/volumes").json], [[service]])

        consumers = {consumer["Kind"]: consumer for consumer in self.get("/panal/disk")["Consumers"]}
        self.assertEqual(consumers["volumes"]["Largest"], [{"Name": "data", "SizeBytes": 300000}])
        self.assertEqual(consumers["containers"]["Largest"], [{"Name": "box", "SizeBytes": 200000}])
        self.assertEqual([container["Name"] for container in consumers["logs"]["Largest"]], ["box"])
        self.assertGreater(consumers["images"]["SizeBytes"], 1_000_000)
        self.assertLessEqual({"build-cache", "other"}, set(consumers))

    def test_a_prune_does_what_its_preview_says(self):
        self.addCleanup(self.worker.remove_images, keep=("alpine:latest",))
        for name in ("unused", "of-service", "example.test/named"):
            self.worker.docker("build", "-t", name, "-", input=f"FROM alpine\nRUN echo {name} > /a\nRUN seq 9999 > /b\n").check()
        self.manager.api("DELETE", PREFIX + "/images/example.test/named").expect()
        self.worker.docker("tag", "alpine", "spare").check()
        self.worker.docker("create", "alpine").check()
        self.create("idle", "--replicas", "0", "--no-resolve-image", image="of-service")

        self.assertEqual(self.get("/panal/image-prune-preview"), {"Images": [], "Untagged": [], "ReclaimableBytes": 0})
        query = "?" + urlencode({"filters": json.dumps({"dangling": ["false"]})})
        preview = self.get("/panal/image-prune-preview" + query)
        self.assertEqual(([image["Tags"] for image in preview["Images"]], preview["Untagged"]), ([["unused:latest"]], ["spare:latest"]))
        pruned = self.manager.api("POST", PREFIX + "/images/prune" + query).expect().json
        self.assertGreater(preview["ReclaimableBytes"], 40_000)
        self.assertEqual(pruned["SpaceReclaimed"], preview["ReclaimableBytes"])
        self.assertEqual(sorted(tag for image in self.get("/images/json") for tag in image["RepoTags"]), ["alpine:latest", "of-service:latest"])


class SingleDaemonStorageTest(OwnHostCase):
    def test_a_hanging_share_delays_only_its_own_volume(self):
        share = self.enterContext(HangingShare(self.host))
        self.docker("volume", "create", "-o", "type=none", "-o", "o=bind", "-o", "device=" + share.path, "nas").check()
        self.docker("run", "-d", "-p", "8080:80", "-v", "nas:/nas", "-v", "local:/local", "--name", "box", "alpine", "sleep", "999").check()
        self.host.exec("box", "touch", "/nas/file")
        path = "/panal/nodes/self/engine/panal/volumes/{}/files"

        share.hang()
        try:
            waiting = UnixConnection(self.host.socket, LONGEST_WAIT)
            self.addCleanup(waiting.close)
            waiting.request("GET", path.format("nas"))
            self.host.api("GET", path.format("local")).expect()
            self.assertEqual([volume["SizeBytes"] for volume in self.host.api("GET", "/panal/volume-usage").json], [0, None])
        finally:
            share.resume()
        self.assertEqual([entry["Name"] for entry in json.load(waiting.getresponse())["Entries"]], ["file"])

        feed = UnixConnection(self.host.socket, LONGEST_WAIT)
        self.addCleanup(feed.close)
        feed.request("GET", "/panal/changes")
        self.assertEqual([port["published"] for port in json.loads(feed.getresponse().readline())["services"][0]["ports"]], [8080])
