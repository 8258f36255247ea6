"""Sends every route of the daemon's own table with every role."""

import re

from case import OwnClusterCase
from users import User

ROLES = {"reader": ("--role", "read"), "stack-reader": ("--role", "read", "--stack", "shop"), "deployer": ("--role", "deploy", "--stack", "shop")}
PERMITTED = {"shared": set(ROLES), "read": set(ROLES), "overview": {"reader"}, "logs": {"stack-reader", "deployer"}, "deploy": {"deployer"},
             "control": {"deployer"}, "admin": set()}
# Every other route needs the role admin. A change of this list is a change of SECURITY.md.
OPEN_ROUTES = {
    "shared": "GET /_ping /info /nodes /nodes/{} /panal/page/{*} /panal/whoami /plugins /plugins/{*}/json /swarm /version",
    "read": """GET /configs /configs/{} /containers/json /containers/{*}/json /containers/{}/stats /events /images/json /images/{*}/history /images/{*}/json
        /networks /networks/ /networks/{} /panal/changes /panal/cluster-volumes /panal/figures /panal/git /panal/projects /panal/services/{}/verdict
        /panal/volume-problems /panal/stacks/{}/deployments /panal/stacks/{}/deployments/{} /panal/stacks/{}/project /panal/stacks/{}/revisions /panal/stacks/{}/revisions/{} /secrets
        /panal/history/events /panal/history/usage /secrets/{} /services /services/{} /system/df /tasks /tasks/{} /volumes /volumes/{} /volumes/{}/snapshots /panal/projects/summary
        POST /containers/{}/wait /panal/projects/{}/diff""",
    "overview": "GET /panal/doctor /panal/images /panal/ingress /panal/paths /panal/problems /panal/removed-volumes /panal/status /panal/volumes " + " ".join(
        "/panal/nodes/{}/engine" + path for path in "/containers/json /containers/{*}/json /containers/{}/stats /images/json /volumes /volumes/{}".split()),
    "logs": "GET /containers/{}/logs /panal/history/logs /services/{}/logs /tasks/{}/logs",
    "deploy": """GET /distribution/{*}/json /images/get /images/search /images/{*}/attestations /images/{*}/get /panal/stacks/{}/queue/{}
        POST /auth /build /build/cancel /configs/create /configs/{}/update /grpc /images/create /images/load /images/{*}/push /images/{*}/tag /networks/create
        /panal/stacks/{}/cancel /panal/stacks/{}/deploy /panal/stacks/{}/deployments/{} /panal/stacks/{}/preview /panal/stacks/{}/rollback /secrets/create /secrets/{}/update /services/create
        /panal/stacks/{}/dismiss /panal/stacks/{}/queue /services/{}/rebalance /services/{}/update /session /volumes/create
        /panal/projects/{}/deploy /panal/projects/{}/images /panal/projects/{}/preview /panal/projects/{}/remove /panal/projects/{}/restart
        /panal/projects/{}/source /panal/projects/{}/start /panal/projects/{}/stop
        DELETE /configs/{} /images/{*} /networks/{} /panal/stacks/{}/queue/{} /secrets/{} /services/{}""",
    "control": """GET /containers/{}/archive /containers/{}/attach/ws /containers/{}/changes /containers/{}/export /containers/{}/top /exec/{}/json /exec/{}/ws
        HEAD /containers/{}/archive PUT /containers/{}/archive
        POST /containers/{}/attach /containers/{}/exec /containers/{}/kill /containers/{}/pause /containers/{}/resize /containers/{}/restart /containers/{}/stop
        /containers/{}/unpause /exec/{}/resize /exec/{}/start /panal/volumes/{}/backup /volumes/{}/restore /volumes/{}/snapshots
        DELETE /volumes/{} /volumes/{}/snapshots/{}""",
}


def expected_access():
    access = {}
    for level, text in OPEN_ROUTES.items():
        for word in text.split():
            if word.isupper():
                method = word
            else:
                access[method, word] = level
    return access


def concrete_path(pattern):
    """Fills the placeholders with names of the user's stack that no object has."""
    return re.sub(r"\{\*?\}", "shop_missing", pattern.replace("/stacks/{}", "/stacks/shop"))


class RouteMatrixTest(OwnClusterCase):
    managers, workers = 1, 0
    images = ()

    def test_every_role_on_every_route(self):
        routes = {(route["Method"], route["Path"]): route["Access"] for route in self.cluster.host(1).api("GET", "/panal/routes").expect().json}
        self.assertGreater(len(routes), 190)
        self.assertEqual({route: access for route, access in routes.items() if access != "admin"}, expected_access())

        wrong = []
        for role, flags in ROLES.items():
            user = self.enterContext(User(self.cluster, role, *flags).keep_alive())
            for (method, pattern), access in routes.items():
                response = user.api(method, concrete_path(pattern), read=lambda response: response.read() if response.status >= 400 else b"")
                # The policy may deny an empty body for another reason than the role.
                is_denied = response.status == 403 and (method == "HEAD" or bool(re.search("the request |logs are limited", response.message)))
                if is_denied == (role in PERMITTED[access]):
                    wrong.append((role, method, pattern, response.status, response.body[:200]))
        self.assertEqual(wrong, [])

        admin = User(self.cluster, "root", "--role", "admin")
        for path in ("/panal/routes", "/panal/users", "/panal/audit", "/swarm/unlockkey"):
            admin.api("GET", path).expect()
        self.assertRegex(admin.api("GET", "/swarm").json["JoinTokens"]["Manager"], "^SWMTKN")
