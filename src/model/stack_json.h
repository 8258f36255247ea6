// The JSON encoding of model/stack.h. Include this header only in .cc files.
#pragma once
#include "model/cluster_json.h"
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
}
template <class A>
void fields(A& a, RecordedSpec& s) {
  a("Spec", s.spec);
  a.opt("RegistryAuth", s.registry_auth);
  a("First", s.first_revision);
  a.opt("Last", s.last_revision);
  a.opt("Failed", s.has_failed);
}
template <class A>
void fields(A& a, AtomicDeployment& d) {
  a("ID", d.id);
  a("State", d.state);
  a("Base", d.base_revision);
  time_field(a, "Started", d.started);
  time_field(a, "LastRequest", d.last_request);
  a.opt("Message", d.message);
  a.opt("Pruned", d.pruned);
  a.opt("PrunedBy", d.pruned_by);
}
template <class A>
void fields(A& a, StackHistory& h) {
  a("Meta", h.meta);
  a("Revisions", h.revisions);
  a("Specs", h.specs);
  a.opt("Atomic", h.atomic);
}
template <class A>
void fields(A& a, AtomicTransition& t) {
  a("Stack", t.stack);
  a("ID", t.id);
  a("State", t.state);
  a.opt("Message", t.message);
  a.opt("Pruned", t.pruned);
}

}  // namespace panal
