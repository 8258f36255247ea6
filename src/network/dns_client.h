// Builds the DNS queries that the daemon sends for itself, and parses the answers (RFC 1035). Responses are
// untrusted. This code does no I/O.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal {

constexpr uint16_t kDnsNs = 2, kDnsCname = 5, kDnsTxt = 16;

// Builds a query that asks for recursion and accepts a UDP response of 1232 bytes.
std::string dns_query(uint16_t id, std::string_view name, uint16_t type);

struct DnsAnswer {
  std::string name;  // Lowercase, without the trailing dot.
  uint16_t type = 0;
  // An address for A and AAAA, a name for NS and CNAME, and the joined strings for TXT. Otherwise empty.
  std::string value;
};
// Returns the answer section, which is empty if the name does not exist. Fails for any other error code.
Result<std::vector<DnsAnswer>> parse_dns_answers(std::string_view response);
// Also returns the authority and additional sections, in which a server refers to those of a child zone.
Result<std::vector<DnsAnswer>> parse_dns_records(std::string_view response);

}  // namespace panal
