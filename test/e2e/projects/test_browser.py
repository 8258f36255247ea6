"""The routes with which a browser lists, edits and controls projects."""

import json
import os
import re
import socket

import cluster
from git.base import GitCase
from projects.fixture import Copy, ProjectCase, compose_file, containers, runs, service
from talk import until
from users import User

MARKER = "marker-of-the-host"


class Browser:
    """`api` sends a request as a user, or on a daemon's socket."""

    def __init__(self, api):
        self.api = api

    def run(self, action, project="shop", **body):
        return json.loads(self.api("POST", f"/panal/projects/{project}/{action}", body).expect().body.splitlines()[-1])["Result"]

    def check(self, action, project="shop", **body):
        result = self.run(action, project, **body)
        assert "Error" not in result, result
        return result

    def deploy(self, project="shop", **body):
        """Returns the deployment's result."""
        result = self.check("deploy", project, **body)
        assert "Deployment" in result, result
        return self.follow(result["Deployment"], project)

    def agree_and_deploy(self, **body):
        """Accepts the questions of the preview."""
        return self.deploy(Accepted=self.check("preview", **body)["Questions"], **body)

    def roll_back(self, revision):
        return self.follow(self.api("POST", f"/panal/stacks/shop/rollback?revision={revision}&follow=1&wait=1", {}).expect().json["ID"])

    def follow(self, deployment, project="shop"):
        path = f"/panal/stacks/{project}/deployments/{deployment}"
        until(lambda: self.api("GET", path).expect().json["Result"] != "open", "the deployment ends", cluster.PATIENCE)
        return self.api("GET", path).json["Result"]

    def files(self, project="shop", **body):
        return {file["Name"]: file for file in self.check("source", project, **body)["Files"]}

    def rows(self):
        return {row["Name"]: row for row in self.api("GET", "/panal/projects/summary").expect().json["Projects"]}

    def wait_for_state(self, state, project="shop"):
        until(lambda: self.rows().get(project, {}).get("State") == state, f"{project} is {state}", cluster.PATIENCE)


def files(**texts):
    return [{"Name": name.replace("_", "."), "Text": text} for name, text in texts.items()]


def changes(preview):
    """Returns the changed fields of each entry in the plan."""
    return {(entry["act"], entry["name"]): {change["field"]: (change["before"], change["after"]) for change in entry.get("changes", [])} for entry in preview["Plan"]}


