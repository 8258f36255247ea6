#include "sys/firewall/forwarding.h"

#include <fcntl.h>
#include <sys/inotify.h>

#include "base/text.h"

namespace panal::firewall {

// The files that hold the setting. They all have the same value.
static std::vector<std::string> paths_of(IpVersion version) {
  if (version == IpVersion::k6) return {"/proc/sys/net/ipv6/conf/all/forwarding"};
  return {"/proc/sys/net/ipv4/ip_forward", "/proc/sys/net/ipv4/conf/all/forwarding"};
}

// Changes accept_ra from 1 to 2 on all interfaces. A host that forwards ignores router advertisements unless
// accept_ra is 2, and would lose its default route.
static Result<> keep_router_advertisements() {
  const std::string directory = "/proc/sys/net/ipv6/conf/";
  for (const auto& name : list_dir_or_empty(directory)) {
    const std::string path = directory + name + "/accept_ra";
    const auto value = read_file(path);
    if (name == "all" || !value || trim(*value) != "1") continue;
    // A failure is ignored if the interface has disappeared meanwhile.
    if (auto written = write_file(path, "2"); !written && exists(path)) return written;
  }
  return {};
}

Result<bool> is_forwarding(IpVersion version) {
  TRY(const std::string value, read_file(paths_of(version).front()));
  return trim(value) != "0";
}

Result<> enable_forwarding(IpVersion version) {
  if (version == IpVersion::k6) TRYV(keep_router_advertisements());
  return write_file(paths_of(version).front(), "1");
}

Result<> disable_forwarding(IpVersion version) { return write_file(paths_of(version).front(), "0"); }

Result<ForwardingWatch> watch_forwarding(IpVersion version) {
  ForwardingWatch out{Fd(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC)), {}};
  if (!out.inotify) return fail(sys_error(errno, "inotify_init1"));
  for (const auto& path : paths_of(version)) {
    out.files.emplace_back(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!out.files.back() || ::inotify_add_watch(out.inotify.get(), path.c_str(), IN_CLOSE_WRITE) < 0)
      return fail(sys_error(errno, "watch", path));
  }
  return out;
}

}  // namespace panal::firewall
