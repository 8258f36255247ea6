// Gives the API's handlers the state of the paths between nodes, and handles /panal/paths. A path is the
// network connection from one node to another, as the first one has measured it.
#pragma once
#include "api/api.h"
#include "base/json.h"
#include "swarm/path_summary.h"

namespace panal {

// A manager returns what all nodes have reported to the leader. A worker, or a manager that gets no response
// from the leader, returns its own paths. Outside a swarm, the result is empty.
Task<SwarmPaths> collect_paths(ApiDeps& deps, PathQuery query = {});

// Adds the failed paths of a node to its object in a response.
class NodePathProblems {
 public:
  explicit NodePathProblems(SwarmPaths paths) : problems_(std::move(paths.problems)) {}

  // Describes the failed paths to and from the node in its Status.Message, unless it already has a message.
  void add_message(const std::string& node_id, JsonObject& node) const;
  // Appends the failed paths to the node, but not those from it, to its EngineVersion. `docker node ls` does
  // not show Status.Message. The engine version is its only column that takes free text and that the client
  // does not act on.
  void add_to_engine_version(const std::string& node_id, JsonObject& node) const;

 private:
  std::vector<PathProblem> problems_;
};

}  // namespace panal
