"""A preview says what the real command would say, and a response follows the change that it reports."""

import json

from case import EngineCase
from cli.test_accepted_input import panal_in_project


class EarlyFeedbackTest(EngineCase):
    def test_stack_config_warns_of_quotes_in_an_env_file(self):
        files = {"stack.yaml": "services: {web: {image: alpine, env_file: web.env}}", "web.env": 'NAME="shop"\n'}
        result = panal_in_project(self.host, files, "stack", "config", "-c", "stack.yaml").check()
        self.assertIn("Compose's rules give different values for services.web.environment", result.err)

    def test_a_dry_run_refuses_too_many_options_of_traefik(self):
        middlewares = {f"limit{number}": {"rateLimit": {"average": 1}} for number in range(2001)}
        files = {"dynamic.yml": json.dumps({"http": {"middlewares": middlewares}})}
        self.assertFails(panal_in_project(self.host, files, "ingress", "traefik", "on", "--dry-run", "--file", "dynamic.yml"), "2000 options")

    def test_the_node_is_ready_after_swarm_init(self):
        self.addCleanup(self.docker, "swarm", "leave", "--force")
        for _ in range(5):
            node = self.host.api("POST", "/swarm/init", {"ListenAddr": "0.0.0.0", "AdvertiseAddr": "127.0.0.1"}).expect().json
            self.assertEqual(self.host.api("GET", f"/nodes/{node}").json["Status"]["State"], "ready")
            self.host.api("POST", "/swarm/leave?force=1").expect()
