// The client for the Registry API. It selects an endpoint, retries transient failures, verifies documents by
// digest and converts statuses to Docker's errors. RegistryRequest handles redirects and authentication.
#pragma once
#include "image/index.h"
#include "image/registry_auth.h"
#include "image/registry_endpoints.h"
#include "image/search.h"
#include "io/http_client.h"
#include "io/loop.h"

namespace panal {

// The state of one operation on one repository at one endpoint. Concurrent requests may share it.
struct RegistrySession {
  RegistryEndpoint endpoint;
  std::string path;  // such as "library/alpine"
  std::vector<std::string> scopes;
  RegistryAuth auth;
  std::shared_ptr<CancelToken> cancel;
  std::string authorization;                          // the header, once the registry has required one
  bool responded = false;                             // the endpoint has sent an HTTP response
  std::function<void(const std::string&)> on_status;  // reports retry delays to the user
  // Authorization headers of the hosts that the registry redirects to, by origin.
  std::map<std::string, std::string> redirect_authorizations;
  // The origin that serves the registry's /v2/ after redirects. It is looked up on first use.
  std::optional<std::string> api_origin;
  std::string url(const std::string& suffix) const { return endpoint.url + "/v2/" + path + suffix; }
};

struct FetchedManifest {
  std::string text, digest, media_type;
};

struct RegistryLogin {
  std::string status, identity_token;
};

class RegistryClient {
 public:
  static constexpr int64_t kMaxManifestBytes = 4 << 20, kMaxConfigBytes = 8 << 20, kMaxTokenBytes = 1 << 20,
                           kMaxSearchBytes = 4 << 20;

  RegistryClient(Loop& loop, HttpClient& http, RegistryOptions options)
      : loop_(loop), http_(http), options_(std::move(options)) {}
  const RegistryOptions& options() const { return options_; }
  // Applies a configuration reload. Running operations keep their endpoints.
  void set_options(RegistryOptions options) { options_ = std::move(options); }

  // Runs `work` with a session for each endpoint until it succeeds. It moves on after any failure of a
  // mirror, and after an endpoint that is unreachable. `push` requests push access and skips the mirrors.
  Task<Result<>> try_endpoints(ImageRef ref, bool push, RegistryAuth auth,
                               std::shared_ptr<CancelToken> cancel,
                               std::function<Task<Result<>>(RegistrySession&)> work);
  // Sends an authenticated request. It makes up to `attempts` attempts if the connection breaks or the
  // registry is overloaded.
  Task<Result<HttpResponse>> call(RegistrySession& session, HttpClientRequest call, int attempts = 4);
  // Returns the delay before a retry: the larger of Retry-After and `fallback`. Fails if Retry-After exceeds
  // two minutes.
  Result<Duration> retry_delay(const Result<HttpResponse>& response, Duration fallback) const;
  // Fails if the session is cancelled meanwhile.
  Task<Result<>> sleep_before_retry(const RegistrySession& session, Duration delay);
  // Fetches a manifest by tag, or by digest with verification. `size` is -1 if it is unknown.
  Task<Result<FetchedManifest>> fetch_manifest(RegistrySession& session, std::string reference,
                                               int64_t size = -1);
  // Returns the current digest of a reference, or "" if the registry does not report it. This HEAD request
  // does not count against Docker Hub's rate limit.
  Task<Result<std::string>> resolve_digest(RegistrySession& session, std::string reference);
  // Downloads a small blob, such as an image config, into memory and verifies its digest.
  Task<Result<std::string>> fetch_config(RegistrySession& session, std::string digest, int64_t size);
  Task<Result<RegistryLogin>> login(RegistryAuth auth, std::shared_ptr<CancelToken> cancel);
  // Sends GET /v1/search to the term's index.
  Task<Result<std::vector<SearchHit>>> search(SearchTerm term, int limit, RegistryAuth auth,
                                              std::shared_ptr<CancelToken> cancel);
  // Lists up to 10,000 tags of the repository, following pagination.
  Task<Result<std::vector<std::string>>> list_tags(RegistrySession& session);

  // Set by the daemon. Returns "sha256:<hex>".
  std::function<std::string(std::string_view)> sha256;

 private:
  Task<Result<RegistryLogin>> login_at(RegistrySession& session);
  Task<std::vector<RegistryEndpoint>> list_endpoints(std::string domain, bool with_mirrors);

  Loop& loop_;
  HttpClient& http_;
  RegistryOptions options_;
};

// Formats "Retrying in 5 seconds".
std::string retrying_text(Duration delay);
// Formats the prefix of an error: `Get "https://host/v2/..."`.
std::string describe_request(const std::string& method, const std::string& url);

}  // namespace panal
