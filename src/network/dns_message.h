// Parses and builds DNS messages (RFC 1035), as far as the embedded resolver needs to answer for its own
// names and to forward all others. This code does no I/O.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace panal {

struct DnsQuestion {
  std::string name;  // Lowercase, without the trailing dot.
  uint16_t type = 0, klass = 0;
};

constexpr uint16_t kDnsA = 1, kDnsPtr = 12, kDnsAaaa = 28, kDnsOpt = 41;

// Returns the single question of a query, or nullopt if the query is malformed and deserves a FORMERR.
std::optional<DnsQuestion> parse_dns_query(std::string_view packet);
// Builds a response with one A or AAAA record per address. Without addresses, it is an empty NOERROR
// response.
std::string dns_address_response(std::string_view query, const std::vector<std::string>& addresses,
                                 uint32_t ttl_seconds);
std::string dns_ptr_response(std::string_view query, const std::string& name, uint32_t ttl_seconds);
// `rcode` is 1 for FORMERR, 2 for SERVFAIL or 3 for NXDOMAIN.
std::string dns_error_response(std::string_view query, int rcode);
// Returns the largest UDP response that the client accepts: the size in its EDNS record, limited to between
// 512 and 4096 bytes, or 512 without that record.
size_t dns_max_udp_size(std::string_view query);
// Shortens a response that exceeds `max_size` to the complete answer records that fit, and sets the TC bit so
// that the client retries over TCP.
std::string truncate_dns_response(std::string response, size_t max_size);
// Converts "4.3.2.1.in-addr.arpa" to "1.2.3.4", and a name in ip6.arpa to an IPv6 address.
std::optional<std::string> address_of_reverse_name(std::string_view name);

}  // namespace panal
