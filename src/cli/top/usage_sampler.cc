#include "cli/top/usage_sampler.h"

#include <algorithm>
#include <atomic>
#include <thread>

namespace panal::cli {

static constexpr size_t kMaxSamplesPerRound = 200;
static constexpr size_t kMaxParallelSamples = 16;

UsageSampler::Sample UsageSampler::next_sample(const client::ContainerStats& stats, const Sample& previous) {
  Sample out;
  out.cpu_seconds = static_cast<double>(stats.cpu_ns) / 1e9;
  if (stats.time) out.time_seconds = std::chrono::duration<double>(stats.time->time_since_epoch()).count();
  out.usage.memory = static_cast<double>(stats.memory_bytes);
  // CPU usage is a rate, so it needs an earlier sample. A lower CPU time means that the container restarted.
  const bool is_later_sample = previous.time_seconds > 0 && out.time_seconds > previous.time_seconds &&
                               out.cpu_seconds >= previous.cpu_seconds;
  if (is_later_sample)
    out.usage.cpus = (out.cpu_seconds - previous.cpu_seconds) / (out.time_seconds - previous.time_seconds);
  return out;
}

void UsageSampler::sample(const std::vector<std::string>& containers) {
  const size_t count = std::min(containers.size(), kMaxSamplesPerRound);
  const size_t first = next_index_;
  next_index_ = containers.size() > kMaxSamplesPerRound ? (first + count) % containers.size() : 0;
  std::vector<std::optional<client::ContainerStats>> responses(count);
  std::atomic<size_t> next = 0;
  const auto worker = [&] {
    for (size_t i = next++; i < count; i = next++) {
      const std::string& id = containers[(first + i) % containers.size()];
      // A container without a response keeps its previous sample.
      (void)daemon_.containers().stats(id, client::StatsMode::kOneShot, [&](client::ContainerStats stats) {
        responses[i] = std::move(stats);
      });
    }
  };
  // The threads are joined at the end of this block.
  {
    std::vector<std::jthread> threads;
    threads.reserve(std::min(count, kMaxParallelSamples));
    for (size_t i = 0; i < std::min(count, kMaxParallelSamples); ++i) threads.emplace_back(worker);
  }
  for (size_t i = 0; i < count; ++i) {
    const std::string& id = containers[(first + i) % containers.size()];
    if (responses[i]) samples_[id] = next_sample(*responses[i], samples_[id]);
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
