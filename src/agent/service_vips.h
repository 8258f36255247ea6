// Installs the virtual IPs of services in the network namespace of each container on an overlay network.
// Updates are serialized and each reads the newest tables, so a stale update is never applied last.
#pragma once
#include "agent/overlay_networks.h"
#include "io/async_mutex.h"

namespace panal {

class ServiceVips {
 public:
  ServiceVips(Loop& loop, Networks& networks, const NodeTables& tables, const OverlayNetworks& overlays)
      : loop_(loop), networks_(networks), tables_(tables), overlays_(overlays) {}

  Task<Result<>> apply_all();
  Task<Result<>> apply(std::string container_id);
  // Includes starting containers, whose records list their networks only once they run.
  std::set<std::string> overlay_containers() const;

 private:
  VipTable make_table(const std::string& container_id) const;

  Loop& loop_;
  Networks& networks_;
  const NodeTables& tables_;
  const OverlayNetworks& overlays_;
  AsyncMutex mutex_;
};

}  // namespace panal
