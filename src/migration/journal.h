// A node's durable record of an unfinished migration. Each change is saved before the step that depends on
// it, so that a rollback needs nothing else. Later releases must read it.
#pragma once
#include <set>

#include "base/json.h"
#include "migration/survey.h"

namespace panal::migration {

inline constexpr const char* kStateDir = "/var/lib/panal-migration";

enum class Phase {
  kPreparing,  // Docker serves.
  kSwitching,  // Docker may be stopped, and Panal may serve.
  kFollowing,  // Panal serves, and this node rolls back if the first manager does.
  kMigrated,   // Panal serves.
  kLeaving,    // The volumes move back to Docker.
  kReturning,  // Docker has its volumes again.
  kFinishing,  // Docker's state is being deleted.
  kResuming,   // A rollback has failed, and Panal takes over again.
};

// The nodes on which the slots of a replicated service have their data, in the order of the slots.
using Placement = std::vector<std::string>;

struct ServiceConstraints {
  std::set<std::string> rules;  // the result of describe_constraints()
  Placement nodes;
  std::set<std::string> sources;  // the result of data_sources_of(), if Journal::has_sources()
};

// What a rollback stops in Panal. The members mean the same as those of Journal do for Docker.
struct PanalState {
  std::set<std::string> running, paused;
  std::map<std::string, std::string> availability;
  std::map<std::string, Placement> placements;
};

struct Journal {
  Phase phase = Phase::kPreparing;
  std::string hostname;
  bool is_manager = false;  // in Docker's swarm
  std::string docker_root, docker_socket, docker_exec_root, containerd_socket, data_root;
  bool has_views = false;    // Docker's containers and volumes make room for Panal's read-only mounts.
  bool owns_panal = false;   // Panal had only images, so a rollback may discard its objects.
  bool has_stopped = false;  // The migration has begun to stop Docker's containers.
  bool has_served = false;   // Panal's copies of the volumes are the current ones.
  std::set<std::string> running, paused, stopped;  // the IDs of Docker's containers
  std::set<std::string> volumes;                   // those whose data moves
  std::set<std::string> copied_volumes;            // those of them that are on another file system
  std::set<std::string> skipped;                   // as KIND/NAME
  std::set<std::string> used_paths;                // what `finish` spares in Docker's root
  // When Docker's copies of `copied_volumes` became the old ones, in Unix nanoseconds; 0: unknown.
  int64_t switch_time_ns = 0;
  std::vector<Json> new_volumes;  // the inspect output of those that were created under Panal

  // What worked before the last change of the engine began.
  std::vector<Expectation> working_containers;
  std::set<std::string> working_services;  // by name
  std::vector<std::string> units;
  std::optional<PanalState> panal_state;  // set while a rollback can still be undone

  // The first manager is the one on which the command runs. The others have its address, and Docker's root
  // CA.
  std::string first_manager, first_manager_address, docker_ca;
  // Only the first manager has the rest.
  std::map<std::string, std::string> ssh_hosts;           // of the other nodes, by hostname
  std::map<std::string, std::string> availability;        // of the nodes that were paused, by ID
  std::map<std::string, Placement> placements;            // by service ID
  std::map<std::string, Placement> last_placements;       // under Panal, by service name
  std::map<std::string, ServiceConstraints> constraints;  // in Docker, by service name
  int64_t manager_count = 0;                              // in Docker; 0 before 0.16.0
  std::string unlock_key_digest;                          // empty without autolock
  int64_t rollback_deadline = 0;                          // in Unix seconds; 0: none

  bool is_follower() const { return !first_manager_address.empty(); }
  // Both members are new in 0.16.0.
  bool has_sources() const { return manager_count > 0; }
  // Returns the directory that has Docker's "containers" or "volumes" at the moment.
  std::string docker_dir(const std::string& name) const;
  std::string set_aside_dir() const { return docker_root + "/before-panal"; }
  std::string staging_dir() const { return data_root + "/migration"; }

  Result<> save() const;
  Result<> advance(Phase next);
  // Returns nullopt if there is no unfinished migration.
  static Result<std::optional<Journal>> load();
  Result<> remove() const;
};

}  // namespace panal::migration
