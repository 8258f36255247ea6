// Decides which heartbeats of one session carry the node's path report. It sends a change with the next one,
// but round-trip times only now and then, because they change with every probe. This code does no I/O.
#pragma once
#include <optional>

#include "base/time.h"
#include "model/path_report.h"

namespace panal {

class PathReportSender {
 public:
  // Returns the report if the next message should carry it. `report` may be null. The leader raises
  // `heartbeat_factor` in a large swarm, which makes the reports of round-trip times less frequent.
  std::optional<PathReport> take(const PathReport* report, uint32_t heartbeat_factor, MonoTime now);

 private:
  std::optional<PathReport> sent_;  // Without round-trip times.
  MonoTime sent_at_;
};

}  // namespace panal
