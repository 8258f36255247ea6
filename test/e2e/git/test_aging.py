"""A followed repository is deployed after days without a commit."""

from aging import Aging
from git.base import GitCase
from projects.fixture import compose_file, service


class OldRepositoryTest(Aging, GitCase):
    def test_a_repository_that_is_a_week_old_deploys_a_commit(self) -> None:
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service(volumes=["./conf:/conf:ro"])), "apps/site/conf/text": "one"})
        self.follow("--yes").check()
        self.calendar.advance(days=7)
        self.assertIn("up to date", self.sync().check().out)
        self.repository.push({"apps/site/conf/text": "two"})
        self.sync().check()
        self.assertEqual((self.states(), self.deployment_problems()), ({"site": "current"}, []))
        self.assertEqual(self.manager.exec("site-web-1", "cat", "/conf/text").out, "two")
