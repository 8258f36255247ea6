#include "cli/http_ingress/traefik_listeners.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/json_path.h"
#include "base/text.h"
#include "client/floating_address.h"
#include "client/swarm.h"
#include "client/system.h"
#include "model/traefik_entry_points.h"
#include "model/traefik_label_syntax.h"
#include "model/traefik_templates.h"

namespace panal::cli {

static std::string entry_port_text(const std::string& address) {
  return split(address.substr(address.rfind(':') + 1), '/').front();
}

static bool is_on_all_addresses(const std::string& address) {
  return address.starts_with(':') || address.starts_with("0.0.0.0:") || address.starts_with("[::]:");
}

static bool is_unpublished(const std::string& address) { return address.starts_with("unpublished:"); }

static bool has_web_port(const std::string& address) {
  return entry_port_text(address) == "80" || entry_port_text(address) == "443";
}

void add_listen_option(const TraefikDeployment& traefik, const std::string& name,
                       const std::string& inner_address, TraefikOptions& options) {
  const std::string address = traefik_option(options, "entrypoints." + name + ".address");
  const std::string port = entry_port_text(address);
  if (port.empty() || inner_address.ends_with("/udp") ||
      (has_web_port(address) && is_on_all_addresses(address)))
    return;
  std::vector<std::string> addresses;
  if (traefik.is_on_host_network) {
    // The host's firewall may guard a further port, and would not apply to a published one.
    if (has_web_port(address)) addresses = {address};
  } else if (is_unpublished(address)) {
    // The proxy admits only containers there, whereas such a Traefik may have other clients.
    const bool has_outside_clients =
        !traefik.network_owner.empty() || std::ranges::any_of(traefik.endpoints, &TraefikEndpoint::is_on_lan);
    if (is_on_all_addresses(inner_address) && !has_web_port(address) && !has_outside_clients)
      addresses = {address};
  } else if (is_on_all_addresses(inner_address)) {
    // The ingress would open it on every node.
    if (traefik.has_other_nodes && address.starts_with(':') && !traefik.mesh_ports.contains(port)) return;
    for (auto [it, end] = traefik.published.equal_range(entry_port_text(inner_address)); it != end; ++it)
      if (entry_port_text(it->second) == port && std::ranges::count(addresses, it->second) == 0)
        addresses.push_back(it->second);
  }
  if (addresses.empty()) return;
  TraefikFacts facts = read_traefik_facts(options);
  facts.listeners[name] = std::move(addresses);
  // A node that joins later must not open the port.
  if (!is_unpublished(address) && !traefik.has_other_nodes && !traefik.mesh_ports.contains(port) &&
      !traefik.engine.empty())
    facts.listener_engine = traefik.engine;
  write_traefik_facts(facts, options);
}

void drop_unnamed_listeners(std::span<const TraefikWorkload> workloads, TraefikOptions& options) {
  std::set<std::string> named;
  const auto add_names = [&named](const TraefikOptions& source) {
    for (const auto& [key, list] : source)
      if (glob_match("*.routers.*.entrypoints", lower(key)))
        for (const std::string& name : split(list, ',')) named.insert(lower(trim(name)));
  };
  add_names(options);
  for (const TraefikWorkload& workload : workloads) add_names(workload.labels);
  TraefikFacts facts = read_traefik_facts(options);
  std::erase_if(facts.listeners, [&named](const auto& listener) {
    return std::ranges::any_of(listener.second, is_unpublished) && !named.contains(listener.first);
  });
  write_traefik_facts(facts, options);
}

namespace {

struct ListenerLimits {
  bool has_other_addresses = false, has_panal_routes = false;
};

Result<ListenerLimits> read_listener_limits(const TraefikFinder& finder) {
  ListenerLimits limits;
  for (const TraefikWorkload& workload : finder.workloads())
    limits.has_panal_routes |= !traefik_options_below(workload.labels, "panal.ingress").empty();
  TRY(const client::LocalNodeInfo local, finder.client().swarm().local_node());
  if (!local.is_manager) return limits;
  TRY(const AddressReport floating, client::fetch_floating_address(finder.client()));
  TRY(const auto nodes, finder.client().nodes().list());
  limits.has_other_addresses = nodes.size() > 1 || !floating.address.empty();
  return limits;
}

// Returns null if the ingress can listen at the addresses.
const char* find_listener_obstacle(const ListenerLimits& limits, const TraefikOptions& options,
                                   const std::string& name, std::span<const std::string> addresses) {
  const bool is_web = std::ranges::any_of(addresses, has_web_port);
  if (!is_web && !traefik_options_below(options, "entrypoints." + name + ".proxyprotocol.").empty())
    return "the ingress accepts the PROXY protocol only on ports 80 and 443";
  const auto names_no_address = [](const std::string& text) {
    return is_unpublished(text) || text.starts_with(':');
  };
  if (std::ranges::any_of(addresses, names_no_address)) return nullptr;
  if (limits.has_other_addresses)
    return "a swarm with several nodes or a floating address listens on all addresses";
  return limits.has_panal_routes && is_web
             ? "the routes of panal.ingress labels use that port on all addresses"
             : nullptr;
}

// If the ingress cannot limit an entry point to one IP version, and already has it on both, a new import must
// not close its sites.
void keep_both_ip_versions(const TraefikOptions& stored, const std::string& name, TraefikImport& imported) {
  const std::string key = "entrypoints." + name + ".address";
  const std::string address = traefik_option(imported.options, key), before = traefik_option(stored, key);
  if (read_traefik_facts(imported.options).listeners.contains(name) ||
      (address != "ipv4" + before && address != "ipv6" + before))
    return;
  imported.options[key] = before;
  imported.notes.push_back(fmt::format(
      "WARNING: the entry point {} stays on both IP versions, although Traefik has only one.", name));
}

}  // namespace

Result<> drop_unusable_options(const TraefikFinder& finder, const TraefikOptions& stored,
                               const std::set<std::string>& requested, TraefikImport& imported) {
  if (imported.options == stored) return {};
  const TraefikFacts facts = read_traefik_facts(imported.options);
  TRY(const ListenerLimits limits, read_listener_limits(finder));
  const auto drop = [&](const std::string& key, const char* reason) -> Result<> {
    if (!reason || traefik_option(stored, key) == imported.options.at(key)) return {};
    const std::string message = fmt::format("the option {} cannot be set, because {}", key, reason);
    if (requested.contains(key)) return fail(Code::kInvalid, message);
    imported.options.erase(key);
    imported.notes.push_back("WARNING: " + message + ".");
    return {};
  };
  for (const auto& [name, addresses] : facts.listeners) {
    TRYV(
        drop(listener_option(name), find_listener_obstacle(limits, imported.all_options(), name, addresses)));
    keep_both_ip_versions(stored, name, imported);
  }
  return {};
}

}  // namespace panal::cli
