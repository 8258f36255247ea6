// Asks the nodes for their history, and merges the responses. A manager asks all nodes, and any other daemon
// only itself. It sends nothing unless a client asks. It must live until the process exits.
#pragma once
#include "history/node_history.h"
#include "model/doctor_report.h"

namespace panal::history {

struct UsageReport {
  UsageTable table;
  std::vector<Gap> gaps;
};

class SwarmHistory {
 public:
  // `local` is null if the history is off on this node.
  SwarmHistory(SwarmNode& swarm, NodeHistory* local, std::string hostname);

  // `node` is a name or an ID, or empty for all nodes.
  Task<Result<Report>> find(Query query, std::string node);
  Task<Result<UsageReport>> find_usage(Query query, std::string node);
  // Adds the kills for lack of memory to the problems of services and containers.
  Task<void> explain(DoctorReport& report, WallTime now);

 private:
  struct Target {
    std::string id, name;
    Result<std::string> address;  // empty for this node
  };
  using Consumer = std::function<Result<>(const Target&, Report)>;
  Result<std::vector<Target>> find_targets(const std::string& node) const;
  Task<Result<Report>> ask_this_node(Query query);
  Task<Result<Report>> ask(const Target& target, const Query& query);
  Task<Result<std::vector<Gap>>> ask_all(Query query, std::string node, Consumer consume);

  SwarmNode& swarm_;
  NodeHistory* const local_;
  const std::string hostname_;
};

}  // namespace panal::history
