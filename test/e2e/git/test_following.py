"""What a swarm does with the commits of a repository that it follows."""

import os
import shutil

import cluster
import lab
from git.base import GitCase
from git.servers import TOKEN
from panal_cli import PANAL
from projects.fixture import Copy, compose_file, containers, runs, service
from recovery.offsite import Receiver

SITE = compose_file(web=service(volumes=["./conf:/conf:ro", "./data:/data"]))


class CommitTest(GitCase):
    def test_a_commit_deploys_only_the_projects_whose_inputs_it_changes(self) -> None:
        names = [f"app{number}" for number in range(13)]
        job = compose_file(job=service("echo ran >> /data/log", volumes=["./data:/data"]), web=service(env_file="../../shared.env"))
        first = self.repository.push({"README.md": "", "shared.env": "A=1", "apps/site/compose.yaml": SITE, "apps/site/conf/text": "one", "apps/job/compose.yaml": job,
                                      **{f"apps/{name}/compose.yaml": compose_file(web=service(network_mode="none")) for name in names}})
        names += ["job", "site"]
        self.assertIn("is root on every node", self.follow("--yes").check().out)
        self.assertEqual(self.states(), dict.fromkeys(names, "current"))

        def counts() -> dict[str, int]:
            return {name: count for name in names if (count := len(self.deployments(name))) != 1}

        self.repository.push({"README.md": "text", "apps/site/README.md": "text"})
        self.assertIn("up to date", self.sync().check().out)
        self.repository.push({"apps/site/conf/text": "two"})
        commit = self.repository.push({"apps/site/conf/text": "three"})
        self.sync().check()
        self.assertEqual((counts(), self.manager.exec("site-web-1", "cat", "/conf/text").out), ({"site": 2}, "three"))
        self.assertEqual(Copy(self.manager, self.manager.data_root + "/projects/home/apps/job").read("data/log"), "ran\n")
        self.assertEqual(self.panal("stack", "history", "--format", "{{.Commit}} {{.Files}}", "site").check().lines[-1], f"{commit} apps/site/conf/text")
        self.assertRegex(self.panal("stack", "ls").check().out, rf"site .* {commit} +current")
        self.assertRegex(self.panal("status").out, rf"app0 +{first} +current")

        self.repository.git("reset", "-q", "--hard", first)
        self.repository.push({"shared.env": "A=2", "apps/app0/compose.override.yaml": compose_file(web={"hostname": "other"})})
        self.sync().check()
        self.assertEqual((counts(), self.manager.exec("site-web-1", "cat", "/conf/text").out), ({"site": 3, "job": 2, "app0": 2}, "one"))
        self.wait(lambda: not os.listdir(self.manager.data_root + "/git"), "the checkout is removed")

    def test_a_bad_commit_is_undone_and_raises_one_alert(self) -> None:
        receiver = self.enterContext(Receiver(self.cluster.switch, cluster.CLIENT))
        self.repository.push({"apps/site/compose.yaml": SITE})
        self.follow("--yes").check()
        self.panal("alerts", "add", receiver.url + "/hook").check()
        self.panal("alerts", "delay", "1s").check()
        bad = self.repository.push({"apps/site/compose.yaml": compose_file(web=service("exit 3"))})
        self.assertEqual(self.sync().code, 1)
        before = runs(self.manager, "site")
        self.assertEqual((self.states(), list(before)), ({"site": "failed"}, ["site-web-1"]))
        self.wait(lambda: [alert for alert in receiver.deliveries if bad in alert.body], "the alert arrives")
        self.repository.push({"README.md": "text"})
        self.assertEqual(self.sync().code, 1)
        (problem,) = self.deployment_problems()
        self.assertRegex(problem["Message"], f"{bad}.*rolled back.*3")
        self.assertEqual((len(self.deployments("site")), runs(self.manager, "site")), (2, before))
        self.assertEqual(len([alert for alert in receiver.deliveries if bad in alert.body]), 1)

        broken = self.repository.push({"apps/site/compose.yaml": "services: ["})
        self.assertIn("apps/site/compose.yaml", self.sync().out)
        (problem,) = self.deployment_problems()
        self.assertIn(broken, problem["Message"])
        self.repository.push({"apps/site/compose.yaml": SITE})
        self.sync().check()
        self.assertEqual((self.states(), self.deployment_problems(), len(self.deployments("site"))), ({"site": "current"}, [], 3))

    def test_a_project_waits_for_an_image_or_a_network(self) -> None:
        self.repository.push({
            "apps/app/compose.yaml": compose_file({"networks": {"proxy": {"external": True}}}, web=service(networks=["proxy"])),
            "apps/proxy/compose.yaml": compose_file({"networks": {"default": {"name": "proxy"}}}, web=service()),
            "apps/late/compose.yaml": compose_file(web={**service(), "image": "127.0.0.1:9/late:1"}),
            "apps/built/compose.yaml": compose_file(web={**service(), "image": "built", "build": "."}), "apps/built/Dockerfile": "FROM 127.0.0.1:9/late:1\n",
            "apps/spread/compose.yaml": compose_file(web={**service(deploy={"replicas": 1}), "image": "127.0.0.1:9/late:1"})})
        self.assertEqual(self.follow("--yes").code, 1)
        self.assertEqual(self.states(), {"app": "current", "proxy": "current", "late": "waiting", "built": "waiting", "spread": "waiting"})
        self.assertIn("connection refused", self.projects()["late"]["Message"].lower())
        self.panal("tag", "alpine", "127.0.0.1:9/late:1").check()
        self.sync().check()
        self.assertEqual([len(self.deployments(name)) for name in ("late", "built", "spread")], [1, 1, 1])
        self.assertEqual(self.deployment_problems(), [])

    def test_a_change_by_hand_and_a_pause_last(self) -> None:
        self.repository.push({"apps/site/compose.yaml": SITE, "apps/site/conf/text": "one"})
        self.follow("--yes").check()

        def text_after(*command: str) -> tuple[str, str]:
            self.panal(*command).check()
            self.sync().check()
            return self.states()["site"], self.manager.exec("site-web-1", "cat", "/conf/text").out

        self.repository.push({"apps/site/conf/text": "two"})
        self.sync().check()
        self.assertEqual(text_after("stack", "rollback", "site"), ("changed", "one"))
        self.assertEqual(text_after("git", "redeploy", "site"), ("current", "two"))
        self.panal("git", "pause", "site").check()
        self.repository.push({"apps/site/conf/text": "three"})
        self.assertEqual(text_after("git", "ls"), ("paused", "two"))
        self.assertEqual(text_after("git", "resume", "site"), ("current", "three"))

    def test_a_directory_that_vanishes_moves_or_is_renamed_loses_no_data(self) -> None:
        self.repository.push({"apps/site/compose.yaml": SITE, "apps/other/compose.yaml": compose_file(web=service())})
        self.follow("--yes").check()
        self.manager.exec("site-web-1", "touch", "/data/orders").check()
        self.repository.push({"apps/site": None})
        self.sync()
        self.assertEqual((self.states()["site"], len(self.deployment_problems())), ("gone", 1))

        self.repository.push({"apps/moved/compose.yaml": compose_file({"name": "site"}, web=service(volumes=["./conf:/conf:ro", "./data:/data"])),
                              "apps/other/compose.yaml": compose_file({"name": "renamed"}, web=service())})
        self.sync()
        self.assertEqual({row["Directory"]: row["State"] for row in self.projects().values() if row["State"] != "gone"}.get("apps/other"), "question")
        self.assertEqual((self.states()["site"], self.projects()["site"]["Directory"], containers(self.manager, "renamed")), ("current", "apps/moved", {}))
        self.panal("git", "redeploy", "site").check()
        self.manager.exec("site-web-1", "ls", "/data/orders").check()

        self.repository.push({"apps/copy/compose.yaml": compose_file({"name": "site"}, web=service("sleep 1"))})
        self.assertIn('comes from the directory "apps/moved"', self.sync().out)
        self.panal("git", "rm", f"{self.url}#main:apps/*").check()
        self.assertEqual((self.projects(), self.deployment_problems(), list(runs(self.manager, "site"))), ({}, [], ["site-web-1"]))

    def test_a_move_keeps_a_pause_and_directories_may_share_a_name(self) -> None:
        def proxy(hostname: str) -> str:
            return compose_file(web=service(hostname=hostname))

        def hostnames() -> list[str]:
            return [self.manager.exec(name + "-web-1", "hostname").line for name in ("proxy", "hosts-b-proxy")]

        self.repository.push({"hosts/a/proxy/compose.yaml": proxy("a"), "hosts/b/proxy/compose.yaml": proxy("b")})
        self.follow("--yes", pattern="hosts/*/*").check()
        self.panal("git", "pause", "proxy").check()
        self.repository.push({"hosts/a": None, "hosts/c/proxy/compose.yaml": proxy("c")})
        self.sync().check()
        self.assertEqual((self.states(), hostnames()), ({"proxy": "paused", "hosts-b-proxy": "current"}, ["a", "b"]))
        self.panal("git", "resume", "proxy").check()
        self.sync().check()
        self.repository.push({"hosts/c": None, "hosts/b/proxy/compose.yaml": proxy("followed")})
        self.sync()
        self.assertEqual(hostnames(), ["c", "followed"])
        self.panal("git", "pause").check()
        self.repository.push({"hosts/b/proxy/compose.yaml": proxy("once")})
        self.manager.run_in("env", "-i", "PATH=/usr/bin", PANAL, "-H", "unix://" + self.manager.socket,
                            "deploy", self.url + "#main:hosts/b/proxy", "--token-file", self.token_file).check()
        self.assertEqual(hostnames(), ["c", "once"])

    def test_a_renamed_repository_gets_its_projects_after_one_question(self) -> None:
        self.repository.push({f"apps/{name}/compose.yaml": SITE for name in "ab"})
        self.follow("--yes").check()
        before = runs(self.manager, "a")
        os.rename(self.repository.path, self.root + "/house.git")
        self.url = self.server.url + "/house.git"
        self.assertIn("instead of " + self.server.url + "/home.git", self.follow().out)
        self.assertEqual(len(self.manager.api("GET", "/panal/git").expect().json["Sources"]), 2)
        self.assertEqual(self.follow("--yes").check().out.count("a: The "), 1)
        self.assertEqual([source["Address"] for source in self.manager.api("GET", "/panal/git").expect().json["Sources"]], [self.url + "#main:apps/*"])
        self.assertEqual((self.states(), runs(self.manager, "a"), self.deployment_problems()), ({"a": "current", "b": "current"}, before, []))

    def test_the_root_of_a_renamed_repository_does_not_start_again_with_empty_volumes(self) -> None:
        self.repository.push({"compose.yaml": SITE})
        self.follow("--yes", pattern="").check()
        os.rename(self.repository.path, self.root + "/house.git")
        self.url = self.server.url + "/house.git"
        self.assertIn("house is a new project with empty volumes", self.follow("--yes", pattern="").out)
        self.follow("--yes", "-p", "home", pattern="").check()
        self.assertEqual((self.states(), containers(self.manager, "house")), ({"home": "current"}, {}))

    def test_a_decrypted_copy_asks_only_when_the_encrypted_file_changes(self) -> None:
        encrypted = "KEY=ENC[AES256_GCM,data:{},iv:AA==,tag:AA==,type:str]\n"
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service(hostname="${KEY}")), "apps/site/.env": encrypted.format("AA==")})
        home = Copy(self.manager, self.manager.data_root + "/projects/home/apps/site")
        home.write(".env", "KEY=one\n")
        self.form_swarm()
        self.follow().check()
        self.repository.push({"apps/site/.env": encrypted.format("AQ==")})
        self.assertIn("apps/site/.env is encrypted and has changed", self.sync().out)
        home.write(".env", "KEY=two\n")
        self.assertNotIn("remove", self.panal("git", "redeploy", "--yes", "site").check().out)
        self.assertEqual(self.manager.exec("site-web-1", "hostname").line, "two")

    def test_a_missing_variable_and_an_encrypted_file_fail_by_name(self) -> None:
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service(environment={"KEY": "${KEY}"})),
                              "apps/vault/compose.yaml": compose_file(web=service(env_file="secret.env")),
                              "apps/vault/secret.env": "KEY=ENC[AES256_GCM,data:AA==,iv:AA==,tag:AA==,type:str]\n"})
        self.assertEqual(self.follow("--yes").code, 1)
        self.assertIn("the variable KEY", self.projects()["site"]["Message"])
        self.assertIn("apps/vault/secret.env is encrypted by SOPS", self.projects()["vault"]["Message"])
        self.follow("--env", "KEY=confidential", "--exclude", "vault").check()
        self.assertEqual(self.manager.exec("site-web-1", "sh", "-c", "echo $KEY").line, "confidential")
        shown = self.manager.api("GET", "/panal/git").expect().body.decode() + self.manager.engine_log(1000)
        self.assertFalse([secret for secret in ("confidential", TOKEN[:6]) if secret in shown])

    def test_no_container_and_no_build_gets_a_file_that_is_not_plain(self) -> None:
        encrypted, built = "key: ENC[AES256_GCM,data:AA==,iv:AA==,tag:AA==,type:str]\n", compose_file(web={**service(), "image": "built", "build": "."})
        self.repository.push({"apps/mounts/compose.yaml": SITE, "apps/mounts/conf/deep/key": "\0GITCRYPT\0data",
                              "apps/builds/compose.yaml": built, "apps/builds/Dockerfile": "FROM alpine\n", "apps/builds/keys/all.yaml": encrypted})
        self.assertEqual(self.follow("--yes").code, 1)
        self.assertIn("apps/mounts/conf/deep/key is encrypted by git-crypt", self.projects()["mounts"]["Message"])
        self.assertIn("apps/builds/keys/all.yaml is encrypted by SOPS", self.projects()["builds"]["Message"])
        self.assertEqual((self.states(), self.manager.containers()), ({"mounts": "failed", "builds": "failed"}, []))
        self.repository.push({"apps/mounts/conf/deep/key": "plain", "apps/mounts/unused.yaml": encrypted, "apps/builds/.dockerignore": "keys\n"})
        self.sync().check()

    def test_the_example_deploys_once_without_following(self) -> None:
        shutil.copytree(lab.REPO + "/examples/git-repository", self.repository.path, dirs_exist_ok=True)
        self.repository.push({})
        self.manager.load("nginx")
        # The client itself fetches, so it must be on the test network.
        self.manager.run_in("env", "-i", "PATH=/usr/bin", PANAL, "-H", "unix://" + self.manager.socket,
                            "deploy", "--yes", self.url + "#main:apps/*", "--token-file", self.token_file).check()
        self.assertIn("Deployed from Git", self.cluster.get_when_up(1, 8080))
        self.wait(lambda: "Deployed from Git" in self.panal("logs", "monitor-check-1").out, "the other project reaches the site")
        self.assertEqual(self.projects(), {})

    def test_a_single_deployment_asks_about_a_duplicate_and_an_edited_file(self) -> None:
        def deploy_once(*flags: str) -> lab.Result:
            return self.manager.run_in("env", "-i", "PATH=/usr/bin", PANAL, "-H", "unix://" + self.manager.socket,
                                       "deploy", self.url + "#main:apps/*", "--token-file", self.token_file, *flags)

        self.repository.push({"apps/site/compose.yaml": SITE, "apps/site/conf/text": "one"})
        self.form_swarm()
        self.clone()
        Copy(self.manager, "/home/user/home/apps/site").panal("compose", "-p", "old", "up", "-d").check()
        self.assertFails(deploy_once(), "The project old runs from /home/user/home/apps/site")
        deploy_once("--yes").check()
        home = Copy(self.manager, self.manager.data_root + "/projects/home/apps/site")
        home.write("conf/text", "edited")
        self.repository.push({"apps/site/conf/text": "two"})
        self.assertFails(deploy_once(), "conf/text differs on the node")
        self.assertEqual(home.read("conf/text"), "edited")

    def test_a_commit_is_refused_until_a_renamed_directory_is_named(self) -> None:
        self.repository.push({"apps/site/compose.yaml": SITE, "apps/site/conf/text": "one"})
        self.form_swarm()
        self.clone()
        Copy(self.manager, "/home/user/home/apps/site").panal("compose", "up", "-d").check()
        self.follow("--yes").check()
        self.manager.exec("site-web-1", "touch", "/data/orders").check()
        self.manager.run_in("mv", "/home/user/home", "/home/user/moved").check()
        self.repository.push({"apps/site/conf/text": "two"})
        self.assertRegex(self.sync().out, "site: failed .* /home/user/home/apps/site, which is gone.* --directory")
        self.manager.run_in("env", "-i", "PATH=/usr/bin", PANAL, "-H", "unix://" + self.manager.socket, "deploy", self.url + "#main:apps/site",
                            "--token-file", self.token_file, "--directory", "/home/user/moved/apps/site").check()
        self.panal("git", "redeploy", "site").check()
        self.assertEqual(self.states(), {"site": "current"})
        self.assertEqual(self.manager.exec("site-web-1", "sh", "-c", "ls /data; cat /conf/text").out.split(), ["orders", "two"])
        self.assertFalse(os.path.exists(self.manager.path("/home/user/home")))


