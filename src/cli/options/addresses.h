// Parses the IPv4 and IPv6 addresses and subnets in command-line options.
#pragma once
#include <string>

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

}  // namespace panal::cli
