// Legacy links (--link), which make another container known through /etc/hosts and environment variables.
#include "container/links.h"

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "engine/containers/containers.h"

namespace panal {

// Returns the name of the network that links apply to. The network mode may be a network ID.
static std::string linking_network(const Container& c, const Networks& networks) {
  const auto found = networks.find(c.host.network_mode);
  return found ? (*found)->name : c.host.network_mode;
}

// Rewrites the links of a new container in the form that inspect shows: "/db:/web/alias".
Result<> Containers::resolve_links(Container& c) const {
  for (auto& text : c.host.links) {
    TRY(const Link link, parse_link(text));
    const auto other = find(link.target);
    const bool resolved_by_dns = linking_network(c, networks_) != "bridge";
    if (!other && resolved_by_dns) continue;
    if (!other)
      return fail(Code::kInvalid,
                  "could not get container for " + link.target + ": " + other.error().message);
    text = "/" + (*other)->record.name + ":/" + c.name + "/" + link.alias;
  }
  return {};
}

Containers::LinkNames Containers::link_names() const {
  LinkNames out;
  for (const auto& [id, live] : containers_)
    for (const auto& text : live->record.host.links)
      if (const auto link = parse_link(text))
        out.emplace(link->target, "/" + live->record.name + "/" + link->alias);
  return out;
}

Result<LivePtr> Containers::find_linked(const std::string& name) const {
  const size_t slash = name.find('/', 1);
  TRY(const LivePtr owner, find(name.substr(0, slash)));
  for (const auto& text : owner->record.host.links)
    if (const auto link = parse_link(text);
        link && link->alias == name.substr(slash + 1) && !link->target.contains('/'))
      return find(link->target);
  return fail(Code::kNotFound, "No such container: " + name);
}

Task<Result<>> Containers::remove_link(std::string name) {
  if (name.starts_with('/')) name.erase(0, 1);
  const size_t slash = name.find('/');
  if (slash == std::string::npos)
    co_return fail(Code::kConflict, "Conflict, cannot remove the default link name of the container");
  CO_TRY(const LivePtr owner, find(name.substr(0, slash)));
  auto lock = co_await owner->mutex.lock(loop_);
  const auto has_alias = [&](const std::string& text) {
    const auto link = parse_link(text);
    return link && link->alias == name.substr(slash + 1);
  };
  if (owner->removed || std::ranges::none_of(owner->record.host.links, has_alias))
    co_return fail(Code::kNotFound, "No such container: " + name);
  CO_TRYV(records_.update(owner, [&](Container& record) { std::erase_if(record.host.links, has_alias); }));
  co_return is_up(owner->record.state.phase) ? write_etc_files(owner->record) : Result<>{};
}

// As in Docker, a container starts only if its link targets on the default bridge are running. Other networks
// do not require that.
Result<> Containers::check_links(const Container& c) const {
  if (linking_network(c, networks_) != "bridge") return {};
  for (const auto& text : c.host.links) {
    TRY(const Link link, parse_link(text));
    TRY(const LivePtr other, find(link.target));
    if (!is_up(other->record.state.phase))
      return fail(Code::kConflict, "Cannot link to a non running container: /" + other->record.name +
                                       " AS /" + c.name + "/" + link.alias);
  }
  return {};
}

std::vector<LinkedContainer> Containers::linked_containers(const Container& c) const {
  std::vector<LinkedContainer> out;
  const auto add = [&](const std::string& text, const std::string& network) {
    const auto link = parse_link(text);
    if (!link || !c.networks.contains(network)) return;  // it may have left the network
    const auto other = find(link->target);
    if (!other || !is_up((*other)->record.state.phase)) return;
    const auto endpoint = (*other)->record.networks.find(network);
    if (endpoint == (*other)->record.networks.end()) return;
    const Endpoint& e = endpoint->second;
    if (const auto& address = e.ip_address.empty() ? e.ip6_address : e.ip_address; !address.empty())
      out.push_back({*other, link->alias, address, e.ip6_address});
  };
  for (const auto& text : c.host.links) add(text, linking_network(c, networks_));
  for (const auto& [network, endpoint] : c.networks)
    for (const auto& text : endpoint.links) add(text, network);
  return out;
}

std::set<std::string> Containers::linked_addresses(const std::string& id, const std::string& name) const {
  std::set<std::string> out;
  if (const auto live = find(id))
    for (const auto& link : linked_containers((*live)->record))
      if (lower(link.alias) == name) out.insert({link.address, link.address6});
  return out;
}

std::vector<std::string> Containers::link_env(const Container& c) const {
  std::vector<std::string> out;
  if (linking_network(c, networks_) != "bridge") return out;
  for (const auto& link : linked_containers(c)) {
    const auto variables = link_variables(c.name, link.alias, link.address, link.live->record.config);
    out.insert(out.end(), variables.begin(), variables.end());
  }
  return out;
}

// Updates the hosts files of the containers that link to one that has started or changed its address.
void Containers::update_linking_containers(const Container& changed) {
  for (const auto& [id, live] : containers_) {
    if (!is_up(live->record.state.phase) || id == changed.id) continue;
    for (const auto& link : linked_containers(live->record))
      if (link.live->record.id == changed.id) {
        if (auto written = write_etc_files(live->record); !written)
          log::warn(
              "msg=\"failed to update the hosts file with a linked container's address\" container={} "
              "error=\"{}\"",
              id, written.error().message);
        break;
      }
  }
}

}  // namespace panal
