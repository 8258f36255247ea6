"""Mocks of well-known registries: their token service, redirects, rate limit, upload rules and error bodies.

Each profile names the sources of its facts. "Reports" are error messages and traces that users have published. "Assumed" marks
what has no source, and everything that a profile does not override is the behavior of distribution. No profile was compared with
the real service. The host names end in .test, except for Docker Hub's, which clients treat specially.

`expected` holds the messages that a user must see. They are the same for Panal and for Docker.
"""

from dataclasses import dataclass

from mock_registry import API_PATH, PASSWORD, READER, WRITER, Grants, MockRegistry, basic_credentials, error, is_allowed
from mock_web import PRIVATE_PORT, Reply, Request, json_reply

TEXT = {"Content-Type": "text/plain; charset=utf-8"}


@dataclass
class Messages:
    wrong_password: str
    anonymous_pull: str
    read_only_push: str
    missing_tag: str
    rate_limit: str


def proxy_page(status: int, title: str) -> Reply:
    return Reply(status, f"<html>\r\n<head><title>{title}</title></head>\r\n<body></body>\r\n</html>\r\n".encode(), {"Content-Type": "text/html"})


class Profile(MockRegistry):
    expected: Messages
    private_ca = False
    anonymous_pulls = True


class DockerHub(Profile):
    """docker/docs, manuals/docker-hub/usage/pulls.md: the token service is on another host; only a GET of a manifest counts toward
    the pull limit; the limit's headers and message. moby's registry client: the `details` error body.
    Assumed: a 307 to a CDN.
    """
    host = "registry-1.docker.io"
    realm = "https://auth.hub.test/token"
    service = "registry.docker.io"
    blob_store = "https://cdn.hub.test"
    expected = Messages("incorrect username or password", "requested access to the resource is denied", "requested access to the resource is denied",
                        "manifest unknown", "toomanyrequests: You have reached your pull rate limit.")

    def token_body(self, token: str) -> dict:
        return {"token": token, "access_token": token, "expires_in": 300}

    def wrong_password(self) -> Reply:
        return json_reply(401, {"details": "incorrect username or password"})

    def too_many_requests(self, request: Request) -> Reply | None:
        if request.method != "GET" or "/manifests/" not in request.path:
            return None
        reply = error(429, "TOOMANYREQUESTS", "You have reached your pull rate limit. You may increase the limit by authenticating and upgrading")
        reply.headers.update({"ratelimit-limit": "100;w=21600", "ratelimit-remaining": "0;w=21600"})
        return reply


class Ghcr(Profile):
    """Reports: the challenge has a placeholder scope; blobs are on another host behind a signed URL; the token service responds with
    403 "denied" (mccutchen/go-httpbin#223); the rate limit's delay is in the message (dependabot/cli#380); a token without the
    write scope passes login and fails at the first upload.
    Assumed: relative upload locations.
    """
    host = "ghcr.test"
    realm = "https://ghcr.test/token"
    service = "ghcr.test"
    blob_store = "https://pkg-containers.ghcr.test"
    expected = Messages("denied: denied", "denied", "The token provided does not match expected scopes", "manifest unknown", "allowed: 44000/minute")

    def challenge(self, request: Request, scope: str) -> str:
        return super().challenge(request, scope or "repository:user/image:pull")

    def wrong_password(self) -> Reply:
        return error(403, "DENIED", "denied")

    def refuse_token(self, user: str, wanted: Grants, granted: Grants) -> Reply | None:
        return error(403, "DENIED", "denied") if not user and wanted != granted else None

    def forbidden(self, request: Request, user: str, repository: str, action: str) -> Reply:
        return error(403, "DENIED", "permission_denied: The token provided does not match expected scopes.")

    def too_many_requests(self, request: Request) -> Reply:
        return error(429, "TOOMANYREQUESTS", "retry-after: 880.092µs, allowed: 44000/minute")

    def upload_location(self, request: Request, repository: str, upload: str) -> str:
        return f"/v2/{repository}/blobs/uploads/{upload}"


