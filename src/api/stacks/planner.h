// Turns the steps of a deployment into the leader's plan. It tries and authorizes each of them on a copy of
// the store, and changes nothing.
#pragma once
#include "api/stacks/preview.h"
#include "model/stack_json.h"

namespace panal::stacks {

// What `panal deploy` adds to a deployment. Without a node, the project has only swarm services.
struct ProjectRequest {
  std::string node_id = {};
  HomeRelease release = {};
  std::optional<HomeRelease> present = {};  // as in ProjectStart
  std::vector<HomeStep> steps = {};         // Their positions count only the steps that write a service.
};
template <class A>
void fields(A& a, ProjectRequest& request) {
  a("NodeID", request.node_id);
  a("Release", request.release);
  a("Present", request.present);
  a("Steps", request.steps);
}

struct DeployRequest {
  std::vector<RequestedStep> steps;
  bool is_atomic = false;
  std::optional<std::string> predecessor;  // the last deployment when the client began to read the stack
  std::string ticket;                      // its place in the queue, if it has one
  bool is_awaited = false;
  bool ignores_ports = false;
  uint64_t timeout_seconds = 0;
  std::vector<std::string> verified;  // the names of further services to judge
  std::optional<ProjectRequest> project;
};
template <class A>
void fields(A& a, DeployRequest& request) {
  a("Steps", request.steps);
  a("Atomic", request.is_atomic);
  a("After", request.predecessor);
  a("Ticket", request.ticket);
  a("Wait", request.is_awaited);
  a("IgnorePorts", request.ignores_ports);
  a("Timeout", request.timeout_seconds);
  a("Verify", request.verified);
  a("Project", request.project);
}
// Checks the limits, which need no store.
Result<> check_deploy_request(const std::string& stack, const DeployRequest& request);

struct PlannedDeployment {
  DeploymentPlan plan;
  std::vector<Result<JsonObject>> results;  // one for each step
  std::set<std::string> services;           // the names of those that are written or removed
};
// Fails with all rejections, unless only optional steps are rejected.
Task<Result<PlannedDeployment>> plan_deployment(const SwarmWriter& writer, std::string stack,
                                                const DeployRequest& request);
// Leaves the rejections in the results, and adds to them which services would get no node.
Task<Result<PlannedDeployment>> preview_deployment(const SwarmWriter& writer, std::string stack,
                                                   const DeployRequest& request);

}  // namespace panal::stacks
