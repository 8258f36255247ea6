"""Nothing that Traefik protects opens in the switch to the ingress."""

import json
import os

import lab
from case import EngineCase
from ingress.test_routes import ELSEWHERE, HASH
from proxy_client import Client

SITE = "Host(`site.test`)"
ADMIN = SITE + " && PathPrefix(`/admin`)"
LAN = {"ipAllowList": {"sourceRange": [ELSEWHERE]}}
WEB = {"address": ":80", "http": {"middlewares": ["guard@file"]}}
BLOCK = {"rule": ADMIN, "service": "noop@internal"}


def configuration(guard=LAN, web=WEB, routers=None, **docker):
    return {"entryPoints": {"web": web}, "providers": {"docker": docker, "file": {"filename": "/traefik.yml"}},
            "http": {"middlewares": {"guard": guard, "other": {"ipAllowList": {"sourceRange": ["::1"]}}}, "routers": routers}}


class TraefikProtectionTest(EngineCase):
    images = ("echo",)

    def setUp(self):
        super().setUp()
        self.path = os.path.join(self.host.scratch, "traefik.yml")
        self.switch("off").check()
        self.switch("--from", "none").check()
        self.run_routed("site", {"routers.site.rule": SITE})

    def switch(self, *arguments):
        return self.host.run_in(os.path.join(lab.BIN, "panal"), "--host", "unix://" + self.host.socket, "ingress", "traefik", *arguments)

    def run_routed(self, name, options):
        labels = {"traefik.enable": "true", **{"traefik.http." + key: value for key, value in options.items()}}
        self.host.api("POST", f"/containers/create?name={name}", {"Image": "echo", "Labels": labels}).expect()
        self.host.api("POST", f"/containers/{name}/start").expect()

    def write(self, content):
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(content if isinstance(content, str) else json.dumps(content))
        return self.path

    def create_traefik(self, name="proxy"):
        self.host.api("POST", "/images/echo/tag?repo=traefik&tag=v3.1").expect()
        self.docker("create", "--name", name, "-v", self.write(configuration()) + ":/traefik.yml", "--entrypoint", "traefik", "traefik:v3.1").check()

    def result_of_site(self):
        rows = [json.loads(line) for line in self.switch("on", "--dry-run", "--format", "json").check().lines]
        return [row["Result"] for row in rows if row["Service"] == "site"]

    def test_a_router_that_only_traefik_accepts_closes_its_path(self):
        guards = {"conditions": "RULE" + "".join(f" && !ClientIP(`10.1.{n}.0/24`)" for n in range(25)),
                  "combinations": "(Method(`GET`) || Method(`PUT`)) && " * 14 + "RULE",
                  "alternatives": "RULE" + "".join(f" || {SITE} && Path(`/p{n}`)" for n in range(300)),
                  "nesting": "(" * 40 + "RULE" + ")" * 40,
                  "size": "RULE &&" + " " * 17000 + "Method(`GET`)",
                  "escape": r'RULE && !Header("X", "a\"b")',
                  "n" * 129: "RULE",
                  "comment": "RULE /* a */ && Method(`GET`,) // b"}
        labels = {"middlewares.lan.ipallowlist.sourcerange": ELSEWHERE}
        for name, rule in guards.items():
            labels[f"routers.{name}.rule"] = rule.replace("RULE", f"{SITE} && PathPrefix(`/{name}`)")
            labels[f"routers.{name}.middlewares"] = "lan"
        self.run_routed("guard", labels)
        in_file = {name: {**BLOCK, "rule": ADMIN.replace("admin", name)} for name in ("a.b", "a.b.c", "a+b", "f" * 128)}
        self.switch("on", "--file", self.write(configuration(web={"address": ":80"}, routers=in_file))).check()
        client = Client(self.host)
        client.wait("site.test")
        names = [*guards, *in_file]
        self.assertEqual({name: client.get("site.test", "/" + name).status for name in names}, dict.fromkeys(names, 503))

    def test_a_misspelled_or_misplaced_key_is_refused(self):
        mistakes = {"web.http.middleware": configuration(web={"address": ":80", "http": {"middleware": ["guard@file"]}}),
                    "web.middlewares": configuration(web={"address": ":80", "middlewares": ["guard@file"]}),
                    "must be a section": "entryPoints:\n  web:\n    address:\u00a0':80'\nproviders: {docker: {}}",
                    "true or false": configuration(web={**WEB, "asDefault": "ture"}),
                    "docker.constraint": configuration(constraint="Label(`a`, `b`)"),
                    "compress.ipallowlist": configuration(guard={"compress": LAN}),
                    "admin.rules": configuration(routers={"admin": {"rules": ADMIN}}),
                    "by its case": configuration(routers={"admin": BLOCK, "Admin": BLOCK}),
                    "clientauht": {**configuration(), "tls": {"options": {"default": {"clientAuht": {"caFiles": ["/ca"]}}}}}}
        self.create_traefik()
        for text, content in mistakes.items():
            with self.subTest(text):
                self.assertFails(self.switch("on", "--from", "none", "--file", self.write(content)), text)
                self.assertFails(self.switch("on", "--from", "proxy"), text)
        self.assertFails(self.switch("on", "--from", "none", "--file", self.write({**configuration(), "entryPoint": {"a": WEB}})), "did you mean entrypoints?")
        self.assertIn("is unknown", self.switch("on", "--from", "none", "--set", "tls.options.default.clientauht.cafiles=/ca").err)
        self.assertEqual((self.switch().out, self.switch("--show").out), ("off\n", ""))
        self.switch("--from", "none", "--file", self.write({**configuration(), "x-shared": {"a": 1}, "log": {"level": "INFO"}, "api": {}})).check()

    def test_a_second_switch_compares_the_content_of_restrictions(self):
        password = {"guard": {"basicAuth": {"users": ["ana:" + HASH]}}}
        changes = [({}, password),
                   (password, {"guard": {"basicAuth": {"users": ["ana:" + HASH[:-1] + "a"]}}}),
                   ({}, {"guard": {"ipAllowList": {"sourceRange": ["198.51.100.1"]}}}),
                   ({}, {"guard": {"plugin": {"sso": {}}}}),
                   ({"guard": {"forwardAuth": {"address": "http://site/all"}}}, {"guard": {"forwardAuth": {"address": "http://site/admins"}}}),
                   ({}, {"web": {**WEB, "http": {"middlewares": ["other@file"]}}}),
                   ({}, {"web": {**WEB, "address": ":8000"}}),
                   ({}, {"constraints": "Label(`zone`, `public`)"}),
                   ({"guard": {"compress": {}}}, {"guard": {"compress": {}}, "routers": {"admin": BLOCK}})]
        self.create_traefik()
        for stored, running in changes:
            with self.subTest(running):
                self.write(configuration(**stored))
                self.switch("off").check()
                self.switch("--from", "proxy").check()
                self.write(configuration(**running))
                self.assertFails(self.switch("on"), "would open", "--from")
                self.assertEqual((self.result_of_site(), self.switch().out), (["differs"], "off\n"))
        self.write(configuration(guard={"headers": {"frameDeny": True}}))
        self.assertEqual(self.switch("on").check().out, "on\n")

    def test_a_second_switch_fails_between_several_traefiks(self):
        self.create_traefik()
        self.switch("--from", "proxy").check()
        self.create_traefik("second")
        self.assertEqual(self.result_of_site(), ["unchecked"])
        self.assertFails(self.switch("on"), "nothing has changed", "--from")
        self.assertEqual(self.switch("on", "--from", "second").check().out, "on\n")
