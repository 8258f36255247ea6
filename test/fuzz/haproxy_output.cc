// Fuzzes the responses of HAProxy's control socket, which a compromised proxy would choose.
#include "agent/http_ingress/haproxy_output.h"

#include <algorithm>

#include "agent/http_ingress/server_tracker.h"
#include "fuzz.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(as_text(data, size));
  (void)parse_proxy_processes(text);
  MUST(std::ranges::all_of(first_proxy_alert(text), [](char c) { return c >= ' ' && c <= '~'; }));
  for (const ProxyStat& stat : parse_proxy_stats(text).value_or(std::vector<ProxyStat>{}))
    if (const auto server = parse_server_name(stat.server))
      MUST(parse_server_name(server_name(*server)) == server);
  return 0;
}
