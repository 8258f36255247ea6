// Decides which messages of one session carry the node's facts: the first one after enable(), and then one
// after each change, at a limited rate.
#pragma once
#include "agent/fact_source.h"
#include "io/timer.h"

namespace panal {

class FactSender {
 public:
  // `source` may be null. It notifies `wake` when facts have become due.
  FactSender(Loop& loop, const CancelToken& stop, FactSource* source, Event& wake);

  // Call it with each update from the leader. Before the first one, the manager may still reject the session.
  void enable(uint32_t heartbeat_factor);
  bool is_due() const { return has_news() && loop_.now() >= next_report_at_; }
  // Returns the facts if they are due, and records them as sent.
  std::optional<NodeFacts> take();

 private:
  bool has_news() const;
  void schedule();

  Loop& loop_;
  const FactSource* source_;
  Event& wake_;
  std::optional<Duration> interval_;  // The least time between two reports; unset until enable().
  MonoTime next_report_at_;
  uint64_t sent_version_ = 0;
  Timer timer_;
  Subscription subscription_;
};

}  // namespace panal