class Quay(Profile):
    """quay/quay, endpoints/v2 (__init__.py, blob.py, errors.py): /v2/ has the body "true"; a missing permission is a 401 without
    `insufficient_scope`; a GET of a blob is a 302 and a HEAD is not; upload locations are absolute and do not change; the messages.
    Assumed: the rate limit is an HTML page from the reverse proxy.
    """
    host = "quay.test"
    realm = "https://quay.test/v2/auth"
    service = "quay.test"
    blob_store = "https://cdn.quay.test"
    redirect_status = 302
    expected = Messages("Specified credentials are invalid", "access to the requested resource is not authorized",
                        "access to the requested resource is not authorized", "manifest unknown", "429 Too Many Requests")

    def unauthenticated(self, request: Request, scope: str) -> Reply:
        reply = error(401, "UNAUTHORIZED", "access to the requested resource is not authorized") if scope else Reply(401, b"true")
        reply.headers["WWW-Authenticate"] = self.challenge(request, scope)
        return reply

    def forbidden(self, request: Request, user: str, repository: str, action: str) -> Reply:
        return self.unauthenticated(request, f"repository:{repository}:{action}")

    def wrong_password(self) -> Reply:
        return error(401, "UNAUTHORIZED", "Specified credentials are invalid")

    def too_many_requests(self, request: Request) -> Reply:
        return proxy_page(429, "429 Too Many Requests")

    def upload_location(self, request: Request, repository: str, upload: str) -> str:
        return f"{request.origin}/v2/{repository}/blobs/uploads/{upload}"


class Ecr(Profile):
    """Reports: Basic authentication without a token service or anonymous access, with a plain-text 401 (NVIDIA/enroot#59); an expired
    password is a 403, also for HEAD (aws/aws-cli#6580, awslabs/soci-snapshotter#1148); blobs are in S3 behind a signed URL; a push does
    not create a repository; "Rate exceeded".
    Assumed: blobs are not mounted across repositories; the messages for a missing permission and a missing tag.
    """
    host = "ecr.test"
    realm = ""
    blob_store = "https://layer-bucket.s3.test"
    anonymous_pulls = False
    expired = False
    expected = Messages("401 Unauthorized", "no basic auth credentials", "not authorized to perform: ecr:InitiateLayerUpload",
                        "Requested image not found", "toomanyrequests: Rate exceeded")

    def identify(self, request: Request) -> tuple[str, Grants] | None:
        user, password = basic_credentials(request) or ("", "")
        if user not in (WRITER, READER) or password != PASSWORD:
            return None
        match = API_PATH.fullmatch(request.path)
        return user, {(match[1], action) for action in ("pull", "push") if is_allowed(user, match[1], action)} if match else set()

    def serve_api(self, request: Request) -> Reply:
        if self.expired and request.authorization:
            return error(403, "DENIED", "Your authorization token has expired. Reauthenticate and try again.")
        return super().serve_api(request)

    def unauthenticated(self, request: Request, scope: str) -> Reply:
        return Reply(401, b"Not Authorized\n", {**TEXT, "WWW-Authenticate": f'Basic realm="https://{self.host}/",service="ecr.amazonaws.com"'})

    def forbidden(self, request: Request, user: str, repository: str, action: str) -> Reply:
        return error(403, "DENIED", f"User: {user} is not authorized to perform: ecr:InitiateLayerUpload on resource: {repository}")

    def manifest_unknown(self, repository: str, reference: str) -> Reply:
        return error(404, "MANIFEST_UNKNOWN", "Requested image not found")

    def too_many_requests(self, request: Request) -> Reply:
        return error(429, "TOOMANYREQUESTS", "Rate exceeded")

    def start_upload(self, request: Request, repository: str, grants: Grants) -> Reply:
        if "missing" in repository:
            return error(404, "NAME_UNKNOWN", f"The repository with name '{repository}' does not exist in the registry with id '123456789012'")
        return super().start_upload(request, repository, grants)


class ArtifactRegistry(Profile):
    """Google's "Docker Registry API" reference, as quoted in dotnet/sdk-container-builds#287: an upload cannot have several chunks.
    Reports: the challenge names no service; uploads and downloads use relative locations outside /v2/ that need no token; the
    messages for missing permissions and for the quota.
    Assumed: the messages for a wrong password and a missing tag.
    """
    host = "docker.pkg.test"
    realm = "https://docker.pkg.test/v2/token"
    redirect_status = 302
    expected = Messages("authentication failed", "Unauthenticated request", 'Permission "artifactregistry.repositories.uploadArtifacts" denied',
                        "Failed to fetch", "toomanyrequests: Quota exceeded for quota metric")

    def challenge(self, request: Request, scope: str) -> str:
        return f'Bearer realm="{self.realm}"' + (f',scope="{scope}"' if scope else "")

    def wrong_password(self) -> Reply:
        return error(401, "UNAUTHORIZED", "authentication failed")

    def refuse_token(self, user: str, wanted: Grants, granted: Grants) -> Reply | None:
        return error(403, "DENIED", "Unauthenticated request. Unauthenticated requests do not have permission") if not user and wanted != granted else None

    def forbidden(self, request: Request, user: str, repository: str, action: str) -> Reply:
        return error(403, "DENIED", 'Permission "artifactregistry.repositories.uploadArtifacts" denied on resource (or it may not exist)')

    def manifest_unknown(self, repository: str, reference: str) -> Reply:
        return error(404, "MANIFEST_UNKNOWN", f'Failed to fetch "{reference}"')

    def too_many_requests(self, request: Request) -> Reply:
        return error(429, "TOOMANYREQUESTS", "Quota exceeded for quota metric 'Requests per project per region'")

    def upload_location(self, request: Request, repository: str, upload: str) -> str:
        return f"/artifacts-uploads/namespaces/team/repositories/app/uploads/{upload}"

    def download_location(self, digest: str) -> str:
        return f"/artifacts-downloads/namespaces/team/repositories/app/downloads/{digest[7:]}"

    def serve(self, request: Request) -> Reply:
        name = request.path.rpartition("/")[2]
        if request.path.startswith("/artifacts-downloads/"):
            return Reply(200, self.blobs["sha256:" + name])
        if not request.path.startswith("/artifacts-uploads/"):
            return super().serve(request)
        if request.body and self.uploads[name][1]:
            return error(405, "UNSUPPORTED", "chunked uploads are not supported")
        return self.continue_upload(request, name)


