// Turns the path reports of nodes into what users see: a list of paths, the pairs of nodes that cannot talk,
// and warnings about a plain transport that crosses the internet. The leader passes the reports of all nodes,
// and any other node can pass its own. This code does no I/O.
//
// A path is the way that overlay and routing mesh packets take from one node to another. The plain transport
// sends them without WireGuard.
#pragma once
#include <algorithm>

#include "model/cluster.h"
#include "model/path_report.h"
#include "model/swarm_paths.h"
#include "model/swarm_transport.h"

namespace panal {

using PathReports = std::map<std::string, PathReport>;  // By the ID of the reporting node.

struct PathQuery {
  bool lists_paths = false;           // Otherwise the result has only problems and warnings.
  std::vector<std::string> node_ids;  // If there are any, only the paths from and to these nodes are listed.
};
template <class A>
void fields(A& a, PathQuery& query) {
  a.opt("Paths", query.lists_paths);
  a.opt("Nodes", query.node_ids);
}

// The limits of one result. A note says if they have cut it.
constexpr size_t kMaxListedPaths = 4096, kMaxPathProblems = 256;

// Returns the problems and warnings, and also the paths if the query asks for them. `nodes` is sorted by ID.
// Nodes that are down cause no problems and no warnings.
SwarmPaths summarize_paths(const std::vector<const Node*>& nodes, const TransportSettings& transport,
                           const PathReports& reports, const PathQuery& query);

// Returns the messages of the first few problems in one line, with the number of the others.
std::string describe_problems(const std::vector<const PathProblem*>& problems);

// Limits the size of a report from another node, and replaces the control characters in its text.
PathReport sanitize_report(PathReport report);

// The leader keeps all reports in memory, so they get shorter as the swarm grows. Agents choose their paths
// within this limit, and the leader enforces it.
constexpr size_t max_paths_per_report(size_t node_count) {
  constexpr size_t kMaxPathsInSwarm = 40'000, kMinReportedPaths = 4;
  return std::clamp(kMaxPathsInSwarm / std::max<size_t>(node_count, 1), kMinReportedPaths, kMaxReportedPaths);
}

}  // namespace panal
