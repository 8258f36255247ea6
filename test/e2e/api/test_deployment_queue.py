"""The HTTP API of a stack's queue, its deployments and its rollbacks."""

from access.base import spec
from case import SwarmCase
from lab import until


def step(name, command, **members):
    return {"Kind": "service", "Spec": spec(name, Command=[command]), **members}


class DeploymentQueueTest(SwarmCase):
    managers, workers = 1, 0
    images = ("alpine",)

    def api(self, method, path, body=None):
        return self.cluster.host(1).api(method, "/panal/stacks/" + path, body)

    def join(self, stack):
        return self.api("POST", stack + "/queue").expect(200).json

    def result(self, stack, deployment):
        path = f"{stack}/deployments/{deployment}"
        until(lambda: self.api("GET", path).expect(200).json["Result"] != "open", "the deployment has a result")
        return self.api("GET", path).json

    def deploy(self, stack, *steps, **members):
        accepted = self.api("POST", stack + "/deploy", {"Steps": steps, **members}).expect(200).json
        return self.result(stack, accepted["ID"])

    def test_deployments_start_in_the_order_of_their_places(self):
        first, second, third = (self.join("order") for _ in range(3))
        self.assertEqual([place["Ahead"] for place in (first, second, third)], [0, 1, 2])
        self.api("GET", "order/revisions").expect(404)
        steps = [step("order_web", "one")]
        self.api("POST", "order/deploy", {"Steps": steps}).expect(409)
        self.api("POST", "order/deploy", {"Steps": steps, "Ticket": second["ID"]}).expect(409)

        done = self.deploy("order", *steps, Ticket=first["ID"], Wait=True)
        self.assertEqual((done["ID"], done["Result"], list(done["Progress"])), (first["ID"], "succeeded", ["order_web"]))
        self.assertEqual(self.api("GET", f"order/deployments/{done['ID']}?after={done['Version']}").json["Version"], done["Version"])
        self.api("GET", "order/deployments/" + second["ID"]).expect(404)

        self.api("DELETE", "order/queue/" + second["ID"]).expect(204)
        self.api("GET", "order/queue/" + second["ID"]).expect(404)
        position = self.api("GET", "order/queue/" + third["ID"]).expect(200).json
        self.assertEqual((position["Ahead"], position["After"]), (0, first["ID"]))
        self.assertEqual(self.deploy("order", Ticket=third["ID"], Verify=["order_web"])["Result"], "succeeded")
        late = self.api("POST", "order/deploy", {"Steps": [], "Ticket": second["ID"]}).expect(409)
        self.assertIn("lost its place", late.message)

    def test_limits(self):
        places = [self.join("full")["ID"] for _ in range(32)]
        self.api("POST", "full/queue").expect(503)
        for place in places:
            self.api("DELETE", "full/queue/" + place).expect(204)

        self.api("POST", "not.valid/queue").expect(400)
        for members in ({"Ticket": "short"}, {"Timeout": -1}, {"Timeout": 2**40}, {"Verify": ["full_missing"]},
                        {"Steps": [step("full_web", "one", Declared=[{"Service": "a" * 256}])]}):
            with self.subTest(members):
                self.api("POST", "full/deploy", members).expect(400)
        self.api("POST", "full/deploy", {"Steps": [step("full_web", "one", Declared=[{"Service": "a"}] * 20001)]}).expect(413)
        self.api("POST", "full/rollback?timeout=soon").expect(400)
        self.assertEqual(self.api("GET", "full/deployments").json, [])

    def test_a_rollback_is_a_deployment(self):
        declared = [{"Service": "back_db", "Started": True}]
        self.deploy("back", step("back_db", "one"), step("back_web", "one", Declared=declared))
        self.deploy("back", step("back_web", "two", ID="back_web"))
        self.assertEqual(self.api("GET", "back/revisions/1").json["DependsOn"], {"back_web": declared})
        self.assertNotIn("ID", self.api("POST", "back/rollback?dry-run=1").expect(200).json)

        # Without follow=1, the services are written before the response.
        rollback = self.api("POST", "back/rollback").expect(200).json
        self.assertEqual(self.inspect("back_web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Command"], ["one"])
        self.assertEqual((rollback["Revision"], [service["Name"] for service in rollback["Services"]]), (1, ["back_web"]))
        done = self.result("back", rollback["ID"])
        self.assertEqual((done["State"], done["Result"], done["Restores"]), ("applied", "succeeded", 1))
        self.assertNotIn("ID", self.api("POST", "back/rollback?revision=1").expect(200).json)

        ticket = self.join("back")["ID"]
        self.api("POST", "back/rollback?revision=2").expect(409)
        self.assertEqual(self.api("POST", f"back/rollback?revision=2&ticket={ticket}&wait=1&follow=1").expect(200).json["ID"], ticket)
        self.assertEqual(self.result("back", ticket)["Result"], "succeeded")

    def test_a_service_that_may_finish_becomes_a_job(self):
        service = step("once_migrate", "true")
        service["Spec"]["TaskTemplate"]["RestartPolicy"] = {"Condition": "none"}
        self.deploy("once", service)
        before = self.inspect("once_migrate")["ID"]
        service["Spec"]["Mode"] = {"ReplicatedJob": {}}
        self.assertEqual(self.deploy("once", service | {"ID": before}, Atomic=True)["Result"], "succeeded")
        self.assertIn("ReplicatedJob", self.inspect("once_migrate")["Spec"]["Mode"])
