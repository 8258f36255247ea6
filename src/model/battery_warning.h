// The warning about a manager that runs on a battery. The daemon lists it in /info, and the client prints it
// when it promotes such a node.
#pragma once
#include <string>

namespace panal {

inline std::string battery_warning(const std::string& hostname) {
  return "WARNING: Manager " + hostname +
         " has a battery. The swarm loses its quorum while half of its managers sleep or are away, so use "
         "machines "
         "that are always on as managers.";
}

}  // namespace panal