class SharedStateTest(GitCase):
    def test_projects_that_share_a_directory_get_their_own_files_and_a_true_undo(self) -> None:
        def check(name: str) -> str:
            return compose_file(web=service(f"grep -qv 'not for {name}' /shared/all && sleep 999", volumes=["../../shared:/shared:ro"]))

        self.repository.push({"shared/all": "one", **{f"apps/{name}/compose.yaml": check(name) for name in "abcd"}})
        self.follow("--yes").check()
        self.repository.push({f"shared/{name}{number}": name for name in "abcd" for number in range(20)})
        self.sync().check()
        self.assertEqual(self.manager.exec("a-web-1", "sh", "-c", "cat /shared/[a-d][0-9]*").out, "".join(name * 20 for name in "abcd"))

        self.panal("git", "pause", "b").check()
        self.repository.push({"shared/all": "not for b"})
        self.sync().check()
        self.panal("git", "resume", "b").check()
        self.sync()
        self.assertEqual(self.manager.exec("b-web-1", "cat", "/shared/all").out, "one")
        self.assertEqual(self.states(), {"a": "changed", "b": "failed", "c": "changed", "d": "changed"})

    def test_a_commit_that_the_node_would_ignore_is_not_current(self) -> None:
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service(environment={"TAG": "${TAG}"})), "apps/site/.env": "TAG=1\n",
                              "apps/flat/compose.yaml": compose_file(web=service()), "shared/text": ""})
        flat = Copy(self.manager, "/home/user/flat")
        flat.describe(web=service())
        flat.panal("compose", "up", "-d").check()
        self.follow("--yes").check()
        Copy(self.manager, self.manager.data_root + "/projects/home/apps/site").write(".env", "TAG=1\nPASSWORD=secret\n")
        self.repository.push({"apps/site/.env": "TAG=2\n", "apps/flat/compose.yaml": compose_file(web=service(volumes=["../../shared:/shared:ro"]))})
        self.assertIn("apps/site/.env, which differs from your copy", self.sync().out)
        self.assertEqual(self.states(), {"site": "question", "flat": "failed"})
        self.panal("git", "redeploy", "--yes", "site").check()
        self.repository.push({"apps/site/compose.override.yaml": compose_file(web={"hostname": "other"})})
        self.sync()
        self.assertEqual(self.states()["site"], "current")

    def test_nothing_that_runs_is_duplicated_or_left_out_without_a_question(self) -> None:
        files = {"apps/named/compose.yaml": compose_file(web=service()), "apps/old/compose.yaml": compose_file(web=service()),
                 "apps/profile/compose.yaml": compose_file(web=service(), extra=service(profiles=["extra"]))}
        self.repository.push(dict(files))
        clone = self.clone()
        clone.panal("compose", "--project-directory", "apps/named", "-p", "mine", "up", "-d").check()
        clone.panal("compose", "--project-directory", "apps/profile", "--profile", "extra", "up", "-d").check()
        self.form_swarm()
        refused = self.follow()
        self.assertFails(refused, "named stays as it is")
        self.assertIn('add "name: mine"', refused.out)
        self.assertIn("extra runs, but no deployment reaches it", refused.out)
        Copy(self.manager, "/home/user").panal("compose", "-p", "old", "down").check()
        self.wait(lambda: self.states()["old"] == "changed", "the removal of the containers shows")

        self.repository.push({"apps/old": None, "apps/new/compose.yaml": files["apps/old/compose.yaml"]})
        self.assertIn("old keeps running beside it", self.sync().out)
        self.assertFails(self.panal("git", "redeploy", "--yes", "new"), "--abandon-data")
        self.assertFails(self.panal("git", "redeploy", "--yes", "--detach", "new"), "--abandon-data")
        self.assertEqual((containers(self.manager, "named"), containers(self.manager, "new")), ({}, {}))
        self.assertIn("old keeps running beside it", self.panal("git", "redeploy", "--abandon-data", "new").check().out)
        self.assertEqual(list(runs(self.manager, "new")), ["new-web-1"])

    def test_yes_prints_each_question_that_it_accepts(self) -> None:
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service(), extra=service(profiles=["extra"]))})
        self.clone().panal("compose", "--project-directory", "apps/site", "--profile", "extra", "up", "-d").check()
        self.form_swarm()
        self.follow()
        self.manager.api("POST", "/panal/git/redeploy", {"Target": "site", "AcceptAll": True, "Accepted": ["Another question."]}).expect()
        self.sync()
        self.assertEqual(self.states(), {"site": "question"})
        accepted = self.follow("--yes").check().out
        self.assertIn("extra runs, but no deployment reaches it", accepted)

    def test_a_service_moves_between_projects_in_one_commit(self) -> None:
        moved = service(container_name="player", ports=["8080:80"])
        self.repository.push({"apps/a/compose.yaml": compose_file(web=service()), "apps/b/compose.yaml": compose_file(web=service(), player=moved)})
        self.follow("--yes").check()
        self.repository.push({"apps/a/compose.yaml": compose_file(web=service(), player=moved), "apps/b/compose.yaml": compose_file(web=service())})
        self.sync().check()
        self.assertEqual((sorted(runs(self.manager, "a")), len(self.deployments("a"))), (["a-web-1", "player"], 2))

    def test_a_commit_asks_before_it_replaces_an_edit_or_leaves_an_env_file(self) -> None:
        self.repository.push({"apps/edited/compose.yaml": SITE, "apps/edited/conf/text": "one", "apps/env/.env": "DEBUG=on\n",
                              "apps/env/compose.yaml": compose_file(web=service(environment={"DEBUG": "${DEBUG:-off}"}))})
        self.follow("--yes").check()
        home = Copy(self.manager, self.manager.data_root + "/projects/home/apps")
        home.write("edited/conf/text", "mine")
        self.repository.push({"apps/edited/conf/text": "two", "apps/env/.env": None, "apps/locked/key": "\0GITCRYPT\0data",
                              "apps/locked/compose.yaml": compose_file(web=service(volumes=["./key:/key:ro"]))})
        self.assertIn("apps/locked/key is encrypted by git-crypt", self.sync().out)
        self.assertEqual((self.states(), home.read("edited/conf/text")), ({"edited": "question", "env": "question", "locked": "failed"}, "mine"))
        os.remove(home.path("env/.env"))
        self.panal("git", "redeploy", "--yes", "env").check()
        self.assertIn("DEBUG=off", self.manager.inspect("env-web-1")["Config"]["Env"])

    def test_a_repeated_setup_changes_only_what_it_names(self) -> None:
        self.repository.push({f"apps/{name}/compose.yaml": compose_file(web=service(environment={"KEY": "${KEY:-none}"})) for name in "abcd"})
        self.follow("--yes", "--exclude", "c").check()
        self.panal("git", "rm", "a").check()
        self.panal("stack", "rm", "a", "b").check()
        self.follow("--exclude", "x", "--env", "KEY=stored").check()
        self.assertEqual((self.states(), self.panal("stack", "ls", "--format", "{{.Name}}").lines), ({"b": "changed", "d": "current"}, ["d"]))

        self.repository.git("tag", "v2")
        switch = ("deploy", "--follow", self.url + "#v2:apps/*", "--exclude-rm", "c")
        self.assertFails(self.panal(*switch), "instead")
        self.panal(*switch, "--yes").check()
        self.assertEqual((self.states(), len(self.deployments("d"))), ({"b": "changed", "c": "current", "d": "current"}, 2))
        self.assertIn("KEY=stored", self.manager.inspect("c-web-1")["Config"]["Env"])

    def test_no_setup_releases_a_project_without_a_question(self) -> None:
        def push(hostname: str) -> None:
            self.repository.push({f"{directory}/compose.yaml": compose_file(web=service(hostname=hostname)) for directory in ("agent", "apps/a", "apps/b")})

        push("one")
        self.follow("--yes", pattern="agent").check()
        for flags in (("-p", "second"), ("-p", "agent"), ("-p", "second")):
            self.follow("--yes", *flags, pattern="agent").check()
        self.assertEqual(len(self.manager.api("GET", "/panal/git").expect().json["Sources"]), 2)
        self.assertFails(self.panal("git", "rm", self.url + "#main:agent"), "several sources")
        self.follow().check()
        self.assertFails(self.follow("--exclude", "a"), "a keeps running, but no longer follows")
        self.assertIn("b keeps running, but no longer follows", self.follow("--exclude", "b", "--yes").check().out)
        push("two")
        self.sync().check()
        self.assertEqual([self.manager.exec(name + "-web-1", "hostname").line for name in ("agent", "second", "a", "b")], ["two", "two", "two", "one"])

    def test_a_commit_ends_the_build_that_it_fixes(self) -> None:
        Copy(self.manager, self.manager.data_root + "/projects/home/apps/site").write("prod.env", "KEY=home\n")
        self.repository.push({"apps/site/compose.yaml": compose_file(web={**service(hostname="${KEY}"), "image": "site", "build": "."}),
                              "apps/site/Dockerfile": "FROM alpine\n"})
        self.follow("--yes", "--env-file", "prod.env").check()
        self.repository.push({"apps/site/Dockerfile": "FROM alpine\nRUN sleep 9999\n"})
        self.panal("git", "sync", "--detach").check()
        self.wait(lambda: self.manager.run_in("pgrep", "-fx", "sleep 9999").code == 0, "the build hangs")
        self.repository.push({"apps/site/Dockerfile": "FROM alpine\nCOPY Dockerfile /built\n"})
        self.sync().check()
        self.manager.exec("site-web-1", "ls", "/built").check()
        self.repository.push({"apps/site/Dockerfile": "FROM alpine\nRUN echo line$((40+2)); exit 2\n"})
        self.assertIn("line42", self.sync().out)
        self.assertNotIn(b"line42", self.manager.api("GET", "/panal/status").expect().body)
        self.assertFails(self.follow("--pull"), "--pull without it")


