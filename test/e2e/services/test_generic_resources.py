"""Tasks get the generic resources that their nodes advertise."""


from case import SwarmCase

FOREVER = ("sh", "-c", "trap 'exit 0' TERM; sleep 1000 & wait")


class GenericResourceTest(SwarmCase):
    managers, workers = 1, 1
    engine_flags = ("--node-generic-resource", "gpu=A", "--node-generic-resource", "gpu=B", "--label", "disk=ssd")

    def test_generic_resources(self):
        self.create("train", "--replicas", "5", "--generic-resource", "gpu=1", "--constraint", "engine.labels.disk==ssd", image="alpine",
                    command=FOREVER)
        rows = self.cluster.wait_tasks("train", 4)
        self.assertEqual(sorted(row["Node"] for row in rows), ["node1", "node1", "node2", "node2"])
        given = sorted(self.cluster.host(number).exec(box, "sh", "-c", "echo $DOCKER_RESOURCE_GPU").line for number, box in self.cluster.containers("train"))
        self.assertEqual(given, ["A", "A", "B", "B"])
        self.cluster.wait_task_error("train", "no suitable node: 2 nodes lack 1 free gpu (insufficient resources on 2 nodes)")
        resources = self.inspect("node1", "node")["Description"]["Resources"]["GenericResources"]
        self.assertEqual(resources, [{"NamedResourceSpec": {"Kind": "gpu", "Value": name}} for name in "AB"])
        self.assertEqual(self.cluster.host(1).api("GET", "/info").json["GenericResources"], resources)
        self.docker("service", "scale", "-d", "train=4").check()
