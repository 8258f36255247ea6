#include "sys/network/interface_removal.h"

#include <fcntl.h>
#include <linux/rtnetlink.h>

#include <algorithm>

#include "sys/netlink/message.h"
#include "sys/netlink/rtnl.h"

namespace panal {

namespace {

// One request removes a whole group of interfaces, with the grace periods of a single one.
constexpr uint32_t kRemovalGroup = 0x70616e01;

struct Removal {
  Fd ns;  // The container's next run has another namespace at the same path.
  std::optional<Result<>> result;

  Result<Rtnl> enter() const { return Rtnl::enter("/proc/self/fd/" + std::to_string(ns.get())); }
};

// Returns false if there is nothing to remove.
Result<bool> mark_interfaces(Removal& removal, const std::string& ns_path) {
  if (!is_namespace(ns_path)) return false;
  removal.ns = Fd(::open(ns_path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!removal.ns) return fail(sys_error(errno, "open", ns_path));
  TRY(auto rtnl, removal.enter());
  TRY(const auto links, rtnl.list_links());
  bool has_marked = false;
  for (const LinkInfo& link : links) {
    if (link.kind != "veth" && link.kind != "macvlan" && link.kind != "ipvlan") continue;
    // A veth vanishes with its peer, such as one in a container that ran inside this one.
    if (auto marked = rtnl.set_group(link.name, kRemovalGroup); !marked && rtnl.index(link.name) != 0)
      return fail(marked.error());
    has_marked = true;
  }
  return has_marked;
}

Result<bool> has_marked_interfaces(const Removal& removal) {
  TRY(auto rtnl, removal.enter());
  TRY(const auto links, rtnl.list_links());
  return std::ranges::count(links, kRemovalGroup, &LinkInfo::group) > 0;
}

Task<void> remove_marked_interfaces(Loop& loop, std::shared_ptr<Removal> removal) {
  removal->result = co_await blocking(loop, [&removal]() -> Result<> {
    TRY(auto rtnl, removal->enter());
    netlink::Message message(RTM_DELLINK);
    message.body<ifinfomsg>();
    mnl_attr_put_u32(message.header, IFLA_GROUP, kRemovalGroup);
    return rtnl.request(message.header, "remove", "the container's interfaces", {ENODEV});
  });
}

}  // namespace

Task<Result<>> remove_attached_interfaces(Loop& loop, Scope& background, std::string ns_path) {
  const auto removal = std::make_shared<Removal>();
  CO_TRY(const bool has_marked, co_await blocking(loop, [&] { return mark_interfaces(*removal, ns_path); }));
  if (!has_marked) co_return Result<>{};

  background.spawn(remove_marked_interfaces(loop, removal));
  while (!removal->result) {
    co_await loop.sleep(1ms);
    CO_TRY(const bool remains, co_await blocking(loop, [&] { return has_marked_interfaces(*removal); }));
    if (!remains) co_return Result<>{};
  }
  co_return *removal->result;
}

}  // namespace panal
