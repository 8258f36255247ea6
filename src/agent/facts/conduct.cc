#include "agent/facts/conduct.h"

#include <algorithm>

namespace panal {

// The kernel counts only the first write to a page until it has flushed that, by default within this time.
static constexpr Duration kWritebackDelay = 35s;
static constexpr Duration kBusyPeriod = 15s;
static constexpr int kBusyCpuPercent = 10;

void ServiceRecord::observe(bool is_serving, MonoTime now) {
  if (!is_serving) return serving_since_.reset();
  may_have_served_ = true;
  if (!serving_since_) serving_since_ = now;
  longest_service_ = std::max(longest_service_, now - *serving_since_);
}

void ServiceRecord::add_gap() {
  may_have_served_ = true;
  serving_since_.reset();
}

void ActivityMeter::observe(const ProcessTotals& totals, MonoTime now) {
  const bool has_dirtied = totals.dirtied_bytes > totals_.dirtied_bytes;
  const bool has_dirty_page = last_dirtying_ && now - *last_dirtying_ <= kWritebackDelay;
  if (has_dirtied) last_dirtying_ = now;
  if (has_dirtied || (has_dirty_page && totals.written_bytes > totals_.written_bytes)) last_write_ = now;

  const bool has_computed = totals.cpu_time - totals_.cpu_time > (now - sampled_at_) / 100 * kBusyCpuPercent;
  if (has_computed || totals.read_bytes > totals_.read_bytes) last_work_ = now;
  totals_ = totals;
  sampled_at_ = now;
}

bool ActivityMeter::is_busy() const { return last_work_ && sampled_at_ - *last_work_ < kBusyPeriod; }

}  // namespace panal