class ServerTest(GitCase):
    managers, workers = 1, 1

    def test_projects_that_compose_runs_survive_the_setup_a_reboot_and_a_restore(self) -> None:
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service(volumes=["./conf:/conf:ro", "./data:/data"], restart="always")),
                              "apps/site/conf/text": "one"})
        self.clone()
        site = Copy(self.manager, "/home/user/home/apps/site")
        site.write("data/orders", "42")
        site.panal("compose", "up", "-d").check()
        before = runs(self.manager, "site")
        self.form_swarm()
        self.follow().check()
        self.assertEqual(runs(self.manager, "site"), before)

        def push_and_check(text: str) -> None:
            self.server.trust(self.manager)
            self.repository.push({"apps/site/conf/text": text})
            self.sync().check()
            self.assertEqual(self.manager.exec("site-web-1", "cat", "/conf/text", "/data/orders").out, text + "42")

        push_and_check("two")
        target = self.storage.directory()
        key = self.set_target(target, "--bind-mounts", "all")
        self.panal("backup", "restore", *target.arguments, "--key-file", key, "--test", "--advertise-addr", self.cluster.address(2), node=2).check()
        self.assertFails(self.sync(node=2), "rehearsal")

        self.cluster.power_off(1)
        shutil.rmtree(self.manager.data_root)
        self.cluster.power_on(1)
        self.panal("backup", "restore", *target.arguments, "--key-file", key, "--advertise-addr", self.cluster.address(1)).check()
        push_and_check("three")
        self.cluster.power_off(1)
        self.cluster.power_on(1)
        self.cluster.wait_manager(1)
        self.assertEqual(self.states(), {"site": "current"})

    def test_the_home_is_the_node_of_the_setup(self) -> None:
        self.form_swarm(2)
        worker = self.cluster.host(2)
        worker.load("alpine")
        self.repository.push({"apps/site/compose.yaml": compose_file(web={**service(), "image": "site", "build": "."}),
                              "apps/site/Dockerfile": "FROM alpine\nCOPY text /\n", "apps/site/text": "one"})
        self.follow("--node", "node2").check()
        worker.stop()
        self.repository.push({"apps/site/text": "two"})
        self.sync()
        self.assertEqual(self.states(), {"site": "waiting"})
        worker.start()
        self.wait(lambda: self.sync().code == 0, "the home is back")
        self.assertEqual(worker.exec("site-web-1", "cat", "/text").out, "two")


