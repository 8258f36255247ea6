// Decides which problems become an alert, and when an alert is resolved. It does no I/O.
//
// A problem counts once it has lasted for the delay, and an incident ends once all its problems have been
// gone for as long, so a crash loop is one incident. A problem whose `caused_by` names the subject of
// another goes into that one's message, and nothing else makes one problem hide another. An effect that
// appears later is sent only if it outlasts the incident. A partial failure that becomes total opens a second
// incident. The problems that end while others of their incident last leave it, so that they can be sent
// again.
#pragma once
#include <map>
#include <set>

#include "model/alert_settings.h"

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
    std::vector<std::vector<Problem>> opened;  // each with its worst cause first
    std::vector<Incident> resolved;
    std::vector<Incident> partly_resolved;  // each with only the problems that have left it
  };

  // Removes the resolved incidents and problems from `open`, and records the extents of the other problems.
  // The caller adds an incident for each group that has opened.
  Changes step(const Input& input, std::vector<Incident>& open);

 private:
  using Identity = std::pair<std::string, std::string>;  // kind and object
  struct Sighting {
    Problem problem;
    MonoTime first, last;
    MonoTime last_explained;  // by the cause of an open incident, or by a roaming node
    MonoTime extent_since;
  };

  using Subjects = std::map<ProblemSubject, const Sighting*>;

  static const Sighting& find_root_cause(const Sighting& effect, const Subjects& subjects,
                                         const Input& input);
  void record_extents(const Input& input, std::vector<Incident>& open) const;
  void observe(const Input& input, const std::vector<Incident>& open);
  Changes take_resolved(const Input& input, std::vector<Incident>& open);
  bool is_sent(const Problem& problem) const;
  std::vector<std::vector<Problem>> find_new_groups(const Input& input);

  std::map<Identity, Sighting> sightings_;
  // The problems of the open incidents with their greatest extents, as of the last step.
  std::map<Identity, ProblemExtent> reported_;
  std::map<std::string, MonoTime> partly_ended_since_;  // by the ID of an open incident
};

}  // namespace panal
