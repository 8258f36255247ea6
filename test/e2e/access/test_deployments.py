"""What a user may do with the deployments of others, and with a rollback that the leader writes in parts."""

import json

from access.base import ShopCase, spec, volume
from access.world import STACK
from lab import until
from panal_cli import panal

SHOP = "/panal/stacks/shop/"


class OthersDeploymentTest(ShopCase):
    def deployment(self):
        return self.host.api("GET", SHOP + "deployments").json[-1]

    def test_a_user_waits_for_the_atomic_deployment_of_an_admin(self):
        self.accepted(self.user, spec("shop_web"))
        self.user.api("POST", "/panal/stacks/bank/queue").expect(403)
        place = self.host.api("POST", SHOP + "queue").expect(200).json["ID"]
        steps = [{"Kind": "service", "Spec": spec("shop_new")}]
        self.user.api("DELETE", SHOP + "queue/" + place).expect(403)
        self.user.api("POST", SHOP + "deploy", {"Steps": steps, "Ticket": place}).expect(403)

        # The job keeps the deployment in progress.
        job = spec("shop_job") | {"Mode": {"ReplicatedJob": {}}}
        self.host.api("POST", SHOP + "deploy", {"Steps": [{"Kind": "service", "Spec": job}], "Atomic": True, "Ticket": place}).expect(200)
        until(lambda: self.deployment().get("AwaitedJob") == "shop_job", "the job runs")
        for denial in (self.user.api("DELETE", "/services/shop_web").expect(403).message, self.denial(spec("shop_web", Env=["A=1"]))):
            self.assertIn("an admin's atomic deployment of stack shop is in progress", denial)
        self.user.api("POST", SHOP + "cancel?force=1").expect(403)
        self.assertNotIn("Error", self.user.api("POST", SHOP + "deploy?dry-run=1", {"Steps": steps}).expect(200).json["Results"][0])
        position = self.user.api("POST", SHOP + "queue").expect(200).json
        self.assertEqual((position["Ahead"], position["MayCancel"]), (1, False))
        self.user.api("DELETE", SHOP + "queue/" + position["ID"]).expect(204)

        self.host.api("POST", SHOP + "cancel?force=1").expect(200)
        until(lambda: self.deployment()["State"] == "rolled-back", "the deployment is undone")
        self.user.api("POST", SHOP + "dismiss?received=1").expect(403)
        self.host.api("POST", SHOP + "dismiss?received=1").expect(200)
        self.assertEqual(self.user.api("POST", SHOP + "dismiss").expect(200).json["ID"], place)
        self.user.api("DELETE", "/services/shop_web").expect(200)

        rows = map(json.loads, panal(self.host, "audit", "--format", "json").check().lines)
        self.assertCountEqual([(row["User"], row["Action"]) for row in rows if row["Action"].startswith("stack") and row["Result"] == "ok"],
                              [("socket", "stack deploy"), ("socket", "stack cancel"), ("socket", "stack rollback (automatic)"), ("ci", "stack dismiss")])


class UserRollbackTest(ShopCase):
    def test_a_rollback_moves_a_volume_that_an_admin_has_named(self):
        data = volume("customers") | {"VolumeOptions": {"Labels": {STACK: "shop"}}}
        for removals, name in (([], "shop_db"), ([{"Kind": "service", "ID": "shop_db"}], "shop_store")):
            self.host.api("POST", SHOP + "deploy", {"Steps": [*removals, {"Kind": "service", "Spec": spec(name, data)}]}).expect(200)
            until(lambda: self.host.api("GET", SHOP + "deployments").json[-1]["Result"] == "succeeded", "the deployment has succeeded")
        self.user.api("POST", SHOP + "rollback").expect(200)
        self.assertEqual([service["Spec"]["Name"] for service in self.host.api("GET", "/services").json], ["shop_db"])