class BrowserTest(ProjectCase):
    def browser(self, name, *flags):
        user = User(self.cluster, name, *flags)
        self.addCleanup(self.panal, "user", "rm", name)
        return Browser(user.api)

    def test_an_adopted_project_is_edited_in_its_directory_on_another_node(self):
        admin, worker = self.browser("owner", "--role", "admin"), self.cluster.host(2)
        worker.load("alpine")
        home = Copy(worker, "/home/user/shop")
        home.write("shop.yml", compose_file(web=service("! grep bad /conf/text && sleep 999", volumes=["./conf:/conf:ro", "./data:/data"], hostname="${NAME}"),
                                            app={**service(), "image": "shop-app", "build": "."}))
        for name, text in {".env": "NAME=one", "conf/text": "one", "data/orders": "42", "Dockerfile": "FROM alpine\nCOPY .env app.txt /\n", "app.txt": "app"}.items():
            home.write(name, text)
        home.panal("compose", "-f", "shop.yml", "up", "-d").check()
        until(lambda: admin.rows().get("shop", {}).get("Working") == 2, "the node has reported both containers", cluster.PATIENCE)
        row, before = admin.rows()["shop"], runs(worker)
        self.assertEqual((row["Kind"], row["Node"], row["State"]), ("compose", "node2", "working"))
        self.assertTrue(admin.check("preview", NodeID=row["NodeID"])["Adopts"])
        self.assertEqual((admin.deploy(NodeID=row["NodeID"]), runs(worker), admin.rows()["shop"]["Kind"]), ("succeeded", before, "project"))

        source = admin.files()
        self.assertEqual((next(iter(source)), set(source)), ("shop.yml", {"shop.yml", ".env", "conf/text", "Dockerfile"}))
        edit = [{**source[".env"], "Text": "NAME=two"}]
        self.assertIn(("recreate", "shop_web"), [(change["act"], change["name"]) for change in admin.check("preview", Files=edit)["Plan"]])
        (question,) = admin.check("deploy", Files=edit)["Questions"]
        self.assertEqual((runs(worker), home.read(".env")), (before, "NAME=one"))
        self.assertEqual(admin.deploy(Files=edit, Accepted=[question]), "succeeded")
        self.assertEqual((worker.exec("shop-web-1", "hostname").line, worker.exec("shop-app-1", "cat", "/.env", "/app.txt").out), ("two", "NAME=twoapp"))

        self.assertEqual(admin.deploy(Files=[{**source["conf/text"], "Text": "bad"}]), "restored")
        self.assertEqual([home.read(name) for name in (".env", "conf/text", "data/orders")], ["NAME=two", "one", "42"])
        self.assertIn("is not the version that you have edited", admin.check("deploy", Files=[{**source[".env"], "Text": "NAME=three"}])["Questions"][0])
        self.assertIn("hostname", json.dumps(admin.check("diff", From=1, To=2)))
        self.assertEqual(admin.deploy(Files=[{"Name": "conf/start.sh", "Text": "#!/bin/sh\necho executable"}]), "succeeded")
        self.assertEqual(worker.exec("shop-web-1", "/conf/start.sh").line, "executable")

    def test_both_kinds_of_service_stop_start_and_go(self):
        admin = self.browser("owner", "--role", "admin")
        text = compose_file(db=service(hostname="${NAME}", volumes=["./db.conf:/db.conf"]), web=service(deploy={"replicas": 2}, depends_on=["db"]))
        self.assertEqual(admin.run("preview", Files=files(compose_yaml=text))["MissingVariables"], ["NAME"])
        broken = admin.run("deploy", Files=files(compose_yaml="services:\n  web:\n    imagee: x\n"))
        self.assertEqual((broken["File"], broken["Line"]), ("compose.yaml", 3))
        self.assertEqual(admin.deploy(Files=files(compose_yaml=text, db_conf="one"), Variables={"NAME": "db"}), "succeeded")
        self.assertEqual(admin.deploy(Files=[{**admin.files()["db.conf"], "Text": "two"}]), "succeeded")
        self.assertEqual((self.manager.exec("shop-db-1", "cat", "/db.conf").out, admin.files()["compose.yaml"]["Text"]), ("two", text))
        self.assertEqual({image["Service"]: image["State"] for image in admin.check("images")["Images"]}, {"db": "local", "web": "current"})

        admin.check("stop")
        admin.wait_for_state("stopped")
        self.assertEqual(runs(self.manager), {})
        admin.check("start")
        until(lambda: admin.rows()["shop"]["Working"] == 3, "all run again", cluster.PATIENCE)
        before = runs(self.manager)
        admin.check("restart")
        self.assertNotEqual(runs(self.manager), before)
        self.assertEqual(self.manager.api("GET", "/services/shop_web").json["Spec"]["TaskTemplate"]["ForceUpdate"], 1)
        admin.check("remove")
        self.assertEqual(containers(self.manager), {})

    def test_each_role_has_the_rights_of_its_client(self):
        deployer, reader = self.browser("ci", "--role", "deploy", "--stack", "shop", "--stack", "blog"), self.browser("viewer", "--role", "read")
        root = Browser(self.manager.api)
        for name in ("blog", "other"):
            self.assertEqual(root.deploy(name, Files=files(compose_yaml=compose_file(web=service()), _env="KEY=confidential")), "succeeded")
        before = runs(self.manager, "blog")
        for action in ("source", "preview", "deploy", "images", "stop", "restart", "remove"):
            refused = deployer.run(action, "blog")
            self.assertIn("admin", refused["Error"], action)
            self.assertNotIn("confidential", json.dumps(refused))
            for user, name in ((deployer, "other"), (reader, "blog")):
                self.assertEqual(user.api("POST", f"/panal/projects/{name}/{action}", {}).status, 403)
        self.assertEqual((runs(self.manager, "blog"), set(deployer.rows()), set(reader.rows()) - {"shop"}), (before, {"blog"}, {"blog", "other"}))

        marker = Copy(self.manager, "/home/user/private")
        marker.write("marker", f"KEY={MARKER}\n")
        path = marker.directory + "/marker"
        for text in (compose_file(web=service(env_file=path)), compose_file({"include": [path]}, web=service()),
                     compose_file({"secrets": {"key": {"file": "../.." + path}}}, web=service(secrets=["key"])),
                     compose_file(web=service(volumes=[path + ":/marker:ro"]))):
            refused = deployer.run("deploy", Files=files(compose_yaml=text), Swarm=True)
            self.assertIn("Error", refused, text)
            self.assertNotIn(MARKER, json.dumps(refused))
        for name in ("../.." + path, path, "a/../../b"):
            self.assertEqual(deployer.api("POST", "/panal/projects/shop/deploy", {"Files": [{"Name": name, "Text": ""}], "Swarm": True}).status, 400)
        self.assertEqual((marker.read("marker"), set(deployer.rows())), (f"KEY={MARKER}\n", {"blog"}))

        text = compose_file({"secrets": {"key": {"file": "key.txt"}}}, web=service(env_file="web.env", secrets=["key"]))
        self.assertEqual(deployer.deploy(Files=files(compose_yaml=text, web_env="A=1", key_txt="key"), Swarm=True), "succeeded")
        exported = deployer.check("source")
        self.assertEqual((exported["Exported"], exported["Plan"], deployer.rows()["shop"]["Deployment"]["User"]), (True, [], "ci"))
        self.assertEqual(deployer.check("preview", Files=exported["Files"])["Warnings"], [])
        self.assertIn('version: "3.13"', self.panal("stack", "export", "shop").check().out)
        self.assertEqual(deployer.deploy(Pull=True), "succeeded")
        deployer.check("stop")
        deployer.wait_for_state("stopped")
        self.assertEqual([change["name"] for change in reader.check("diff", From=0, To=1)["Plan"]], ["shop_web"])


