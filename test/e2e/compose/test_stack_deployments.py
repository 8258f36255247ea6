"""Deployments that the leader carries out: their order, their exclusion, and what an undo or a rollback restores."""

import subprocess

import lab
from cluster import PATIENCE
from compose.test_stack_history import StackCase, service, stack_file
from lab import until
from panal_cli import PANAL

IDLE = "replicas: 0"
GATED_JOB = "{image: alpine, stop_signal: KILL, command: 'sh -c \"until test -e /open; do sleep 0.2; done\"', deploy: {mode: replicated-job}}"
AFTER_JOB = "depends_on: {job: {condition: service_completed_successfully}}"


class DeploymentTest(StackCase):
    def start(self, name, text, *flags):
        client = subprocess.Popen([PANAL, "stack", "deploy", "-c", self.write(name, text), *flags, "shop"], env=self.cluster.host(1).environment(),
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(client.stdout.close)
        self.addCleanup(client.wait)
        self.addCleanup(client.kill)
        return client

    def wait_for_job(self):
        until(lambda: "shop_job" in self.specs() and self.cluster.tasks("shop_job"), "the job runs", PATIENCE)

    def test_a_service_changes_once_with_its_config(self):
        for version in ("one", "two"):
            web = service(f'sh -c "grep {version} /site && sleep 999"', "configs: [site], " + AFTER_JOB)
            job = "{image: alpine, command: sleep 1, deploy: {mode: replicated-job}}"
            self.deploy(stack_file(f"configs: {{site: {{content: {version}}}}}\n", job=job, web=web), "--atomic").check()
        self.assertEqual(len(self.cluster.tasks("shop_web", running=False)), 2)

    def test_the_verdict_covers_other_services_that_get_a_new_config(self):
        web = service(fields="configs: [site]", deploy=IDLE)
        self.deploy(stack_file("configs: {site: {content: one}}\n", web=web, old=service('sh -c "grep one /site && sleep 999"', "configs: [site]")), "--atomic").check()
        self.assertFails(self.deploy(stack_file("configs: {site: {content: two}}\n", web=web), "--atomic"), "service shop_old", code=2)
        self.assertEqual(self.docker("config", "inspect", "-f", '{{printf "%s" .Spec.Data}}', "shop_site").line, "one")

    def test_a_second_deployment_waits_until_the_first_is_cancelled(self):
        self.deploy(stack_file(web=service(deploy=IDLE))).check()
        first = self.start("first.yaml", stack_file(job=GATED_JOB, web=service("sleep 1", AFTER_JOB, IDLE)), "--atomic")
        self.wait_for_job()
        text = stack_file(web=service("sleep 2", deploy=IDLE))
        second = self.start("second.yaml", text, "--atomic")
        self.assertIn("Waiting for the deployment that another client started", second.stdout.readline())
        self.assertFails(self.docker("stack", "deploy", "-d", "-c", self.write("third.yaml", text), "shop"), "is in progress")
        self.assertFails(self.panal("stack", "rollback", "shop"), "is in progress")
        self.assertFails(self.panal("stack", "cancel", "shop"), "the job shop_job is running")
        self.assertEqual(self.commands()["shop_web"], "sleep 999")
        self.panal("stack", "cancel", "--force", "shop").check()
        self.assertEqual([client.wait(PATIENCE * lab.SLOW) for client in (first, second)], [2, 0])
        self.assertEqual(self.commands(), {"shop_web": "sleep 2"})
        self.assertFails(self.panal("stack", "cancel", "shop"), "no deployment")

    def test_an_undo_waits_for_a_job_and_keeps_the_output(self):
        self.deploy(stack_file(job=GATED_JOB, web=service('sh -c "echo bad setting; exit 1"')), "--atomic", "-d").check()
        self.wait_for_job()
        until(lambda: self.cluster.host(1).api("GET", "/panal/stacks/shop/deployments").json[-1]["Output"], "the failure is recorded", PATIENCE)
        self.assertEqual(self.atomic_state(), "failed")
        self.cluster.exec("shop_job", "touch", "/open")
        until(lambda: not self.specs(), "the stack is removed", PATIENCE)
        self.assertIn("  | bad setting", self.panal("stack", "history", "shop").check().out)

    def test_neither_a_rollback_nor_an_atomic_deployment_interrupts_a_job(self):
        self.deploy(stack_file(web=service(deploy=IDLE))).check()
        self.deploy(stack_file(job=GATED_JOB)).check()
        self.wait_for_job()
        self.assertFails(self.panal("stack", "rollback", "shop"), "the job shop_job is running")
        client = self.start("next.yaml", stack_file(job="{image: alpine, command: 'true', deploy: {mode: replicated-job}}"), "--atomic")
        self.assertIn("its previous run has not finished", client.stdout.readline())
        self.cluster.exec("shop_job", "touch", "/open")
        self.assertEqual(client.wait(PATIENCE * lab.SLOW), 0)

    def test_a_server_that_exits_or_is_replaced_is_no_success(self):
        def file(command, monitor="1s"):
            return stack_file(web=service(command).replace("{delay", "{condition: on-failure, delay").replace("1s", monitor, 1))

        client = self.start("first.yaml", file("sleep 998", "1h"), "--wait")
        next(line for line in client.stdout if line.startswith("shop_web: "))
        self.deploy(file("sleep 999"), "--atomic").check()
        self.assertIn("before it was verified", client.stdout.read())
        self.assertFails(self.deploy(file("echo usage"), "--atomic"), "the previous ones kept running", code=2)

    def test_a_secret_that_would_break_its_route_is_rejected(self):
        text = stack_file("secrets: {pw: {file: ./pw}}\n", web=service(deploy=IDLE + ", labels: {panal.ingress: 'shop.localhost port=80 tls=off auth=pw'}"))
        self.write("pw", "u:$2y$05$" + "a" * 53)
        self.deploy(text).check()
        self.write("pw", "u:plain")
        self.assertFails(self.deploy(text), "nothing was changed", "the secret shop_pw")

    def test_a_rejected_build_does_not_come_back(self):
        def image():
            return self.specs()["shop_web"]["TaskTemplate"]["ContainerSpec"]["Image"]

        def build(number):
            self.docker("build", "-q", "-t", "shop-site", "-", input=f"FROM alpine\nLABEL site={number}").check()

        images = []
        for number in (1, 2):
            build(number)
            self.deploy(stack_file(web=service(image="shop-site", deploy=IDLE))).check()
            images.append(image())
        self.panal("stack", "rollback", "shop").check()
        self.docker("service", "update", "-d", "--env-add", "A=1", "shop_web").check()
        self.assertEqual(image(), images[0])
        build(3)
        self.docker("service", "update", "-d", "--force", "shop_web").check()
        self.assertNotIn(image(), images)

    def test_a_rollback_accounts_for_removed_objects(self):
        self.docker("secret", "create", "key", "-", input="x").check()
        rest = "networks: {back: {internal: true}}\nsecrets: {key: {external: true}}\nvolumes: {gone: {}}\n"
        self.deploy(stack_file(rest, web=service(fields="networks: [back], secrets: [key], volumes: ['gone:/data']", deploy=IDLE)), "--resolve-image", "never").check()
        self.deploy(stack_file(web=service(deploy=IDLE))).check()
        self.assertIn("shop_back", self.docker("network", "prune", "-f").check().out)
        self.docker("secret", "rm", "key").check()
        self.docker("secret", "create", "key", "-", input="y").check()
        self.panal("stack", "rollback", "--dry-run", "shop").check()
        self.assertFails(self.docker("network", "inspect", "shop_back"), "not found")
        warnings = self.panal("stack", "rollback", "shop").check().err
        for part in ("current content of secret key", "empty volume shop_gone", "no pinned image"):
            self.assertIn(part, warnings)
        self.assertEqual(self.docker("network", "inspect", "-f", "{{.Internal}}", "shop_back").line, "true")

    def test_a_dry_run_reports_what_cannot_be_applied(self):
        self.deploy(stack_file(web=service(deploy=IDLE))).check()
        result = self.deploy(stack_file("networks: {default: {internal: true}}\n", web=service(deploy="placement: {constraints: [node.hostname==none]}")), "--dry-run")
        self.assertFails(result, "these settings are ignored: internal", "could not run")
        self.assertIn("CANNOT RUN: no suitable node", result.out)

    def test_a_port_moves_to_a_later_service_and_a_rejection_changes_nothing(self):
        plain, published = service(deploy=IDLE), service(fields="ports: ['8080:80']", deploy=IDLE)
        self.deploy(stack_file(a=published, b=plain)).check()
        self.deploy(stack_file(a=plain, b=published), "--atomic").check()
        before = self.specs()
        self.assertFails(self.deploy(stack_file(b=published, c=published), "--prune"), "nothing was changed", "already in use")
        self.assertEqual(self.specs(), before)

    def test_a_stack_above_the_size_limit_is_sent_in_parts(self):
        self.write("large", "x" * 1_000_000)
        names = [f"c{number}" for number in range(26)]
        configs = "configs: {" + ", ".join(name + ": {file: ./large}" for name in names) + "}\n"
        result = self.deploy(stack_file(configs, web=service(fields=f"configs: [{', '.join(names)}]", deploy=IDLE))).check()
        self.assertIn("too large for one request", result.err)
        self.assertEqual(len(self.specs()["shop_web"]["TaskTemplate"]["ContainerSpec"]["Configs"]), 26)
