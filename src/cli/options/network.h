// Parses the networks, addresses and subnets in command-line options.
#pragma once
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"

namespace panal::cli {

// Whether `text` has the form ADDRESS/PREFIX-LENGTH.
bool is_subnet(const std::string& text);
// Reports whether `address` is in `subnet`. A prefix length after `address` is ignored; invalid input gives
// false.
bool subnet_contains(const std::string& subnet, const std::string& address);

struct ExtraHost {
  std::string name;
  std::string address;  // without brackets, or "host-gateway"
};
// Parses NAME:ADDRESS or NAME=ADDRESS.
Result<ExtraHost> parse_extra_host(const std::string& text);

struct NetworkAttachmentOptions {
  std::string name, ip, ip6, mac;
  std::vector<std::string> aliases, link_local_ips;
  JsonObject driver_options;
  int64_t gateway_priority = 0;
};

// Parses the short syntax "red" or the long syntax "name=red,alias=a,ip=10.0.0.9".
Result<NetworkAttachmentOptions> parse_network(const std::string& text);

}  // namespace panal::cli
