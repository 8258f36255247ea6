#include "sys/network/drift_monitor.h"

#include "base/log.h"

namespace panal {

static constexpr Duration kCheckInterval = 3s;
static constexpr Duration kCheckIntervalPerNode = 10ms;  // A check takes about 6 us per node of the mesh.

Task<void> DriftMonitor::run(CancelToken& stop) {
  for (;;) {
    if (is_idle()) co_await wake_.wait(deps_.loop, std::nullopt, &stop);
    const Duration interval = kCheckInterval + deps_.mesh.table().nodes.size() * kCheckIntervalPerNode;
    if (!co_await sleep_unless_cancelled(deps_.loop, interval, stop)) co_return;
    report("tunnel", co_await deps_.tunnel.repair());
    for (const auto& sandbox : deps_.overlays.sandboxes())
      report(sandbox, co_await deps_.overlays.repair(sandbox));
    report("ingress", co_await deps_.mesh.repair_links());
    report("encryption", co_await deps_.underlays.repair_next_ipsec());
    for (const auto& ns_path : deps_.container_rules.namespaces())
      report(ns_path, co_await deps_.container_rules.repair(ns_path));
  }
}

bool DriftMonitor::is_idle() const {
  return deps_.overlays.sandboxes().empty() && deps_.container_rules.namespaces().empty() &&
         !deps_.mesh.is_programmed() && !deps_.tunnel.is_open();
}

// Logs a repair that changed something (`repaired` is true) or failed, at most once in ten seconds.
void DriftMonitor::report(const std::string& where, const Result<bool>& repaired) {
  if ((repaired && !*repaired) || deps_.loop.now() < next_log_at_) return;
  next_log_at_ = deps_.loop.now() + 10s;
  if (repaired)
    log::warn("restored a container network that another program changed", {{"where", where}});
  else
    log::error("failed to check or restore a container network",
               {{"where", where}, {"error", repaired.error().message}});
}

}  // namespace panal
