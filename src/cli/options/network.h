// Parses the --network option of containers and services.
#pragma once
#include <string>
#include <vector>

#include "base/json.h"

namespace panal::cli {

struct NetworkAttachmentOptions {
  std::string name, ip, ip6, mac;
  std::vector<std::string> aliases, link_local_ips;
  JsonObject driver_options;
  int64_t gateway_priority = 0;
};

// Parses the short syntax "red" or the long syntax "name=red,alias=a,ip=10.0.0.9".
Result<NetworkAttachmentOptions> parse_network(const std::string& text);

}  // namespace panal::cli
