#include "model/stack.h"

#include <algorithm>

#include "model/enum_names.h"

namespace panal {

static constexpr auto kRevisionCauses = std::to_array<std::string_view>(
    {"existing", "deploy", "update", "rollback", "service-rollback", "follow-tag"});
std::string_view name_of(RevisionCause cause) { return kRevisionCauses[static_cast<size_t>(cause)]; }
bool from_name(std::string_view name, RevisionCause& out) { return find_enum(kRevisionCauses, name, out); }

static constexpr auto kDeploymentStates =
    std::to_array<std::string_view>({"sending", "watching", "failed", "succeeded", "rolled-back",
                                     "rollback-failed", "superseded", "applied", "stopped"});
std::string_view name_of(DeploymentState state) { return kDeploymentStates[static_cast<size_t>(state)]; }
bool from_name(std::string_view name, DeploymentState& out) {
  return find_enum(kDeploymentStates, name, out);
}

static constexpr auto kDeploymentModes =
    std::to_array<std::string_view>({"client-writes", "atomic", "plain"});
std::string_view name_of(DeploymentMode mode) { return kDeploymentModes[static_cast<size_t>(mode)]; }
bool from_name(std::string_view name, DeploymentMode& out) { return find_enum(kDeploymentModes, name, out); }

std::string StepDependency::describe_failure(const std::string& reason) const {
  return "optional dependency \"" + service + "\" failed to start: " + reason;
}

Result<> check_can_complete(const ServiceSpec& spec) {
  if (is_job(spec.mode) || spec.task.restart.condition != RestartCondition::kAny) return {};
  return fail(Code::kInvalid,
              "service \"" + spec.name +
                  "\" cannot complete, because a swarm restarts its tasks; set deploy.mode: replicated-job");
}

PANAL_RECORD_MEMBERS(StackHistory);

const Revision* StackHistory::find(uint64_t number) const {
  const auto found = std::ranges::find(revisions, number, &Revision::number);
  return found == revisions.end() ? nullptr : &*found;
}

std::map<std::string, const RecordedSpec*> StackHistory::specs_of(uint64_t revision) const {
  std::map<std::string, const RecordedSpec*> out;
  for (const RecordedSpec& recorded : specs)
    if (recorded.is_in(revision)) out[recorded.spec.name] = &recorded;
  return out;
}

bool StackHistory::has_services() const {
  return std::ranges::count(specs, 0, &RecordedSpec::last_revision) > 0;
}

const StackDeployment* StackHistory::active_deployment() const {
  return !deployments.empty() && deployments.back().is_active() ? &deployments.back() : nullptr;
}

}  // namespace panal
