// Adds what the history knows to a problem. It does no I/O.
#pragma once
#include "model/doctor_report.h"
#include "model/history.h"

namespace panal::history {

constexpr std::chrono::days kExplainedPeriod{7};

bool is_about_workload(const Problem& problem);
// `kills` are the events of all workloads that were killed for lack of memory, the newest first.
void explain_with_kills(Problem& problem, const std::vector<TimelineEvent>& kills);

}  // namespace panal::history
