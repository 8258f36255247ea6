#include "doctor/path_checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "swarm/path_summary.h"

namespace panal {

// Returns whether other checks already cover this pair of nodes: the survey has probed the pair, or one of
// the nodes does not respond to the manager, which is reported separately.
static bool is_covered(const PathProblem& problem, const std::map<std::string, NodeSurvey>& surveys) {
  for (const auto& id : {problem.receiver_id, problem.sender_id})
    if (const auto it = surveys.find(id);
        it != surveys.end() && it->second.status == NodeSurvey::Status::kUnreachable)
      return true;
  const auto receiver = surveys.find(problem.receiver_id);
  return receiver != surveys.end() && std::ranges::count(receiver->second.probed_by, problem.sender_id) > 0;
}

void check_paths(const SwarmPaths& paths, const std::map<std::string, NodeSurvey>& surveys,
                 DoctorReport& report) {
  std::map<std::string, std::vector<const PathProblem*>> by_receiver;
  for (const PathProblem& problem : paths.problems)
    if (!is_covered(problem, surveys)) by_receiver[problem.receiver_id].push_back(&problem);
  for (const auto& [id, blocked] : by_receiver)
    report.problems.push_back(
        {.kind = ProblemKind::kPathBlocked,
         .message = describe_problems(blocked) + ", so they send each other no connections.",
         .fix = fmt::format(
             "Open {}/udp on that node and in any firewall between the nodes, and check the result.",
             blocked.front()->port),
         .commands = {"panal node paths"},
         .node = blocked.front()->receiver,
         .object = "node/" + id});
  for (const std::string& warning : paths.warnings)
    report.hints.push_back({.kind = ProblemKind::kPlainTransport,
                            .message = warning,
                            .fix = "Switch to the WireGuard transport.",
                            .commands = {"panal swarm update --transport wireguard"},
                            .object = "swarm",
                            .remedy = Remedy::kRun});
}

}  // namespace panal
