// Conversations with registries: finds the endpoint that answers, proves who asks, repeats what broke, turns
// statuses into Docker's errors.
#pragma once
#include "image/index.h"
#include "image/registry.h"
#include "image/search.h"
#include "io/http_client.h"
#include "io/loop.h"

namespace panal {

/// One repository at one endpoint, for one operation. Several steps may use it at once.
struct RegistrySession {
  RegistryEndpoint endpoint;
  std::string path;  // "library/alpine"
  std::vector<std::string> scopes;
  RegistryAuth auth;
  std::shared_ptr<CancelToken> cancel;
  std::string authorization;                          // header, once the registry has asked for one
  bool responded = false;                             // it speaks HTTP here
  std::function<void(const std::string&)> on_status;  // what a user who waits should know
  /// Authorization headers of the hosts that the registry redirects to, by origin.
  std::map<std::string, std::string> redirect_authorizations;
  /// The origin that serves the registry's /v2/ after redirects. It is looked up on first use.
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
  /// On reload: operations that run keep what they began with.
  void set_options(RegistryOptions options) { options_ = std::move(options); }

  /// Runs `work` on a session for each endpoint of the repository until one succeeds; mirrors and endpoints
  /// without an answer are passed over.
  Task<Result<>> try_endpoints(ImageRef ref, bool push, RegistryAuth auth,
                               std::shared_ptr<CancelToken> cancel,
                               std::function<Task<Result<>>(RegistrySession&)> work);
  /// One exchange with authentication; `attempts` when the connection breaks or the registry is overloaded.
  Task<Result<HttpResponse>> call(RegistrySession& session, HttpClientRequest call, int attempts = 4);
  /// How long to wait before what failed is tried again: as the registry asks for, or `otherwise`. Fails when
  /// it asks for more than anybody would wait.
  Result<Duration> retry_delay(const Result<HttpResponse>& response, Duration fallback) const;
  /// Fails when the client is gone meanwhile.
  Task<Result<>> sleep_before_retry(const RegistrySession& session, Duration delay);
  /// By tag or digest. Verified when by digest; `size` -1: unknown.
  Task<Result<FetchedManifest>> fetch_manifest(RegistrySession& session, std::string reference,
                                               int64_t size = -1);
  /// The digest that a name stands for now, empty where the registry does not say it. Docker Hub does not
  /// count this question.
  Task<Result<std::string>> resolve_digest(RegistrySession& session, std::string reference);
  Task<Result<std::string>> fetch_config(RegistrySession& session, std::string digest, int64_t size);
  Task<Result<RegistryLogin>> login(RegistryAuth auth, std::shared_ptr<CancelToken> cancel);
  /// In the term's index: GET /v1/search.
  Task<Result<std::vector<SearchHit>>> search(SearchTerm term, int limit, RegistryAuth auth,
                                              std::shared_ptr<CancelToken> cancel);
  /// Every tag of the repository, page by page, at most 10,000.
  Task<Result<std::vector<std::string>>> list_tags(RegistrySession& session);

  /// Set by the composition root: "sha256:..." of bytes.
  std::function<std::string(std::string_view)> sha256;

 private:
  Task<Result<RegistryLogin>> login_at(RegistrySession& session);
  Task<std::vector<RegistryEndpoint>> list_endpoints(std::string domain, bool with_mirrors);

  Loop& loop_;
  HttpClient& http_;
  RegistryOptions options_;
};

/// "Retrying in 5 seconds"
std::string retrying_text(Duration delay);
/// `Get "https://host/v2/..."`, as errors begin.
std::string describe_request(const std::string& method, const std::string& url);

}  // namespace panal
