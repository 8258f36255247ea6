#include "swarm/orchestrator/service_update.h"

#include <algorithm>

#include "swarm/orchestrator/service_slots.h"
#include "swarm/policy/autoscaler.h"
#include "swarm/policy/job_schedule.h"
#include "swarm/scheduler/scheduler.h"

namespace panal {

bool rolling_back(const Service& s) { return s.update && s.update->state.starts_with("rollback"); }

bool has_open_update(const Service& s) { return s.update && s.update->completed == WallTime{}; }

UpdateConfig update_config(const Service& s) {
  const auto& chosen = rolling_back(s) && has_open_update(s) ? s.spec.rollback : s.spec.update;
  UpdateConfig c = chosen.value_or(UpdateConfig{});
  if (c.monitor == 0) c.monitor = 5'000'000'000;
  return c;
}

bool one_copy(const Service& s) {
  return s.spec.mode == ServiceMode::kReplicated && s.scaled == 0 && s.spec.replicas == 1 &&
         update_config(s).order != "start-first";
}

// By a clock that was set back it would be for ever.
bool keeps_singles(const Node& node, WallTime now) {
  return node.keeps_until > now && node.keeps_until <= now + kSinglesStay;
}

bool running_well(const ClusterTask& t) { return t.status.state == TaskState::kRunning && t.status.healthy; }

bool same_tasks(const TaskSpec& a, const std::vector<PortConfig>& a_ports, const TaskSpec& b,
                const std::vector<PortConfig>& b_ports) {
  const auto host = [](const std::vector<PortConfig>& ports) {
    std::vector<PortConfig> out;
    std::ranges::copy_if(ports, std::back_inserter(out),
                         [](const PortConfig& p) { return p.mode == "host"; });
    return out;
  };
  const auto ingress = [](const std::vector<PortConfig>& ports) {
    return std::ranges::any_of(ports, [](const PortConfig& p) { return p.mode == "ingress"; });
  };
  return a == b && ingress(a_ports) == ingress(b_ports) && host(a_ports) == host(b_ports);
}

bool lived_longer(const ClusterTask& t, int64_t nanoseconds) {
  return t.came_up != WallTime{} && t.status.time - t.came_up > Duration(nanoseconds);
}

bool keeps_task(const ClusterTask& t, const ServiceSpec& spec, const Node* node) {
  if (t.spec.placement == spec.task.placement) return same_tasks(t.spec, t.ports, spec.task, spec.ports);
  TaskSpec moved = t.spec;
  moved.placement = spec.task.placement;
  return (!node || suits(moved, *node)) && same_tasks(moved, t.ports, spec.task, spec.ports);
}

void note_status(ClusterTask& t, TaskStatus status, WallTime now) {
  if (t.came_up == WallTime{} && running_well(t)) t.came_up = t.status.time;  // as an older manager left it
  t.status = std::move(status);
  t.status.time = now;
  if (t.came_up != WallTime{} || !(running_well(t) || terminal(t.status.state))) return;
  t.came_up = now;
  // Who was told to stop before it ran leaves its turn to its successor.
  if (t.turn == WallTime{} && t.verdict == Verdict::kOpen && (running_well(t) || ended_itself(t)))
    t.turn = now;
}

void take_first_spec(Service& s, ServiceSpec spec, WallTime now) {
  begin_scale(s, spec);
  s.spec = std::move(spec);
  s.spec_version = 1;
  begin_timetable(s, nullptr, now);
  if (is_job(s.spec.mode) && !has_timetable(s.spec)) s.last_run = now;
}

// The previous spec is the one that was left.
static void change_job(Service& job, bool back, WallTime now) {
  begin_timetable(job, &*job.previous, now);
  const bool forced = !back && job.spec.task.force_update != job.previous->task.force_update;
  if (has_timetable(job.spec)) {
    if (forced) begin_run(job, now);
    return;
  }
  ++job.spec_version;
  job.last_run = now;
}

void change_spec(Service& s, ServiceSpec next, bool back, WallTime now) {
  const bool replace = !same_tasks(s.spec.task, s.spec.ports, next.task, next.ports),
             open = has_open_update(s);
  begin_scale(s, next);
  ServiceSpec before = std::exchange(s.spec, std::move(next));
  if (back) {
    std::swap(s.registry_auth, s.previous_auth);
    s.previous = std::move(before);
  } else if (replace || !open) {  // else a rollback still leaves what is being rolled out
    s.previous_auth = s.registry_auth;
    s.previous = std::move(before);
  }
  if (is_job(s.spec.mode)) return change_job(s, back, now);
  s.spec_version += replace;
  if (back) {
    s.update = UpdateStatus{"rollback_started", "manually requested rollback", now, {}, s.spec_version};
  } else if (replace) {
    s.update = UpdateStatus{"updating", "update in progress", now, {}, s.spec_version};
  } else if (!open) {
    s.update = std::nullopt;
  } else {  // what is under way goes on, what was paused is taken up again; both begin to count anew
    const bool rolling = rolling_back(s);
    s.update = UpdateStatus{rolling ? "rollback_started" : "updating",
                            rolling ? s.update->message : "update in progress",
                            now,
                            {},
                            s.spec_version};
  }
}

void return_to_previous(Service& s, std::string why, WallTime now) {
  begin_scale(s, *s.previous);
  s.spec = std::move(*s.previous);
  s.previous.reset();
  s.registry_auth = std::exchange(s.previous_auth, "");
  ++s.spec_version;
  const WallTime started = s.update ? s.update->started : now;
  s.update = UpdateStatus{"rollback_started", std::move(why), started, {}, s.spec_version};
}

}  // namespace panal
