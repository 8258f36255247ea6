// What the kernel has lost of the network comes back. It tells of changes in a namespace only there, and of
// some not at all: so everything is looked at in turn.
#include "base/log.h"
#include "sys/network/linux_network.h"

namespace panal {

static constexpr Duration kCheckInterval = 3s,
                          kCheckIntervalPerNode = 10ms;  // a look takes 6 us for each

template <class Map>
static std::vector<std::string> keys_of(const Map& map) {
  std::vector<std::string> out;
  for (const auto& [key, value] : map) out.push_back(key);
  return out;
}

Task<void> LinuxNetwork::check_loop() {
  MonoTime next_log_at{};  // who takes it away again and again does not fill the log
  const auto report = [&](const std::string& where, const Result<bool>& repaired) {
    if ((repaired && !*repaired) || loop_.now() < next_log_at) return;
    next_log_at = loop_.now() + 10s;
    if (repaired)
      log::warn("msg=\"restored a container network that another program changed\" where={}", where);
    else
      log::error("msg=\"failed to check or restore a container network\" where={} error=\"{}\"", where,
                 repaired.error().message);
  };
  while (!stopped_) {
    if (overlays_.empty() && rules_.empty() && !mesh_is_set_) (void)co_await state_changed_.wait(loop_);
    co_await loop_.sleep(kCheckInterval + mesh_.nodes.size() * kCheckIntervalPerNode);
    for (const auto& sandbox : keys_of(overlays_)) report(sandbox, co_await repair_overlay(sandbox));
    report("ingress", co_await repair_mesh_links());
    report("encryption", co_await repair_encryption());
    for (const auto& ns_path : keys_of(rules_)) report(ns_path, co_await repair_namespace_rules(ns_path));
  }
}

}  // namespace panal
