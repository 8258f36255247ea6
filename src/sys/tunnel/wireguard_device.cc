#include "sys/tunnel/wireguard_device.h"

#include <fcntl.h>

#include "sys/netlink/namespaces.h"
#include "sys/netlink/rtnl.h"

namespace panal {

std::optional<Duration> handshake_age(Duration since_epoch, WallTime now) {
  if (since_epoch == Duration::zero()) return std::nullopt;
  return std::max(now - WallTime(since_epoch), Duration::zero());  // The clock may have been set back.
}

Result<> move_into_sandbox(const std::string& host_name, const std::string& sandbox) {
  const Fd target(::open(sandbox.c_str(), O_RDONLY | O_CLOEXEC));
  if (!target) return fail(sys_error(errno, "open", sandbox));
  TRY(auto rtnl, Rtnl::open());
  return rtnl.move(host_name, target.get(), kTunnelInterface);
}

Result<> remove_tunnel_interface(const std::string& host_name, const std::string& sandbox) {
  TRY(auto host, Rtnl::open());
  TRYV(host.remove(host_name));
  if (!is_namespace(sandbox)) return {};
  TRY(auto rtnl, Rtnl::enter(sandbox));
  return rtnl.remove(kTunnelInterface);
}

}  // namespace panal
