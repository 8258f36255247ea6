// Fetches an HTTP-01 challenge from the proxies as the CA will, because a failed validation counts against
// the CA's limits.
#pragma once
#include "io/http_client.h"
#include "io/loop.h"

namespace panal::acme {

struct ChallengeProbe {
  std::string host, token, thumbprint;
};

// From the best to the worst. kUnknown is for a proxy that was not asked or did not respond, such as one
// behind NAT.
enum class ProbeOutcome { kCorrect, kUnknown, kWrong };

// Asks port 80 of a limited number of the addresses at once, and returns the worst outcome within seconds.
Task<ProbeOutcome> probe_proxies(Loop& loop, HttpClient& http, ChallengeProbe probe,
                                 std::vector<std::string> addresses);

}  // namespace panal::acme
