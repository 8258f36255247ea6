#include "node/addresses.h"

#include <algorithm>

#include "base/text.h"
#include "model/swarm_ports.h"

namespace panal {

static constexpr const char* kWrongListen =
    "listen address must be an IP address or network interface (with optional port number)";
static constexpr const char* kWrongAdvertised =
    "advertise address must be a non-zero IP address or network interface (with optional port number)";

static bool is_six(const std::string& address) { return address.find(':') != std::string::npos; }

// The address of an interface; empty when there is none of that name.
static Result<std::string> address_on(const HostAddresses& host, const std::string& interface) {
  for (const bool six : {false, true}) {
    std::vector<std::string> found;
    for (const auto& [name, address] : host)
      if (name == interface && is_six(address) == six) found.push_back(address);
    if (found.size() > 1)
      return fail(Code::kInvalid, "interface " + interface + " has more than one " + (six ? "IPv6" : "IPv4") +
                                      " address (" + join(found, " and ") + ")");
    if (!found.empty()) return found[0];
  }
  return std::string();
}

Result<HostPort> listen_address(const HostAddresses& host, const std::string& wanted) {
  auto given = parse_host_port(wanted, kManagementPort);
  if (!given) return fail(Code::kInvalid, kWrongListen);
  TRY(const std::string address, address_on(host, given->host));
  if (!address.empty()) given->host = address;
  if (!is_ip(given->host)) return fail(Code::kInvalid, kWrongListen);
  return *given;
}

Result<std::string> data_path_address(const HostAddresses& host, const std::string& wanted) {
  if (wanted.empty()) return wanted;
  TRY(const std::string address, address_on(host, wanted));
  if (!address.empty()) return address;
  if (is_ip(wanted) && !is_any_ip(wanted)) return wanted;
  return fail(Code::kInvalid, "data path address must be a non-zero IP address or network interface");
}

// Docker's words: its client knows them and adds which flag helps.
static std::string no_single_address(const HostAddresses& addresses) {
  if (addresses.empty()) return "could not find the system's IP address";
  const std::string& first = addresses[0].first;
  const bool same = std::ranges::all_of(addresses, [&](const auto& a) { return a.first == first; });
  std::string shown;
  for (size_t i = 0; i < addresses.size(); ++i) {
    if (i > 0) shown += i + 1 == addresses.size() ? " and " : ", ";
    shown += addresses[i].second;
    if (!same) shown += " on " + addresses[i].first;
  }
  return "could not choose an IP address to advertise since this system has multiple addresses on " +
         (same ? "interface " + first : "different interfaces") + " (" + shown + ")";
}

static bool is_engines(const std::string& interface, const std::set<std::string>& bridges) {
  return interface.starts_with("br-") || interface.starts_with("panal") || interface == "docker0" ||
         interface == "docker_gwbridge" || bridges.contains(interface);
}

Result<HostPort> advertised_address(const HostAddresses& host, const std::string& wanted, uint16_t port,
                                    const std::set<std::string>& bridges) {
  if (!wanted.empty()) {
    auto given = parse_host_port(wanted, port);
    if (!given) return fail(Code::kInvalid, kWrongAdvertised);
    TRY(const std::string address, address_on(host, given->host));
    if (!address.empty()) given->host = address;
    if (!is_ip(given->host) || is_any_ip(given->host)) return fail(Code::kInvalid, kWrongAdvertised);
    return *given;
  }
  // One of IPv6 counts only on a machine that has no other: it often has several for the same network.
  HostAddresses four, six;
  for (const auto& entry : host)
    if (!is_engines(entry.first, bridges)) (is_six(entry.second) ? six : four).push_back(entry);
  const HostAddresses& usable = four.empty() ? six : four;
  if (usable.size() != 1) return fail(Code::kInvalid, no_single_address(usable));
  return HostPort{usable[0].second, port};
}

}  // namespace panal
