// Decides which problems become an alert, and when an alert is resolved. It does no I/O.
//
// A problem counts once it has lasted for the delay, and an incident ends once all its problems have been
// gone for as long, so a crash loop is one incident. A cause, such as a node that is down, explains other
// problems. They go into its message. One that appears later is sent only if it outlasts the incident.
#pragma once
#include <set>

#include "recovery/alerts/settings.h"

namespace panal {

class IncidentTracker {
 public:
  struct Input {
    std::vector<Problem> problems;
    std::set<std::string> roaming_nodes;  // their names
    MonoTime now;
    Duration delay = kDefaultAlertDelay;
  };
  struct Changes {
    std::vector<std::vector<Problem>> opened;  // each with its cause first
    std::vector<Incident> resolved;
  };

  // Removes the resolved incidents from `open`. The caller adds one for each group that has opened.
  Changes step(const Input& input, std::vector<Incident>& open);

 private:
  using Identity = std::pair<std::string, std::string>;  // kind and object
  struct Sighting {
    Problem problem;
    MonoTime first, last;
    MonoTime last_explained;  // by the cause of an open incident
  };

  void observe(const Input& input, const std::vector<Incident>& open);
  std::vector<std::vector<Problem>> find_new_groups(const Input& input);

  std::map<Identity, Sighting> sightings_;
  std::set<Identity> reported_;  // the problems of the open incidents, as of the last step
};

}  // namespace panal
