#include "api/metrics/node_sampler.h"

#include "agent/task_container.h"
#include "base/json.h"
#include "doctor/certificate_file.h"
#include "monitor/sampler.h"
#include "node/swarm_node.h"
#include "swarm/transport.h"

namespace panal {

static constexpr const char* kMetricsMethod = "/panal.Node/Metrics";
static constexpr Duration kRequestTimeout = 5s;
static constexpr Duration kRemoteWait = 100ms;
static constexpr Duration kLocalWait = 1s;
static constexpr Duration kMaxSampleAge = 5min;  // Prometheus considers older values stale, too

template <class A>
void fields(A& a, LatencyHistogram& histogram) {
  a("Counts", histogram.counts);
  a("Sum", histogram.sum_ns);
}
template <class A>
void fields(A& a, TaskSample& task) {
  a("CPU", task.cpu_ns);
  a("Memory", task.memory_bytes);
}
template <class A>
void fields(A& a, DiskSample& disk) {
  a("Size", disk.size_bytes);
  a("Free", disk.free_bytes);
}
template <class A>
void fields(A& a, NodeSample& sample) {
  a.opt("Disk", sample.disk);
  a.opt("CertificateExpiry", sample.certificate_expiry);
  a.opt("CommitLatency", sample.commit_latency);
  a.opt("Tasks", sample.tasks);
}

NodeSampler::NodeSampler(ApiDeps& deps, Crypto& crypto, const ClusterCounters& counters)
    : deps_(deps), crypto_(crypto), counters_(counters) {
  const auto respond = [this](Peer, std::string) -> Task<Result<std::string>> {
    CO_TRY(const NodeSample sample, co_await sample_this_node());
    co_return encode_json(sample);
  };
  deps_.swarm.transport().serve(kMetricsMethod, {"manager"}, respond);
}

Task<Result<NodeSample>> NodeSampler::sample_this_node() {
  const std::string data_root = deps_.system_info.data_root;
  const auto is_task = [](const Container& container) { return !task_id_of(container).empty(); };
  const NodeUsage usage = co_await sample_node(deps_.loop, deps_.containers, data_root, is_task);
  NodeSample sample;
  if (const auto& host = usage.host)
    sample.disk = {static_cast<int64_t>(host->disk_bytes),
                   static_cast<int64_t>(host->disk_bytes - host->used_disk_bytes)};
  for (const ContainerUsage& task : usage.containers)
    sample.tasks[task_id_of(task.live->record)] = {static_cast<uint64_t>(task.cpu_time.count()),
                                                   task.memory_bytes};

  if (const auto certificate = read_node_certificate(crypto_, data_root))
    sample.certificate_expiry = certificate->expires.time_since_epoch() / 1s;
  if (deps_.swarm.manager()) sample.commit_latency = counters_.commit_latency();
  co_return sample;
}

Task<Result<NodeSample>> NodeSampler::request_sample(std::string address) {
  CO_TRY(const std::string response,
         co_await deps_.swarm.transport().call(address, kMetricsMethod, "{}", kRequestTimeout));
  co_return decode_json<NodeSample>(response);
}

// Replaces the target's sample, or clears it on failure. Without an address, it samples this node.
Task<void> NodeSampler::refresh(std::shared_ptr<Target> target, std::optional<std::string> address) {
  target->in_flight = true;
  const MonoTime started = deps_.loop.now();
  auto request = address ? request_sample(*address) : sample_this_node();
  auto sample = co_await std::move(request);

  target->in_flight = false;
  target->sampled_at = deps_.loop.now();
  target->is_slow = !sample && target->sampled_at - started > kRemoteWait;
  target->sample.reset();
  if (sample) target->sample = std::move(*sample);
  refreshed_.notify(deps_.loop);
}

Task<NodeSamples> NodeSampler::collect() {
  Loop& loop = deps_.loop;
  std::map<std::string, std::optional<std::string>> addresses;  // none for this node
  if (const ManagerPtr manager = deps_.swarm.manager())
    for (const auto& [id, node] : manager->store().nodes)
      if (node.state != NodeState::kDown && !node.address.empty())
        addresses[id] = peer_address(manager->store().cluster.transport, node);
  addresses[deps_.swarm.node_id()] = std::nullopt;
  std::erase_if(targets_, [&](const auto& entry) { return !addresses.contains(entry.first); });

  const MonoTime started = loop.now();
  std::vector<std::pair<std::shared_ptr<Target>, MonoTime>> awaited;
  for (const auto& [id, address] : addresses) {
    std::shared_ptr<Target>& target = targets_[id];
    if (!target) target = std::make_shared<Target>();
    // The scrape does not wait for another node whose last request was slow to fail or is still in flight.
    const bool is_late = target->is_slow || target->in_flight;
    if (!address || !is_late) awaited.emplace_back(target, started + (address ? kRemoteWait : kLocalWait));
    if (!target->in_flight) scope_.spawn(refresh(target, address));
  }
  for (const auto& [target, deadline] : awaited)
    (void)co_await refreshed_.wait_until(loop, [&] { return !target->in_flight; }, deadline - loop.now());

  NodeSamples samples;
  for (const auto& [id, target] : targets_)
    if (target->sample && loop.now() - target->sampled_at < kMaxSampleAge) samples[id] = *target->sample;
  co_return samples;
}

}  // namespace panal
