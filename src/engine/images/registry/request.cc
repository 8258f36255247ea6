#include "engine/images/registry/request.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "engine/images/registry/redirects.h"
#include "image/registry_responses.h"
#include "image/url.h"

namespace panal {

std::string basic_authorization(const RegistryAuth& auth) {
  return "Basic " + base64_encode(auth.username + ":" + auth.password);
}

Error response_error(const HttpResponse& response, const std::string& method, const std::string& url) {
  const bool redirected = !response.url.empty() && origin_of(response.url) != origin_of(url);
  if (!redirected) return registry_error(response.status, response.body, describe_request(method, url));
  const std::string call = describe_request(method, redacted_url(response.url));
  Error error = registry_error(response.status, response.body, call);
  const bool is_blob_store = !repository_of(response.url);
  // registry_error() names the request only if it has neither a registry message nor a rate limit to report.
  const bool names_request = response.status != 429 && registry_error_text(response.body).empty();
  if (!is_blob_store || names_request) return error;
  // A blob store's error code says nothing about the repository, so the reason is dropped.
  return {error.code, call + ": " + error.message};
}

static std::vector<Challenge> challenges_of(const HttpResponse& response) {
  const auto header = response.headers.find("www-authenticate");
  return parse_challenges(header == response.headers.end() ? "" : header->second);
}

static bool has_bearer_challenge(const HttpResponse& response) {
  return std::ranges::any_of(challenges_of(response), [](const auto& c) { return c.scheme == "bearer"; });
}

bool RegistryRequest::is_registry(const std::string& url) const {
  return origin_of(url) == origin_of(session_.endpoint.url);
}

// Returns the session's Authorization header for the origin of `url`. Each origin has its own, so that a
// redirect never carries the registry's header to another host.
std::string& RegistryRequest::authorization_for(const std::string& url) {
  return is_registry(url) ? session_.authorization : session_.redirect_authorizations[origin_of(url)];
}

// Sets how the server's certificate is verified. As in Docker, the registry's TLS settings also apply to its
// token services and redirect targets, in addition to the settings of those hosts.
void RegistryRequest::set_trust(HttpClientRequest& call) const {
  const RegistryEndpoint& endpoint = session_.endpoint;
  // A registry on plain HTTP is an insecure one, so the HTTPS hosts that it refers to are not verified
  // either.
  const bool plain_http = endpoint.url.starts_with("http://") && !endpoint.mirror;
  call.skip_verify = endpoint.skip_verify || plain_http;
  call.certs_dir = endpoint.certs_dir;
  if (is_registry(call.url)) return;

  const std::string authority = authority_of(call.url);
  const auto& insecure = options_.insecure_registries;
  if (std::ranges::find(insecure, authority) != insecure.end()) call.skip_verify = true;
  // The host name comes from the registry, and ".." must not lead out of the certificate directory.
  if (!authority.starts_with('.')) call.host_certs_dir = options_.certs_dir + "/" + authority;
}

// Sends the request and follows its redirects, but does not answer an authentication challenge.
Task<Result<HttpResponse>> RegistryRequest::exchange(HttpClientRequest call, Credentials credentials) {
  const std::string request_text = describe_request(call.method, call.url);
  const bool to_registry = is_registry(call.url);
  int requests = 0;
  const PrepareRequest prepare = [&](HttpClientRequest& request) {
    ++requests;
    set_trust(request);
    const std::string& authorization = authorization_for(request.url);
    if (credentials == Credentials::kSend && !authorization.empty())
      request.headers["Authorization"] = authorization;
  };
  call.cancel = session_.cancel;
  auto response = co_await follow_redirects(http_, std::move(call), prepare);
  const bool redirected = requests > 1;
  // A redirect is a response from the registry too, even if the request has failed afterwards.
  if (to_registry && (response || redirected)) session_.responded = true;
  if (response || response.error().code == Code::kCancelled) co_return response;

  Error error = response.error();
  // kForbidden means that the server's certificate was rejected. That counts as unreachable, so that the
  // caller tries the next endpoint.
  const bool unreachable = error.code == Code::kUnavailable || error.code == Code::kForbidden;
  if (unreachable) error.code = Code::kUnavailable;
  if (redirected) co_return fail(error);
  // Docker reports an unreachable registry with the URL of its first request, which is /v2/.
  co_return fail(wrap(
      unreachable && to_registry ? describe_request("GET", session_.endpoint.url + "/v2/") : request_text,
      error));
}

// Returns whether the host of `url` may get the user's credentials: the registry, or the host that its /v2/
// redirects to, unless that would send them over plain HTTP instead of HTTPS. A vanity domain redirects its
// whole API, and `docker login` to that domain is checked by the target.
Task<bool> RegistryRequest::may_receive_credentials(std::string url) {
  if (is_registry(url)) co_return true;
  if (session_.auth.empty()) co_return false;
  if (url.starts_with("http://") && session_.endpoint.url.starts_with("https://")) co_return false;
  if (!session_.api_origin) {
    HttpClientRequest ping{.url = session_.endpoint.url + "/v2/"};
    const auto response = co_await exchange(std::move(ping), Credentials::kOmit);
    if (!response) co_return false;
    session_.api_origin = origin_of(response->url);
  }
  co_return origin_of(url) == *session_.api_origin;
}

// Requests a token from the challenge's token service, and returns it as an Authorization header value.
Task<Result<std::string>> RegistryRequest::fetch_token(Challenge challenge, std::vector<std::string> scopes,
                                                       RegistryAuth auth) {
  CO_TRY(const TokenRequest token_options, make_token_request(challenge, scopes, auth, offline_));
  HttpClientRequest request{.method = token_options.form.empty() ? "GET" : "POST",
                            .url = token_options.url,
                            .body = token_options.form,
                            .limit_bytes = RegistryClient::kMaxTokenBytes,
                            .cancel = session_.cancel};
  if (!token_options.form.empty()) request.headers["Content-Type"] = "application/x-www-form-urlencoded";
  if (token_options.with_basic) request.headers["Authorization"] = basic_authorization(auth);

  const std::string request_text = describe_request(request.method, token_options.url);
  const PrepareRequest prepare = [this](HttpClientRequest& hop) { set_trust(hop); };
  const auto response = co_await follow_redirects(http_, std::move(request), prepare);
  if (!response) co_return fail(wrap(request_text, response.error()));
  if (response->status != 200) co_return fail(registry_error(response->status, response->body, request_text));

  const auto token = parse_token(response->body);
  if (!token) co_return fail(wrap(request_text, token.error()));
  refresh_token_ = token->refresh;
  co_return "Bearer " + token->access;
}

// Handles the challenge of a 401 response and stores the resulting Authorization header in the session.
// Returns whether the request should be sent again.
// `request_text` holds the method and URL, for error messages.
Task<Result<bool>> RegistryRequest::authorize(HttpResponse response, std::string request_text) {
  const auto repository = is_registry(response.url) ? session_.path : repository_of(response.url);
  // A URL without a repository belongs to a blob store, whose challenge is not answered.
  if (!repository) co_return false;
  const bool trusted = co_await may_receive_credentials(response.url);
  const RegistryAuth auth = trusted ? session_.auth : RegistryAuth{};
  // The user has supplied a bearer token, so no token service is needed.
  if (!auth.registry_token.empty()) {
    authorization_for(response.url) = "Bearer " + auth.registry_token;
    co_return true;
  }

  // A redirect may rename the repository, and the token must be for the new name.
  std::vector<std::string> scopes = session_.scopes;
  if (*repository != session_.path) {
    const bool push =
        std::ranges::find(scopes, repository_scope(session_.path, /*push=*/true)) != scopes.end();
    scopes = {repository_scope(*repository, push)};
  }

  for (const auto& challenge : challenges_of(response)) {
    if (challenge.scheme == "bearer") {
      CO_TRY(std::string token, co_await fetch_token(challenge, scopes, auth));
      authorization_for(response.url) = std::move(token);
      co_return true;
    }
    if (challenge.scheme != "basic") continue;
    if (!trusted) co_return false;
    if (auth.username.empty())
      co_return fail(Code::kUnauthorized, request_text + ": no basic auth credentials");
    authorization_for(response.url) = basic_authorization(auth);
    co_return true;
  }
  co_return false;
}

Task<Result<HttpResponse>> RegistryRequest::send(HttpClientRequest call) {
  static constexpr size_t kMaxOrigins = 4;
  const std::string request_text = describe_request(call.method, call.url);
  std::set<std::string> authorized;  // origins; each gets one attempt
  for (;;) {
    CO_TRY(HttpResponse response, co_await exchange(call, Credentials::kSend));
    if (response.status != 401) co_return response;
    if (authorized.size() == kMaxOrigins || !authorized.insert(origin_of(response.url)).second)
      co_return response;

    // Harbor rejects an expired token with a Basic challenge. It names its token service only in the response
    // to a request without credentials.
    HttpResponse challenge = response;
    if (authorization_for(response.url).starts_with("Bearer ") && !has_bearer_challenge(response)) {
      CO_TRY(challenge, co_await exchange(call, Credentials::kOmit));
      if (challenge.status != 401) co_return challenge;
    }
    CO_TRY(const bool retry, co_await authorize(std::move(challenge), request_text));
    if (!retry) co_return response;
  }
}

Error to_pull_error(const ImageRef& ref, Error error, const RegistryAuth& auth) {
  if (error.is(kManifestUnknown))
    error = wrap("manifest for " + ref.familiar() + " not found", std::move(error));
  else if (error.is(kRepositoryUnknown))
    error = wrap("repository " + ref.familiar_name() + " not found", std::move(error));
  else if (error.is(kRegistryDenied) || (error.is(kRegistryUnauthorized) && auth.empty()))
    error = {Code::kNotFound,
             "pull access denied for " + ref.familiar_name() +
                 ", repository does not exist or may require 'docker login': " + error.message};
  // A 401 would make the CLI prompt for a password and retry, so dockerd responds with 500.
  if (error.code == Code::kUnauthorized || error.code == Code::kForbidden) error.code = Code::kInternal;
  return error;
}

}  // namespace panal
