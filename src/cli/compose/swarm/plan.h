// What a deployment or a rollback would change, or how two revisions differ. The commands print it, and the
// web UI shows it.
#pragma once
#include "base/json.h"
#include "client/stacks.h"
#include "compose/stack/diff.h"

namespace panal::compose {

struct PlannedChange {
  enum class Action { kCreate, kUpdate, kKeep, kRemove };
  Action action = Action::kKeep;
  std::string kind = {}, name = {};  // The kind is "service", "container", "network", "secret" or "config".
  std::string image = {};            // of a new service
  std::vector<FieldChange> fields = {};
  std::optional<std::vector<std::string>> restarts = {};  // the tasks that are replaced; unset: unknown
  bool runs_job = false;
  std::string error = {};                            // why the swarm would reject the change
  std::string obstacle = {};                         // why no node could run a task
  bool goes_first = false;                           // as in StackStep
  Json spec_before = nullptr, spec_after = nullptr;  // of a service
};
using Plan = std::vector<PlannedChange>;

// Reads {Name, Before, After, Restarts, RunsJob, Volumes}, of which one spec may be missing.
PlannedChange read_service_change(const Json& json);
// An empty `from` stands for the stack without services.
Result<Plan> diff_revisions(const client::StackApi& stack, const std::string& from, const std::string& to);
Plan read_rollback(const client::StackApi::Rollback& rollback);

std::string describe_field(const FieldChange& change);
bool changes_nothing(const Plan& plan);
// Returns the lines for a terminal. They leave out the objects that stay as they are.
std::vector<std::string> format_plan(const Plan& plan);
// Returns objects {act, kind, name} for the web UI, with `image`, `changes`, `restarts`, `runs_job` and
// `error` where they apply.
JsonArray plan_json(const Plan& plan);

}  // namespace panal::compose
