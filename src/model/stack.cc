#include "model/stack.h"

#include <algorithm>
#include <utility>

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

static constexpr auto kDeploymentResults =
    std::to_array<std::string_view>({"", "open", "succeeded", "restored", "failed", "superseded"});
std::string_view name_of(DeploymentResult result) { return kDeploymentResults[static_cast<size_t>(result)]; }
bool from_name(std::string_view name, DeploymentResult& out) {
  return find_enum(kDeploymentResults, name, out);
}

static constexpr auto kAcknowledgments = std::to_array<std::string_view>({"", "received", "dismissed"});
std::string_view name_of(Acknowledgment value) { return kAcknowledgments[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, Acknowledgment& out) { return find_enum(kAcknowledgments, name, out); }

std::string StepDependency::describe_failure(const std::string& reason) const {
  return "optional dependency \"" + service + "\" failed to start: " + reason;
}

Result<> check_can_complete(const ServiceSpec& spec) {
  if (is_job(spec.mode) || spec.task.restart.condition != RestartCondition::kAny) return {};
  return fail(Code::kInvalid,
              "service \"" + spec.name +
                  "\" cannot complete, because a swarm restarts its tasks; set deploy.mode: replicated-job");
}

std::span<const DeploymentStep> StackDeployment::pending_steps() const {
  const std::span<const DeploymentStep> steps = current_plan().steps;
  return steps.subspan(std::min<size_t>(undo ? undone_steps : applied_steps, steps.size()));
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

const RecordedSpec* StackHistory::find_current(const std::string& service) const {
  const auto found = std::ranges::find_if(specs, [&service](const RecordedSpec& recorded) {
    return recorded.last_revision == 0 && recorded.spec.name == service;
  });
  return found == specs.end() ? nullptr : &*found;
}

RecordedSpec* StackHistory::find_current(const std::string& service) {
  const RecordedSpec* found = std::as_const(*this).find_current(service);
  return found ? &specs[found - specs.data()] : nullptr;
}

const StackDeployment* StackHistory::find_deployment(const std::string& id) const {
  const auto found = std::ranges::find(deployments, id, &StackDeployment::id);
  return found == deployments.end() ? nullptr : &*found;
}

const RecordedHome* StackHistory::home_of(uint64_t revision) const {
  const auto found = std::ranges::find_if(
      home_releases, [revision](const RecordedHome& recorded) { return recorded.is_in(revision); });
  return found == home_releases.end() ? nullptr : &*found;
}

const RecordedHome* StackHistory::current_home() const {
  return home_releases.empty() || home_releases.back().last_revision != 0 ? nullptr : &home_releases.back();
}

bool StackHistory::has_services() const {
  const RecordedHome* at_home = current_home();
  return (at_home && !at_home->release.services.empty()) ||
         std::ranges::count(specs, 0, &RecordedSpec::last_revision) > 0;
}

size_t StackHistory::count_services(uint64_t revision) const {
  const RecordedHome* at_home = home_of(revision);
  const auto is_in = [revision](const RecordedSpec& recorded) { return recorded.is_in(revision); };
  return (at_home ? at_home->release.services.size() : 0) + std::ranges::count_if(specs, is_in);
}

bool StackHistory::is_latest_deployment(const StackDeployment& deployment) const {
  const auto is_later = [&deployment](const Revision& revision) {
    return revision.number > deployment.base_revision && revision.deployment != deployment.id &&
           (revision.cause == RevisionCause::kDeploy || revision.cause == RevisionCause::kRollback) &&
           revision.time >= deployment.state_changed;
  };
  return last_deployment_id() == deployment.id && std::ranges::none_of(revisions, is_later);
}

const StackDeployment* StackHistory::active_deployment() const {
  return !deployments.empty() && deployments.back().is_active() ? &deployments.back() : nullptr;
}

}  // namespace panal
