// Fuzzes DNS packets from containers. Every response must repeat the query's ID and have a bounded size. The
// input also serves as a hosts file that a container has edited.
#include "fuzz.h"
#include "network/dns_message.h"
#include "network/hosts_file.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto packet = as_text(data, size);
  constexpr std::string_view kOwnLine = "10.0.0.2\tweb\n";
  const std::string hosts = merge_hosts(packet, generated_lines(packet, "10.0.0.9\tdb\n"), kOwnLine);
  MUST(hosts.contains(kOwnLine) && hosts.size() <= size + 1 + kOwnLine.size());
  const auto query = parse_dns_query(packet);
  const std::string error = dns_error_response(packet, 1);
  MUST(error.empty() == (size < 12));
  if (!error.empty()) MUST(error.substr(0, 2) == packet.substr(0, 2));
  MUST(dns_max_udp_size(packet) >= 512 && dns_max_udp_size(packet) <= 4096);
  for (const size_t limit : {size_t{12}, size_t{40}, size_t{512}})
    MUST(truncate_dns_response(std::string(packet), limit).size() <= std::max(limit, size_t{12}));
  if (!query) return 0;
  MUST(query->name.size() <= 320);
  (void)address_of_reverse_name(query->name);
  const std::string response = dns_address_response(packet, {"10.0.0.1", "10.0.0.2"}, 600);
  MUST(dns_ptr_response(packet, query->name, 600).starts_with(packet.substr(0, 2)));
  MUST(response.substr(0, 2) == packet.substr(0, 2));
  MUST(response.size() <= size + 32);
  MUST(dns_address_response(packet, {}, 600).size() <= size);
  return 0;
}
