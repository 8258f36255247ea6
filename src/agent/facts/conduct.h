// Turns samples of one container into what a deployment needs to know: whether it has served, and whether it
// still writes. This code does no I/O.
#pragma once
#include <cstdint>
#include <optional>

#include "base/time.h"

namespace panal {

// Spans all runs of a container.
class ServiceRecord {
 public:
  void observe(bool is_serving, MonoTime now);
  // The container may have served without being seen to.
  void add_gap();

  bool may_have_served() const { return may_have_served_; }
  Duration longest_service() const { return longest_service_; }

 private:
  bool may_have_served_ = false;
  std::optional<MonoTime> serving_since_;
  Duration longest_service_{0};
};

// The sums over the processes of a container. They fall when a process leaves it.
struct ProcessTotals {
  int64_t dirtied_bytes = 0;  // of files on a disk, whether or not they have been flushed
  int64_t written_bytes = 0;  // to anything but the container's log
  int64_t read_bytes = 0;     // from a disk
  Duration cpu_time{0};
};

// Spans one run of a container.
class ActivityMeter {
 public:
  explicit ActivityMeter(MonoTime started) : sampled_at_(started), last_write_(started) {}

  void observe(const ProcessTotals& totals, MonoTime now);
  // Up to the last sample, since the last write or else the start.
  Duration idle_time() const { return sampled_at_ - last_write_; }
  bool is_busy() const;

 private:
  ProcessTotals totals_;
  MonoTime sampled_at_, last_write_;
  std::optional<MonoTime> last_dirtying_, last_work_;
};

}  // namespace panal
