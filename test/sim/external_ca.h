// A certificate authority outside of the swarm, as managers ask it over HTTPS. Sometimes nobody answers
// there.
#pragma once
#include "io/http_client.h"
#include "sim/certificates.h"
#include "sim/timeline.h"

namespace panal::sim {

struct OutsideAuthority {
  KeyPair ca;
  bool answers = true;
  static constexpr const char* kUrl = "https://outside.example/api/v1/cfssl/sign";
};

class OutsideClient final : public HttpClient {
 public:
  OutsideClient(SimLoop& loop, SimCrypto& crypto, const OutsideAuthority& authority)
      : loop_(loop), crypto_(crypto), authority_(authority) {}
  Task<Result<HttpAnswer>> exchange(HttpCall call) override;
  Task<std::vector<std::string>> resolve(std::string) override { co_return std::vector<std::string>(); }

 private:
  SimLoop& loop_;
  SimCrypto& crypto_;
  const OutsideAuthority& authority_;
};

}  // namespace panal::sim