class GitLab(Profile):
    """A self-hosted GitLab with a private CA, whose registry is a fork of distribution. gitlabhq/gitlabhq (jwt_controller.rb and
    container_registry_authentication_service.rb): the token service is /jwt/auth on GitLab's own host; its messages; it refuses
    an anonymous token that would grant nothing.
    Assumed: a 307 to object storage with the same CA, and a plain-text rate limit with Retry-After.
    """
    host = f"registry.gitlab.test:{PRIVATE_PORT}"
    realm = f"https://gitlab.test:{PRIVATE_PORT}/jwt/auth"
    service = "container_registry"
    blob_store = f"https://objects.gitlab.test:{PRIVATE_PORT}"
    private_ca = True
    expected = Messages("HTTP Basic: Access denied", "denied: access forbidden", "requested access to the resource is denied", "manifest unknown", "Retry later")

    def serve_token(self, request: Request) -> Reply:
        return super().serve_token(request) if request.param("service") == self.service else Reply(404)

    def wrong_password(self) -> Reply:
        return error(401, "UNAUTHORIZED", "HTTP Basic: Access denied")

    def refuse_token(self, user: str, wanted: Grants, granted: Grants) -> Reply | None:
        return None if user or granted else error(403, "DENIED", "access forbidden")

    def too_many_requests(self, request: Request) -> Reply:
        return Reply(429, b"Retry later\n", {**TEXT, "Retry-After": "3600"})


class Harbor(Profile):
    """A self-hosted Harbor with a private CA. goharbor/harbor (src/server/middleware/v2auth/auth.go, src/lib/http/error.go): a request
    that has an Authorization header gets a Basic challenge; a missing permission is a 401; NOT_FOUND replaces the specification's
    codes; a violated policy is a 412. Reports: the message for an immutable tag.
    Assumed: blobs are served without a redirect, a wrong password gets an empty 401, and a reverse proxy enforces the rate limit.
    """
    host = f"harbor.test:{PRIVATE_PORT}"
    realm = f"https://harbor.test:{PRIVATE_PORT}/service/token"
    service = "harbor-registry"
    private_ca = True
    expected = Messages("unauthorized", "unauthorized to access repository: team/app, action: pull",
                        "unauthorized to access repository: team/app, action: push", "not found", "429 Too Many Requests")

    def challenge(self, request: Request, scope: str) -> str:
        return 'Basic realm="harbor"' if request.authorization else super().challenge(request, scope)

    def forbidden(self, request: Request, user: str, repository: str, action: str) -> Reply:
        reply = error(401, "UNAUTHORIZED", f"unauthorized to access repository: {repository}, action: {action}")
        reply.headers["WWW-Authenticate"] = self.challenge(request, "")
        return reply

    def wrong_password(self) -> Reply:
        return Reply(401)

    def manifest_unknown(self, repository: str, reference: str) -> Reply:
        return error(404, "NOT_FOUND", f"artifact {repository}:{reference} not found")

    def too_many_requests(self, request: Request) -> Reply:
        return proxy_page(429, "429 Too Many Requests")

    def serve_manifest(self, request: Request, repository: str, reference: str) -> Reply:
        if request.method == "PUT" and reference.startswith("release") and (repository, reference) in self.manifests:
            return error(412, "PRECONDITION", f"'{repository}:{reference}' configured as immutable")
        return super().serve_manifest(request, repository, reference)


PROFILES = (DockerHub, Ghcr, Quay, Ecr, ArtifactRegistry, GitLab, Harbor)
