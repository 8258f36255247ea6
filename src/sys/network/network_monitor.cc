// What the kernel has lost of the network comes back. It tells of changes in a namespace only there, and of
// some not at all: so everything is looked at in turn.
#include "base/log.h"
#include "sys/network/linux_network.h"

namespace panal {

static constexpr Duration kBetweenLooks = 3s,
                          kForEachNode = 10ms;  // a look takes 6 us for each

template <class Map>
static std::vector<std::string> keys_of(const Map& map) {
  std::vector<std::string> out;
  for (const auto& [key, value] : map) out.push_back(key);
  return out;
}

Task<void> LinuxNetwork::guard_links() {
  MonoTime silent_until{};  // who takes it away again and again does not fill the log
  const auto note = [&](const std::string& where, const Result<bool>& mended) {
    if ((mended && !*mended) || loop_.now() < silent_until) return;
    silent_until = loop_.now() + 10s;
    if (mended)
      log::warn("msg=\"restored a container network that another program changed\" where={}", where);
    else
      log::error("msg=\"failed to check or restore a container network\" where={} error=\"{}\"", where,
                 mended.error().message);
  };
  while (!stopped_) {
    if (overlays_.empty() && rules_.empty() && !mesh_is_set_) (void)co_await to_guard_.wait(loop_);
    co_await loop_.sleep(kBetweenLooks + mesh_.nodes.size() * kForEachNode);
    for (const auto& sandbox : keys_of(overlays_)) note(sandbox, co_await mend_overlay(sandbox));
    note("ingress", co_await mend_mesh());
    note("encryption", co_await mend_security());
    for (const auto& ns_path : keys_of(rules_)) note(ns_path, co_await mend_rules(ns_path));
  }
}

}  // namespace panal
