// Tries the steps of a deployment on a copy of the store, with the code and the policy of the single
// requests.
#pragma once
#include "api/cluster/swarm_writer.h"
#include "model/stack_json.h"

namespace panal::stacks {

// Without a spec it is a removal, and without an ID a creation.
struct RequestedStep {
  Kind kind = Kind::kService;
  std::string id;
  Json spec;
  std::string registry_auth;
  std::vector<StepDependency> dependencies;                          // those that the write waits for
  std::optional<std::vector<StepDependency>> declared_dependencies;  // unset: the same
  bool is_optional = false;   // The rejection of this secret or config is only a warning.
  bool may_go_first = false;  // An atomic deployment may remove this service before it has succeeded.
};
template <class A>
void fields(A& a, RequestedStep& step) {
  a("Kind", step.kind);
  a("ID", step.id);
  a("Spec", step.spec);
  a("RegistryAuth", step.registry_auth);
  a("DependsOn", step.dependencies);
  a("Declared", step.declared_dependencies);
  a("Optional", step.is_optional);
  a("MayGoFirst", step.may_go_first);
}
Result<> check_step_count(size_t count);
// Gives the request's X-Registry-Auth to the steps that have no credentials of their own.
void inherit_registry_auth(const HttpRequest& request, std::vector<RequestedStep>& steps);

// Who would carry out the steps. The leader adds the label panal.versions where it is needed.
enum class StepExecutor { kClient, kLeader };

// Describes what the step changes. `writer` must be in a dry run.
Task<Result<JsonObject>> try_step(SwarmWriter& writer, const std::string& stack, const RequestedStep& step,
                                  StepExecutor executor);
JsonObject step_result_json(const Result<JsonObject>& result);
// Returns the warnings.
Task<Result<std::vector<std::string>>> write_network_step(SwarmWriter& writer, const RequestedStep& step);

Task<Result<>> handle_stack_preview(ApiDeps& deps, Call& call);

}  // namespace panal::stacks
