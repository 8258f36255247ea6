#include "sys/network/linux_packet_filters.h"

#include <fmt/format.h>

#include "sys/netlink/namespaces.h"
#include "sys/nft/nat_and_filter_tables.h"

namespace panal {

Task<Result<>> LinuxPacketFilters::isolate_overlay(std::string sandbox, OverlayProxies proxies) {
  const std::string table = nft::proxy_only_table(proxies);
  const auto check = [&]() -> Result<bool> {
    TRY(const auto ns, NamespaceGuard::enter(sandbox));
    return nft::table_comment({nft::Family::kBridge, nft::kProxyOnlyTable}) == nft::version_comment_of(table);
  };
  CO_TRY(const bool is_current, co_await blocking(loop_, check));
  if (is_current) co_return Result<>{};
  co_return co_await run_nft(loop_, sandbox, table);
}

Task<Result<>> LinuxPacketFilters::set_local_ports(PortOwner owner, HostPortSet ports) {
  if (const auto known = local_ports_.find(owner); known != local_ports_.end() && known->second == ports)
    co_return Result<>{};
  const auto lock = co_await host_rules_.mutex().lock(loop_);
  local_ports_.erase(owner);  // After a failure, the kernel's state is unknown.

  const nft::TableName name{nft::Family::kInet, owner == PortOwner::kMesh ? "local_mesh" : "local_proxy"};
  if (ports.empty()) {
    host_rules_.unwatch_table(name);
    const auto exists = [&name] { return nft::table_exists(name); };
    if (co_await blocking(loop_, exists))
      CO_TRYV(co_await host_rules_.load(
          fmt::format("table inet {0} {{ }}\ndelete table inet {0}\n", name.second)));
  } else {
    const std::string table = nft::local_ports_table(name.second, ports);
    host_rules_.watch_table(name, [this, table] { return host_rules_.load(table); });
    const auto is_current = [&] { return nft::table_comment(name) == nft::version_comment_of(table); };
    if (!co_await blocking(loop_, is_current)) CO_TRYV(co_await host_rules_.load(table));
  }
  local_ports_[owner] = std::move(ports);
  co_return Result<>{};
}

}  // namespace panal
