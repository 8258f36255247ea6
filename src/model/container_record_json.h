// The JSON encoding of a stored container record. The keys are Panal's own, and they are frozen. Include this
// header only in .cc files.
#pragma once
#include "model/container_json.h"

namespace panal {

template <class A>
void fields(A& a, MountPoint& m) {
  a("Type", m.type);
  a.opt("Name", m.name);
  a("Source", m.source);
  a("Destination", m.destination);
  a.opt("Driver", m.driver);
  a("Mode", m.mode);
  a("RW", m.rw);
  a("Propagation", m.propagation);
  a.opt("Subpath", m.subpath);
  a.opt("CopyUp", m.copy_up);
  a.opt("TmpfsSizeBytes", m.tmpfs_size_bytes);
  a.opt("TmpfsMode", m.tmpfs_mode);
  a("Recursive", m.recursive);
  a.opt("RoRecursive", m.ro_recursive);
  a.opt("ImageId", m.image_id);
  a.opt("Layers", m.layers);
}
template <class A>
void fields(A& a, PublishedPort& p) {
  a("HostIp", p.host_ip);
  a("HostPort", p.host_port);
  a("Port", p.port);
  a("Protocol", p.protocol);
  a.opt("To", p.container_ip);
  a.opt("Routed", p.routed);
}
template <class A>
void fields(A& a, HealthResult& r) {
  time_field(a, "Start", r.start);
  time_field(a, "End", r.end);
  a("ExitCode", r.exit_code);
  a("Output", r.output);
}
template <class A>
void fields(A& a, ContainerState& s) {
  a("Phase", s.phase);
  a("OOMKilled", s.oom_killed);
  a("Pid", s.pid);
  a("PidStart", s.pid_start);
  a("ConmonPid", s.conmon_pid);
  a.opt("RootUid", s.root_uid);
  a.opt("RootGid", s.root_gid);
  a.opt("Boot", s.boot_id);
  a.opt("CutShort", s.interrupted);
  a.opt("Lost", s.was_lost);
  a.opt("Cgroup", s.cgroup);
  a.opt("Disks", s.disks);
  a("ExitCode", s.exit_code);
  a("Error", s.error);
  time_field(a, "StartedAt", s.started_at);
  time_field(a, "FinishedAt", s.finished_at);
  a("Health", s.health);
  a("HealthFailures", s.health_failures);
  a.opt("HealthLog", s.health_log);
}
// Reads or writes the desired state, whose key is "Wish", and infers it for a record that lacks the key.
// "StoppedByUser" is still written, because older releases do not know the desired state.
template <class A>
void desired_state_fields(A& a, Container& c) {
  bool stopped_by_user = c.desired_state == DesiredState::kStopped;
  a("StoppedByUser", stopped_by_user);
  if constexpr (A::kReading) {
    std::optional<DesiredState> desired_state;
    a("Wish", desired_state);
    c.desired_state = desired_state ? *desired_state : infer_desired_state(c, stopped_by_user);
  } else {
    a("Wish", c.desired_state);
  }
}
template <class A>
void fields(A& a, Container& c) {
  a("Id", c.id);
  a("Name", c.name);
  a("ImageId", c.image_id);
  a("ImageRef", c.image_ref);
  a.opt("ImageIndex", c.image_index);
  a("Path", c.path);
  a("Args", c.args);
  time_field(a, "Created", c.created);
  a("Config", c.config);
  a("HostConfig", c.host);
  a("State", c.state);
  a("Mounts", c.mounts);
  a("Networks", c.networks);
  a("Ports", c.ports);
  a("Layers", c.layers);
  a("Hostname", c.hostname);
  a("RestartCount", c.restart_count);
  a.opt("VolumesGo", c.remove_volumes);
  a.opt("OfBuild", c.is_build_step);
  a.opt("IngressProxy", c.is_system);
  a("ManagedBySwarm", c.managed_by_swarm);
  a.opt("PausedToCopy", c.paused_for_commit);
  a.opt("LeftNone", c.left_none_network);
  desired_state_fields(a, c);
}

PANAL_JSON(extern, Container)

}  // namespace panal
