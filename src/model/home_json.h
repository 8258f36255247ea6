// The JSON encoding of model/home.h. Include this header only in .cc files.
#pragma once
#include "model/cluster_json.h"
#include "model/home.h"

namespace panal {

template <class A>
void fields(A& a, ProjectHome& h) {
  a("NodeID", h.node_id);
  a("MachineID", h.machine_id);
  a("Hostname", h.hostname);
}
template <class A>
void fields(A& a, HomeService& s) {
  a("Name", s.name);
  a("Image", s.image);
  a("ImageID", s.image_id);
  a("Fingerprint", s.fingerprint);
  a("Replicas", s.replicas);
  a("Monitor", s.monitor);
  a.opt("MustComplete", s.must_complete);
  a.opt("Writes", s.has_writable_mount);
  a.opt("Ports", s.published_ports);
  a.opt("Uses", s.uses);
}
template <class A>
void fields(A& a, HomeRelease& r) {
  a.opt("Services", r.services);
  a.opt("Content", r.content);
  a.opt("Origin", r.origin);
}
template <class A>
void fields(A& a, RecordedHome& h) {
  a("Release", h.release);
  a("First", h.first_revision);
  a.opt("Last", h.last_revision);
  a.opt("OneTime", h.one_time);
  a.opt("Containers", h.containers);
}
template <class A>
void fields(A& a, HomeVerdict& v) {
  a("State", v.state);
  a.opt("Status", v.status);
  a.opt("Containers", v.containers);
  a.opt("FirstStart", v.is_first_start);
}
template <class A>
void fields(A& a, PriorService& p) {
  a("Condition", p.condition);
  a.opt("Ports", p.ports);
}
template <class A>
void fields(A& a, DataOutcome& d) {
  a.opt("WithData", d.with_data);
  a.opt("WithoutData", d.without_data);
  a.opt("Staying", d.staying);
}
template <class A>
void fields(A& a, HomeRun& r) {
  a("Action", r.action);
  a.opt("Services", r.services);
  a.opt("Obsolete", r.obsolete);
  if (A::kReading || r.has_ended()) time_field(a, "Ended", r.ended);
  a.opt("Error", r.error);
  if (A::kReading || r.data != DataOutcome()) a("Data", r.data);
}
template <class A>
void fields(A& a, HomeProgress& p) {
  if (A::kReading || p.prior) a("Prior", p.prior);
  a.opt("Runs", p.runs);
  a.opt("Verdicts", p.verdicts);
}
template <class A>
void fields(A& a, HomeChange& c) {
  a("Stack", c.stack);
  a("Action", c.action);
  a("Home", c.home);
}

}  // namespace panal
