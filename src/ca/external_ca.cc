#include "ca/external_ca.h"

#include "base/log.h"
#include "ca/cfssl.h"
#include "io/timer.h"

namespace panal {

static constexpr Duration kExternalCaTimeout = 5s;  // As in Docker. A joining node may wait for several CAs.

Task<Result<>> ExternalCaClient::check_reachable(std::vector<std::string> urls, std::string root) {
  Error last_error{Code::kInvalid, "no external CA is configured for it"};
  for (const auto& url : urls) {
    const auto response = co_await send({.method = "GET", .url = url, .ca_bundle = root});
    // Any HTTP status counts, because the TLS handshake has already verified the server.
    if (response) co_return Result<>{};
    last_error = response.error();
  }
  co_return fail(last_error);
}

Task<Result<std::string>> ExternalCaClient::sign(std::vector<std::string> urls, std::string root,
                                                 std::string csr, Crypto::Subject subject) {
  const std::string body = make_cfssl_request(csr, subject);
  Error last_error;
  for (size_t attempt = 0; attempt < urls.size(); ++attempt) {
    const std::string& url = urls[next_url_ % urls.size()];
    const auto response = co_await send({.method = "POST",
                                         .url = url,
                                         .headers = {{"Content-Type", "application/json"}},
                                         .body = body,
                                         .ca_bundle = root});
    if (response) {
      auto certificate = verify(*response, subject, root);
      if (certificate) co_return certificate;
      last_error = wrap("the external CA " + url, certificate.error());
    } else {
      last_error = response.error();
    }
    log::warn("failed to issue a node certificate",
              {{"node", subject.node_id}, {"error", last_error.message}});
    // The index advances only after a failure, so the next call starts with the server that succeeded.
    ++next_url_;
  }
  co_return fail(last_error);
}

// Sends the request with this node's certificate. Every transport error has the code kTimeout, because a
// joining node retries after that code.
Task<Result<HttpResponse>> ExternalCaClient::send(HttpClientRequest request) {
  const std::string url = request.url;
  const auto cancel = std::make_shared<CancelToken>();
  request.certificate = credentials_.certificate;
  request.key = credentials_.key;
  request.cancel = cancel;

  Timer timeout(loop_, *cancel);
  timeout.start(kExternalCaTimeout, [cancel] { cancel->cancel(); });
  auto response = co_await http_.round_trip(std::move(request));
  if (!timeout.is_pending()) co_return fail(Code::kTimeout, "the external CA " + url + " is not responding");
  if (!response)
    co_return fail(Code::kTimeout,
                   "the external CA " + url + " is not responding: " + response.error().message);
  co_return response;
}

// Returns the certificate in the response if `root` has issued it, it has the expected subject, and it has
// not expired.
Result<std::string> ExternalCaClient::verify(const HttpResponse& response, const Crypto::Subject& expected,
                                             const std::string& root) const {
  TRY(std::string certificate, parse_cfssl_response(response));
  const auto actual = crypto_.subject(certificate);
  if (!actual) return fail(Code::kInvalid, "its response contains no valid certificate");
  if (!crypto_.find_issuer(certificate, root))
    return fail(Code::kInvalid, "it signed the certificate with a CA that is not the swarm's root CA");
  if (actual->node_id != expected.node_id || actual->role != expected.role ||
      actual->cluster != expected.cluster)
    return fail(Code::kInvalid, "it issued a certificate for different names than requested");
  if (actual->expires <= loop_.wall_now())
    return fail(Code::kInvalid, "it issued a certificate that has already expired");
  return certificate;
}

}  // namespace panal
