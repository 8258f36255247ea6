// Handles the users, backups and alerts that stop when a node joins or leaves a swarm.
#pragma once
#include "base/task.h"
#include "model/doctor_report.h"
#include "store/objects.h"

namespace panal {

class HostFiles;
struct BackupContext;

// What has stopped when this node left a swarm as a manager.
struct FormerSwarm {
  static constexpr const char* kObjectId = "former-swarm";
  std::string target;
  bool had_alerts = false;
  std::string key_file;      // Set if the recovery key could not stay in the node's settings.
  std::string locked_state;  // Set if the key could not be read.
};

template <class A>
void fields(A& a, FormerSwarm& swarm) {
  a.opt("Target", swarm.target);
  a.opt("Alerts", swarm.had_alerts);
  a.opt("KeyFile", swarm.key_file);
  a.opt("LockedState", swarm.locked_state);
}

// Call it before the node leaves by force. It fails only if the recovery key would be lost.
Task<Result<>> remember_former_swarm(const BackupContext& context);
// Ends the hint. Returns true if there was one, and no target is set.
Task<Result<bool>> dismiss_former_swarm(const BackupContext& context);
void check_former_swarm(const ObjectTable& active, HostFiles& files, DoctorReport& report);

// Reports what a node had before it joined as hints, because it applies again when the node leaves, and
// nothing can remove it before.
// It omits what the swarm has set up, too. `active` has the swarm's objects, and is empty on a worker.
void check_dormant_objects(const ObjectTable& dormant, const ObjectTable& active, DoctorReport& report);

}  // namespace panal
