#include "access/dns_policy.h"

#include <algorithm>

#include "access/denials.h"
#include "access/earlier_specs.h"
#include "access/foreign_routes.h"
#include "base/text.h"
#include "model/ingress_attachment.h"
#include "store/rules.h"

namespace panal::access {

namespace {

// The alias that `stack deploy` adds on every network. Stacks may share it, because each resolves its own
// first.
std::string short_name_of(const ServiceSpec& spec) {
  const std::string prefix = stack_of(spec.labels) + "_";
  return lower(spec.name.starts_with(prefix) ? spec.name.substr(prefix.size()) : spec.name);
}

// Returns no name if the spec is not on the network.
std::set<std::string> names_on(const Store& store, const ServiceSpec& spec, const ClusterNetwork& network) {
  std::set<std::string> names;
  for (const NetworkAttachment& attachment : spec.task.networks) {
    if (find_network(store, attachment.target) != &network) continue;
    names.insert({lower(spec.name), lower(spec.task.container.hostname)});
    for (const std::string& alias : attachment.aliases) names.insert(lower(alias));
  }
  names.erase("");
  return names;
}

// Returns the names that others have on the network, now or after a rollback.
std::set<std::string> foreign_names_on(const Rights& rights, const ClusterNetwork& network) {
  const Store& store = rights.store();
  std::set<std::string> names;
  const auto add = [&](const ServiceSpec& spec) {
    for (const std::string& name : names_on(store, spec, network))
      if (name != short_name_of(spec) || name == lower(spec.name)) names.insert(name);
  };
  for (const auto& [id, service] : store.services)
    if (!rights.sees(service)) add(service.spec);
  const auto is_neighbor = [&](const std::string&, const Labels& labels, const TaskSpec& task) {
    return !rights.owns(stack_of(labels)) &&
           std::ranges::count(task.networks, network.meta.id, &NetworkAttachment::target) > 0;
  };
  for (const EarlierSpec& earlier : find_earlier_specs(store, is_neighbor)) add(earlier.spec);

  for (const std::string& id : store.indexes.tasks_by_service("")) {
    const ClusterTask& container = *store.task(id);
    // The ingress proxy resolves no names.
    if (container.spec.container.labels.contains(kProxyAttachmentLabel)) continue;
    for (const TaskNetwork& attachment : container.networks) {
      if (attachment.network_id != network.meta.id) continue;
      names.insert(lower(container.service_name));
      for (const std::string& alias : attachment.aliases) names.insert(lower(alias));
    }
  }
  return names;
}

// Expands the templates that cannot change who owns a name. Any other one stays, and makes the name invalid.
std::string with_sample_values(std::string name, const ServiceSpec& spec) {
  std::erase(name, ' ');
  if (name == "{{.task.name}}") return lower(spec.name);
  const std::pair<std::string_view, std::string> values[] = {{"{{.task.slot}}", "1"},
                                                             {"{{.task.id}}", "1"},
                                                             {"{{.node.id}}", "1"},
                                                             {"{{.service.name}}", lower(spec.name)}};
  for (const auto& [action, value] : values)
    for (size_t at = name.find(action); at != std::string::npos; at = name.find(action, at + value.size()))
      name.replace(at, action.size(), value);
  return name;
}

class DnsPolicy {
 public:
  DnsPolicy(const Rights& rights, const ServiceSpec& spec) : rights_(rights), spec_(spec) {}

  Result<> check(const NetworkAttachment& attachment, const Service* current) {
    const ClusterNetwork* network = find_network(rights_.store(), attachment.target);
    // The result must not reveal whether a network without a grant exists.
    if (network && !rights_.sees(*network)) network = nullptr;
    std::set<std::string> names = {lower(spec_.task.container.hostname)};
    for (const std::string& alias : attachment.aliases) names.insert(lower(alias));
    names.erase("");
    if (network && current)
      for (const std::string& kept : names_on(rights_.store(), current->spec, *network)) names.erase(kept);
    if (names.empty()) return {};

    const std::set<std::string> taken =
        network ? foreign_names_on(rights_, *network) : std::set<std::string>();
    if (network && taken.empty() && rights_.sees(network->network.labels, network->network.name)) return {};
    Denials denials;
    for (const std::string& name : names)
      denials.add(check_name(name, network ? network->network.name : attachment.target, taken));
    return denials.result();
  }

 private:
  Result<> check_name(const std::string& written, const std::string& network,
                      const std::set<std::string>& taken) {
    const std::string what = "the alias or hostname " + written + " on the shared network " + network;
    const std::string name = with_sample_values(written, spec_);
    // The resolver also accepts "tasks.NAME" and "NAME.NETWORK".
    const bool is_host = name.contains('.') && !written.contains('{') && !name.starts_with("tasks.") &&
                         !name.ends_with("." + lower(network));
    if (is_host && !rights_.has_host(written)) return rights_.deny(what, "host", written);
    if (!is_host && !is_own_label(name))
      return rights_.deny(
          what + " must be the service's name, a granted host, or a name without dots that starts with " +
          stack_of(spec_.labels) + "-");
    if (taken.contains(name) || (is_host ? is_routed_by_others(name) : names_other_owner(name)))
      return rights_.deny(what + " belongs to another stack or a standalone container: choose another name");
    return {};
  }

  bool is_own_label(const std::string& name) const {
    const std::string stack = lower(stack_of(spec_.labels));
    const std::string owner = rights_.stack_of_name(name, "-_");
    const bool has_prefix = name.starts_with(stack + "-") || name.starts_with(stack + "_");
    return is_valid_dns_component(name) && (name == short_name_of(spec_) || name == stack ||
                                            (owner.empty() ? has_prefix : rights_.owns(owner)));
  }

  // A neighbor may reach that service on another of its networks.
  bool names_other_owner(const std::string& name) const {
    const std::string owner = rights_.stack_of_name(name);
    return (!owner.empty() && !rights_.owns(owner)) ||
           std::ranges::any_of(rights_.store().services, [&](const auto& entry) {
             return lower(entry.second.spec.name) == name && !rights_.sees(entry.second);
           });
  }

  bool is_routed_by_others(const std::string& host) {
    if (!routes_) routes_.emplace(rights_);
    const auto names_it = [&host](const RouteClaim& claim) { return names_host(claim, host); };
    return std::ranges::any_of(routes_->claims, names_it) ||
           (!rights_.grants().hosts.contains(host) && std::ranges::any_of(routes_->earlier_claims, names_it));
  }

  const Rights& rights_;
  const ServiceSpec& spec_;
  std::optional<ForeignRoutes> routes_;  // parsed on first use
};

}  // namespace

Result<> check_dns_names(const Rights& rights, const ServiceSpec& spec, const Service* current) {
  DnsPolicy policy(rights, spec);
  Denials denials;
  for (const NetworkAttachment& attachment : spec.task.networks)
    if (!is_predefined_network(attachment.target)) denials.add(policy.check(attachment, current));
  return denials.result();
}

}  // namespace panal::access
