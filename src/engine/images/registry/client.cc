#include "engine/images/registry/client.h"

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "engine/images/registry/request.h"
#include "image/reference.h"
#include "image/registry_message.h"
#include "image/registry_responses.h"
#include "image/url.h"

namespace panal {

std::string describe_request(const std::string& method, const std::string& url) {
  std::string verb = lower(method);
  if (!verb.empty()) verb[0] = static_cast<char>(verb[0] - 'a' + 'A');
  return verb + " \"" + url + "\"";
}

// Returns the URLs to try for a registry. Its name is resolved only if insecure-registries lists a subnet,
// which may contain the registry's address.
Task<std::vector<RegistryEndpoint>> RegistryClient::list_endpoints(std::string domain, bool with_mirrors) {
  std::vector<std::string> addresses;
  const bool has_cidrs = std::ranges::any_of(
      options_.insecure_registries, [](const std::string& e) { return e.find('/') != std::string::npos; });
  if (has_cidrs && domain != "docker.io") addresses = co_await http_.resolve(host_part(domain));
  co_return registry_endpoints(options_, domain, addresses, with_mirrors);
}

Task<Result<>> RegistryClient::try_endpoints(ImageRef ref, bool push, RegistryAuth auth,
                                             std::shared_ptr<CancelToken> cancel,
                                             std::function<Task<Result<>>(RegistrySession&)> work) {
  const auto endpoints = co_await list_endpoints(ref.domain, !push);
  Result<> last = fail(Code::kInternal, "no endpoint for " + ref.domain);
  for (const auto& endpoint : endpoints) {
    // The credentials are for the registry, so a mirror does not receive them.
    RegistrySession session{
        endpoint, ref.path, {repository_scope(ref.path, push)}, endpoint.mirror ? RegistryAuth{} : auth,
        cancel,   ""};
    auto result = co_await work(session);
    if (result || cancel->is_cancelled()) co_return result;
    log::debug("request to registry endpoint failed",
               {{"url", endpoint.url}, {"image", ref.familiar()}, {"error", result.error().message}});
    // A registry's own response is final. Its next endpoint is tried only if this one was unreachable.
    const bool responded = session.responded || result.error().code != Code::kUnavailable;
    last = std::move(result);
    if (responded && !endpoint.mirror) break;
  }
  co_return last;
}

static constexpr auto kMaxRetryDelay = 2min;

std::string retrying_text(Duration delay) {
  const auto seconds = std::max<int64_t>(1, std::chrono::ceil<std::chrono::seconds>(delay).count());
  return "Retrying in " + std::to_string(seconds) + (seconds == 1 ? " second" : " seconds");
}

static std::optional<std::chrono::seconds> retry_after(const HttpResponse& response, WallTime now) {
  const auto header = response.headers.find("retry-after");
  return header == response.headers.end() ? std::nullopt : parse_retry_after(header->second, now);
}

Result<Duration> RegistryClient::retry_delay(const Result<HttpResponse>& response, Duration fallback) const {
  const auto delay = response ? retry_after(*response, loop_.wall_now()) : std::nullopt;
  if (!delay) return fallback;
  if (*delay > kMaxRetryDelay)
    return fail(Code::kUnavailable, registry_error(response->status, response->body, "the registry").message +
                                        " (retry in " + human_duration(*delay) + ")");
  return std::max<Duration>(*delay, fallback);
}

Task<Result<>> RegistryClient::sleep_before_retry(const RegistrySession& session, Duration delay) {
  const auto cancel = session.cancel;
  if (!co_await sleep_unless_cancelled(loop_, delay, *cancel))
    co_return fail(Code::kCancelled, "context canceled");
  co_return Result<>{};
}

// Returns whether the response reports a transient condition for which the request should be repeated. A 429
// without Retry-After is either a burst limit or a quota that lasts for hours, so it gets one retry, and none
// if the registry reports that the quota is used up. The response to HEAD has no message, so a final one is
// returned at once and the caller sends a request that gets the message.
static bool should_retry(const HttpClientRequest& call, const HttpResponse& response, int attempt,
                         WallTime now) {
  const int status = response.status;
  if (status != 429 && status != 502 && status != 503 && status != 504) return false;
  if (const auto delay = retry_after(response, now)) return call.method != "HEAD" || *delay <= kMaxRetryDelay;
  if (status != 429) return true;
  const auto remaining = response.headers.find("ratelimit-remaining");
  // Docker Hub's header has the form "REMAINING;w=WINDOW_SECONDS".
  const bool used_up = remaining != response.headers.end() && remaining->second.starts_with("0;");
  return call.method != "HEAD" && attempt == 1 && !used_up;
}

Task<Result<HttpResponse>> RegistryClient::call(RegistrySession& session, HttpClientRequest call,
                                                int attempts) {
  RegistryRequest request(http_, options_, session);
  for (int attempt = 1;; ++attempt) {
    auto response = co_await request.send(call);
    // A token without the required scope means that access is denied, so the body is replaced with that
    // error.
    if (response && response->status == 401 &&
        response->headers["www-authenticate"].contains("insufficient_scope"))
      response->body =
          R"({"errors":[{"code":"DENIED","message":"requested access to the resource is denied"}]})";
    const bool retry = response ? should_retry(call, *response, attempt, loop_.wall_now())
                                : response.error().code == Code::kTimeout;
    if (!retry || attempt >= attempts) co_return response;

    const Duration backoff = 500ms * (1 << std::min(attempt, 4));
    CO_TRY(const Duration delay, retry_delay(response, backoff));
    // The user is told only about a longer delay that the registry has requested.
    if (delay != backoff && session.on_status) session.on_status(retrying_text(delay));
    CO_TRYV(co_await sleep_before_retry(session, delay));
  }
}

Task<Result<FetchedManifest>> RegistryClient::fetch_manifest(RegistrySession& session, std::string reference,
                                                             int64_t size) {
  const bool by_digest = reference.starts_with("sha256:");
  HttpClientRequest request{.url = session.url("/manifests/" + reference),
                            .headers = {{"Accept", kAcceptedManifestTypes}},
                            .limit_bytes = size >= 0 ? std::min(size, kMaxManifestBytes) : kMaxManifestBytes};
  CO_TRY(auto response, co_await call(session, request));
  if (response.status != 200) co_return fail(response_error(response, request.method, request.url));
  FetchedManifest out{std::move(response.body), "", ""};
  out.digest = sha256(out.text);
  if (by_digest && out.digest != reference)
    co_return fail(Code::kInvalid, "manifest verification failed for digest " + reference);
  out.media_type = manifest_media_type(out.text);
  co_return out;
}

Task<Result<std::string>> RegistryClient::resolve_digest(RegistrySession& session, std::string reference) {
  HttpClientRequest request{.method = "HEAD",
                            .url = session.url("/manifests/" + reference),
                            .headers = {{"Accept", kAcceptedManifestTypes}},
                            .limit_bytes = kMaxManifestBytes};
  CO_TRY(auto response, co_await call(session, request));
  if (response.status >= 500) {
    // HEAD has already been retried, so one GET is enough to get the registry's message.
    request.method = "GET";
    CO_TRY(response, co_await call(session, request, /*attempts=*/1));
    if (response.status != 200) co_return fail(response_error(response, request.method, request.url));
  }
  // After any other failure, the caller's GET gets the message.
  const std::string digest = response.headers["docker-content-digest"];
  co_return response.status == 200 && is_valid_digest(digest) ? digest : "";
}

Task<Result<std::string>> RegistryClient::fetch_config(RegistrySession& session, std::string digest,
                                                       int64_t size) {
  if (size > kMaxConfigBytes)
    co_return fail(Code::kTooLarge, "image config " + digest + " is larger than " +
                                        std::to_string(kMaxConfigBytes) + " bytes");
  HttpClientRequest request{.url = session.url("/blobs/" + digest), .limit_bytes = kMaxConfigBytes};
  CO_TRY(auto response, co_await call(session, request));
  if (response.status != 200) co_return fail(response_error(response, request.method, request.url));
  if (sha256(response.body) != digest)
    co_return fail(Code::kInvalid, "image config verification failed for digest " + digest);
  co_return std::move(response.body);
}

Task<Result<std::vector<std::string>>> RegistryClient::list_tags(RegistrySession& session) {
  static constexpr size_t kMaxTags = 10'000;
  std::vector<std::string> out;
  std::string url = session.url("/tags/list");
  while (!url.empty() && out.size() < kMaxTags) {
    HttpClientRequest request{.url = url, .limit_bytes = kMaxManifestBytes};
    CO_TRY(auto response, co_await call(session, std::move(request)));
    if (response.status != 200) co_return fail(response_error(response, "GET", url));
    CO_TRY(const auto page, parse_tags(response.body));
    out.insert(out.end(), page.begin(), page.end());
    // RFC 8288: <URL>; rel="next"
    const std::string link = response.headers["link"];
    const size_t begin = link.find('<'), end = link.find('>');
    const bool next = begin != std::string::npos && end != std::string::npos && begin < end &&
                      link.find("next", end) != std::string::npos;
    const std::string previous_url = std::exchange(
        url, next ? resolve_location(response.url, link.substr(begin + 1, end - begin - 1)) : "");
    const bool same_registry =
        origin_of(url) == origin_of(session.endpoint.url) || origin_of(url) == origin_of(response.url);
    // The listing ends if a link makes no progress or leads away from the registry.
    if (page.empty() || url == previous_url || !same_registry) break;
  }
  co_return out;
}

Task<Result<std::vector<SearchHit>>> RegistryClient::search(SearchTerm term, int limit, RegistryAuth auth,
                                                            std::shared_ptr<CancelToken> cancel) {
  // Mirrors are not searched, and Docker Hub serves its search on another host than its registry.
  auto endpoints = co_await list_endpoints(term.index, /*with_mirrors=*/false);
  if (term.index == "docker.io") endpoints = {{"https://index.docker.io"}};
  Result<HttpResponse> response = fail(Code::kInternal, "no endpoint for " + term.index);
  for (const auto& endpoint : endpoints) {
    RegistrySession session{endpoint, "", {"registry:catalog:search"}, auth, cancel, ""};
    // A username and password are sent with the first request, without waiting for a challenge.
    if (!auth.username.empty() && auth.identity_token.empty())
      session.authorization = basic_authorization(auth);
    HttpClientRequest request{
        .url = add_query(add_query(endpoint.url + "/v1/search", "q", term.term), "n", std::to_string(limit)),
        .headers = {{"X-Docker-Token", "true"}},
        .limit_bytes = kMaxSearchBytes};
    response = co_await call(session, std::move(request), /*attempts=*/1);
    // The next endpoint is tried only if this one was unreachable.
    if (response || response.error().code != Code::kUnavailable) break;
  }
  if (!response) co_return std::unexpected(response.error());
  if (response->status != 200)
    co_return fail(response->status == 401 ? Code::kUnauthorized : Code::kInternal,
                   "Unexpected status code " + std::to_string(response->status));
  co_return parse_search_hits(response->body, limit);
}

Task<Result<RegistryLogin>> RegistryClient::login(RegistryAuth auth, std::shared_ptr<CancelToken> cancel) {
  const std::string server = auth.server_address.empty() ? "docker.io" : registry_domain(auth.server_address);
  const auto endpoints = co_await list_endpoints(server, /*with_mirrors=*/false);
  Result<RegistryLogin> last = fail(Code::kInternal, "no endpoint for " + server);
  for (const auto& endpoint : endpoints) {
    RegistrySession session{endpoint, "", {}, auth, cancel, ""};
    last = co_await login_at(session);
    // The next endpoint is tried only if this one was unreachable.
    if (last || session.responded || last.error().code != Code::kUnavailable) break;
  }
  co_return last;
}

// Checks the session's credentials at its endpoint with a request for /v2/.
Task<Result<RegistryLogin>> RegistryClient::login_at(RegistrySession& session) {
  const HttpClientRequest ping{.url = session.endpoint.url + "/v2/"};
  RegistryRequest request(http_, options_, session);
  request.request_refresh_token();
  CO_TRY(const HttpResponse response, co_await request.send(ping));
  if (response.status == 200) co_return RegistryLogin{"Login Succeeded", request.refresh_token()};

  const bool unauthorized = response.status == 401;
  std::string message = "login attempt to " + ping.url + " failed with status: " +
                        (unauthorized ? "401 Unauthorized" : std::to_string(response.status));
  std::string reason = registry_error_text(response.body);
  if (reason.empty()) reason = foreign_error_text(response.body);
  if (!reason.empty()) message += ": " + reason;
  co_return fail(unauthorized ? Code::kUnauthorized : Code::kInternal, message);
}

}  // namespace panal
