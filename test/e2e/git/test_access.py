"""The credentials of a followed repository, and the rights of those who push to it."""

import cluster
from git.base import GitCase
from git.servers import Repository, SshServer
from projects.fixture import Copy, compose_file, service

MARKER = "marker-of-the-host"


class CredentialTest(GitCase):
    def setUp(self) -> None:
        super().setUp()
        self.form_swarm()
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service())})

    def test_a_wrong_token_fails_the_setup_and_a_revoked_one_is_a_problem(self) -> None:
        self.assertFails(self.panal("deploy", "--follow", self.url), "--token-file")
        self.assertFails(self.panal("deploy", "--follow", self.url, "--token-file", "-", stdin="wrong"), "Authentication failed")
        self.assertFails(self.follow(pattern="stacks/*"), "no directory that matches stacks/*")
        self.assertFails(self.panal("deploy", "--follow", self.url + "#master", "--token-file", self.token_file), "no branch or tag master")
        self.assertFails(self.sync(), "follows no repository")
        self.follow().check()

        self.server.token = "next"
        self.assertFails(self.sync(), "Authentication failed")
        self.assertEqual([problem["Kind"] for problem in self.deployment_problems()], ["git-repository"])
        self.storage.write("token", "user:next")
        self.follow().check()
        self.assertEqual((self.deployment_problems(), len(self.deployments("site"))), ([], 1))
        self.manager.run_in("sh", "-c", 'mount -t tmpfs tmpfs /mnt && mkdir /mnt/up && mknod /mnt/up/git c 0 0 && '
                                        "mount -t overlay -o lowerdir=/mnt/up:/usr/bin without-git /usr/bin").check()
        self.assertFails(self.sync(), "needs the program git on node1")

    def test_a_deploy_key_takes_a_second_command_and_the_host_is_pinned(self) -> None:
        server = SshServer(self.cluster.switch, cluster.CLIENT)
        library = Repository(self.root, "library.git")
        library.push({"text": "shared"})
        self.repository.git("submodule", "add", "../library.git", "library")
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service(volumes=["../../library:/library:ro"]))})
        self.repository.git("tag", "-a", "v1", "-m", "Release")
        command = ("deploy", "--follow", f"root@{cluster.CLIENT}:{self.repository.path}#v1:apps/site")
        refused = self.panal(*command)
        self.assertFails(refused, "Permission denied")
        self.assertRegex(refused.err, "(?m)^ssh-ed25519 ")
        self.assertNotIn("--reset-host-key", refused.err)
        server.authorize(refused.err.splitlines()[-1])
        self.panal(*command).check()
        self.assertEqual(self.manager.exec("site-web-1", "cat", "/library/text").out, "shared")
        server.replace_host_key()
        self.assertFails(self.sync(), "Host key verification failed")
        self.assertFails(self.panal(*command), "--reset-host-key")
        self.panal(*command, "--reset-host-key").check()


class DeployUserTest(GitCase):
    def test_no_file_of_a_repository_reaches_the_host_or_exceeds_the_user(self) -> None:
        self.form_swarm()
        host = Copy(self.manager, "/home/user/private")
        host.write("env", f"KEY={MARKER}\n")
        host.write("compose.yaml", compose_file(web=service(environment={"KEY": MARKER})))
        host.write("Dockerfile", f"FROM alpine\nLABEL key={MARKER}\n")
        host.commit()
        private, climb = host.directory, "../" * 20 + host.directory
        built = {**service(), "image": "built"}
        escapes = {
            "env-file": compose_file(web=service(env_file=private + "/env")),
            "include": compose_file({"include": [climb + "/compose.yaml"]}),
            "extends": compose_file(web={"extends": {"file": private + "/compose.yaml", "service": "web"}}),
            "secret": compose_file({"secrets": {"key": {"file": climb + "/env"}}}, web=service(secrets=["key"])),
            "context": compose_file(web={**built, "build": private}),
            "dockerfile": compose_file(web={**built, "build": {"context": ".", "dockerfile": private + "/Dockerfile"}}),
            "link": compose_file(web=service(env_file="link")),
            "submodule": compose_file(web=service(env_file="../../module/env")),
            "variable": compose_file(web=service(environment={"KEY": "${PATH}"})),
            "bind": compose_file(web=service(volumes=[private + ":/private"], deploy={"placement": {"constraints": ["node.role==manager"]}})),
            "checkout": compose_file(web=service(volumes=["./data:/data"], deploy={"placement": {"constraints": ["node.role==manager"]}})),
            "capability": compose_file(web=service(cap_add=["SYS_ADMIN"])),
            "other-stack": compose_file({"name": "foreign"}, web=service()),
        }
        self.repository.link("apps/link/link", private + "/env")
        self.repository.git("submodule", "add", self.manager.path(private), "module")
        self.repository.push({".gitmodules": f'[submodule "module"]\npath = module\nurl = {private}\n', "apps/good/conf": "one",
                              "apps/good/Dockerfile": "FROM alpine\nCOPY conf /built\n",
                              "apps/good/compose.yaml": compose_file(web={**service(volumes=["./conf:/conf:ro"]), "image": "good-web", "build": "."}),
                              **{f"apps/{name}/compose.yaml": text for name, text in escapes.items()}})
        stacks = [word for name in (*escapes, "good") for word in ("--stack", name)]
        self.panal("user", "create", "ci", "--role", "deploy", "--image", "built", *stacks, "-o", self.storage.root + "/context").check()
        self.assertFails(self.follow("--user", "ci"), "add --swarm")
        followed = self.follow("--user", "ci", "--swarm")
        self.assertIn("the rights of the user ci", followed.out)
        self.assertEqual({name for name, state in self.states().items() if state != "failed"}, {"good"}, followed.out)
        self.assertEqual(self.panal("service", "ls", "--format", "{{.Name}}").check().lines, ["good_web"])
        self.assertEqual(self.cluster.exec("good_web", "cat", "/built", "/conf").out, "oneone")
        self.assertEqual(self.panal("images", "-q", "built").check().out + self.panal("secret", "ls", "-q").check().out, "")
        self.assertNotIn(MARKER, followed.out + followed.err)
        self.assertEqual(host.run("git", "status", "--porcelain").check().out, "")

        self.panal("user", "rm", "ci").check()
        self.repository.push({"apps/good/conf": "two"})
        self.assertIn("there is no such user", self.sync().out)
        self.assertEqual(self.cluster.exec("good_web", "cat", "/conf").out, "one")
