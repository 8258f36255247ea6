#include "model/traefik_entry_points.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/host_port.h"
#include "base/text.h"

namespace panal {

static constexpr size_t kMaxListenOptions = 16, kMaxListenAddresses = 8;
static constexpr std::string_view kUnpublishedHost = "unpublished";

// Accepts "HOST:PORT" and "HOST:PORT/tcp", where the host is empty, an address, "ipv4", "ipv6" or
// "unpublished". The port 0 stands for other text.
static HostPort parse_entry_address(std::string_view text) {
  if (text.ends_with("/tcp")) text.remove_suffix(4);
  const size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return {};
  std::string ip(text.substr(0, colon));
  if (ip.starts_with('[') && ip.ends_with(']')) ip = ip.substr(1, ip.size() - 2);
  if (ip == "ipv4" || ip == "ipv6") ip = ip == "ipv4" ? "0.0.0.0" : "::";
  const int64_t port = parse_int(text.substr(colon + 1)).value_or(0);
  if (port < 1 || port > UINT16_MAX || (!ip.empty() && ip != kUnpublishedHost && !is_ip(ip))) return {};
  return {std::move(ip), static_cast<uint16_t>(port)};
}

// Returns what the entry point's own options ask for.
static Result<EntryPointAddress> requested_entry_address(const TraefikOptions& options,
                                                         const TraefikFacts& facts, const std::string& name) {
  const std::string text = traefik_option(options, "entrypoints." + name + ".address");
  const HostPort own = parse_entry_address(text);
  if (own.port == 0) return fail(Code::kUnsupported, "the ingress listens only on TCP ports");
  EntryPointAddress address{.port = own.port, .is_published = own.host != kUnpublishedHost};
  if (!address.is_published && (!address.is_further() || facts.networks.empty()))
    return fail(Code::kUnsupported, "the ingress cannot limit that port to Traefik's networks");
  for (const char* any : {"", "0.0.0.0", "[::]"})
    if (!address.is_further() && text.substr(0, text.find('/')) == fmt::format("{}:{}", any, own.port))
      return address;

  if (const auto listener = facts.listeners.find(name); listener != facts.listeners.end())
    for (const std::string& item : listener->second)
      if (const HostPort listed = parse_entry_address(item);
          listed.port == own.port && address.is_published == (listed.host != kUnpublishedHost))
        address.ips.insert(listed.host);
  if (!address.ips.contains(own.host))
    return fail(Code::kUnsupported,
                fmt::format("the ingress listens there only after `panal ingress traefik on --set {}={}`",
                            listener_option(name), text));
  if (!facts.other_engine.empty()) return fail(Code::kUnsupported, "only Traefik's node listens there");
  if (address.ips.size() > kMaxListenAddresses || facts.listeners.size() > kMaxListenOptions)
    return fail(Code::kInvalid, fmt::format("the limit is {} listen: options with {} addresses each",
                                            kMaxListenOptions, kMaxListenAddresses));
  if (address.is_further() &&
      !traefik_options_below(options, "entrypoints." + name + ".proxyprotocol.").empty())
    return fail(Code::kUnsupported, "the ingress accepts the PROXY protocol only on ports 80 and 443");
  if (address.ips.contains("") || !address.is_published) address.ips.clear();
  return address;
}

static std::vector<std::string> entry_point_names(const TraefikOptions& options) {
  std::vector<std::string> names;
  for (const auto& [key, value] : traefik_options_below(options, "entrypoints."))
    if (std::string name = key.substr(0, key.find('.')); key == name + ".address")
      names.push_back(std::move(name));
  return names;
}

Result<EntryPointAddress> entry_point_address(const TraefikOptions& options, const std::string& name) {
  const TraefikFacts facts = read_traefik_facts(options);
  TRY(EntryPointAddress address, requested_entry_address(options, facts, name));
  if (!address.is_further() && address.ips.empty()) return address;
  for (const std::string& other_name : entry_point_names(options)) {
    const auto other = requested_entry_address(options, facts, other_name);
    if (!other || other_name == name || (address.is_published && !other->is_published)) continue;
    if (other->port == address.port)
      return fail(Code::kUnsupported,
                  "the ingress serves one entry point on each port, and " + other_name + " has the same one");
    // A trusted proxy reaches the routers for HTTPS through port 80, too.
    if (address.port == 443 && other->port == 80 &&
        (other->ips.empty() || !std::ranges::includes(address.ips, other->ips)))
      return fail(Code::kUnsupported,
                  "port 443 needs all addresses of port 80: give " + other_name + " the same ones");
  }
  return address;
}

std::map<std::string, EntryPointAddress> served_entry_points(const TraefikOptions& options) {
  std::map<std::string, EntryPointAddress> served;
  for (const std::string& name : entry_point_names(options))
    if (auto address = entry_point_address(options, name)) served[name] = std::move(*address);
  return served;
}

}  // namespace panal
