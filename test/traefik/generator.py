"""Generates Traefik's configuration, the labels of a few applications and requests for them, from the options that public files use."""

import json
from random import Random

from sso import SESSION
from ingress.test_fields import APR1_HASH
from ingress.test_routes import HASH, login

HOSTS = ("a.example.org", "b.example.org", "www.a.example.org", "c.example.net")
PATHS = ("/", "/api", "/api/users?id=1", "/admin", "/admin/x", "/health", "/old/page", "/static/a.js")
ODD_PATHS = ("//admin", "/%61dmin", "/api/../admin", "/ADMIN", "/api/%2e%2e/admin", "/static/..%2fadmin", "/admin;x", "/apis", "/api//x", "/?a=b;id=1")
ORIGIN = "https://app.example.org"
SHA_HASH = "{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ="  # of "secret"

# By name: the alternatives for its options.
MIDDLEWARES = {
    "password": [{"basicAuth.users": "ana:" + HASH}, {"basicAuth.users": "ana:" + APR1_HASH, "basicAuth.removeHeader": True},
                 {"basicAuth.users": f"bo:{HASH},ana:{SHA_HASH}", "basicAuth.headerField": "X-Custom"}, {"basicAuth.usersFile": "/config/users"}],
    "lan": [{"ipAllowList.sourceRange": "0.0.0.0/0"}, {"ipAllowList.sourceRange": "198.51.100.0/24,::1"}, {"ipWhiteList.sourceRange": "203.0.113.1"}],
    "sso": [{"forwardAuth.address": "http://sso:9091/api/verify?rd=x", "forwardAuth.trustForwardHeader": True,
             "forwardAuth.authResponseHeaders": "Remote-User,X-Auth-Request"},
            {"forwardAuth.address": "http://sso:9091", "forwardAuth.authResponseHeadersRegex": "^X-Auth-", "forwardAuth.authRequestHeaders": "Cookie"}],
    "secure": [{"headers.stsSeconds": 31536000, "headers.stsIncludeSubdomains": True, "headers.stsPreload": True, "headers.frameDeny": True,
                "headers.contentTypeNosniff": True, "headers.browserXssFilter": True, "headers.referrerPolicy": "same-origin"},
               {"headers.stsSeconds": 600, "headers.forceSTSHeader": True, "headers.customFrameOptionsValue": "SAMEORIGIN", "headers.sslRedirect": True,
                "headers.contentSecurityPolicy": "default-src 'self'", "headers.permissionsPolicy": "camera=(), usb=()"}],
    "custom": [{"headers.customRequestHeaders.X-Custom": "a b", "headers.customResponseHeaders.X-Frame-Options": "ALLOW"},
               {"headers.customRequestHeaders.Remote-User": "", "headers.customResponseHeaders.X-Custom": "100%"},
               {"headers.customRequestHeaders.X-Forwarded-For": "203.0.113.5", "headers.customRequestHeaders.X-Forwarded-Port": "443"}],
    "cors": [{"headers.accessControlAllowOriginList": ORIGIN + ",https://b.org", "headers.accessControlAllowMethods": "GET,PUT", "headers.addVaryHeader": True,
              "headers.accessControlAllowCredentials": True, "headers.accessControlMaxAge": 100},
             {"headers.accessControlAllowOriginList": "*", "headers.accessControlAllowHeaders": "*", "headers.accessControlExposeHeaders": "X-Custom"},
             {"headers.accessControlAllowOriginListRegex": r"^https://[a-z]+\.example\.org$"},
             {"headers.accessControlAllowOriginListRegex": r"^https://([a-z0-9-]+\.)*example\.org$"}],
    "https": [{"redirectScheme.scheme": "https"}, {"redirectScheme.scheme": "https", "redirectScheme.permanent": True}],
    "www": [{"redirectRegex.regex": r"^(https?)://www\.(.+)", "redirectRegex.replacement": "${1}://${2}", "redirectRegex.permanent": True},
            {"redirectRegex.regex": "/old/(.*)", "redirectRegex.replacement": "/new/$1"}],
    "path": [{"stripPrefix.prefixes": "/api,/static"}, {"addPrefix.prefix": "/v1"}, {"replacePath.path": "/fixed"},
             {"replacePathRegex.regex": "^/api/(.*)", "replacePathRegex.replacement": "/v2/$1"}, {"replacePathRegex.regex": "^/old(/|$)(.*)", "replacePathRegex.replacement": "/$2"}],
    "tuning": [{"compress": True}, {"retry.attempts": 3}, {"rateLimit.average": 1000, "rateLimit.burst": 1000}, {"buffering.maxRequestBodyBytes": 10}],
}
UNSUPPORTED = ({"digestAuth.users": "ana:traefik:a2688e031edb4be6a3797f3882655c05"}, {"ipAllowList.sourceRange": "0.0.0.0/0", "ipAllowList.ipStrategy.excludedIPs": "203.0.113.1"})
LISTS = ("users", "sourcerange", "authresponseheaders", "authrequestheaders", "prefixes", "middlewares", "accesscontrolalloworiginlist",
         "accesscontrolallowmethods", "accesscontrolallowheaders", "accesscontrolexposeheaders", "accesscontrolalloworiginlistregex")
