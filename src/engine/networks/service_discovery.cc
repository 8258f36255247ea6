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

bool is_plain_container(const EndpointRow& row) { return row.service_id.empty(); }

/// One query against one table.
class Lookup {
 public:
  Lookup(const NetworkTable& table, const NameQuery& query, const std::set<std::string>& silent_nodes)
      : table_(table), query_(query), silent_nodes_(silent_nodes), pools_(pools_of(table.network)) {}

  std::optional<Addresses> by_name(const std::string& name) const {
    const Rows of_services =
        select([&](const auto& r) { return !is_plain_container(r) && has(r.names, name); });
    const Rows of_containers = select([&](const EndpointRow& r) {
      return has(r.hostnames, name) || is(r.task_name, name) || (is_plain_container(r) && has(r.names, name));
    });
    if (of_services.empty() && of_containers.empty()) return reserved_by_stack(name);

    Addresses out = available(of_services, of_containers);
    if (out.empty()) out = addresses_of(filter(of_containers, &EndpointRow::starting));
    if (out.empty()) out = vips_of(of_services);
    if (out.empty()) out = addresses_of(of_containers);
    return out;
  }

  // A starting task also sees the starting tasks of its own service: they may need each other to get healthy.
  std::optional<Addresses> tasks_of(const std::string& name) const {
    const Rows rows = select([&](const EndpointRow& r) { return has(r.names, name); });
    if (rows.empty()) return reserved_by_stack(name);
    const auto client = std::ranges::find(table_.rows, query_.client_address, &EndpointRow::address);
    const bool client_is_starting = client != table_.rows.end() && client->starting;
    return addresses_of(reachable(filter(rows, [&](const EndpointRow& r) {
      return r.serving || (client_is_starting && r.starting && r.service_id == client->service_id);
    })));
  }

 private:
  // "web.front" is "web" on the network "front".
  bool is(const std::string& candidate, std::string_view name) const {
    if (candidate.empty() || candidate.size() > name.size()) return false;
    if (candidate.size() == name.size()) return lower(candidate) == name;
    return name[candidate.size()] == '.' && lower(candidate + "." + table_.network.network.name) == name;
  }

  bool has(const std::vector<std::string>& candidates, const std::string& name) const {
    return std::ranges::any_of(candidates, [&](const std::string& candidate) { return is(candidate, name); });
  }

  template <class Predicate>
  Rows select(Predicate wanted) const {
    Rows out;
    for (const auto& row : table_.rows)
      if ((query_.stack.empty() || row.stack == query_.stack) && wanted(row)) out.push_back(&row);
    return out;
  }

  template <class Predicate>
  static Rows filter(Rows rows, Predicate wanted) {
    std::erase_if(rows, [&](const EndpointRow* row) { return !std::invoke(wanted, *row); });
    return rows;
  }

  Rows reachable(const Rows& rows) const {
    Rows out = filter(rows, [&](const EndpointRow& r) { return !silent_nodes_.contains(r.node_id); });
    return out.empty() ? rows : out;
  }

  std::optional<Addresses> reserved_by_stack(const std::string& name) const {
    for (const auto& service : table_.stack_services)
      if (service.stack == query_.stack && has(service.names, name)) return Addresses{};
    return std::nullopt;
  }

  // A task behind a virtual IP is not listed beside it: clients would bypass the load balancer.
  Addresses available(const Rows& of_services, const Rows& of_containers) const {
    const Rows serving = filter(of_services, &EndpointRow::serving);
    const std::set<const EndpointRow*> listed(serving.begin(), serving.end());
    Rows candidates = filter(of_containers, [&](const auto& r) { return r.serving && !listed.contains(&r); });
    candidates.insert(candidates.end(), serving.begin(), serving.end());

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

  Addresses addresses_of(const Rows& rows) const {
    Addresses out;
    for (const EndpointRow* row : rows) {
      out.push_back(row->address);
      if (row->ipv6_disabled) continue;
      if (auto six = paired_address(pools_, row->address); !six.empty()) out.push_back(std::move(six));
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
  const std::vector<IpamPool> pools = pools_of(table.network);
  const bool six = address.contains(':');
  for (const auto& row : table.rows) {
    if (six && row.ipv6_disabled) continue;
    if (address == (six ? paired_address(pools, row.address) : row.address))
      return is_plain_container(row) ? row.service_name : row.task_name;
  }
  return std::nullopt;
}

}  // namespace panal
