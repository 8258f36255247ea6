// One request to a registry, including its redirects and its authentication.
//
// Invariant: the user's credentials go only to the registry, to the host that the registry's /v2/ redirects
// to, and to the token services that these two name. Any other registry gets an anonymous token, and a blob
// store gets nothing.
#pragma once
#include "engine/images/registry/client.h"

namespace panal {

class RegistryRequest {
 public:
  RegistryRequest(HttpClient& http, const RegistryOptions& options, RegistrySession& session)
      : http_(http), options_(options), session_(session) {}

  // Any status is a response. kUnavailable means that a host was unreachable or not trusted, and kTimeout
  // that a connection broke.
  Task<Result<HttpResponse>> send(HttpClientRequest call);

  // For login: also requests a refresh token from the token service.
  void request_refresh_token() { offline_ = true; }
  const std::string& refresh_token() const { return refresh_token_; }

 private:
  enum class Credentials { kSend, kOmit };

  Task<Result<HttpResponse>> exchange(HttpClientRequest call, Credentials credentials);
  void set_trust(HttpClientRequest& call) const;
  bool is_registry(const std::string& url) const;
  std::string& authorization_for(const std::string& url);
  Task<bool> may_receive_credentials(std::string url);
  Task<Result<bool>> authorize(HttpResponse challenge, std::string request_text);
  Task<Result<std::string>> fetch_token(Challenge challenge, std::vector<std::string> scopes,
                                        RegistryAuth auth);

  HttpClient& http_;
  const RegistryOptions& options_;
  RegistrySession& session_;
  bool offline_ = false;
  std::string refresh_token_;
};

// Returns the Authorization header for a username and password.
std::string basic_authorization(const RegistryAuth& auth);
// Returns the error for a failed response. It names the host that responded if the registry redirected the
// request.
Error response_error(const HttpResponse& response, const std::string& method, const std::string& url);

// Converts a registry's error to the one that dockerd reports for a pull, because clients match on its text.
Error to_pull_error(const ImageRef& ref, Error error, const RegistryAuth& auth);

}  // namespace panal
