#include "sys/network/container_rules.h"

#include "sys/netlink/namespaces.h"
#include "sys/network/ruleset_watch.h"
#include "sys/nft/conntrack.h"
#include "sys/nft/dns_rules.h"
#include "sys/nft/elements.h"
#include "sys/nft/nat_and_filter_tables.h"
#include "sys/nft/request_counter.h"
#include "sys/nft/vip_rules.h"

namespace panal {

using nft::Bytes;
using nft::Family;
using nft::Transaction;

enum class TableState { kNew, kUsed };

// Fills the sets of the VIP table. Endpoints repeat to fill all slots, and chain "n<slots>" picks one at
// random.
static Result<> program_vips(const VipTable& table, TableState state) {
  Transaction transaction;
  if (state == TableState::kUsed)
    for (const char* set : {nft::kVipServices, nft::kVipEndpoints, nft::kVipDown})
      transaction.flush(Family::kIp, nft::kVipTable, set);
  for (const auto& [vip, endpoints] : table.services) {
    // A service without endpoints is only listed in the set of unavailable virtual IPs.
    if (endpoints.empty()) {
      transaction.add(Family::kIp, nft::kVipTable, nft::kVipDown, Bytes().ip4(vip).data());
      continue;
    }
    const int slots = nft::slots_for(endpoints.size());
    for (int slot = 0; slot < slots; ++slot)
      transaction.add(Family::kIp, nft::kVipTable, nft::kVipEndpoints,
                      Bytes().ip4(vip).u32(static_cast<uint32_t>(slot)).data(),
                      Bytes().ip4(endpoints[static_cast<size_t>(slot) % endpoints.size()]).data());
    transaction.add_goto(Family::kIp, nft::kVipTable, nft::kVipServices, Bytes().ip4(vip).data(),
                         "n" + std::to_string(slots));
  }
  return transaction.commit();
}

static std::set<std::string> endpoints_of(const VipTable& table) {
  std::set<std::string> out;
  for (const auto& [vip, endpoints] : table.services) out.insert(endpoints.begin(), endpoints.end());
  return out;
}

// Creates the VIP table if it is missing, and replaces its elements with those of `table`.
static Result<> recreate_vips(const VipTable& table) {
  TRY(const bool created, nft::create_vip_table());
  return program_vips(table, created ? TableState::kNew : TableState::kUsed);
}

// Programs the virtual IPs of one namespace, and purges the conntrack entries of removed endpoints. This is
// on the path of a container's start, so it starts no process and skips an unchanged table. Each removal of
// an element costs an RCU grace period.
Task<Result<>> ContainerRules::set_vips_in(std::string ns_path, VipTable table) {
  auto& entry = vips_[ns_path];
  if (!entry) entry = std::make_shared<std::optional<VipTable>>();
  const auto programmed = entry;
  const bool known = programmed->has_value();
  if (known && **programmed == table) co_return Result<>{};

  // conntrack would keep sending UDP flows and unanswered connections to endpoints that were removed.
  std::set<std::string> removed;
  if (known) removed = endpoints_of(**programmed);
  for (const auto& address : endpoints_of(table)) removed.erase(address);
  auto work = [=]() -> Result<> {
    TRY(auto ns, NamespaceGuard::enter(ns_path));
    // The table is created if this is the first update, or if the update fails, because a process in the
    // container may have deleted the table.
    if (!known || !program_vips(table, TableState::kUsed)) TRYV(recreate_vips(table));
    (void)nft::purge_conntrack(removed);  // purge_conntrack_later() repeats this below.
    return {};
  };
  CO_TRYV(co_await blocking(loop_, work));
  // forget() may have been called meanwhile.
  if (vips_.contains(ns_path)) rules_.try_emplace(ns_path);
  *programmed = std::move(table);
  if (!removed.empty()) scope_.spawn(nft::purge_conntrack_later(loop_, ns_path, removed));
  co_return Result<>{};
}

// The namespaces are updated concurrently, because each update waits for an RCU grace period.
Task<Result<>> ContainerRules::set_vips(std::map<std::string, VipTable> tables) {
  auto lock = co_await mutex_.lock(loop_);
  Result<> outcome;
  const auto set = [this, &outcome](std::string ns_path, VipTable table) -> Task<void> {
    auto done = co_await set_vips_in(ns_path, std::move(table));
    // The first error is returned. A namespace that has disappeared with its container is not an error.
    if (!done && outcome && exists(ns_path)) outcome = std::move(done);
  };
  Scope updates;
  for (auto& [ns_path, table] : tables) updates.spawn(set(ns_path, std::move(table)));
  co_await updates.join();
  co_return outcome;
}

Task<Result<uint64_t>> ContainerRules::count_requests(std::string ns_path) {
  auto read = [ns_path]() -> Result<std::optional<uint64_t>> {
    TRY(auto ns, NamespaceGuard::enter(ns_path));
    return nft::read_request_counter();
  };
  CO_TRY(const std::optional<uint64_t> known, co_await blocking(loop_, read));
  if (known) co_return *known;
  CO_TRYV(co_await run_nft(loop_, ns_path, nft::request_counter_table()));
  co_return 0;
}

Task<std::set<std::string>> ContainerRules::refusing_addresses(std::string ns_path) {
  auto work = [ns_path]() -> std::set<std::string> {
    auto ns = NamespaceGuard::enter(ns_path);
    return ns ? nft::refusing_addresses() : std::set<std::string>{};
  };
  co_return co_await blocking(loop_, work);
}

void ContainerRules::track_dns_redirect(const std::string& ns_path, DnsRedirect redirect) {
  rules_[ns_path] = {.dns = redirect};
}

void ContainerRules::forget(const std::string& ns_path) {
  vips_.erase(ns_path);
  rules_.erase(ns_path);
}

std::vector<std::string> ContainerRules::namespaces() const {
  std::vector<std::string> out;
  out.reserve(rules_.size());
  for (const auto& [ns_path, rules] : rules_) out.push_back(ns_path);
  return out;
}

static std::string identity_of(const char* table) { return nft::table_identity({Family::kIp, table}); }

// `known` is the table's identity when it was last seen intact or repaired. The first look sets it.
static bool is_intact(const char* table, std::string& known) {
  const std::string found = identity_of(table);
  if (known.empty()) known = found;
  return !found.empty() && found == known;
}

// Returns whether it had to restore anything. This function blocks.
Result<bool> ContainerRules::inspect(NamespaceRules& rules, const std::optional<VipTable>& vips) {
  // The generation is read first, so that any later change causes another inspection.
  TRY(const uint32_t generation, nft::generation());
  if (std::exchange(rules.inspected_generation, generation) == generation) return false;
  const bool lacks_dns = rules.dns.udp_port != 0 && !is_intact(nft::kDnsTable, rules.dns_table);
  const bool lacks_vips = vips && !is_intact(nft::kVipTable, rules.vip_table);
  if (lacks_dns) {
    TRYV(nft::redirect_dns(rules.dns.udp_port, rules.dns.tcp_port));
    rules.dns_table = identity_of(nft::kDnsTable);
  }
  if (lacks_vips) {
    nft::remove_vip_table();
    TRYV(recreate_vips(*vips));
    rules.vip_table = identity_of(nft::kVipTable);
  }
  return lacks_dns || lacks_vips;
}

Task<Result<bool>> ContainerRules::repair(std::string ns_path) {
  auto lock = co_await mutex_.lock(loop_);
  const auto known = rules_.find(ns_path);
  if (known == rules_.end()) co_return false;
  const auto vips = vips_.find(ns_path);
  NamespaceRules inspected = known->second;
  auto work = [&, table = vips == vips_.end() ? std::nullopt : *vips->second]() -> Result<bool> {
    TRY(auto ns, NamespaceGuard::enter(ns_path));
    return inspect(inspected, table);
  };
  const auto restored = co_await blocking(loop_, work);

  const auto current = rules_.find(ns_path);
  if (current == rules_.end()) co_return false;  // The container was removed meanwhile.
  // The namespace is gone, so there is nothing left to repair.
  if (!restored && !exists(ns_path)) {
    rules_.erase(current);
    co_return false;
  }
  // track_dns_redirect() does not wait for the mutex, so that a container's start waits for no other one.
  if (restored && current->second.dns == inspected.dns) current->second = std::move(inspected);
  co_return restored;
}

}  // namespace panal
