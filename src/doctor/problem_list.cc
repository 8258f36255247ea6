#include "doctor/problem_list.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/terminal_text.h"

namespace panal {

static constexpr size_t kMaxProblemWarnings = 10;

void attribute_to_node(Problem& problem, const std::string& node_id, const std::string& node_name) {
  const std::string node = node_id.empty() ? "host" : "node/" + node_id;
  problem.object = problem.object.empty() ? node : node + "/" + problem.object;
  problem.node = node_name;
  problem.run_on = node_name;
  problem.caused_by.insert(ProblemSubject::node(node_id));
  // A disk that is only almost full breaks nothing yet.
  if (problem.kind.has_check_of(ProblemKind::kDiskFull) && problem.extent == ProblemExtent::kTotal)
    problem.subject = ProblemSubject::disk(node_id);
}

void ProblemHistory::record(DoctorReport& report, WallTime now) {
  std::map<Identity, WallTime> current;
  std::map<Identity, size_t> counts;
  for (std::vector<Problem>* list : {&report.problems, &report.hints}) {
    for (Problem& problem : *list) {
      if (problem.object.empty()) problem.object = "swarm";
      if (const size_t count = ++counts[{problem.kind.name(), problem.object}]; count > 1)
        problem.object += fmt::format("#{}", count);

      const Identity identity{problem.kind.name(), problem.object};
      if (const auto known = since_.find(identity); known != since_.end())
        problem.since = known->second;
      else if (problem.since == WallTime{} || problem.since > now)
        problem.since = now;
      problem.since = std::chrono::floor<std::chrono::seconds>(problem.since);
      current[identity] = problem.since;
    }
  }
  since_ = std::move(current);
}

// Docker's clients print a warning as it is, and messages quote hostnames, labels and the errors of tasks.
static std::string warning_line(const Problem& problem) {
  std::string line = "WARNING: " + problem.message;
  std::ranges::replace_if(line, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  return escape_control_characters(line);
}

// Swarm.Warnings has these, and GET /info repeats that field in its Warnings, as Docker does.
static bool is_swarm_warning(const Problem& problem) {
  return problem.kind == ProblemKind::kManagersEven || problem.kind == ProblemKind::kManagerLog ||
         problem.kind == ProblemKind::kNodeTransport;
}

// Scripts take any warning of `docker info` for a fault. Many users choose these setups, and a failed
// deployment is a hint only once its client has reported it.
static bool is_quiet_hint(const Problem& problem) {
  return problem.kind == ProblemKind::kSingleManager || problem.kind == ProblemKind::kVolumesWithoutBackup ||
         problem.kind == ProblemKind::kNoHealthCheck || problem.kind == ProblemKind::kDeploymentFailed ||
         problem.kind == ProblemKind::kProjectChanged;
}

std::vector<std::string> problem_warnings(const DoctorReport& report) {
  std::vector<std::string> lines;
  size_t count = 0;
  for (const std::vector<Problem>* list : {&report.problems, &report.hints})
    for (const Problem& problem : *list)
      if (!is_swarm_warning(problem) && !(list == &report.hints && is_quiet_hint(problem)) &&
          ++count <= kMaxProblemWarnings)
        lines.push_back(warning_line(problem));
  if (count > lines.size())
    lines.push_back(
        fmt::format("WARNING: `panal doctor` lists {} more, and the fixes.", count - lines.size()));
  return lines;
}

}  // namespace panal
