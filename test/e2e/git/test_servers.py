"""Following and building with other versions of git, and with servers that limit, redirect or serve less."""

import os
import shutil

import cluster
from git.base import GitCase
from git.servers import TOKEN, HttpsServer, Repository, SshServer
from projects.fixture import compose_file, service

# It lacks what git 2.30 lacks, and has the default hash of git 3.
OTHER_GIT = """#!/bin/sh
case "$*" in *ls-tree*--format*) exit 129 ;; esac
unset GIT_CONFIG_GLOBAL GIT_CONFIG_COUNT
GIT_DEFAULT_HASH=sha256 exec {} "$@"
"""
WITH_LIBRARY = compose_file(web=service(volumes=["../../library:/library:ro"]))


class ServerTest(GitCase):
    def start(self, **environment: str) -> None:
        if environment:
            self.manager.engine_environment.update(environment)
            self.manager.restart()
        self.form_swarm()
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service())})

    def add_library(self, url: str) -> Repository:
        library = Repository(self.root, "library.git")
        library.push({"text": "shared"})
        self.repository.git("submodule", "add", "../library.git", "library")
        self.repository.git("config", "-f", ".gitmodules", "submodule.library.url", url)
        self.repository.push({"apps/site/compose.yaml": WITH_LIBRARY})
        return library

    def library_text(self) -> str:
        return str(self.manager.exec("site-web-1", "cat", "/library/text").out)

    def test_the_oldest_git_and_another_default_hash(self) -> None:
        os.makedirs(self.storage.root + "/bin")
        os.chmod(self.storage.write("bin/git", OTHER_GIT.format(shutil.which("git"))), 0o755)
        self.start(PATH=f"{self.storage.root}/bin:{os.environ['PATH']}")
        self.repository.push({"Dockerfile": "FROM alpine\nLABEL from=git\n"})
        self.follow().check()
        self.manager.panal_environment["DOCKER_BUILDKIT"] = "1"
        secret = "id=GIT_AUTH_TOKEN,src=" + self.storage.write("build-token", TOKEN)
        self.panal("build", "-t", "built", "--secret", secret, self.url).check()

    def test_a_token_goes_to_its_server_at_once_and_to_no_other(self) -> None:
        self.start()
        self.server.anonymous_status = 429
        self.follow().check()

        self.server.anonymous_status = 401
        self.server.redirects["/old.git"] = self.url
        renamed = self.panal("deploy", "--follow", self.server.url + "/old.git#main:none", "--token-file", self.token_file)
        self.assertFails(renamed, "no directory")  # It has fetched the commit.
        other = self.enterContext(HttpsServer(self.cluster.switch, cluster.CLIENT, self.root, beside=self.server))
        other.anonymous_status = 200
        self.server.redirects["/home.git"] = other.url + "/home.git"
        self.sync().check()
        self.assertEqual(other.authorizations, {""})

    def test_a_poll_does_not_list_the_refs_of_pull_requests(self) -> None:
        self.start()
        commit = self.repository.git("rev-parse", "HEAD")
        with open(self.repository.path + "/.git/packed-refs", "w", encoding="utf-8") as file:
            file.writelines(sorted(f"{commit} refs/pull/{number}/head\n" for number in range(2000)))
        self.repository.git("branch", "next")
        self.repository.push({"apps/other/compose.yaml": compose_file(web=service(hostname="main")), "large": os.urandom(8000).hex()})
        self.follow(pattern="apps/site").check()
        self.panal("deploy", "--follow", self.url + "#:apps/other").check()
        self.server.largest_response_bytes = 0
        self.sync().check()
        self.assertIn(self.server.largest_response_bytes, range(1, 2000))

        # The server gets another default branch.
        self.repository.git("checkout", "-q", "next")
        self.repository.push({"apps/other/compose.yaml": compose_file(web=service(hostname="next"))})
        self.sync().check()
        self.assertEqual(self.manager.exec("other-web-1", "hostname").line, "next")

    def test_the_daemons_rules_choose_the_proxy(self) -> None:
        self.start(HTTPS_PROXY=f"http://{cluster.CLIENT}:3128", NO_PROXY=self.server.url.removeprefix("https://"))
        self.follow().check()
        self.assertFails(self.panal("deploy", "--follow", f"https://{cluster.CLIENT}:8444/home.git"), "3128")

    def test_a_submodule_with_an_ssh_url_of_the_same_server_uses_https(self) -> None:
        self.start()
        self.add_library(f"ssh://git@{cluster.CLIENT}:2222/library.git")
        self.follow().check()
        self.assertEqual(self.library_text(), "shared")

    def test_a_submodule_with_an_ssh_url_of_another_host_uses_https_without_the_token(self) -> None:
        self.start()
        other = self.enterContext(HttpsServer(self.cluster.switch, cluster.OTHER_CLIENT, self.root, port=443))
        with open(self.server.ca, "a", encoding="utf-8") as trusted, open(other.ca, encoding="utf-8") as added:
            trusted.write(added.read())
        self.add_library(f"git@{cluster.OTHER_CLIENT}:library.git")
        self.assertFails(self.follow(), "follow the repository's SSH URL instead")
        other.anonymous_status = 200
        self.follow().check()
        self.assertEqual(self.library_text(), "shared")
        self.assertEqual(other.authorizations, {""})

    def test_a_plain_ssh_server_provides_earlier_commits_and_the_setup_pins_the_hosts_of_submodules(self) -> None:
        self.start()
        server = SshServer(self.cluster.switch, cluster.CLIENT, ports=(22, 2222))
        library = self.add_library(f"ssh://root@{cluster.CLIENT}:2222{self.root}/library.git")
        commit = self.repository.git("rev-parse", "HEAD")
        library.push({"text": "later"})
        self.repository.push({"apps/site/compose.yaml": None})
        url = f"root@{cluster.CLIENT}:{self.repository.path}"
        server.authorize(self.panal("deploy", "--follow", url).err.splitlines()[-1])
        self.panal("deploy", "--follow", f"{url}#{commit}:apps/site").check()
        self.assertEqual(self.library_text(), "shared")


class HomeDirectoryTest(GitCase):
    def test_a_swarm_project_needs_the_variable_home_for_a_tilde(self) -> None:
        self.form_swarm()
        placed = {"placement": {"constraints": ["node.role==manager"]}}
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service(volumes=["~/lib:/data:ro"], deploy=placed))})
        refused = self.follow("--swarm")
        self.assertIn("~/lib needs a home directory", refused.out + refused.err)
        self.assertEqual(self.panal("service", "ls", "-q").check().out, "")
        self.follow("--env", "HOME=/var").check()
        self.assertEqual(self.manager.inspect("site_web", "service")["Spec"]["TaskTemplate"]["ContainerSpec"]["Mounts"][0]["Source"], "/var/lib")
