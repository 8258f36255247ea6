// The messages between the leader and a project's home. The JSON keys are part of the protocol between nodes.
#pragma once
#include "model/home_json.h"
#include "model/node_facts.h"

namespace panal::stacks {

constexpr const char* kHomeMethod = "/panal.Node/Home";

// What the client at home carries out. Repeating an order changes nothing.
struct HomeOrder {
  std::string project = {}, deployment = {};
  HomeAction action = HomeAction::kDeploy;
  HomeRelease release = {};
  std::vector<std::string> services = {}, obsolete = {};
  std::vector<std::string> withheld = {};  // the one-time commands that must not run again
  std::vector<std::string> resumed = {};   // for kReturn: the services that have waited for `services`
  std::string failed_service = {};         // for an undo, which reports its last output
};

struct HomeResult {
  std::string error = {};   // empty: it has succeeded
  std::string output = {};  // the last lines of the container that has made the deployment fail
  DataOutcome data = {};
};

struct HomeRequest {
  std::string project = {}, node_id = {};
  std::string run = {};  // identifies the order; empty: there is none
  // A request from an earlier state of the same swarm cannot replace a later order.
  std::string swarm_id = {};
  uint64_t index = 0;
  std::optional<HomeOrder> order = {};  // It is left out once the node has it.
  // The order keeps waiting for these services while they are unhealthy, because they may be migrating.
  std::vector<std::string> first_starts = {};
};

struct HomeContainer {
  ContainerFacts facts = {};
  bool is_up = false, has_health_check = false;
  int64_t uptime = 0;                     // of its current run, in nanoseconds
  uint64_t restarts = 0;                  // by its restart policy
  std::optional<int64_t> idle_time = {};  // since its last write to a disk, in nanoseconds; unset: unknown
  bool is_busy = false;                   // It has recently used much CPU time, or read from a disk.
  int64_t probe_age = 0;                  // since the start of its last finished health check, in nanoseconds
};

struct HomeResponse {
  bool has_order = false;
  std::optional<HomeResult> result = {};
  std::vector<HomeContainer> containers = {};  // observed after the result
  std::string activity = {};                   // what the open order is busy with, such as a long copy
};

template <class A>
void fields(A& a, HomeOrder& order) {
  a("Project", order.project);
  a("Deployment", order.deployment);
  a("Action", order.action);
  a("Release", order.release);
  a.opt("Services", order.services);
  a.opt("Obsolete", order.obsolete);
  a.opt("Withheld", order.withheld);
  a.opt("Resumed", order.resumed);
  a.opt("FailedService", order.failed_service);
}
template <class A>
void fields(A& a, HomeResult& result) {
  a("Error", result.error);
  a.opt("Output", result.output);
  a("Data", result.data);
}
template <class A>
void fields(A& a, HomeRequest& request) {
  a("Project", request.project);
  a("NodeID", request.node_id);
  a("Run", request.run);
  a("SwarmID", request.swarm_id);
  a("Index", request.index);
  if (A::kReading || request.order) a("Order", request.order);
  a.opt("FirstStarts", request.first_starts);
}
template <class A>
void fields(A& a, HomeContainer& container) {
  a("Facts", container.facts);
  a.opt("Up", container.is_up);
  a.opt("HealthCheck", container.has_health_check);
  a.opt("Uptime", container.uptime);
  a.opt("Restarts", container.restarts);
  if (A::kReading || container.idle_time) a("IdleTime", container.idle_time);
  a.opt("Busy", container.is_busy);
  a.opt("ProbeAge", container.probe_age);
}
template <class A>
void fields(A& a, HomeResponse& response) {
  a("HasOrder", response.has_order);
  if (A::kReading || response.result) a("Result", response.result);
  a.opt("Containers", response.containers);
  a.opt("Activity", response.activity);
}

}  // namespace panal::stacks
