#include "sys/network/conntrack_purge.h"

#include "sys/netlink/namespaces.h"
#include "sys/nft/conntrack.h"

namespace panal {

Task<void> purge_conntrack_later(Loop& loop, std::string ns_path, std::set<std::string> addresses) {
  co_await loop.sleep(300ms);
  auto work = [ns_path, addresses]() -> Result<> {
    TRY(auto ns, NamespaceGuard::enter(ns_path));
    return nft::purge_conntrack(addresses);
  };
  (void)co_await blocking(loop, work);  // The namespace may be gone, and entries also expire.
}

}  // namespace panal
