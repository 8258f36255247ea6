#include "ca/acme/http_challenge.h"

#include <algorithm>

#include "base/host_port.h"
#include "io/timer.h"

namespace panal::acme {

static constexpr size_t kMaxProbedProxies = 8;  // Each request starts a process.
static constexpr Duration kChallengeProbeTimeout = 3s;
static constexpr uint16_t kChallengePort = 80;
static constexpr int kChallengeStatusOk = 200;
static constexpr int64_t kMaxChallengeResponseBytes = 4096;

static Task<void> probe_proxy(HttpClient& http, HttpClientRequest request, std::string expected,
                              ProbeOutcome& worst) {
  const auto response = co_await http.round_trip(std::move(request));
  if (response && response->status == kChallengeStatusOk && response->body == expected) co_return;
  const bool has_responded = response || response.error().code == Code::kTooLarge;
  worst = std::max(worst, has_responded ? ProbeOutcome::kWrong : ProbeOutcome::kUnknown);
}

Task<ProbeOutcome> probe_proxies(Loop& loop, HttpClient& http, ChallengeProbe probe,
                                 std::vector<std::string> addresses) {
  ProbeOutcome worst = addresses.size() > kMaxProbedProxies ? ProbeOutcome::kUnknown : ProbeOutcome::kCorrect;
  addresses.resize(std::min(addresses.size(), kMaxProbedProxies));
  const auto cancel = std::make_shared<CancelToken>();
  Timer timeout(loop, *cancel);
  timeout.start(kChallengeProbeTimeout, [cancel] { cancel->cancel(); });

  Scope scope;
  for (const std::string& address : addresses) {
    HttpClientRequest request;
    request.url =
        "http://" + HostPort{address, kChallengePort}.text() + "/.well-known/acme-challenge/" + probe.token;
    request.headers["Host"] = probe.host;
    request.limit_bytes = kMaxChallengeResponseBytes;
    request.cancel = cancel;
    request.skip_proxy = true;
    scope.spawn(probe_proxy(http, std::move(request), probe.token + "." + probe.thumbprint, worst));
  }
  co_await scope.join();
  co_return worst;
}

}  // namespace panal::acme