class ReviewTest(ProjectCase):
    """What happens is what the page has shown, and nothing is lost without a question."""

    def setUp(self):
        super().setUp()
        self.browser = Browser(self.manager.api)

    def create(self, texts, **body):
        """Returns the new project's directory."""
        self.assertEqual(self.browser.deploy(Files=files(**texts), New=True, **body), "succeeded")
        return Copy(self.manager, self.browser.check("source")["Directory"])

    def edit(self, name, text):
        return [{**self.browser.files().get(name, {"Name": name}), "Text": text}]

    def password(self):
        return self.manager.exec("shop-web-1", "sh", "-c", "echo $PW").line

    def keeper(self, command="touch /data/rows && sleep 999"):
        """A project with data, and the password that belongs to it."""
        self.addCleanup(self.panal, "volume", "rm", "shop_data")
        self.addCleanup(self.panal, "stack", "rm", "shop")
        return compose_file({"volumes": {"data": {}}}, web=service(command, volumes=["data:/data"], environment=["PW=${PW}"]))

    def test_an_undo_returns_the_files_of_a_removed_project(self):
        text = self.keeper()
        home = self.create({"compose_yaml": text, "_env": "PW=original"})
        self.browser.check("remove")
        self.assertEqual(self.browser.agree_and_deploy(Files=files(compose_yaml=self.keeper("false"), _env="PW=new"), New=True), "restored")
        self.assertEqual((home.read("compose.yaml"), home.read(".env"), containers(self.manager)), (text, "PW=original", {}))
        self.assertEqual(self.browser.agree_and_deploy(Files=files(compose_yaml=text), New=True), "succeeded")
        self.assertEqual(self.password(), "original")

    def test_stored_variables_stay_with_the_data_and_say_what_they_hide(self):
        text = self.keeper()
        self.create({"compose_yaml": text}, Variables={"PW": "typed"})
        self.browser.check("remove")
        self.assertEqual(self.browser.agree_and_deploy(Files=files(compose_yaml=text), New=True), "succeeded")
        self.assertEqual(self.password(), "typed")

        rotated = self.edit(".env", "PW=rotated")
        (question,) = self.browser.check("deploy", Files=rotated)["Questions"]
        self.assertIn("a new value for PW, but the one that is stored", question)
        self.assertEqual(self.browser.agree_and_deploy(Files=rotated, RemovedVariables=["PW"]), "succeeded")
        self.assertEqual(self.password(), "rotated")

    def test_a_plan_that_has_changed_is_shown_again(self):
        def text(port, **others):
            return compose_file(web=service(ports=[f"{port}:80"]), **others)

        home = self.create({"compose_yaml": text(8080, cache=service())})
        before, shown = runs(self.manager), self.browser.check("preview")
        self.assertEqual(shown["Plan"], [])
        home.write("compose.yaml", text(8081))
        self.assertEqual(set(changes(self.browser.check("preview", Pull=True))), {("recreate", "shop_web"), ("remove", "shop_cache")})

        stale = self.browser.check("deploy", Shown=shown["Digest"])
        self.assertEqual((stale["Stale"], "Deployment" in stale, runs(self.manager)), (True, False, before))
        self.assertRegex(" -> ".join(changes(stale)["recreate", "shop_web"]["ports"]), "8080.* -> .*8081")
        self.assertEqual(self.browser.deploy(Shown=stale["Digest"]), "succeeded")
        self.assertEqual(set(runs(self.manager)), {"shop-web-1"})

    def test_a_plan_has_both_images_and_the_guests(self):
        self.panal("tag", "alpine", "alpine:next").check()
        self.addCleanup(self.panal, "rmi", "alpine:next")
        self.create({"compose_yaml": compose_file(web=service())})
        self.panal("run", "-d", "--name", "guest", "--stop-signal", "KILL", "--network", "container:shop-web-1", "alpine", "sleep", "999").check()
        self.addCleanup(self.panal, "rm", "-f", "guest")
        preview = self.browser.check("preview", Files=self.edit("compose.yaml", compose_file(web=service(image="alpine:next"))))
        self.assertRegex(" -> ".join(changes(preview)["recreate", "shop_web"]["image"]), "^alpine.* -> alpine:next")
        self.assertEqual([(entry["act"], entry["name"]) for entry in preview["Plan"] if entry.get("guest")], [("restart", "guest")])

    def test_a_rollback_names_its_files_and_needs_consent(self):
        def text(*volumes):
            return compose_file(web=service(volumes=["./settings.json:/settings.json", *volumes]))

        home = self.create({"compose_yaml": text(), "settings_json": "1"})
        self.assertEqual(self.browser.deploy(Files=self.edit("settings.json", "2") + self.edit("compose.yaml", text("./data:/data"))), "succeeded")
        self.assertIn("write " + home.directory + "/settings.json", self.browser.check("preview", To=1)["FileChanges"])

        self.manager.exec("shop-web-1", "sh", "-c", "printf 3 > /settings.json; touch /data/rows").check()
        before, preview = runs(self.manager), self.browser.check("preview", To=1)
        (saved,) = re.findall(r"settings.json differs on the node.* kept as (\S+)\.$", "\n".join(preview["Questions"]), re.MULTILINE)
        self.assertIn("starts with nothing at /data", str(preview["Questions"]))
        self.assertEqual(self.browser.check("deploy", To=1)["Questions"], preview["Questions"])
        self.assertNotEqual(self.browser.roll_back(1), "succeeded")
        self.assertEqual(runs(self.manager), before)

        preview = self.browser.check("preview", To=1)
        agreed = self.browser.check("deploy", To=1, Accepted=preview["Questions"], Shown=preview["Digest"])
        self.assertEqual((agreed["Questions"], "Stale" in agreed), ([], False))
        self.assertEqual(self.browser.roll_back(1), "succeeded")
        self.assertEqual((home.read("compose.yaml"), home.read("settings.json"), home.read(saved)), (text(), "1", "3"))

    def test_a_removal_includes_the_services_of_a_profile(self):
        home = self.copy()
        home.describe(web=service(), tools=service(profiles=["tools"]))
        home.panal("compose", "--profile", "tools", "up", "-d").check()
        self.assertIn("already exists", self.browser.run("deploy", Files=files(compose_yaml=compose_file(web=service())), New=True)["Error"])
        self.assertEqual(self.browser.agree_and_deploy(), "succeeded")
        self.browser.check("remove")
        self.assertEqual(containers(self.manager), {})

    def test_a_new_project_cannot_take_a_name(self):
        self.create({"compose_yaml": compose_file(web=service())})
        before, other = runs(self.manager), files(compose_yaml=compose_file(site=service()))
        for action in ("preview", "deploy"):
            for body in ({}, {"Swarm": True}):
                self.assertIn("already exists", self.browser.run(action, Files=other, New=True, **body)["Error"])
        self.assertEqual(runs(self.manager), before)

    def test_a_new_project_names_the_node_of_a_removed_one(self):
        worker = self.cluster.host(2)
        worker.load("alpine")
        pasted = files(compose_yaml=compose_file(web=service("echo run >> /data/rows && sleep 999", volumes=["./data:/data"])))
        self.assertEqual(self.browser.deploy(Files=pasted, New=True, NodeID="node2"), "succeeded")
        self.browser.check("remove")
        for action in ("preview", "deploy"):
            (question,) = self.browser.check(action, Files=pasted, New=True)["Questions"]
            self.assertIn("Node node2 has an earlier project named shop", question)
        self.assertEqual(containers(self.manager), {})
        self.assertEqual(self.browser.agree_and_deploy(Files=pasted, New=True, NodeID="node2"), "succeeded")
        self.assertEqual(worker.exec("shop-web-1", "cat", "/data/rows").lines, ["run", "run"])
        self.browser.check("remove")
        self.assertEqual(self.browser.deploy(Files=pasted, New=True, Accepted=[question]), "succeeded")

    def test_an_undo_leaves_a_stopped_project_stopped(self):
        text = compose_file(web=service())
        home = self.create({"compose_yaml": text})
        broken = self.edit("compose.yaml", compose_file(web=service("false")))
        self.browser.check("stop")
        self.assertEqual(self.browser.deploy(Files=broken), "restored")
        self.assertEqual((set(containers(self.manager)), runs(self.manager), home.read("compose.yaml")), ({"shop-web-1"}, {}, text))