HOST_PATTERNS = (r"HostRegexp(`^.+\.example\.org$`)", r"HostRegexp(`^(www\.)?a\.example\.org$`)", "HostRegexp(`.+`)", r"HostRegexp(`^[a-c]\.`)",
                 r"HostRegexp(`^[a-z0-9-_]{1,3}\.example\.org$`)", "(Host(`a.example.org`) || HostRegexp(`{name:[a-z]{1,9}}.example.org`))",
                 r"HostRegexp(`^([a-z]+\.)*a\.example\.org$`)")
CONDITIONS = ("!PathPrefix(`/admin`)", "!(Path(`/health`) || PathPrefix(`/api`))", r"PathRegexp(`\.(js|css)$`)", "Method(`POST`)", "ClientIP(`0.0.0.0/0`)",
              "!ClientIP(`198.51.100.0/24`)", "Header(`X-Beta`, `yes`)", "!Host(`b.example.org`)", "Query(`id`, `1`)", "!Query(`id`, `1`)", "Query(`debug`)")
QUERIES = ("id=1", "%69d=%31", "id=2&id=1", "id=12", "xid=1", "id%3D1", "debug", "debug=", "debug=1")


def text_of(value):
    return str(value).lower() if isinstance(value, bool) else str(value)


def as_yaml(options):
    tree = {}
    for key, value in options.items():
        *sections, name = key.split(".")
        node = tree
        for section in sections:
            node = node.setdefault(section, {})
        node[name] = {} if name in ("compress", "tls") else value.split(",") if name.lower() in LISTS else value
    return json.dumps(tree, indent=1).replace("}}", "} }")


def as_toml(options):
    def value_of(name, value):
        return "{}" if name in ("compress", "tls") else json.dumps(value.split(",") if name.lower() in LISTS else value)
    return "".join(f"{key} = {value_of(key.rpartition('.')[2], value)}\n" for key, value in options.items())


