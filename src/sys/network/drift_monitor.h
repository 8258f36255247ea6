// Periodically restores the interfaces, neighbors, routes and rules that another program has removed. The
// kernel reports such changes only inside the affected namespace, and some not at all, so polling is the only
// way to notice them.
#pragma once
#include "sys/network/container_rules.h"
#include "sys/network/underlays.h"

namespace panal {

class DriftMonitor {
 public:
  struct Deps {
    Loop& loop;
    LinuxTunnel& tunnel;
    OverlaySandboxes& overlays;
    Underlays& underlays;
    RoutingMesh& mesh;
    ContainerRules& container_rules;
  };
  explicit DriftMonitor(Deps deps) : deps_(deps) {}

  // While there is nothing to check, it sleeps until wake().
  Task<void> run(CancelToken& stop);
  void wake() { wake_.notify(deps_.loop); }

 private:
  bool is_idle() const;
  void report(const std::string& where, const Result<bool>& repaired);

  const Deps deps_;
  Event wake_;
  MonoTime next_log_at_{};  // Limits the log rate if another program keeps interfering.
};

}  // namespace panal
