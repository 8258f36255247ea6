#include "engine/images/registry/client.h"

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "engine/images/registry/request.h"
#include "image/reference.h"
#include "image/registry_message.h"

namespace panal {

std::string call_text(const std::string& method, const std::string& url) {
  std::string verb = lower(method);
  if (!verb.empty()) verb[0] = static_cast<char>(verb[0] - 'a' + 'A');
  return verb + " \"" + url + "\"";
}

Task<std::vector<RegistryEndpoint>> RegistryClient::endpoints(std::string domain, bool with_mirrors) {
  std::vector<std::string> addresses;
  const bool networks = std::ranges::any_of(
      options_.insecure_registries, [](const std::string& e) { return e.find('/') != std::string::npos; });
  if (networks && domain != "docker.io") addresses = co_await http_.resolve(host_part(domain));
  co_return registry_endpoints(options_, domain, addresses, with_mirrors);
}

Task<Result<>> RegistryClient::on_endpoints(ImageRef ref, bool push, RegistryAuth auth,
                                            std::shared_ptr<Halt> halt,
                                            std::function<Task<Result<>>(RegistrySession&)> work) {
  const auto list = co_await endpoints(ref.domain, !push);
  Result<> last = fail(Code::kInternal, "no endpoint for " + ref.domain);
  for (const auto& endpoint : list) {
    RegistrySession session{
        endpoint, ref.path, {repository_scope(ref.path, push)}, endpoint.mirror ? RegistryAuth{} : auth,
        halt,     ""};
    auto done = co_await work(session);
    if (done || halt->halted()) co_return done;
    log::debug("msg=\"request to registry endpoint failed\" url={} image={} error=\"{}\"", endpoint.url,
               ref.familiar(), done.error().message);
    const bool answered = session.answered || done.error().code != Code::kUnavailable;
    last = std::move(done);
    if (answered && !endpoint.mirror) break;
  }
  co_return last;
}

static constexpr auto kMaxRetryDelay = 2min;

std::string retrying_text(Duration pause) {
  const auto seconds = std::max<int64_t>(1, std::chrono::ceil<std::chrono::seconds>(pause).count());
  return "Retrying in " + std::to_string(seconds) + (seconds == 1 ? " second" : " seconds");
}

static std::optional<std::chrono::seconds> retry_after(const HttpAnswer& response, WallTime now) {
  const auto header = response.headers.find("retry-after");
  return header == response.headers.end() ? std::nullopt : parse_retry_after(header->second, now);
}

Result<Duration> RegistryClient::pause_after(const Result<HttpAnswer>& failed, Duration otherwise) const {
  const auto delay = failed ? retry_after(*failed, loop_.wall_now()) : std::nullopt;
  if (!delay) return otherwise;
  if (*delay > kMaxRetryDelay)
    return fail(Code::kUnavailable, registry_error(failed->status, failed->body, "the registry").message +
                                        " (retry in " + human_duration(*delay) + ")");
  return std::max<Duration>(*delay, otherwise);
}

Task<Result<>> RegistryClient::rest(const RegistrySession& session, Duration pause) {
  const MonoTime end = loop_.now() + pause;
  const auto halt = session.halt;
  while (!halt->halted() && loop_.now() < end)
    co_await loop_.sleep(std::min<Duration>(1s, end - loop_.now()));
  if (halt->halted()) co_return fail(Code::kCancelled, "context canceled");
  co_return Result<>{};
}

// A 429 without Retry-After is either a burst limit or a quota that lasts for hours, so it gets one retry,
// and none if the registry reports that the quota is used up. The response to HEAD has no message, so a
// final one is returned at once and the caller sends a request that gets the message.
static bool should_retry(const HttpCall& call, const HttpAnswer& response, int attempt, WallTime now) {
  const int status = response.status;
  if (status != 429 && status != 502 && status != 503 && status != 504) return false;
  if (const auto delay = retry_after(response, now)) return call.method != "HEAD" || *delay <= kMaxRetryDelay;
  if (status != 429) return true;
  const auto remaining = response.headers.find("ratelimit-remaining");
  const bool used_up = remaining != response.headers.end() && remaining->second.starts_with("0;");
  return call.method != "HEAD" && attempt == 1 && !used_up;
}

Task<Result<HttpAnswer>> RegistryClient::call(RegistrySession& session, HttpCall call, int attempts) {
  RegistryRequest request(http_, options_, session);
  for (int attempt = 1;; ++attempt) {
    auto response = co_await request.send(call);
    if (response && response->status == 401 &&
        response->headers["www-authenticate"].contains("insufficient_scope"))
      response->body =
          R"({"errors":[{"code":"DENIED","message":"requested access to the resource is denied"}]})";
    const bool retry = response ? should_retry(call, *response, attempt, loop_.wall_now())
                                : response.error().code == Code::kTimeout;
    if (!retry || attempt >= attempts) co_return response;

    const Duration backoff = 500ms * (1 << std::min(attempt, 4));
    CO_TRY(const Duration pause, pause_after(response, backoff));
    if (pause != backoff && session.say) session.say(retrying_text(pause));
    CO_TRYV(co_await rest(session, pause));
  }
}

Task<Result<FetchedManifest>> RegistryClient::manifest(RegistrySession& session, std::string reference,
                                                       int64_t size) {
  const bool by_digest = reference.starts_with("sha256:");
  HttpCall get{.url = session.url("/manifests/" + reference),
               .headers = {{"Accept", kManifestTypes}},
               .limit_bytes = size >= 0 ? std::min(size, kMaxManifest) : kMaxManifest};
  CO_TRY(auto answer, co_await call(session, get));
  if (answer.status != 200) co_return fail(response_error(answer, get.method, get.url));
  FetchedManifest out{std::move(answer.body), "", ""};
  out.digest = sha256(out.text);
  if (by_digest && out.digest != reference)
    co_return fail(Code::kInvalid, "manifest verification failed for digest " + reference);
  out.media_type = manifest_media_type(out.text);
  co_return out;
}

Task<Result<std::string>> RegistryClient::manifest_digest(RegistrySession& session, std::string reference) {
  HttpCall request{.method = "HEAD",
                   .url = session.url("/manifests/" + reference),
                   .headers = {{"Accept", kManifestTypes}},
                   .limit_bytes = kMaxManifest};
  CO_TRY(auto response, co_await call(session, request));
  if (response.status >= 500) {
    // HEAD has already been retried, so one GET is enough to get the registry's message.
    request.method = "GET";
    CO_TRY(response, co_await call(session, request, 1));
    if (response.status != 200) co_return fail(response_error(response, request.method, request.url));
  }
  // After any other failure, the caller's GET gets the message.
  const std::string digest = response.headers["docker-content-digest"];
  co_return response.status == 200 && valid_digest(digest) ? digest : "";
}

Task<Result<std::string>> RegistryClient::config(RegistrySession& session, std::string digest, int64_t size) {
  if (size > kMaxConfig)
    co_return fail(Code::kTooLarge,
                   "image config " + digest + " is larger than " + std::to_string(kMaxConfig) + " bytes");
  HttpCall get{.url = session.url("/blobs/" + digest), .limit_bytes = kMaxConfig};
  CO_TRY(auto answer, co_await call(session, get));
  if (answer.status != 200) co_return fail(response_error(answer, get.method, get.url));
  if (sha256(answer.body) != digest)
    co_return fail(Code::kInvalid, "image config verification failed for digest " + digest);
  co_return std::move(answer.body);
}

Task<Result<std::vector<std::string>>> RegistryClient::tags(RegistrySession& session) {
  static constexpr size_t kMaxTags = 10'000;
  std::vector<std::string> out;
  std::string url = session.url("/tags/list");
  while (!url.empty() && out.size() < kMaxTags) {
    HttpCall get{.url = url, .limit_bytes = kMaxManifest};
    CO_TRY(auto answer, co_await call(session, std::move(get)));
    if (answer.status != 200) co_return fail(response_error(answer, "GET", url));
    CO_TRY(const auto page, parse_tags(answer.body));
    out.insert(out.end(), page.begin(), page.end());
    // RFC 8288: <URL>; rel="next"
    const std::string link = answer.headers["link"];
    const size_t begin = link.find('<'), end = link.find('>');
    const bool next = begin != std::string::npos && end != std::string::npos && begin < end &&
                      link.find("next", end) != std::string::npos;
    const std::string before =
        std::exchange(url, next ? resolve_location(answer.url, link.substr(begin + 1, end - begin - 1)) : "");
    const bool same_registry =
        origin_of(url) == origin_of(session.endpoint.url) || origin_of(url) == origin_of(answer.url);
    if (page.empty() || url == before || !same_registry) break;
  }
  co_return out;
}

Task<Result<std::vector<SearchHit>>> RegistryClient::search(SearchTerm term, int limit, RegistryAuth auth,
                                                            std::shared_ptr<Halt> halt) {
  auto list = co_await endpoints(term.index, false);
  if (term.index == "docker.io") list = {{"https://index.docker.io"}};
  Result<HttpAnswer> answer = fail(Code::kInternal, "no endpoint for " + term.index);
  for (const auto& endpoint : list) {
    RegistrySession session{endpoint, "", {"registry:catalog:search"}, auth, halt, ""};
    if (!auth.username.empty() && auth.identity_token.empty())
      session.authorization = basic_authorization(auth);
    HttpCall get{
        .url = add_query(add_query(endpoint.url + "/v1/search", "q", term.term), "n", std::to_string(limit)),
        .headers = {{"X-Docker-Token", "true"}},
        .limit_bytes = kMaxSearch};
    answer = co_await call(session, std::move(get), 1);
    if (answer || answer.error().code != Code::kUnavailable) break;
  }
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->status != 200)
    co_return fail(answer->status == 401 ? Code::kUnauthorized : Code::kInternal,
                   "Unexpected status code " + std::to_string(answer->status));
  co_return parse_search_hits(answer->body, limit);
}

Task<Result<RegistryLogin>> RegistryClient::login(RegistryAuth auth, std::shared_ptr<Halt> halt) {
  std::string server = auth.server_address;
  if (const size_t scheme = server.find("://"); scheme != std::string::npos)
    server = server.substr(scheme + 3);
  server = server.substr(0, server.find('/'));
  if (server.empty() || host_part(server) == "index.docker.io") server = "docker.io";
  const auto list = co_await endpoints(server, false);
  Result<RegistryLogin> last = fail(Code::kInternal, "no endpoint for " + server);
  for (const auto& endpoint : list) {
    RegistrySession session{endpoint, "", {}, auth, halt, ""};
    last = co_await login_at(session);
    if (last || session.answered || last.error().code != Code::kUnavailable) break;
  }
  co_return last;
}

Task<Result<RegistryLogin>> RegistryClient::login_at(RegistrySession& session) {
  const HttpCall ping{.url = session.endpoint.url + "/v2/"};
  RegistryRequest request(http_, options_, session);
  request.request_refresh_token();
  CO_TRY(const HttpAnswer response, co_await request.send(ping));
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
