// Sends the requests of the ACME protocol (RFC 8555) to one CA for one account. It signs them with ES256,
// keeps the nonce and repeats a request whose nonce was rejected. It leaves retries after transient errors to
// the caller, stores nothing, and serves one caller at a time.
#pragma once
#include "base/json.h"
#include "ca/acme/messages.h"
#include "io/http_client.h"
#include "io/loop.h"
#include "io/web_crypto.h"

namespace panal::acme {

// The CA is unreachable or has failed. The request may succeed later, and an order remains usable.
inline constexpr ErrorReason kTransient{"transient ACME error"};
// The CA has rejected the request because of a rate limit, and an order remains usable.
inline constexpr ErrorReason kRateLimited{"ACME rate limit"};
// The CA does not know the account's URL, so the key must be registered again.
inline constexpr ErrorReason kUnknownAccount{"unknown ACME account"};
// The CA does not know the URL. A CA that reads from replicas may know a new one moments later.
inline constexpr ErrorReason kUnknownResource{"unknown ACME resource"};

// These four say why a challenge has failed. The order is lost.
inline constexpr ErrorReason kHttpChallengeFailed{"HTTP-01 challenge failed"};
inline constexpr ErrorReason kDnsChallengeFailed{"DNS-01 challenge failed"};
inline constexpr ErrorReason kHostNotResolved{"the CA cannot resolve the host"};
inline constexpr ErrorReason kValidatorFailed{"internal error in the CA's validation"};

// Returns the JWK thumbprint of an account key (RFC 7638), which is part of every challenge response.
Result<std::string> account_thumbprint(WebCrypto& crypto, const std::string& key);

class Client {
 public:
  struct Deps {
    Loop& loop;
    HttpClient& http;
    WebCrypto& crypto;
    std::shared_ptr<CancelToken> cancel;
  };
  // `account.settings` names the CA.
  Client(Deps deps, AcmeAccount account) : deps_(std::move(deps)), account_(std::move(account)) {}

  // Must succeed before any other request.
  Task<Result<>> load_directory();
  // Creates the account, or finds the one that the key already has and updates its contact. Returns its URL.
  Task<Result<std::string>> register_account();

  // Returns the order's URL. `replaced` is the certificate that the order renews, or empty. If the CA rejects
  // a request that names it, the request is repeated without it.
  Task<Result<std::string>> create_order(std::string host, std::string replaced);
  Task<Result<Order>> get_order(std::string url);
  Task<Result<Authorization>> get_authorization(std::string url);
  // Asks the CA to validate the challenge. It also succeeds if the validation is already running.
  Task<Result<>> accept_challenge(std::string url);
  Task<Result<>> finalize(std::string url, std::string csr);
  // Returns the chain in PEM, unchecked.
  Task<Result<std::string>> download_certificate(std::string url);

  bool suggests_renewals() const { return !directory_.renewal_info.empty(); }
  Task<Result<RenewalWindow>> get_renewal_window(std::string certificate);

  // The Retry-After header of the last response, whether or not it was an error.
  std::optional<Duration> retry_after() const { return retry_after_; }

 private:
  Task<Result<HttpResponse>> send(std::string method, std::string url, std::string body);
  Task<Result<HttpResponse>> get(std::string url);
  Task<Result<HttpResponse>> post(std::string url, std::string payload);
  Result<std::string> sign(const std::string& url, const std::string& payload);
  Result<std::string> renewal_id(const std::string& certificate) const;

  Deps deps_;
  AcmeAccount account_;
  Directory directory_;
  std::string nonce_;  // empty once it is used
  std::optional<Duration> retry_after_;
};

}  // namespace panal::acme
