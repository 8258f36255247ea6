#include "agent/fact_sender.h"

#include <algorithm>

namespace panal {

static constexpr Duration kFactReportInterval = 1s;
// The heartbeat factor grows with the number of nodes, so this bounds the rate at which the leader receives
// reports from all of them.
static constexpr Duration kFactReportDelayPerFactor = 100ms;

FactSender::FactSender(Loop& loop, const CancelToken& stop, FactSource* source, Event& wake)
    : loop_(loop), source_(source), wake_(wake), next_report_at_(loop.now()), timer_(loop, stop) {
  if (source) subscription_ = source->changed.subscribe([this] { schedule(); });
}

void FactSender::enable(uint32_t heartbeat_factor) {
  interval_ = kFactReportInterval + kFactReportDelayPerFactor * (static_cast<int64_t>(heartbeat_factor) - 1);
  schedule();
}

// The leader takes a task that a session's first report lacks for one whose sockets are not visible.
bool FactSender::has_news() const {
  return interval_ && source_ && source_->version() != sent_version_ &&
         (sent_version_ != 0 || !source_->lacks_tasks());
}

// The agent sends a message whenever it wakes, so it is not woken before the facts are due.
void FactSender::schedule() {
  if (!has_news() || timer_.is_pending()) return;
  timer_.start(std::max<Duration>(next_report_at_ - loop_.now(), 0s), [this] { wake_.notify(loop_); });
}

std::optional<NodeFacts> FactSender::take() {
  if (!is_due()) return std::nullopt;
  timer_.cancel();
  sent_version_ = source_->version();
  next_report_at_ = loop_.now() + *interval_;
  return *source_->current();
}

}  // namespace panal
