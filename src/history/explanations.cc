#include "history/explanations.h"

#include <fmt/core.h>

namespace panal::history {

bool is_about_workload(const Problem& problem) {
  return problem.subject.type == ProblemSubject::Type::kService ||
         problem.subject.type == ProblemSubject::Type::kContainer;
}

static bool is_about(const Problem& problem, const TimelineEvent& event) {
  if (problem.subject.type == ProblemSubject::Type::kService)
    return problem.subject.id == event.workload.incarnation;
  return problem.subject.type == ProblemSubject::Type::kContainer && problem.node == event.node &&
         problem.object.ends_with("/" + event.container);
}

void explain_with_kills(Problem& problem, const std::vector<TimelineEvent>& kills) {
  const TimelineEvent* latest = nullptr;
  WallTime first = WallTime::max();
  int64_t count = 0;
  for (const TimelineEvent& kill : kills) {
    if (!is_about(problem, kill)) continue;
    if (!latest) latest = &kill;
    first = std::min(first, kill.first_time);
    count += kill.count;
  }
  if (!latest) return;
  const std::string time = rfc3339(first);
  problem.message += fmt::format(" It was killed for lack of memory {} {} {} UTC; {}.",
                                 count == 1 ? "on" : fmt::format("{} times since", count), time.substr(0, 10),
                                 time.substr(11, 5), latest->detail);
}

}  // namespace panal::history