class Scenario:
    def __init__(self, seed):
        self.random = Random(seed)
        self.http, self.https = self.random.choice([("web", "websecure"), ("http", "https"), ("plain", "tls")])
        self.dynamic, self.own_labels, self.references = {"http.middlewares.loaded.compress": True}, {}, []
        self.priorities = set()
        self.apps = {f"app{number}": {} for number in range(self.random.randint(1, 3))}
        self.add_middlewares()
        self.static = self.make_static_options()
        for name, labels in self.apps.items():
            self.add_routers(name, labels)

    def chance(self, percent):
        return self.random.random() * 100 < percent

    def add_middlewares(self):
        chosen = {name: self.random.choice(MIDDLEWARES[name]) for name in self.random.sample(sorted(MIDDLEWARES), 6)}
        if self.chance(10):
            chosen["unsupported"] = self.random.choice(UNSUPPORTED)
        for name, options in chosen.items():
            self.define(name, options)
        self.define("chain", {"chain.middlewares": ",".join(self.random.sample(self.references, 2))})

    def define(self, name, options):
        in_file = self.chance(50)
        home = self.dynamic if in_file else self.random.choice([self.own_labels, *self.apps.values()])
        home.update({f"{'' if in_file else 'traefik.'}http.middlewares.{name}.{key}": value for key, value in options.items()})
        self.references.append(name + ("@file" if in_file else "@docker"))

    def make_static_options(self):
        options = {f"entryPoints.{self.http}.address": ":80", f"entryPoints.{self.https}.address": ":443", "entryPoints.private.address": ":8081",
                   "providers.docker.exposedByDefault": self.chance(30), "providers.file.directory": "/config/dynamic", "providers.providersThrottleDuration": "1ms",
                   "serversTransport.insecureSkipVerify": True, "api.insecure": True, "global.checkNewVersion": False, "global.sendAnonymousUsage": False}
        if self.chance(40):
            options[f"entryPoints.{self.http}.http.redirections.entryPoint.to"] = self.random.choice([self.https, ":443"])
            if self.chance(30):
                options[f"entryPoints.{self.http}.http.redirections.entryPoint.priority"] = 30
                self.priorities.add(30)
        if self.chance(60):
            options[f"entryPoints.{self.https}.http.tls"] = True
        if self.chance(15):
            options[f"entryPoints.{self.https}.asDefault"] = True
        for entry_point in (self.http, self.https):
            if self.chance(20):
                options[f"entryPoints.{entry_point}.http.middlewares"] = self.random.choice(self.references)
        return options

    def make_rule(self):
        hosts = " || ".join(f"Host(`{host}`)" for host in self.random.sample(HOSTS, self.random.choice([1, 1, 2])))
        parts = [self.random.choice(HOST_PATTERNS) if self.chance(20) else f"({hosts})"] if self.chance(95) else []
        if self.chance(45) or not parts:
            parts.append(self.random.choice(["PathPrefix(`/api`)", "PathPrefix(`/admin`)", "Path(`/health`)", "(PathPrefix(`/static/`) || Path(`/`))"]))
        if self.chance(20):
            parts.append(self.random.choice(CONDITIONS))
        return " && ".join(parts)

    def add_routers(self, app, labels):
        labels[f"traefik.http.services.{app}.loadbalancer.server.port"] = 3000
        if not self.static["providers.docker.exposedByDefault"] or self.chance(50):
            labels["traefik.enable"] = True
        if self.chance(15):
            labels[f"traefik.http.services.{app}.loadbalancer.sticky.cookie.name"] = "server"
        for number in range(self.random.randint(1, 3)):
            router = {"rule": self.make_rule()}
            # Traefik's choice between equal priorities is arbitrary.
            if self.chance(20) or len(router["rule"]) in self.priorities:
                router["priority"] = self.random.choice(sorted(set(range(1, 150)) - self.priorities))
            self.priorities.add(router.get("priority", len(router["rule"])))
            if self.chance(65):
                router["entrypoints"] = self.random.choice([self.http, self.https, self.https, f"{self.http},{self.https}"] * 3 + ["private"])
            if self.chance(70 if router.get("entrypoints") == self.https else 15):
                router["tls"] = True
            if self.chance(70):
                router["middlewares"] = ",".join(self.random.sample(self.references, self.random.randint(1, 3)))
            labels.update({f"traefik.http.routers.{app}-{number}.{key}": value for key, value in router.items()})

    def files_and_flags(self):
        """Returns the files below /config, and Traefik's arguments."""
        formats = [("yml", as_yaml), ("toml", as_toml)]
        extension, write = self.random.choice(formats)
        files = {"users": f"ana:{APR1_HASH}\n", "dynamic/middlewares." + extension: write(self.dynamic)}
        if self.chance(50):
            return files, [f"--{key}={text_of(value)}" for key, value in self.static.items()]
        extension, write = self.random.choice(formats)
        return {**files, "static." + extension: write(self.static)}, ["--configFile", "/config/static." + extension]

    def requests(self):
        """Yields whether to use TLS, the method, the host, the path and the headers."""
        variants = [{}, {}, login(), {**login(), **SESSION}, {**login(), **SESSION}, login(password="wrong"), {"Remote-User": "forged", **SESSION},
                    {"X-Forwarded-For": "198.51.100.1", "X-Forwarded-Proto": "https", "X-Forwarded-Uri": "/x"}, {"X-Beta": "yes", "Origin": ORIGIN}]
        for _ in range(120):
            method, headers = self.random.choice(["GET"] * 6 + ["POST", "OPTIONS"]), self.random.choice(variants)
            if method == "OPTIONS":
                headers = {"Origin": self.random.choice([ORIGIN, "https://other.org"]), "Access-Control-Request-Method": "PUT"}
            host = self.random.choice(HOSTS * 4 + ("A.example.org", "other.example.org"))
            path = self.random.choice(ODD_PATHS if self.chance(12) else PATHS)
            if path in PATHS and "?" not in path and self.chance(25):
                path += "?" + self.random.choice(QUERIES)
            yield self.chance(55), method, host, path, headers
