// The client for external CAs, which hold a root's private key outside the swarm. The manager authenticates
// with its own node certificate, and verifies every certificate that it receives.
#pragma once
#include "ca/credentials.h"
#include "io/crypto.h"
#include "io/http_client.h"
#include "io/loop.h"

namespace panal {

class ExternalCaClient {
 public:
  // `credentials` are read for each request, so they must outlive the client.
  ExternalCaClient(Loop& loop, Crypto& crypto, HttpClient& http, const NodeCredentials& credentials)
      : loop_(loop), crypto_(crypto), http_(http), credentials_(credentials) {}

  // Succeeds if one of the servers responds with a TLS certificate from `root`.
  Task<Result<>> check_reachable(std::vector<std::string> urls, std::string root);
  // Tries each server once, starting with the one that succeeded last.
  Task<Result<std::string>> sign(std::vector<std::string> urls, std::string root, std::string csr,
                                 Crypto::Subject subject);

 private:
  Task<Result<HttpResponse>> send(HttpClientRequest request);
  Result<std::string> verify(const HttpResponse& response, const Crypto::Subject& expected,
                             const std::string& root) const;

  Loop& loop_;
  Crypto& crypto_;
  HttpClient& http_;
  const NodeCredentials& credentials_;
  size_t next_url_ = 0;
};

}  // namespace panal
