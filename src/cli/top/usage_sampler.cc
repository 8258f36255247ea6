// Samples the CPU and memory usage of containers for `panal top`.
#include <algorithm>
#include <atomic>
#include <thread>

#include "base/text.h"
#include "base/time.h"
#include "cli/top/view.h"
#include "client/engine_types.h"

namespace panal::cli {

static constexpr size_t kMaxSamplesPerRound = 200, kMaxParallelSamples = 16;

UsageSampler::Sample UsageSampler::parse_sample(const Json& stats, const Sample& previous) {
  Sample out;
  out.cpu_seconds = static_cast<double>(int_at(stats, {"cpu_stats", "cpu_usage", "total_usage"})) / 1e9;
  const auto read = parse_rfc3339(string_at(stats, {"read"}));
  if (read) out.time_seconds = std::chrono::duration<double>(read->time_since_epoch()).count();
  out.usage.memory = static_cast<double>(client::ContainerStats::decode(stats).memory_bytes);
  const bool is_later_sample = previous.time_seconds > 0 && out.time_seconds > previous.time_seconds &&
                               out.cpu_seconds >= previous.cpu_seconds;
  if (is_later_sample)
    out.usage.cpus = (out.cpu_seconds - previous.cpu_seconds) / (out.time_seconds - previous.time_seconds);
  return out;
}

void UsageSampler::sample(const std::vector<std::string>& containers) {
  const size_t count = std::min(containers.size(), kMaxSamplesPerRound), first = next_index_;
  next_index_ = containers.size() > kMaxSamplesPerRound ? (first + count) % containers.size() : 0;
  std::vector<Json> responses(count);
  std::atomic<size_t> next = 0;
  const auto worker = [&] {
    Client engine = engine_;  // Each thread needs its own client.
    for (size_t i = next++; i < count; i = next++) {
      const std::string& id = containers[(first + i) % containers.size()];
      if (auto response = engine.get("/containers/" + url_encode(id) + "/stats?stream=0&one-shot=1"))
        responses[i] = std::move(*response);
    }
  };
  {
    std::vector<std::jthread> threads;
    for (size_t i = 0; i < std::min(count, kMaxParallelSamples); ++i) threads.emplace_back(worker);
  }
  for (size_t i = 0; i < count; ++i) {
    const std::string& id = containers[(first + i) % containers.size()];
    if (responses[i].is_object()) samples_[id] = parse_sample(responses[i], samples_[id]);
  }
  std::erase_if(samples_, [&](const auto& entry) {
    return std::ranges::find(containers, entry.first) == containers.end();
  });
}

ResourceUsage UsageSampler::usage_of(const std::string& container) const {
  const auto found = samples_.find(container);
  return found == samples_.end() ? ResourceUsage{} : found->second.usage;
}

}  // namespace panal::cli
