"""An in-memory registry for MockWeb that follows the OCI distribution specification and distribution's token authentication.

registries/profiles.py derives the behavior of particular registries from it. Repositories with "public" in their name can be pulled
anonymously.
"""

import base64
import gzip
import json
import re
import secrets
import urllib.parse

from mock_web import MockWeb, Reply, Request, json_reply, redirect
from registry import CONFIG, INDEX, LAYER, MANIFEST, digest_of

WRITER, READER, PASSWORD = "writer", "reader", "pass:word with spaces"
API_PATH = re.compile(r"/v2/(.+)/(manifests|blobs/uploads|blobs|tags)/([^/]*)")
Grants = set[tuple[str, str]]  # repository and action


def error(status: int, code: str, message: str) -> Reply:
    return json_reply(status, {"errors": [{"code": code, "message": message}]})


def basic_credentials(request: Request) -> tuple[str, str] | None:
    scheme, _, value = request.authorization.partition(" ")
    if scheme != "Basic":
        return None
    user, _, password = base64.b64decode(value).decode().partition(":")
    return user, password


def is_allowed(user: str, repository: str, action: str) -> bool:
    return user == WRITER or action == "pull" and (user == READER or "public" in repository)


class MockRegistry:
    host = "registry.test"
    realm = "https://auth.test/token"
    service = "registry.test"
    blob_store = ""  # the origin that downloads are redirected to
    redirect_status = 307

    def __init__(self, web: MockWeb) -> None:
        self.blobs: dict[str, bytes] = {}
        self.links: set[tuple[str, str]] = set()  # repository and digest
        self.manifests: dict[tuple[str, str], tuple[str, bytes]] = {}
        self.uploads: dict[str, tuple[str, bytes]] = {}
        self.tokens: dict[str, tuple[str, Grants]] = {}
        self.signature = secrets.token_hex(8) + "%2B%3D"
        self.rate_limited = False
        for url in (self.realm, self.blob_store, "//" + self.host):
            if name := urllib.parse.urlsplit(url).hostname:
                web.sites[name] = self.serve

    # --- content
    def add_blob(self, repository: str, data: bytes, media_type: str = "") -> dict:
        digest = digest_of(data)
        self.blobs[digest] = data
        self.links.add((repository, digest))
        return {"mediaType": media_type, "digest": digest, "size": len(data)}

    def add_manifest(self, repository: str, reference: str, media_type: str, data: bytes) -> dict:
        self.manifests[repository, reference] = self.manifests[repository, digest_of(data)] = media_type, data
        return {"mediaType": media_type, "digest": digest_of(data), "size": len(data)}

    def add_image(self, repository: str, tag: str, layers: list[bytes], config: dict | None = None, config_type: str = CONFIG) -> dict:
        """`layers` are uncompressed tar archives. Returns the manifest's descriptor."""
        content = {"architecture": "amd64", "os": "linux", "config": config or {"Cmd": ["/none"]},
                   "rootfs": {"type": "layers", "diff_ids": [digest_of(layer) for layer in layers]}}
        manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": self.add_blob(repository, json.dumps(content).encode(), config_type),
                    "layers": [self.add_blob(repository, gzip.compress(layer, 1), LAYER + "+gzip") for layer in layers]}
        return self.add_manifest(repository, tag, MANIFEST, json.dumps(manifest).encode())

    def add_index(self, repository: str, tag: str, entries: list[dict]) -> dict:
        return self.add_manifest(repository, tag, INDEX, json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": entries}).encode())

    # --- what profiles override
    def challenge(self, request: Request, scope: str) -> str:
        return f'Bearer realm="{self.realm}",service="{self.service}"' + (f',scope="{scope}"' if scope else "")

    def unauthenticated(self, request: Request, scope: str) -> Reply:
        reply = error(401, "UNAUTHORIZED", "authentication required")
        reply.headers["WWW-Authenticate"] = self.challenge(request, scope)
        return reply

    def forbidden(self, request: Request, user: str, repository: str, action: str) -> Reply:
        reply = self.unauthenticated(request, f"repository:{repository}:{action}")
        reply.headers["WWW-Authenticate"] += ',error="insufficient_scope"'
        return reply

    def wrong_password(self) -> Reply:
        return error(401, "UNAUTHORIZED", "authentication required")

    def refuse_token(self, user: str, wanted: Grants, granted: Grants) -> Reply | None:
        return None

    def token_body(self, token: str) -> dict:
        return {"token": token}

    def too_many_requests(self, request: Request) -> Reply | None:
        return error(429, "TOOMANYREQUESTS", "too many requests")

    def manifest_unknown(self, repository: str, reference: str) -> Reply:
        return error(404, "MANIFEST_UNKNOWN", "manifest unknown")

    def upload_location(self, request: Request, repository: str, upload: str) -> str:
        """distribution puts the upload's state in the URL, which therefore changes with each request."""
        return f"{request.origin}/v2/{repository}/blobs/uploads/{upload}?_state={len(self.uploads[upload][1])}"

    def download_location(self, digest: str) -> str:
        return f"{self.blob_store}/storage/{digest[7:]}?signature={self.signature}" if self.blob_store else ""

    def identify(self, request: Request) -> tuple[str, Grants] | None:
        return self.tokens.get(request.authorization.removeprefix("Bearer "))

    # --- requests
    def serve(self, request: Request) -> Reply:
        if request.origin + request.path == self.realm:
            return self.serve_token(request)
        if request.path.startswith("/storage/"):
            return self.serve_storage(request)
        reply = self.serve_api(request)
        reply.headers["Docker-Distribution-Api-Version"] = "registry/2.0"
        return reply

    def serve_token(self, request: Request) -> Reply:
        if request.method != "GET":
            return Reply(404)
        user, password = basic_credentials(request) or ("", PASSWORD)
        if user not in ("", WRITER, READER) or password != PASSWORD:
            return self.wrong_password()
        scopes = [scope.split(":") for scope in request.query.get("scope", [])]
        wanted = {(repository, action) for _, repository, actions in scopes for action in actions.split(",")}
        granted = {grant for grant in wanted if is_allowed(user, *grant)}
        token = secrets.token_hex(16)
        self.tokens[token] = user, granted
        return self.refuse_token(user, wanted, granted) or json_reply(200, self.token_body(token))

    def serve_storage(self, request: Request) -> Reply:
        """Like S3, it rejects an altered signature, and a signed URL together with an Authorization header."""
        if request.authorization or request.param("signature") != urllib.parse.unquote(self.signature):
            return Reply(400, b"<Error><Code>InvalidArgument</Code><Message>Invalid signed request</Message></Error>", {"Content-Type": "application/xml"})
        return Reply(200, self.blobs["sha256:" + request.path.rpartition("/")[2]])

    def serve_api(self, request: Request) -> Reply:
        identity = self.identify(request)
        if request.path == "/v2/":
            return json_reply(200, {}) if identity else self.unauthenticated(request, "")
        match = API_PATH.fullmatch(request.path)
        if not match:
            return Reply(404)
        repository, kind, reference = match.groups()
        action = "pull" if request.method in ("GET", "HEAD") else "push"
        if not identity:
            return self.unauthenticated(request, f"repository:{repository}:{'pull' if action == 'pull' else 'pull,push'}")
        if (repository, action) not in identity[1]:
            return self.forbidden(request, identity[0], repository, action)
        if self.rate_limited and (reply := self.too_many_requests(request)):
            return reply
        if kind == "manifests":
            return self.serve_manifest(request, repository, reference)
        if kind == "blobs":
            return self.serve_blob(request, repository, reference)
        if kind == "tags":
            return json_reply(200, {"tags": [tag for name, tag in self.manifests if name == repository and ":" not in tag]})
        return self.continue_upload(request, reference) if reference else self.start_upload(request, repository, identity[1])

    def serve_manifest(self, request: Request, repository: str, reference: str) -> Reply:
        if request.method == "PUT":
            manifest = json.loads(request.body)
            if any((repository, blob["digest"]) not in self.links for blob in [manifest["config"], *manifest["layers"]]):
                return error(400, "MANIFEST_BLOB_UNKNOWN", "blob unknown to registry")
            self.add_manifest(repository, reference, request.headers["Content-Type"], request.body)
            return Reply(201, headers={"Docker-Content-Digest": digest_of(request.body)})
        if (repository, reference) not in self.manifests:
            return self.manifest_unknown(repository, reference)
        media_type, data = self.manifests[repository, reference]
        return Reply(200, data, {"Content-Type": media_type, "Docker-Content-Digest": digest_of(data)})

    def serve_blob(self, request: Request, repository: str, digest: str) -> Reply:
        if (repository, digest) not in self.links:
            return error(404, "BLOB_UNKNOWN", "blob unknown to registry")
        if request.method == "GET" and (location := self.download_location(digest)):
            return redirect(location, self.redirect_status)
        return Reply(200, self.blobs[digest], {"Content-Type": "application/octet-stream", "Docker-Content-Digest": digest})

    def start_upload(self, request: Request, repository: str, grants: Grants) -> Reply:
        digest, source = request.param("mount"), request.param("from")
        if (source, digest) in self.links and (source, "pull") in grants:
            self.links.add((repository, digest))
            return Reply(201, headers={"Location": f"/v2/{repository}/blobs/{digest}", "Docker-Content-Digest": digest})
        upload = secrets.token_hex(8)
        self.uploads[upload] = repository, b""
        return self.upload_accepted(request, upload)

    def upload_accepted(self, request: Request, upload: str) -> Reply:
        repository, data = self.uploads[upload]
        location = self.upload_location(request, repository, upload)
        return Reply(202, headers={"Location": location, "Range": f"0-{max(0, len(data) - 1)}", "Docker-Upload-UUID": upload})

    def continue_upload(self, request: Request, upload: str) -> Reply:
        if upload not in self.uploads:
            return error(404, "BLOB_UPLOAD_UNKNOWN", "blob upload unknown to registry")
        repository, data = self.uploads[upload]
        expected = urllib.parse.urlsplit(self.upload_location(request, repository, upload))
        if request.path != expected.path or request.query.get("_state") != urllib.parse.parse_qs(expected.query).get("_state"):
            return error(400, "BLOB_UPLOAD_INVALID", "the request does not use the latest Location")
        data += request.body
        self.uploads[upload] = repository, data
        if request.method == "PATCH":
            return self.upload_accepted(request, upload)
        if request.param("digest") != digest_of(data):
            return error(400, "DIGEST_INVALID", "provided digest did not match uploaded content")
        del self.uploads[upload]
        digest = self.add_blob(repository, data)["digest"]
        return Reply(201, headers={"Location": f"/v2/{repository}/blobs/{digest}", "Docker-Content-Digest": digest})


class OpenRegistry(MockRegistry):
    """Needs no authentication."""
    realm = ""

    def identify(self, request: Request) -> tuple[str, Grants]:
        match = API_PATH.fullmatch(request.path)
        return WRITER, {(match[1], action) for action in ("pull", "push")} if match else set()
