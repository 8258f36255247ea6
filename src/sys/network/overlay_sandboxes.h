// Owns the kernel state of overlay networks. Each one has a sandbox namespace with a bridge and a VXLAN
// device, whose socket is in the host's namespace or in the tunnel's. The FDB and neighbor entries are
// static, so no traffic is flooded.
//
// A peer is a container on another node.
#pragma once
#include <map>

#include "io/async_mutex.h"
#include "io/network_plans.h"
#include "sys/network/vxlan_device.h"

namespace panal {

class OverlaySandboxes {
 public:
  explicit OverlaySandboxes(Loop& loop) : loop_(loop) {}

  // Returns true if the overlay already existed. If the local address has changed, it replaces the VXLAN
  // device, restores its peers and returns false.
  Task<Result<bool>> ensure(OverlayPlan plan);
  // Ends the repair of the overlays on an underlay, until their next ensure(). Until then, set_peers() cannot
  // change their peers, and fails with kNotFound.
  Task<void> stop_repairing(Underlay underlay);
  Task<Result<>> remove(OverlayPlan plan);
  // Makes the sandbox's FDB and neighbor table equal to `peers`, without those on the other underlay.
  Task<Result<>> set_peers(std::string sandbox, std::vector<OverlayPeer> peers);

  std::vector<std::string> sandboxes() const;
  // Restores whatever another program has removed from a sandbox. Returns true if it changed anything.
  Task<Result<bool>> repair(std::string sandbox);

 private:
  Loop& loop_;
  AsyncMutex mutex_;
  std::map<std::string, OverlayPlan> plans_;               // By sandbox.
  std::map<std::string, std::vector<OverlayPeer>> peers_;  // By sandbox, as programmed.
};

}  // namespace panal
