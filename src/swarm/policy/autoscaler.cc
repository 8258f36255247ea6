#include "swarm/policy/autoscaler.h"

#include <algorithm>
#include <cmath>

#include "swarm/spec/policies.h"

namespace panal {

static constexpr Duration kWindow = 15s;        // the longest period that a task's load is averaged over
static constexpr Duration kMinSampleSpan = 2s;  // closer samples give no reliable rate
static constexpr double kTolerance = 0.1;       // a load this close to the target is on target
static constexpr double kNanosPerCpu = 1e9;

void Autoscaler::record_usage(const std::string& task_id, const TaskUsage& usage, MonoTime now) {
  auto& samples = samples_[task_id];
  samples.push_back({now, usage});
  // Keep one sample from before the window, so that the samples span all of it.
  while (samples.size() > 2 && now - samples[1].at >= kWindow) samples.pop_front();
}

// Returns the task's rates over about `window`, or nullopt if its samples are stale or too close together.
std::optional<Autoscaler::Load> Autoscaler::load_of(const std::string& task_id, MonoTime now,
                                                    Duration window) const {
  const auto entry = samples_.find(task_id);
  if (entry == samples_.end()) return std::nullopt;
  const Sample& last = entry->second.back();
  auto begin = entry->second.begin();
  while (std::next(begin) != entry->second.end() && last.at - std::next(begin)->at >= window) ++begin;
  const Sample& first = *begin;
  if (last.at - first.at < kMinSampleSpan || now - last.at > kWindow) return std::nullopt;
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

// Returns the replica count that would meet the targets. Returns nullopt while an update is in progress or
// paused, or if fewer than half of the running tasks have usable samples.
std::optional<uint64_t> Autoscaler::recommend(const Draft& draft, const Service& service,
                                              MonoTime now) const {
  const auto policy = autoscale_policy(service.spec);
  if (!policy || has_unfinished_update(service)) return std::nullopt;
  // Short scaling delays shorten the period that the load is averaged over, so that scaling can react in
  // time.
  const Duration window =
      std::clamp(std::min(policy->scale_up_delay, policy->scale_down_delay), kMinSampleSpan, kWindow);
  Load sum;
  double sampled = 0, running = 0, requests = 0;
  for (const auto& id : draft.tasks_of(service.meta.id)) {
    const ClusterTask& task = *draft.task(id);
    if (!should_run(task) || !is_running_healthy(task) || !task.serving) continue;
    ++running;
    const auto load = load_of(id, now, window);
    // A task that has just started counts as running, but its load is not sampled yet.
    const bool is_warming_up =
        !has_elapsed(draft.now, task.started_at, std::min(kWindow, policy->scale_up_delay));
    if (!load || is_warming_up || (policy->requests && !load->requests)) continue;
    ++sampled;
    sum.cpu_ns += load->cpu_ns;
    sum.connections += load->connections;
    requests += load->requests.value_or(0);
    sum.memory_bytes += load->memory_bytes;
  }
  if (sampled * 2 < running || sampled == 0) return std::nullopt;
  const auto& limits = service.spec.task.limits;
  // Without a CPU limit, the target is a fraction of one CPU.
  const double cpu_limit = limits.nano_cpus > 0 ? static_cast<double>(limits.nano_cpus) : kNanosPerCpu;
  // Each metric gives a ratio of the mean load to its target, and the highest one decides.
  double ratio = 0;
  if (policy->cpu) ratio = std::max(ratio, sum.cpu_ns / sampled / cpu_limit / *policy->cpu);
  if (policy->connections) ratio = std::max(ratio, sum.connections / sampled / *policy->connections);
  if (policy->requests) ratio = std::max(ratio, requests / sampled / *policy->requests);
  if (policy->memory && limits.memory_bytes > 0)
    ratio = std::max(ratio,
                     sum.memory_bytes / sampled / static_cast<double>(limits.memory_bytes) / *policy->memory);
  const double tasks = std::abs(ratio - 1) <= kTolerance ? running : std::ceil(running * ratio);
  return static_cast<uint64_t>(std::clamp(tasks, static_cast<double>(policy->min_replicas),
                                          static_cast<double>(policy->max_replicas)));
}

void Autoscaler::prune(const Draft& draft) {
  std::erase_if(samples_, [&](const auto& item) { return !draft.task(item.first); });
  std::erase_if(histories_, [&](const auto& item) { return !draft.service(item.first); });
}

void Autoscaler::scale(Draft& draft, MonoTime now) {
  prune(draft);
  for (const auto& id : draft.base.indexes.services_by_label(kAutoscaleLabel)) {
    Service service = *draft.service(id);
    // The count is 0 unless autoscaling was turned on when the spec was written.
    const auto recommendation = service.scaled_replicas != 0 ? recommend(draft, service, now) : std::nullopt;
    if (!recommendation) continue;
    const AutoscalePolicy policy = *autoscale_policy(service.spec);
    const auto [found, inserted] = histories_.try_emplace(id);
    History& history = found->second;
    if (inserted) history.observed_since = now;
    history.recommendations.push_back({now, *recommendation});
    while (now - history.recommendations.front().at > policy.scale_down_delay)
      history.recommendations.pop_front();
    const uint64_t highest = std::ranges::max(history.recommendations, {}, &Recommendation::tasks).tasks;
    // Scaling up waits for the scale-up delay since the last change. Scaling down waits until this leader has
    // observed the service for the whole scale-down delay.
    const bool grows = *recommendation > service.scaled_replicas &&
                       (history.scaled_at == MonoTime{} || now - history.scaled_at >= policy.scale_up_delay);
    const bool shrinks =
        highest < service.scaled_replicas && now - history.observed_since >= policy.scale_down_delay;
    // can_change() is false if the draft is full, which leaves the change to a later pass.
    if ((!grows && !shrinks) || !draft.can_change(id)) continue;
    service.scaled_replicas = grows ? *recommendation : highest;
    history.scaled_at = now;
    draft.put(std::move(service));
  }
}

}  // namespace panal