class SingleServerTest(GitCase):
    def test_a_project_without_its_files_keeps_its_data(self):
        def text(*volumes, command="sleep 999"):
            return compose_file({"volumes": {"db": {}}}, web=service(command, volumes=list(volumes), hostname="${NAME}",
                                                                   environment=["PW=${PW:-changeme}", "TOKEN"]))

        browser, home = Browser(self.manager.api), Copy(self.manager, "/home/user/compose/7")
        mounts = ("./data:/data", "${MEDIA:-./media}:/media:ro", "db:/db")
        variables = "NAME=one\nMEDIA=./films\nPW=mine\nTOKEN=secret"
        for name, content in {"docker-compose.yml": text(*mounts), "stack.env": variables, "data/orders": "42", "films/first": "1", "stale/orders": "1"}.items():
            home.write(name, content)
        for project in ("shop", "old"):
            home.panal("compose", "-p", project, "--env-file", "stack.env", "up", "-d").check()
        self.manager.exec("shop-web-1", "sh", "-c", "echo rows > /db/table").check()
        os.remove(home.path("stack.env"))
        self.assertEqual((browser.check("source")["NeedsFiles"], list(browser.files())), (True, ["docker-compose.yml"]))
        os.remove(home.path("docker-compose.yml"))
        Copy(self.manager, "/home/user").describe(other=service())
        self.assertEqual(browser.check("source"), {"NeedsFiles": True, "Directory": home.directory})

        before = runs(self.manager)
        self.panal("network", "create", "--label", "com.docker.compose.project=old", "proxy").check()
        self.panal("create", "--name", "stopped", "--network", "proxy", "alpine", "true").check()
        browser.check("remove", "old")
        self.panal("start", "stopped").check()
        self.assertEqual((containers(self.manager, "old"), runs(self.manager), home.read("data/orders")), ({}, before, "42"))
        self.assertEqual([self.manager.api("GET", path).status for path in ("/networks/old_default", "/volumes/old_db")], [404, 200])

        self.assertIn(home.directory, str(browser.check("preview", "old", Files=files(compose_yaml=compose_file(web=service())))["Questions"]))

        def check_mistakes_are_named():
            def questions(pasted, env):
                return browser.check("preview", Files=files(compose_yaml=pasted, _env=env))["Questions"]

            wrong = questions(text("./other:/data", mounts[1]), "NAME=one")
            self.assertEqual([question.split()[7] for question in wrong if "starts with nothing" in question], ["/data,", "/db,", "/media,"])
            self.assertIn("It loses its values of PW, TOKEN.", str(wrong))
            self.assertRegex(str(questions(text("./stale:/data", *mounts[1:]), variables)), "gets .*/stale at /data, instead of .*/7/data")
            renamed = browser.run("preview", "shop", Files=files(compose_yaml=compose_file(site=service())))
            self.assertIn("these files lack the service web", renamed["Error"])

        check_mistakes_are_named()

        def deploy(pasted):
            accepted = []
            while questions := (result := browser.check("deploy", Files=pasted, Accepted=accepted)).get("Questions"):
                self.assertNotIn("starts with nothing", str(questions))
                accepted += questions
            path = "/panal/stacks/shop/deployments/" + result["Deployment"]
            self.wait(lambda: browser.api("GET", path).expect().json["Result"] != "open", "the deployment ends")
            return browser.api("GET", path).json["Result"], self.manager.exec("shop-web-1", "cat", "/data/orders", "/media/first", "/db/table").line

        self.assertEqual(deploy(files(compose_yaml=text(*mounts, command="false"), _env=variables)), ("restored", "421rows"))
        self.assertTrue(browser.check("source")["NeedsFiles"])
        check_mistakes_are_named()
        self.assertEqual(deploy(files(compose_yaml=text(*mounts), _env=variables)), ("succeeded", "421rows"))
        self.assertEqual(set(browser.files()), {"compose.yaml", ".env", "films/first"})
        self.assertEqual(os.stat(home.path(".env")).st_mode & 0o777, 0o600)

    def test_stack_env_also_supplies_the_variables_of_the_compose_file(self):
        text = compose_file(app=service(env_file=["stack.env"]), db=service(environment=["PW=${PW:-changeme}", "ZONE=${ZONE:-none}"]))
        browser = Browser(self.manager.api)
        pasted = files(compose_yaml=text, stack_env="PW=mine", _env="ZONE=home")
        self.assertEqual(browser.deploy(Files=pasted, New=True, Accepted=browser.check("deploy", Files=pasted, New=True)["Questions"]), "succeeded")
        self.assertEqual(browser.deploy(Files=[{**browser.files()["compose.yaml"], "Text": text.replace("999", "998")}]), "succeeded")
        self.assertEqual(self.manager.exec("shop-db-1", "sh", "-c", "echo $PW $ZONE").line, "mine home")
        self.assertEqual(self.manager.exec("shop-app-1", "sh", "-c", "echo $PW").line, "mine")

    def test_a_first_project_outlasts_its_tab_and_a_followed_one_is_read_only(self):
        browser = Browser(self.manager.api)
        gate = {**service(), "image": "gated", "build": "."}
        pasted = files(compose_yaml=compose_file(web=gate), Dockerfile="FROM alpine\nRUN sleep 999 || true\n")
        self.assertEqual((browser.rows(), browser.check("preview", Files=pasted)["Plan"][0]["act"]), ({}, "create"))
        self.assertFalse(os.path.exists(self.manager.data_root + "/projects"))
        questions = browser.check("deploy", Files=pasted)["Questions"]
        body = json.dumps({"Files": pasted, "Accepted": questions})
        with socket.socket(socket.AF_UNIX) as tab:
            tab.connect(self.manager.socket)
            tab.sendall(f"POST /panal/projects/shop/deploy HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
            (pid,) = self.wait(lambda: self.manager.run_in("pgrep", "-fx", "sleep 999").lines, "the build waits")
        self.manager.run_in("kill", pid).check()
        browser.wait_for_state("working")

        commit = self.repository.push({"apps/site/compose.yaml": compose_file(web=service())})
        self.follow("--yes").check()
        self.assertEqual(browser.rows()["site"]["Git"]["Commit"][:len(commit)], commit)
        self.assertEqual(self.manager.api("POST", "/panal/projects/site/deploy", {"Files": pasted}).status, 409)
