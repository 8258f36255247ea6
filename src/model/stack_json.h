// The JSON encoding of model/stack.h. Include this header only in .cc files.
#pragma once
#include "model/cluster_json.h"
#include "model/home_json.h"
#include "model/stack.h"

namespace panal {

template <class A>
void fields(A& a, Revision& r) {
  a("Number", r.number);
  time_field(a, "Time", r.time);
  a("Cause", r.cause);
  a.opt("User", r.user);
  a.opt("Deployment", r.deployment);
  a.opt("Restored", r.restored);
  a.opt("Undone", r.is_undone);
  a.opt("Worked", r.has_worked);
}
template <class A>
void fields(A& a, StepDependency& d) {
  a("Service", d.service);
  a.opt("Completed", d.must_complete);
  a.opt("Optional", d.is_optional);
  a.opt("Started", d.is_order_only);
}
template <class A>
void fields(A& a, ReleaseEvidence& e) {
  a("Finished", e.has_finished);
  a.opt("Ports", e.ports);
  a.opt("Version", e.verified_version);
}
template <class A>
void fields(A& a, RecordedSpec& s) {
  a("Spec", s.spec);
  a.opt("RegistryAuth", s.registry_auth);
  a("First", s.first_revision);
  a.opt("Last", s.last_revision);
  a.opt("Failed", s.has_failed);
  a.opt("Worked", s.has_worked);
  a.opt("DependsOn", s.dependencies);
  a.opt("Evidence", s.evidence);
}
template <class A>
void fields(A& a, ReplacedVersion& v) {
  a("Name", v.name);
  a("ID", v.id);
  a("Successor", v.successor_id);
  a("Last", v.last_revision);
}
template <class A>
void fields(A& a, DeploymentStep& s) {
  a("Service", s.service);
  a.opt("DependsOn", s.dependencies);
}
template <class A>
void fields(A& a, HomeStep& s) {
  a("Position", s.position);
  a.opt("Services", s.services);
  a.opt("DependsOn", s.dependencies);
}
template <class A>
void fields(A& a, HomePlan& p) {
  if (A::kReading || p.release) a("Release", p.release);
  a.opt("Steps", p.steps);
}
template <class A>
void fields(A& a, ProjectStart& s) {
  if (A::kReading || s.home) a("Home", s.home);
  if (A::kReading || s.present) a("Present", s.present);
}
template <class A>
void fields(A& a, DeploymentPlan& p) {
  a.opt("Steps", p.steps);
  a.opt("Displaced", p.displaced);
  a.opt("Pruned", p.pruned);
  a.opt("Judged", p.judged);
  if (A::kReading || p.restored_revision) a("Restores", p.restored_revision);
  a.opt("Awaited", p.is_awaited);
  a.opt("IgnoresPorts", p.ignores_ports);
  a.opt("Timeout", p.timeout_seconds);
  if (A::kReading || p.home) a("HomePlan", p.home);
}
template <class A>
void fields(A& a, DeploymentFailure& f) {
  a.opt("Message", f.message);
  a.opt("FailedService", f.service);
  a.opt("FailedTask", f.task_id);
  if (A::kReading || f.output) a("Output", f.output);
}
template <class A>
void fields(A& a, ConcurrentEdit& e) {
  a.opt("Service", e.service);
  a.opt("Users", e.users);
}
// For the members that a deployment and its transitions share since release 0.18.0.
template <class A, class T>
void result_fields(A& a, T& t) {
  if (A::kReading || t.result != DeploymentResult::kNone) a("Result", t.result);
  if (A::kReading || t.acknowledgment != Acknowledgment::kNone) a("Acknowledgment", t.acknowledgment);
  if (A::kReading || t.deadline != WallTime{}) time_field(a, "Deadline", t.deadline);
  a.opt("AlreadyDown", t.already_down);
  a.opt("Undo", t.undo);
  a.opt("Undone", t.undone_steps);
  a.opt("UndoError", t.undo_error);
}
template <class A>
void fields(A& a, QueuedDeployment& q) {
  a("ID", q.id);
  a.opt("User", q.user);
  time_field(a, "Time", q.time);
}
template <class A>
void fields(A& a, QueueChange& c) {
  a("Stack", c.stack);
  a("ID", c.id);
  a.opt("Removal", c.is_removal);
}
template <class A>
void fields(A& a, StackDeployment& d) {
  a("ID", d.id);
  a("Mode", d.mode);
  a("State", d.state);
  a.opt(d.has_plan() ? "User" : "PrunedBy", d.user);
  a("Base", d.base_revision);
  time_field(a, "Started", d.started);
  time_field(a, "LastRequest", d.last_request);
  time_field(a, "StateChanged", d.state_changed);
  fields(a, d.plan);
  a.opt("Applied", d.applied_steps);
  a.opt("Edits", d.edits);
  fields(a, d.failure);
  a.opt("StopsJobs", d.stops_jobs);
  a.opt("Warnings", d.warnings);
  result_fields(a, d);
  if (A::kReading || d.plan.home) a("AtHome", d.home);
}
template <class A>
void fields(A& a, StackHistory& h) {
  a("Meta", h.meta);
  a("Revisions", h.revisions);
  a("Specs", h.specs);
  a.opt("ReplacedVersions", h.replaced_versions);
  a.opt("RemovedNetworks", h.removed_networks);
  a.opt("Deployments", h.deployments);
  a.opt("Queue", h.queue);
  if (A::kReading || h.home) a("Home", h.home);
  a.opt("HomeReleases", h.home_releases);
  a.opt("SwarmProject", h.is_swarm_project);
  // Releases before 0.14.0 have only this member, and only the mode kClientWrites.
  std::optional<StackDeployment> last;
  if (!A::kReading && !h.deployments.empty() && !h.deployments.back().has_plan()) last = h.deployments.back();
  a.opt("Atomic", last);
  if (last && h.deployments.empty()) h.deployments.push_back(*last);
}
template <class A>
void fields(A& a, DeploymentTransition& t) {
  a("Stack", t.stack);
  a("ID", t.id);
  a("State", t.state);
  a("Mode", t.mode);
  a.opt("Predecessor", t.predecessor);
  fields(a, t.plan);
  a.opt("Applied", t.applied_steps);
  fields(a, t.failure);
  a.opt("StopsJobs", t.stops_jobs);
  a.opt("Warnings", t.warnings);
  result_fields(a, t);
  if (A::kReading || t.home) a("AtHome", t.home);
  if (A::kReading || t.project) a("Project", t.project);
}
template <class A>
void fields(A& a, StackObservation& o) {
  a("Stack", o.stack);
  a.opt("Working", o.working);
  a.opt("Failed", o.failed);
  a.opt("AllWorking", o.is_all_working);
  a.opt("Evidence", o.evidence);
}

}  // namespace panal
