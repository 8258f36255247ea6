#include "manager/raft_timing.h"

#include <algorithm>

namespace panal {

static constexpr int64_t kRoundTripsPerElection = 20;
// The timeout changes in whole steps, so that jitter rarely changes it.
static constexpr int64_t kElectionStepMs = 350;
static constexpr int64_t kMaxElectionMs = 10'000;
// The shortest of a member's last samples is its round-trip time; the others include queues and stalls. One
// stall delays at most the four calls that are in flight, so an estimate needs more samples than that.
static constexpr size_t kMinSamples = 6, kMaxSamples = 16;
static constexpr Duration kSampleLifetime = 1min;

void RaftTiming::record_round_trip(raft::Id id, Duration duration, MonoTime now) {
  std::erase_if(samples_,
                [now](const auto& entry) { return now - entry.second.last_recorded > kSampleLifetime; });
  Samples& samples = samples_[id];
  samples.last_recorded = now;
  samples.recent.push_back(duration);
  if (samples.recent.size() > kMaxSamples) samples.recent.pop_front();

  Duration longest{};
  for (const auto& [member, other] : samples_)
    if (other.recent.size() >= kMinSamples) longest = std::max(longest, std::ranges::min(other.recent));

  const int64_t needed_ms = longest * kRoundTripsPerElection / 1ms;
  const int64_t steps = (needed_ms + kElectionStepMs - 1) / kElectionStepMs;
  timeouts_.election_ms =
      static_cast<uint32_t>(std::clamp<int64_t>(steps * kElectionStepMs, kElectionMs, kMaxElectionMs));
  timeouts_.heartbeat_ms = timeouts_.election_ms * kHeartbeatMs / kElectionMs;
}

}  // namespace panal
