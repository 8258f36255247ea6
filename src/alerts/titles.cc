#include "alerts/titles.h"

#include <fmt/core.h>

#include "base/text.h"

namespace panal {

static constexpr size_t kMaxTitleBytes = 200;

std::string make_problem_title(const Problem& problem) {
  const bool names_node = problem.node.empty() || problem.message.contains(problem.node);
  std::string title = (names_node ? "" : problem.node + ": ") + problem.message;
  title = title.substr(0, title.find(". "));
  if (title.ends_with('.')) title.pop_back();
  if (title.size() <= kMaxTitleBytes) return title;
  return to_utf8(title.substr(0, std::min(title.rfind(' ', kMaxTitleBytes), kMaxTitleBytes))) + " ...";
}

std::string stored_title(const Problem& problem) {
  return problem.message.empty() ? fmt::format("{} ({})", problem.object, problem.kind.name())
                                 : problem.message;
}

std::string summarize_incident(const Incident& incident) {
  if (incident.problems.empty()) return incident.title;
  const std::string first = stored_title(incident.problems.front());
  return incident.problems.size() == 1
             ? first
             : fmt::format("{} problems, including: {}", incident.problems.size(), first);
}

}  // namespace panal
