"""`panal stack deploy` with an image that changes in its registry."""

import os
import subprocess

from case import EngineCase
from lab import BIN
from registry import Registry

PANAL = os.path.join(BIN, "panal")


class StackImageTest(EngineCase):
    def test_a_new_image_of_the_old_name_is_deployed(self) -> None:
        registry = Registry(self.host).start()
        name = f"{registry.name}/web:1"
        self.docker("swarm", "init", "--advertise-addr", "127.0.0.1").check()
        self.addCleanup(self.docker, "swarm", "leave", "--force")
        file = os.path.join(self.host.scratch, "stack.yaml")
        with open(file, "w") as out:
            out.write(f"services:\n  web:\n    image: {name}\n    command: sleep 1000\n    stop_grace_period: 10ms\n")

        def deploy(*more: str) -> str:
            subprocess.run([PANAL, "stack", "deploy", "-c", file, *more, "shop"], env=self.host.environment(), stdin=subprocess.DEVNULL, check=True, timeout=60, stdout=subprocess.DEVNULL)
            return self.host.inspect("shop_web", "service")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]

        def push(label: str) -> None:
            self.docker("build", "-t", name, "--label", label, "-", input="FROM alpine\n").check()
            self.docker("push", name).check()
        push("a=1")
        first = deploy("--with-registry-auth")
        self.assertRegex(first, f"^{name}@sha256:")
        push("a=2")
        self.assertEqual((deploy("--resolve-image", "changed"), deploy("--resolve-image", "never")), (first, first))
        self.assertNotEqual(deploy(), first)