class LeaderTest(GitCase):
    managers, workers = 3, 0

    def test_the_next_leader_finishes_a_fetch_and_a_deployment(self) -> None:
        self.form_swarm(managers=(2, 3))
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service())})
        self.cluster.host(3).load("alpine")
        self.follow("--node", "node3").check()
        self.repository.push({"apps/site/compose.yaml": compose_file(web=service(volumes=["./gate:/gate"], healthcheck={"test": "ls /gate/open", "interval": "200ms",
                                                                                                                    "retries": 1000}))})
        self.server.responds.clear()
        count = self.server.request_count
        self.panal("git", "sync", "--detach").check()
        self.wait(lambda: self.server.request_count > count, "the leader polls")
        self.assertEqual(self.states(), {"site": "current"})
        self.cluster.host(self.cluster.leader()).kill9()
        self.server.responds.set()
        self.manager.start()
        self.wait(lambda: self.panal("exec", "site-web-1", "ls", "/gate", node=3).code == 0, "the next leader deploys")

        leader = self.cluster.host(self.cluster.leader())
        leader.kill9()
        leader.start()
        self.wait(lambda: self.panal("exec", "site-web-1", "touch", "/gate/open", node=3).code == 0, "the container becomes healthy")
        self.wait(lambda: self.sync().code == 0, "the deployment succeeds")
        self.assertEqual((self.states(), len(self.deployments("site")), self.deployment_problems()), ({"site": "current"}, 2, []))
