#include "agent/path_report_sender.h"

namespace panal {

static constexpr Duration kRttReportInterval = 30s;  // It grows with the heartbeat interval.

std::optional<PathReport> PathReportSender::take(const PathReport* report, uint32_t heartbeat_factor,
                                                 MonoTime now) {
  if (!report) return std::nullopt;
  // Round-trip times differ with every probe, so they do not count as a change.
  PathReport stable = *report;
  for (NodePath& path : stable.paths) path.rtt_us = 0;
  const bool has_old_times = !stable.paths.empty() && now - sent_at_ >= kRttReportInterval * heartbeat_factor;
  if (sent_ == stable && !has_old_times) return std::nullopt;
  sent_ = std::move(stable);
  sent_at_ = now;
  return *report;
}

}  // namespace panal
