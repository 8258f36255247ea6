"""Opens the sample of storage format 20. test_formats_1_to_5.py describes the samples."""

import os
from unittest import mock

from case import _ClusterCase
from git.servers import HttpsServer, Repository
from panal_cli import panal
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-05 12:00:00"
SERVICE = "services: {web: {image: app, command: /app, stop_signal: KILL, environment: [KEY=$KEY], deploy: {update_config: {monitor: 300ms}}}}"
FILES: dict[str, str | None] = {"apps/site/compose.yaml": SERVICE, "apps/held/compose.yaml": SERVICE, "apps/broken/compose.yaml": "services: ["}


class FormatTwentyTest(_ClusterCase):
    """The swarm of format 18, which follows FILES with a token, the stored variable KEY and the home node2. The project held is paused."""

    def test_the_source_is_followed_without_a_needless_deployment(self):
        cluster = self.enterContext(OldCluster("format-20.tar.zst", DAY, managers=1, workers=1))
        manager, home = cluster.hosts
        repository = Repository(cluster.switch.scratch)
        repository.push(FILES)
        # The server's certificate must be valid on the sample's day.
        with mock.patch.dict(os.environ, LD_PRELOAD=manager.engine + ".so", THAT_DAY=str(cluster.seconds_off - 60)):
            server = self.enterContext(HttpsServer(cluster.switch, cluster.address(100), cluster.switch.scratch))
        server.trust(manager)
        cluster.wait_manager(1)
        cluster.wait_nodes(2)

        def sync():
            panal(manager, "git", "sync")
            return (panal(manager, "git", "ls", "--format", "{{.Name}}={{.State}}").check().lines,
                    [len(manager.api("GET", f"/panal/stacks/{name}/deployments").expect().json) for name in ("held", "site")])

        states = ["broken=failed", "held=paused", "site=current"]
        self.assertEqual(sync(), (states, [1, 1]))
        repository.push({f"apps/{name}/compose.override.yaml": "services: {web: {hostname: other}}" for name in ("held", "site")})
        self.assertEqual(sync(), (states, [1, 2]))
        self.assertIn("KEY=stored", home.inspect("site-web-1")["Config"]["Env"])
