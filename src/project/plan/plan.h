// Decides what takes a project's home from what it has now to a release. The dry run prints this plan, and
// each order of a deployment, an undo, a rollback or a restore carries it out. Planning changes nothing.
#pragma once
#include "project/state/data_sets.h"
#include "project/state/survey.h"

namespace panal::project {

struct Goal {
  Release release = {};
  Intent intent = {};
  std::vector<std::string> obsolete = {};  // the services whose containers go
  std::vector<std::string> stopped = {};   // those whose containers must not run
  bool restores_files = false;             // It writes all files that are missing, including observed ones.
  bool goes_back = false;                  // The release is an earlier one, which no sender offers now.
  bool keeps_other_files = false;          // It deletes no file that the release does not name.
  bool takes_checkpoints = false;
  std::optional<Images> base_images = {};  // Once a deployment has begun, the home has its release instead.
  // If this is set, only the files that these services mount change.
  std::optional<std::vector<std::string>> file_users = {};
};

struct FileStep {
  std::string before = {}, after = {};  // versions
  bool saves_copy = false;              // Someone else has written what it replaces.

  bool is_change() const { return before != after; }
};

struct ServiceStep {
  std::optional<ContainerChange> change = {};
  std::vector<const Container*> keep = {}, recreate = {}, remove = {};
  std::vector<int> create = {};  // numbers
  bool stops = false;            // It stops the kept containers.
  FileVersions inputs = {};      // with which they run afterwards

  bool makes_containers() const { return !recreate.empty() || !create.empty(); }
};

// It refers to the containers of the HomeState.
struct Plan {
  std::map<std::string, FileStep> files = {};
  std::map<std::string, std::string> tags = {};  // the new IDs, by reference
  std::vector<std::string> new_volumes = {}, new_networks = {}, replaced_networks = {};
  std::map<std::string, ServiceStep> services = {};  // all of the release
  std::vector<Guest> guests = {};                    // each after its owner
  DataSets checkpoints = {}, returning = {};
  std::vector<DataChange> data_changes = {};  // what people see of those
  Ledger ledger = {};                         // as it is before the first step

  std::vector<Consequence> consequences = {};
  std::vector<std::string> warnings = {};
  std::vector<Error> obstacles = {};  // what is known to make a step fail
};

Result<Plan> make_plan(const Machine& machine, const Store& store, const HomeState& home, const Goal& goal);

// What the parts of the planner share.
struct PlanInput {
  const Machine& machine;
  const Store& store;
  const HomeState& home;
  const Goal& goal;
};

}  // namespace panal::project
