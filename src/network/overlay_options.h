// Options of overlay networks (docker network create -d overlay --opt); pure.
#pragma once
#include <map>
#include <string>

#include "base/result.h"

namespace panal {

struct OverlayOptions {
  int mtu = 1450;  // of containers' interfaces: what the nodes' wire takes, without what is added there
  bool encrypted = false;
};

/// Refuses what is not supported.
Result<OverlayOptions> parse_overlay_options(const std::map<std::string, std::string>& options);

}  // namespace panal
