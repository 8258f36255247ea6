#include "ca/acme/dns_challenge.h"

#include <algorithm>
#include <span>

#include "network/dns_message.h"

namespace panal::acme {

static constexpr int kMaxAliases = 4, kMaxReferrals = 4;
static constexpr size_t kMaxNameServers = 8;
static constexpr size_t kMaxParentServers = 2;

std::string challenge_record_name(const std::string& host) {
  return "_acme-challenge." + (host.starts_with("*.") ? host.substr(2) : host);
}

std::vector<std::string> dns_job_environment(std::vector<std::string> own, DnsStep step,
                                             const DnsRecord& record) {
  for (std::string variable :
       {std::string("ACME_STEP=") + (step == DnsStep::kPresent ? "present" : "cleanup"),
        "ACME_NAME=" + record.name, "ACME_VALUE=" + record.value}) {
    const std::string prefix = variable.substr(0, variable.find('=') + 1);
    std::erase_if(own, [&prefix](const std::string& entry) { return entry.starts_with(prefix); });
    own.push_back(std::move(variable));
  }
  return own;
}

// Returns the values of the records with this name and type.
Task<Result<std::vector<std::string>>> NameServers::query(std::string name, uint16_t type,
                                                          Addresses servers) {
  const std::string request = dns_query(static_cast<uint16_t>(deps_.entropy.number()), name, type);
  CO_TRY(const std::string response, co_await deps_.exchange(request, std::move(servers)));
  CO_TRY(const std::vector<DnsAnswer> answers, parse_dns_answers(response));
  std::vector<std::string> values;
  for (const DnsAnswer& answer : answers)
    if (answer.name == name && answer.type == type) values.push_back(answer.value);
  co_return values;
}

// Returns the name at the end of a chain of up to kMaxAliases CNAME records. A failed query ends the chain.
Task<std::string> NameServers::follow_aliases(std::string name) {
  for (int i = 0; i < kMaxAliases; ++i) {
    const auto targets = co_await query(name, kDnsCname, deps_.resolvers());
    if (!targets || targets->empty()) break;
    name = targets->front();
  }
  co_return name;
}

Task<std::string> NameServers::delegated_name(std::string name) {
  const std::string target = co_await follow_aliases(name);
  if (target == name) co_return name;
  // A wildcard also answers for a sibling name that has no record.
  const std::string sibling = "_unused" + name;
  if (!co_await query(sibling, kDnsCname, deps_.resolvers())) co_return name;
  const std::string wildcard_target = co_await follow_aliases(sibling);
  co_return wildcard_target == target ? name : target;
}

// Returns the addresses of each host, from the `glue` records of a referral or else from the resolver.
Task<std::vector<NameServers::Addresses>> NameServers::resolve_servers(std::vector<std::string> hosts,
                                                                       std::vector<DnsAnswer> glue) {
  hosts.resize(std::min(hosts.size(), kMaxNameServers));
  std::vector<Addresses> servers;
  for (const std::string& host : hosts) {
    Addresses addresses;
    for (const uint16_t type : {kDnsA, kDnsAaaa}) {
      const auto known = std::ranges::find_if(
          glue, [&](const DnsAnswer& record) { return record.name == host && record.type == type; });
      if (known != glue.end()) {
        addresses.push_back(known->value);
        continue;
      }
      if (const auto found = co_await query(host, type, deps_.resolvers()); found && !found->empty())
        addresses.push_back(found->front());
    }
    if (!addresses.empty()) servers.push_back(std::move(addresses));
  }
  co_return servers;
}

// Returns the addresses of each name server of the closest zone that contains `name`. A private network may
// list none, and then its resolvers stand in.
Task<std::vector<NameServers::Addresses>> NameServers::find_servers(std::string name) {
  std::vector<std::string> hosts;
  // Drop the first label until a name has NS records.
  for (; hosts.empty() && name.contains('.'); name.erase(0, name.find('.') + 1))
    hosts = (co_await query(name, kDnsNs, deps_.resolvers())).value_or(hosts);
  std::vector<Addresses> servers = co_await resolve_servers(std::move(hosts), {});
  if (servers.empty()) servers.push_back(deps_.resolvers());
  co_return servers;
}

// Follows the referrals from the top-level domain down, as the CA does. Returns nothing if there is none.
Task<std::vector<NameServers::Addresses>> NameServers::find_delegated_servers(std::string name) {
  std::string zone = name.substr(name.rfind('.') + 1);
  auto hosts = (co_await query(zone, kDnsNs, deps_.resolvers())).value_or(std::vector<std::string>{});
  hosts.resize(std::min(hosts.size(), kMaxParentServers));
  std::vector<Addresses> parents = co_await resolve_servers(hosts, {}), delegated;
  for (int i = 0; i < kMaxReferrals && !parents.empty(); ++i) {
    Addresses addresses;
    for (const Addresses& server : std::span(parents).first(std::min(parents.size(), kMaxParentServers)))
      addresses.insert(addresses.end(), server.begin(), server.end());
    const std::string request = dns_query(static_cast<uint16_t>(deps_.entropy.number()), name, kDnsTxt);
    const auto response = co_await deps_.exchange(request, std::move(addresses));
    const auto records = parse_dns_records(response.value_or("")).value_or(std::vector<DnsAnswer>{});

    const std::string parent = zone;
    hosts.clear();
    for (const DnsAnswer& record : records)
      if (record.type == kDnsNs && record.name.ends_with("." + parent) &&
          ("." + name).ends_with("." + record.name)) {
        zone = record.name;
        hosts.push_back(record.value);
      }
    if (hosts.empty()) break;
    delegated = co_await resolve_servers(hosts, records);
    parents = delegated;
  }
  co_return delegated;
}

Task<bool> NameServers::have_record(DnsRecord record) {
  const std::string target = co_await follow_aliases(record.name);
  if (co_await have_value(target, record.value)) co_return true;
  if (target == record.name) co_return false;
  // The resolver may have cached the alias of a wildcard before the record existed.
  co_return co_await have_value(record.name, record.value);
}

Task<bool> NameServers::have_value(std::string name, std::string value) {
  const std::vector<Addresses> servers = co_await find_servers(name);
  if (co_await all_have_value(servers, name, value)) co_return true;
  // If the two views share a server, the resolver has the public one, and the record is still on its way.
  const std::vector<Addresses> delegated = co_await find_delegated_servers(name);
  if (std::ranges::find_first_of(delegated, servers) != delegated.end()) co_return false;
  co_return co_await all_have_value(delegated, name, value);
}

Task<bool> NameServers::all_have_value(std::vector<Addresses> servers, std::string name, std::string value) {
  bool is_found = false;
  for (const Addresses& server : servers) {
    const auto values = co_await query(name, kDnsTxt, server);
    if (!values) continue;
    if (std::ranges::find(*values, value) == values->end()) co_return false;
    is_found = true;
  }
  co_return is_found;
}

}  // namespace panal::acme
