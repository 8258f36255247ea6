// External certificate authorities: managers ask them to sign, and show who they are themselves.
#include "base/log.h"
#include "ca/cfssl.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr Duration kPatience = 5s;  // Docker's; a node that joins waits for several

Task<Result<HttpAnswer>> SwarmNode::ask_outside(HttpCall call) {
  call.certificate = certificate_;
  call.key = key_;
  call.halt = std::make_shared<Halt>();
  const std::string url = call.url;
  const auto late = std::make_shared<bool>(false);
  const TimerId timer = parts_.loop.call_after(kPatience, [late, halt = call.halt] {
    *late = true;
    halt->halt();
  });
  auto answer = co_await parts_.http.exchange(std::move(call));
  if (*late) co_return fail(Code::kTimeout, "the external CA " + url + " is not responding");
  parts_.loop.cancel(timer);
  if (!answer)
    co_return fail(Code::kTimeout,
                   "the external CA " + url + " is not responding: " + answer.error().message);
  co_return answer;
}

Result<std::string> SwarmNode::check_outside(const HttpAnswer& answer, const Crypto::Subject& wanted,
                                             const std::string& authority) const {
  TRY(const std::string certificate, cfssl_certificate(answer));
  const auto given = parts_.crypto.subject(certificate);
  if (!given) return fail(Code::kInvalid, "its response contains no valid certificate");
  if (!parts_.crypto.issuer(certificate, authority))
    return fail(Code::kInvalid, "it signed the certificate with a CA that is not the swarm's root CA");
  if (given->node_id != wanted.node_id || given->role != wanted.role || given->cluster != wanted.cluster)
    return fail(Code::kInvalid, "it issued a certificate for different names than requested");
  if (given->expires <= parts_.loop.wall_now())
    return fail(Code::kInvalid, "it issued a certificate that has already expired");
  return certificate;
}

Task<Result<std::string>> SwarmNode::certify_outside(ClusterSettings cluster, std::vector<std::string> urls,
                                                     std::string request, Crypto::Subject subject) {
  const std::string body = cfssl_request(request, subject);
  Error last;
  for (size_t tries = 0; tries < urls.size(); ++tries) {
    const std::string& url = urls[outside_turn_ % urls.size()];
    auto answer = co_await ask_outside({.method = "POST",
                                        .url = url,
                                        .headers = {{"Content-Type", "application/json"}},
                                        .body = body,
                                        .authorities = cluster.ca_certificate});
    if (answer) {
      auto certificate = check_outside(*answer, subject, cluster.ca_certificate);
      if (certificate) co_return certificate;
      last = wrap("the external CA " + url, certificate.error());
    } else {
      last = answer.error();
    }
    log::warn("msg=\"failed to issue a node certificate\" node={} error=\"{}\"", subject.node_id,
              last.message);
    ++outside_turn_;
  }
  co_return std::unexpected(last);
}

}  // namespace panal
