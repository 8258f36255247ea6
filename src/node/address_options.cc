#include "node/address_options.h"

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "model/private_swarm.h"
#include "network/subnet.h"
#include "network/tunnel_address.h"
#include "node/addresses.h"

namespace panal {

using SourceKind = AddressSource::Kind;

static constexpr size_t kMaxHostNameBytes = 253;

// Returns the host's addresses as pairs of an interface name and an IP address.
static HostAddresses by_interface(const NetworkFacts& facts) {
  HostAddresses pairs;
  for (const InterfaceAddress& entry : facts.host) pairs.emplace_back(entry.interface, entry.address);
  return pairs;
}

static bool is_interface(const NetworkFacts& facts, const std::string& name) {
  return std::ranges::find(facts.host, name, &InterfaceAddress::interface) != facts.host.end();
}

// Returns the option without its port.
static std::string host_of(const std::string& option) {
  return parse_host_port(option, kManagementPort).value_or(HostPort{}).host;
}

// Resolvers read text such as "10.77.0" as an IP address, so the last label must start with a letter.
static bool is_host_name(const std::string& text) {
  const size_t last_label = text.rfind('.') + 1;  // 0 without a dot.
  return !is_ip(text) && last_label < text.size() &&
         std::isalpha(static_cast<unsigned char>(text[last_label]));
}

// Returns how an address was chosen, which decides whether the node may replace it later. `option` is the
// interface, IP address or host name from which `ip` was chosen, or empty if it was detected.
static AddressSource source_of(const NetworkFacts& facts, const std::string& option, const std::string& ip) {
  if (is_interface(facts, option)) return {SourceKind::kInterface, option};
  if (!option.empty() && !is_ip(option)) return {SourceKind::kHostName, option};
  const InterfaceAddress* local = find_address(facts.host, ip);
  // An address that the host does not have is a wildcard, or a router forwards it.
  if (!local) return {SourceKind::kExternal};
  if (!option.empty()) return {SourceKind::kLiteral, local->interface};
  // Traffic that ran through a VPN must not move to another network when the VPN goes down.
  return {local->is_point_to_point ? SourceKind::kInterface : SourceKind::kDetected, local->interface};
}

Task<Result<NetworkFacts>> gather_network_facts(HostNetwork& network, std::string advertise) {
  NetworkFacts facts;
  CO_TRY(facts.host, network.addresses());
  const std::string name = host_of(advertise);
  // These addresses are reserved for documentation, so only the default route leads to them.
  if (is_ip(name))
    facts.default_source = network.source_address(is_ipv6_address(name) ? "2001:db8:ffff::1" : "203.0.113.1");
  if (!is_host_name(name) || is_interface(facts, name)) co_return facts;
  // An unknown name gets Docker's error for an invalid advertise address later.
  if (auto resolved = co_await network.resolve(name)) facts.resolved = std::move(*resolved);
  co_return facts;
}

static Result<> set_listen(const std::string& option, const NetworkFacts& facts, NodeAddresses& addresses) {
  TRY(const HostPort listen, listen_address(by_interface(facts), option));
  addresses.listen = listen.text();
  addresses.sources.listen = source_of(facts, host_of(option), listen.host);
  return {};
}

static Result<> set_data_path(const std::string& option, const NetworkFacts& facts,
                              NodeAddresses& addresses) {
  TRY(addresses.data_address, data_path_address(by_interface(facts), option));
  addresses.sources.data_path =
      option.empty() ? AddressSource{} : source_of(facts, option, addresses.data_address);
  return {};
}

// Sets the advertised address and port, and records how the address was chosen. If the option has no port,
// `addresses.port` keeps its value.
static Result<> set_advertise(const AddressOptions& options, const NetworkFacts& facts,
                              NodeAddresses& addresses) {
  std::string requested = options.advertise;
  // If the option is a host name, `facts` has its resolved addresses, and one of those is used instead.
  if (const std::string ip = pick_resolved_address(facts, /*current=*/""); !ip.empty())
    requested = HostPort{ip, parse_host_port(requested, addresses.port).value_or(HostPort{}).port}.text();
  TRY(const HostPort advertised,
      advertised_address(by_interface(facts), requested, addresses.port, options.bridges));
  addresses.address = advertised.host;
  addresses.port = advertised.port;
  addresses.sources.advertise = source_of(facts, host_of(options.advertise), advertised.host);
  return {};
}

HostPort listen_endpoint(const NodeAddresses& addresses) {
  return parse_host_port(addresses.listen, kManagementPort).value_or(HostPort{"0.0.0.0", kManagementPort});
}

Result<> check_address_options(const AddressOptions& options, const NetworkFacts& facts) {
  // The setters validate each option, and their results are discarded.
  NodeAddresses unused;
  TRYV(set_listen(options.listen, facts, unused));
  TRYV(set_data_path(options.data_path, facts, unused));
  return options.advertise.empty() ? Result<>{} : set_advertise(options, facts, unused);
}

// Installers that look for a private IP address skip docker0, but find this daemon's own bridges, which no
// other host reaches. A user who means such a bridge names the interface, or listens only there.
static void replace_own_bridge_address(const AddressOptions& options, const NetworkFacts& facts,
                                       const std::string& observed, NodeAddresses& addresses) {
  const AddressSource& source = addresses.sources.advertise;
  if (source.kind != SourceKind::kLiteral || !is_own_interface(source.name, options.bridges) ||
      host_of(addresses.listen) == addresses.address)
    return;
  const std::string only_address =
      advertised_address(by_interface(facts), "", addresses.port, options.bridges).value_or(HostPort{}).host;
  for (const std::string& candidate : {observed, facts.default_source, only_address}) {
    const InterfaceAddress* local = find_address(facts.host, candidate);
    if (!local || is_own_interface(local->interface, options.bridges)) continue;
    log::warn("advertising another address, because the requested one is on the daemon's own interface",
              {{"requested", addresses.address}, {"address", candidate}});
    addresses.address = candidate;
    addresses.sources.advertise = source_of(facts, /*option=*/"", candidate);
    return;
  }
}

// A joining node prefers the address that the manager observed, if it belongs to this host. Behind NAT it
// does not, and the host's only address is the better guess.
Result<NodeAddresses> choose_addresses(const AddressOptions& options, const NetworkFacts& facts,
                                       const std::string& observed) {
  NodeAddresses addresses;
  TRYV(set_listen(options.listen, facts, addresses));
  addresses.port = listen_endpoint(addresses).port;

  const Result<> advertised = set_advertise(options, facts, addresses);
  const bool may_use_observed = options.advertise.empty() && !observed.empty();
  if (may_use_observed && (!advertised || find_address(facts.host, observed))) {
    addresses.address = observed;
    addresses.sources.advertise = source_of(facts, /*option=*/"", observed);
  } else if (!advertised) {
    return fail(advertised.error());
  }
  replace_own_bridge_address(options, facts, observed, addresses);
  TRYV(set_data_path(options.data_path, facts, addresses));
  return addresses;
}

Result<NodeAddresses> change_addresses(const AddressOptions& options, const NetworkFacts& facts,
                                       NodeAddresses addresses) {
  // A listen address that other hosts can reach opens a private swarm, which then detects its address.
  if (is_private_swarm_address(addresses.address) && !options.listen.empty() &&
      !is_loopback_ip(host_of(options.listen)))
    return choose_addresses(options, facts, /*observed=*/"");

  const std::string previous = addresses.address;
  const uint16_t previous_listen_port = listen_endpoint(addresses).port;
  if (!options.listen.empty()) TRYV(set_listen(options.listen, facts, addresses));
  // The advertised port follows the listen port, unless the user has chosen a different one.
  if (addresses.port == previous_listen_port) addresses.port = listen_endpoint(addresses).port;
  if (!options.data_path.empty()) TRYV(set_data_path(options.data_path, facts, addresses));
  if (options.advertise.empty()) return addresses;

  TRYV(set_advertise(options, facts, addresses));
  // The node can neither listen on nor send from an address that a router forwards to it.
  if (!find_address(facts.host, addresses.address)) return addresses;
  // The data path and listen addresses follow the advertised one if they were equal to it. An empty data path
  // address stands for the advertised one.
  const AddressSource& source = addresses.sources.advertise;
  if (options.data_path.empty() && addresses.data_address == previous) {
    addresses.data_address.clear();
    addresses.sources.data_path = {};
  }
  if (options.listen.empty() && host_of(addresses.listen) == previous) {
    addresses.listen = HostPort{addresses.address, listen_endpoint(addresses).port}.text();
    addresses.sources.listen = source;
  }
  return addresses;
}

static bool is_manager_host(std::string host) {
  if (is_ip(host)) return !is_unspecified_ip(host) && !is_tunnel_address(host);
  if (host.ends_with('.')) host.pop_back();
  const auto is_valid = [](const auto& label) { return is_valid_dns_component(label); };
  return host.size() <= kMaxHostNameBytes && is_host_name(host) &&
         std::ranges::all_of(split(host, '.'), is_valid);
}

Result<std::string> parse_manager_address(const std::string& option) {
  const auto parsed = parse_host_port(option, kManagementPort);
  if (!parsed || !is_manager_host(parsed->host))
    return fail(Code::kInvalid, "invalid manager address \"" + option +
                                    "\": it must be an IP address or a host name, with an optional :PORT");
  return parsed->text();
}

}  // namespace panal
