"""A swarm of one node, with a user who deploys the stack "shop"."""

import json
import os

from access.world import STACK
from case import OwnClusterCase
from panal_cli import panal
from users import User


def volume(name, target="/data"):
    return {"Type": "volume", "Source": name, "Target": target}


def bind(path, **options):
    return {"Type": "bind", "Source": path, "Target": "/host", **options}


def spec(name, *mounts, labels=None, **container):
    """A service without tasks."""
    return {"Name": name, "Labels": {STACK: name.split("_")[0], **(labels or {})}, "Mode": {"Replicated": {"Replicas": 0}},
            "TaskTemplate": {"ContainerSpec": {"Image": "alpine", "Command": ["sleep", "999"], "StopSignal": "KILL", "Mounts": mounts, **container}}}


class ShopCase(OwnClusterCase):
    managers, workers = 1, 0
    images = ("alpine",)

    def setUp(self):
        super().setUp()
        self.host = self.cluster.host(1)
        self.user = User(self.cluster, "ci", "--role", "deploy", "--stack", "shop")
        self.enterContext(self.user.keep_alive())
        self.directory = self.host.scratch + "/shop"
        os.makedirs(self.directory + "/uploads")

    def update_user(self, *flags):
        return panal(self.host, "user", "update", "ci", *flags)

    def write(self, client, service):
        current = self.host.api("GET", "/services/" + service["Name"])
        if current.status == 404:
            return client.api("POST", "/services/create", service)
        return client.api("POST", f"/services/{service['Name']}/update?registryAuthFrom=spec&version={current.json['Version']['Index']}", service)

    def accepted(self, client, service):
        """Repeats an update if the leader has changed the service in between."""
        response = self.write(client, service)
        while b"out of sequence" in response.body:
            response = self.write(client, service)
        self.assertIn(response.status, (200, 201), response.body)

    def denial(self, service):
        return self.write(self.user, service).expect(403).message

    def stack_file(self, services, volumes):
        return self.user.write("compose.yaml", json.dumps({"services": services, "volumes": volumes}))
