// Restores interfaces, neighbors, routes and rules that another program removed. The kernel reports changes
// only inside the affected namespace, and some not at all, so everything is checked periodically.
#include "base/log.h"
#include "sys/network/linux_network.h"

namespace panal {

static constexpr Duration kCheckInterval = 3s,
                          kCheckIntervalPerNode = 10ms;  // A check takes about 6 us per node.

template <class Map>
static std::vector<std::string> keys_of(const Map& map) {
  std::vector<std::string> out;
  for (const auto& [key, value] : map) out.push_back(key);
  return out;
}

Task<void> LinuxNetwork::check_loop() {
  MonoTime next_log_at{};  // Limits the log rate if another program keeps interfering.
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
