#include "sys/network/tunnel_filter.h"

#include <fmt/format.h>

#include "sys/netlink/namespaces.h"
#include "sys/network/ruleset_watch.h"
#include "sys/nft/elements.h"
#include "sys/nft/nat_and_filter_tables.h"

namespace panal {

using nft::Bytes;
using nft::Family;

static constexpr const char* kTable = "tunnel";

static std::string port_key(uint16_t port) { return Bytes().port(port).data(); }

static Result<> add_encrypted_port(const std::string& sandbox, uint16_t port) {
  TRY(auto ns, NamespaceGuard::enter(sandbox));
  nft::Transaction transaction;
  transaction.add(Family::kInet, kTable, "encrypted", port_key(port));
  return transaction.commit();
}

// Removes the elements of the ports in `port_keys` that are not wanted, and may add those that are missing.
// Returns the elements that these ports have afterwards.
Result<TunnelFilter::Keys> TunnelFilter::edit_permitted(const std::string& sandbox, const Keys& port_keys,
                                                        const Keys& wanted, Additions additions) {
  TRY(auto ns, NamespaceGuard::enter(sandbox));
  TRY(const auto present, nft::list_set_keys(Family::kInet, kTable, "permitted"));
  nft::Transaction transaction;
  Keys installed;
  for (const std::string& key : present) {
    if (wanted.contains(key)) installed.insert(key);
    // A key starts with its port. The elements of other ports belong to an earlier daemon process, and stay.
    else if (port_keys.contains(key.substr(0, sizeof(uint16_t))))
      transaction.remove(Family::kInet, kTable, "permitted", key);
  }
  if (additions == Additions::kYes)
    for (const std::string& key : wanted)
      if (installed.insert(key).second) transaction.add(Family::kInet, kTable, "permitted", key);
  TRYV(transaction.commit());
  return installed;
}

// ---- Networks

Task<Result<bool>> TunnelFilter::ensure_table() {
  auto is_current = [sandbox = sandbox_]() -> Result<bool> {
    TRY(auto ns, NamespaceGuard::enter(sandbox));
    return nft::table_comment({Family::kInet, kTable}) == nft::version_comment_of(nft::tunnel_table());
  };
  CO_TRY(const bool was_current, co_await blocking(loop_, is_current));
  if (was_current) co_return false;

  installed_.reset();
  // The ports are part of the same transaction, so that no network is ever unfiltered.
  std::string ruleset = nft::tunnel_table();
  for (const auto& [port, members] : networks_)
    ruleset += fmt::format("add element inet {} encrypted {{ {} }}\n", kTable, port);
  CO_TRYV(co_await run_nft(loop_, sandbox_, std::move(ruleset)));
  co_return true;
}

Task<Result<>> TunnelFilter::set_network(uint16_t port, std::set<std::string> members) {
  if (!networks_.contains(port)) {
    CO_TRYV(co_await ensure_table());
    auto work = [sandbox = sandbox_, port] { return add_encrypted_port(sandbox, port); };
    CO_TRYV(co_await blocking(loop_, work));
    installed_.reset();  // An earlier daemon process may have left elements for this port.
  }
  networks_[port] = std::move(members);
  co_return Result<>{};
}

// The port stays blocked, and only another encrypted network can reuse it.
void TunnelFilter::remove_network(uint16_t port) {
  if (const auto network = networks_.find(port); network != networks_.end()) network->second.clear();
}

void TunnelFilter::reset() {
  networks_.clear();
  installed_.reset();
}

// ---- Permitted nodes

// Returns the {VXLAN port, tunnel address} pairs that the filter should pass. A member is permitted only if
// its carrier, the node itself or the relay that decrypts its packets, is a member too.
TunnelFilter::Keys TunnelFilter::permitted_keys(const TunnelPeerTable& peers) const {
  Keys keys;
  for (const auto& [port, members] : networks_)
    for (const std::string& address : members)
      if (members.contains(peers.carrier_of(address)))
        keys.insert(Bytes().port(port).pad().ip4(address).data());
  return keys;
}

Task<Result<>> TunnelFilter::restrict_to(const TunnelPeerTable& peers) {
  Keys keys = permitted_keys(peers);
  // Keys that are not installed would not be added anyway. Without them, program() can see that nothing
  // changes.
  if (installed_) std::erase_if(keys, [this](const std::string& key) { return !installed_->contains(key); });
  return program(std::move(keys), Additions::kNo);
}

Task<Result<>> TunnelFilter::apply(const TunnelPeerTable& peers) {
  return program(permitted_keys(peers), Additions::kYes);
}

// Changes the set `permitted` to `wanted` for the known networks. With Additions::kNo, it only removes
// elements.
Task<Result<>> TunnelFilter::program(Keys wanted, Additions additions) {
  if (networks_.empty() || installed_ == wanted) co_return Result<>{};
  Keys port_keys;
  for (const auto& [port, members] : networks_) port_keys.insert(port_key(port));
  // The content of the set stays unknown if the edit fails.
  installed_.reset();
  auto work = [=, sandbox = sandbox_] { return edit_permitted(sandbox, port_keys, wanted, additions); };
  CO_TRY(installed_, co_await blocking(loop_, work));
  co_return Result<>{};
}

}  // namespace panal
