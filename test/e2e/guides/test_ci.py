"""Follows the CI guide with a manager and a separate runner."""

import contextlib
import os

import lab
from case import OwnClusterCase
from guides.test_manual import PageRunner, Shell, commands_of, normalized


class CiGuideTest(OwnClusterCase, PageRunner):
    managers, workers = 1, 1
    images = ("nginx",)

    def follow_block(self, shell, block):
        output = "".join(shell.run(command).check().out for command in commands_of(block["script"]))
        for line in normalized(block["output"] or ""):
            self.assertIn(line, normalized(output))
        return output

    def test_the_guide(self):
        create, *pipeline, revoke = self.blocks(os.path.join(lab.REPO, "docs/guides/ci.md"))
        manager, runner = (self.enterContext(contextlib.closing(Shell(host))) for host in (self.cluster.host(1), self.cluster.switch))
        secret = self.docker("secret", "create", "--label", "com.docker.stack.namespace=bank", "bank_key", "-", input="private").check().line
        self.follow_block(manager, create)
        directory = manager.run("pwd\n").check().line
        runner.run(f"cp {directory}/ci.dockercontext . && PATH={lab.CLIENTS}/bin:$PATH\n").check()
        for block in pipeline:
            self.follow_block(runner, block)
        self.cluster.wait_tasks("shop_web", 2, where=lambda row: row["Image"].startswith("shop-web:1.0.0"))
        self.assertIn("nginx", self.cluster.get_when_up(2, 8080))

        service = "docker service create -d --name shop_x --label com.docker.stack.namespace=shop"
        for command, denial in ((f"{service} --secret bank_key nginx", "secret not found"), (f"docker secret inspect {secret}", "not found"),
                                (f"{service} --mount type=bind,src=/etc,dst=/host nginx", "the bind mount of /etc")):
            result = runner.run(command + "\n")
            self.assertEqual((result.code, denial in result.out), (1, True), result)
        self.assertRegex(self.follow_block(manager, revoke), "ci +stack rollback +shop +ok")
        self.assertNotEqual(runner.run("docker service ls\n").code, 0)
