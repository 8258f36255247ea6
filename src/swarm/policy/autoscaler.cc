#include "swarm/policy/autoscaler.h"

#include <algorithm>
#include <cmath>

#include "swarm/orchestrator/service_slots.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/spec/policies.h"

namespace panal {

static constexpr Duration kWindow = 15s;   // that a task's load is a mean of, or the shorter calm-down time
static constexpr Duration kShortest = 2s;  // two readings closer than this say little
static constexpr double kTolerance = 0.1;  // a load that is so near to the wanted one is right
static constexpr double kProcessor = 1e9;  // nanoseconds of it in a second

static std::optional<Autoscale> autoscale_of(const ServiceSpec& spec) {
  if (spec.mode != ServiceMode::kReplicated || !spec.labels.contains(kAutoscale)) return std::nullopt;
  const auto asked = policies_of(spec);
  return asked ? asked->autoscale : std::nullopt;
}

bool counts_requests(const ServiceSpec& spec) {
  const auto asked = autoscale_of(spec);
  return asked && asked->requests;
}

void begin_scale(Service& s, ServiceSpec& next) {
  const auto asked = autoscale_of(next);
  const uint64_t now = replicas_of(s);
  const bool same = next.replicas == now || next.replicas == s.spec.replicas;
  uint64_t wanted = next.replicas;
  if (asked && s.scaled != 0 && same) {
    wanted = now;
    next.replicas = s.spec.replicas;
  }
  s.scaled = asked ? std::clamp(wanted, asked->least, asked->most) : 0;
}

void Autoscaler::hear(const std::string& task_id, const TaskUsage& usage, MonoTime now) {
  auto& readings = readings_[task_id];
  readings.push_back({now, usage});
  while (readings.size() > 2 && now - readings[1].at >= kWindow) readings.pop_front();
}

std::optional<Autoscaler::Load> Autoscaler::load_of(const std::string& task_id, MonoTime now,
                                                    Duration window) const {
  const auto known = readings_.find(task_id);
  if (known == readings_.end()) return std::nullopt;
  const Reading& last = known->second.back();
  auto begin = known->second.begin();
  while (std::next(begin) != known->second.end() && last.at - std::next(begin)->at >= window) ++begin;
  const Reading& first = *begin;
  if (last.at - first.at < kShortest || now - last.at > kWindow) return std::nullopt;
  const double seconds = std::chrono::duration<double>(last.at - first.at).count();
  const auto rate = [&](uint64_t before, uint64_t after) {
    return after > before ? static_cast<double>(after - before) / seconds : 0;
  };
  Load load{.cpu_ns = rate(first.usage.cpu_ns, last.usage.cpu_ns),
            .connections = rate(first.usage.connections, last.usage.connections),
            .memory_bytes = static_cast<double>(last.usage.memory_bytes)};
  if (first.usage.requests && last.usage.requests)
    load.requests = rate(*first.usage.requests, *last.usage.requests);
  return load;
}

// Nothing while an update is under way, or while too little is known.
std::optional<uint64_t> Autoscaler::advise(const Draft& draft, const Service& s, MonoTime now) const {
  const auto asked = autoscale_of(s.spec);
  if (!asked || has_open_update(s)) return std::nullopt;
  const Duration window = std::clamp(std::min(asked->up, asked->down), kShortest, kWindow);
  Load sum;
  double known = 0, running = 0, requests = 0;
  for (const auto& id : draft.tasks_of(s.meta.id)) {
    const ClusterTask& t = *draft.task(id);
    if (!is_wanted(t) || !running_well(t) || !t.serving) continue;
    ++running;
    const auto load = load_of(id, now, window);
    const bool warms_up = !elapsed(draft.now, t.came_up, std::min(kWindow, asked->up));
    if (!load || warms_up || (asked->requests && !load->requests)) continue;
    ++known;
    sum.cpu_ns += load->cpu_ns;
    sum.connections += load->connections;
    requests += load->requests.value_or(0);
    sum.memory_bytes += load->memory_bytes;
  }
  if (known * 2 < running || known == 0) return std::nullopt;
  const auto& limits = s.spec.task.limits;
  const double may_use = limits.nano_cpus > 0 ? static_cast<double>(limits.nano_cpus) : kProcessor;
  double ratio = 0;
  if (asked->cpu) ratio = std::max(ratio, sum.cpu_ns / known / may_use / *asked->cpu);
  if (asked->connections) ratio = std::max(ratio, sum.connections / known / *asked->connections);
  if (asked->requests) ratio = std::max(ratio, requests / known / *asked->requests);
  if (asked->memory && limits.memory_bytes > 0)
    ratio =
        std::max(ratio, sum.memory_bytes / known / static_cast<double>(limits.memory_bytes) / *asked->memory);
  const double tasks = std::abs(ratio - 1) <= kTolerance ? running : std::ceil(running * ratio);
  return static_cast<uint64_t>(
      std::clamp(tasks, static_cast<double>(asked->least), static_cast<double>(asked->most)));
}

void Autoscaler::forget(const Draft& draft) {
  std::erase_if(readings_, [&](const auto& item) { return !draft.task(item.first); });
  std::erase_if(records_, [&](const auto& item) { return !draft.service(item.first); });
}

void Autoscaler::scale(Draft& draft, MonoTime now) {
  forget(draft);
  for (const auto& id : draft.base.by.asking(kAutoscale)) {
    Service s = *draft.service(id);
    const auto advice = s.scaled != 0 ? advise(draft, s, now) : std::nullopt;
    if (!advice) continue;
    const Autoscale asked = *autoscale_of(s.spec);
    const auto [found, fresh] = records_.try_emplace(id);
    Record& record = found->second;
    if (fresh) record.since = now;
    record.advice.push_back({now, *advice});
    while (now - record.advice.front().at > asked.down) record.advice.pop_front();
    const uint64_t most = std::ranges::max(record.advice, {}, &Advice::tasks).tasks;
    const bool grows =
        *advice > s.scaled && (record.changed == MonoTime{} || now - record.changed >= asked.up);
    const bool shrinks = most < s.scaled && now - record.since >= asked.down;
    if ((!grows && !shrinks) || !draft.may_change(id)) continue;
    s.scaled = grows ? *advice : most;
    record.changed = now;
    draft.put(std::move(s));
  }
}

}  // namespace panal
