// Requests certificates from external CAs. The manager authenticates with its own node certificate.
#include "base/log.h"
#include "ca/cfssl.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr Duration kExternalCaTimeout = 5s;  // As in Docker. A joining node may wait for several CAs.

Task<Result<HttpResponse>> SwarmNode::call_external_ca(HttpClientRequest call) {
  call.certificate = certificate_;
  call.key = key_;
  call.cancel = std::make_shared<CancelToken>();
  const std::string url = call.url;
  const auto timed_out = std::make_shared<bool>(false);
  const TimerId timer = deps_.loop.call_after(kExternalCaTimeout, [timed_out, cancel = call.cancel] {
    *timed_out = true;
    cancel->cancel();
  });
  auto response = co_await deps_.http.round_trip(std::move(call));
  if (*timed_out) co_return fail(Code::kTimeout, "the external CA " + url + " is not responding");
  deps_.loop.cancel(timer);
  if (!response)
    co_return fail(Code::kTimeout,
                   "the external CA " + url + " is not responding: " + response.error().message);
  co_return response;
}

Result<std::string> SwarmNode::verify_external_certificate(const HttpResponse& response,
                                                           const Crypto::Subject& expected,
                                                           const std::string& root) const {
  TRY(const std::string certificate, parse_cfssl_response(response));
  const auto actual = deps_.crypto.subject(certificate);
  if (!actual) return fail(Code::kInvalid, "its response contains no valid certificate");
  if (!deps_.crypto.find_issuer(certificate, root))
    return fail(Code::kInvalid, "it signed the certificate with a CA that is not the swarm's root CA");
  if (actual->node_id != expected.node_id || actual->role != expected.role ||
      actual->cluster != expected.cluster)
    return fail(Code::kInvalid, "it issued a certificate for different names than requested");
  if (actual->expires <= deps_.loop.wall_now())
    return fail(Code::kInvalid, "it issued a certificate that has already expired");
  return certificate;
}

Task<Result<std::string>> SwarmNode::issue_with_external_ca(ClusterSettings cluster,
                                                            std::vector<std::string> urls, std::string csr,
                                                            Crypto::Subject subject) {
  const std::string body = make_cfssl_request(csr, subject);
  Error last_error;
  for (size_t attempt = 0; attempt < urls.size(); ++attempt) {
    const std::string& url = urls[external_ca_index_ % urls.size()];
    auto response = co_await call_external_ca({.method = "POST",
                                               .url = url,
                                               .headers = {{"Content-Type", "application/json"}},
                                               .body = body,
                                               .ca_bundle = cluster.ca_certificate});
    if (response) {
      auto certificate = verify_external_certificate(*response, subject, cluster.ca_certificate);
      if (certificate) co_return certificate;
      last_error = wrap("the external CA " + url, certificate.error());
    } else {
      last_error = response.error();
    }
    log::warn("msg=\"failed to issue a node certificate\" node={} error=\"{}\"", subject.node_id,
              last_error.message);
    ++external_ca_index_;
  }
  co_return std::unexpected(last_error);
}

}  // namespace panal
