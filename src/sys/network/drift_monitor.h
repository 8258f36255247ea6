// Periodically restores the interfaces, neighbors, routes and rules that another program has removed. The
// kernel reports such changes only inside the affected namespace, and some not at all, so polling is the only
// way to notice them.
#pragma once
#include "sys/network/container_rules.h"
#include "sys/network/linux_tunnel.h"
#include "sys/network/overlay_ipsec.h"
#include "sys/network/overlay_sandboxes.h"
#include "sys/network/routing_mesh.h"

namespace panal {

class DriftMonitor {
 public:
  struct Deps {
    Loop& loop;
    LinuxTunnel& tunnel;
    OverlaySandboxes& overlays;
    OverlayIpsec& ipsec;
    RoutingMesh& mesh;
    ContainerRules& container_rules;
  };
  explicit DriftMonitor(Deps deps) : deps_(deps) {}

  // Runs until stop(). While there is nothing to check, it sleeps until wake().
  Task<void> run();
  void wake() { wake_.notify(deps_.loop); }
  void stop();

 private:
  bool is_idle() const;
  void report(const std::string& where, const Result<bool>& repaired);

  const Deps deps_;
  Event wake_;
  bool stopped_ = false;
  MonoTime next_log_at_{};  // Limits the log rate if another program keeps interfering.
};

}  // namespace panal
