#include "engine/networks/service_discovery.h"

#include <algorithm>

#include "base/text.h"
#include "network/paired_ipv6.h"
#include "swarm/allocator/ipv6_pool.h"

namespace panal {

namespace {

using Addresses = std::vector<std::string>;
using Rows = std::vector<const EndpointRow*>;

constexpr std::string_view kTasksPrefix = "tasks.";

bool is_standalone_container(const EndpointRow& row) { return row.service_id.empty(); }

// One query against one table.
class Lookup {
 public:
  Lookup(const NetworkTable& table, const NameQuery& query, const std::set<std::string>& silent_nodes)
      : table_(table), query_(query), silent_nodes_(silent_nodes), pools_(all_pools(table.network)) {}

  // Resolves the name of a service or a container, in the order that service_discovery.h describes.
  std::optional<Addresses> by_name(const std::string& name) const {
    const Rows service_rows =
        select([&](const auto& r) { return !is_standalone_container(r) && matches_any(r.names, name); });
    const Rows container_rows = select([&](const EndpointRow& r) {
      return matches_any(r.hostnames, name) || matches(r.task_name, name) ||
             (is_standalone_container(r) && matches_any(r.names, name));
    });
    if (service_rows.empty() && container_rows.empty()) return reserved_by_stack(name);

    Addresses out = available(service_rows, container_rows);
    if (out.empty()) out = addresses_of(filter(container_rows, &EndpointRow::starting));
    if (out.empty()) out = vips_of(service_rows);
    if (out.empty()) out = addresses_of(container_rows);
    return out;
  }

  // Resolves "tasks.NAME" to the addresses of the service's serving tasks. A starting task also sees the
  // starting tasks of its own service, because they may need each other to become healthy.
  std::optional<Addresses> tasks_of(const std::string& name) const {
    const Rows rows = select([&](const EndpointRow& r) { return matches_any(r.names, name); });
    if (rows.empty()) return reserved_by_stack(name);
    const auto client = std::ranges::find(table_.rows, query_.client_address, &EndpointRow::address);
    const bool client_is_starting = client != table_.rows.end() && client->starting;
    return addresses_of(reachable(filter(rows, [&](const EndpointRow& r) {
      return r.serving || (client_is_starting && r.starting && r.service_id == client->service_id);
    })));
  }

 private:
  // Returns whether the queried `name` is `candidate`, alone or followed by the network's name, as in
  // "web.front".
  bool matches(const std::string& candidate, std::string_view name) const {
    if (candidate.empty() || candidate.size() > name.size()) return false;
    if (candidate.size() == name.size()) return lower(candidate) == name;
    return name[candidate.size()] == '.' && lower(candidate + "." + table_.network.network.name) == name;
  }

  bool matches_any(const std::vector<std::string>& candidates, const std::string& name) const {
    return std::ranges::any_of(candidates,
                               [&](const std::string& candidate) { return matches(candidate, name); });
  }

  template <class Predicate>
  Rows select(Predicate predicate) const {
    Rows out;
    for (const auto& row : table_.rows)
      if ((query_.stack.empty() || row.stack == query_.stack) && predicate(row)) out.push_back(&row);
    return out;
  }

  template <class Predicate>
  static Rows filter(Rows rows, Predicate predicate) {
    std::erase_if(rows, [&](const EndpointRow* row) { return !std::invoke(predicate, *row); });
    return rows;
  }

  // Drops the rows on silent nodes, unless that would leave none.
  Rows reachable(const Rows& rows) const {
    Rows out = filter(rows, [&](const EndpointRow& r) { return !silent_nodes_.contains(r.node_id); });
    return out.empty() ? rows : out;
  }

  // Returns an empty list if a service of the queried stack has the name but no rows, so that the name does
  // not resolve to another stack's service. Otherwise returns nullopt.
  std::optional<Addresses> reserved_by_stack(const std::string& name) const {
    for (const auto& service : table_.stack_services)
      if (service.stack == query_.stack && matches_any(service.names, name)) return Addresses{};
    return std::nullopt;
  }

  // Returns the addresses of the serving rows, with a service's virtual IP in place of its tasks if it has
  // one. Such a task is not listed as well, because clients would bypass the load balancer.
  Addresses available(const Rows& service_rows, const Rows& container_rows) const {
    const Rows serving = filter(service_rows, &EndpointRow::serving);
    const std::set<const EndpointRow*> listed(serving.begin(), serving.end());
    Rows candidates =
        filter(container_rows, [&](const auto& r) { return r.serving && !listed.contains(&r); });
    candidates.insert(candidates.end(), serving.begin(), serving.end());

    // A row that matched by the name of a service with a virtual IP is `balanced`. Any other is `direct`.
    Rows balanced;
    Rows direct;
    for (const EndpointRow* row : reachable(candidates))
      (listed.contains(row) && vip_of(row->service_id) ? balanced : direct).push_back(row);
    Addresses out = vips_of(balanced);
    std::ranges::move(addresses_of(direct), std::back_inserter(out));
    return out;
  }

  const std::string* vip_of(const std::string& service_id) const {
    const auto it =
        std::ranges::lower_bound(table_.vips, service_id, {}, &std::pair<std::string, std::string>::first);
    return it != table_.vips.end() && it->first == service_id ? &it->second : nullptr;
  }

  Addresses vips_of(const Rows& rows) const {
    std::set<std::string> out;
    for (const EndpointRow* row : rows)
      if (const std::string* vip = vip_of(row->service_id)) out.insert(*vip);
    return {out.begin(), out.end()};
  }

  // Returns the IPv4 address of each row, and the IPv6 address that is derived from it if it has one.
  Addresses addresses_of(const Rows& rows) const {
    Addresses out;
    for (const EndpointRow* row : rows) {
      out.push_back(row->address);
      if (row->ipv6_disabled) continue;
      if (auto ipv6 = paired_ipv6_address(pools_, row->address); !ipv6.empty())
        out.push_back(std::move(ipv6));
    }
    return out;
  }

  const NetworkTable& table_;
  const NameQuery& query_;
  const std::set<std::string>& silent_nodes_;
  const std::vector<IpamPool> pools_;
};

}  // namespace

std::optional<Addresses> resolve_name(const NetworkTable& table, const NameQuery& query,
                                      const std::set<std::string>& silent_nodes) {
  const Lookup lookup(table, query, silent_nodes);
  if (query.name.starts_with(kTasksPrefix))
    if (auto tasks = lookup.tasks_of(query.name.substr(kTasksPrefix.size()))) return tasks;
  return lookup.by_name(query.name);
}

std::optional<std::string> resolve_address(const NetworkTable& table, const std::string& address) {
  const std::vector<IpamPool> pools = all_pools(table.network);
  const bool ipv6 = address.contains(':');
  for (const auto& row : table.rows) {
    if (ipv6 && row.ipv6_disabled) continue;
    if (address == (ipv6 ? paired_ipv6_address(pools, row.address) : row.address))
      // For a standalone container, `service_name` holds the container's name.
      return is_standalone_container(row) ? row.service_name : row.task_name;
  }
  return std::nullopt;
}

}  // namespace panal
