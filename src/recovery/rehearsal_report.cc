#include "recovery/rehearsal_report.h"

#include <fmt/core.h>

#include "swarm/spec/held_tasks.h"
#include "swarm/spec/rehearsal.h"

namespace panal {

void report_rehearsal(const Store* store, DoctorReport& report) {
  report.notes.emplace_back(
      "This rehearsal sends no alerts or remote logs, orders no certificates, runs no scheduled jobs and "
      "follows no tags.");
  if (!store) return;
  std::map<std::string, std::string> reasons;
  for (const auto& [id, task] : store->tasks)
    if (find_restore_hold(*store, task) == kRehearsalHold)
      reasons[task.service_name] = find_rehearsal_conflict(*store, task);
  for (const auto& [service, reason] : reasons) {
    report.notes.push_back(
        fmt::format("Service {} is not part of the rehearsal, because {}.", service, reason));
    std::erase_if(report.problems, [&](const Problem& problem) {
      return problem.kind == ProblemKind::kServiceTasks && problem.object == "service/" + service;
    });
  }
}

}  // namespace panal
