// A simulated external CA and the HTTP client through which managers reach it. Faults can make it
// unreachable.
#pragma once
#include "io/http_client.h"
#include "sim/certificates.h"
#include "sim/timeline.h"

namespace panal::sim {

struct SimExternalCa {
  KeyPair ca;
  bool is_reachable = true;
  static constexpr const char* kUrl = "https://outside.example/api/v1/cfssl/sign";
};

class SimExternalCaClient final : public HttpClient {
 public:
  SimExternalCaClient(SimLoop& loop, SimCrypto& crypto, const SimExternalCa& server)
      : loop_(loop), crypto_(crypto), server_(server) {}
  Task<Result<HttpResponse>> round_trip(HttpClientRequest call) override;
  Task<std::vector<std::string>> resolve(std::string) override { co_return std::vector<std::string>(); }

 private:
  SimLoop& loop_;
  SimCrypto& crypto_;
  const SimExternalCa& server_;
};

}  // namespace panal::sim
