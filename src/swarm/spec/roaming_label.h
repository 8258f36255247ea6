// The node label panal.roaming=yes, for a machine that sleeps or moves. Its absence raises no alert, it
// never holds the floating address, and other machines cannot reach its published ports (local_ports.h).
#pragma once
#include "base/text.h"
#include "model/cluster.h"

namespace panal {

inline constexpr const char* kRoamingLabel = "panal.roaming";

inline bool has_roaming_label(const Node& node) {
  const auto label = node.spec.labels.find(kRoamingLabel);
  return label != node.spec.labels.end() &&
         (lower(label->second) == "yes" || parse_bool(label->second) == true);
}

}  // namespace panal
