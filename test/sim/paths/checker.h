// Decides which paths the simulated network makes possible, and checks the devices and the daemons' reports
// against that. It tests paths with packets of its own. Each check returns its first violation, or "".
//
// On up to four sites, every possible path must come up within 60 seconds, and never through a worker. A
// daemon restart must lose no packet, and a failed relay none on direct paths.
#pragma once
#include "sim/paths/swarm.h"

namespace panal::path_sim {

class Checker {
 public:
  explicit Checker(Swarm& swarm) : swarm_(swarm) {}

  // Records that the endpoints which the other nodes have for this one are no longer valid.
  void note_moved(int index) { moved_.insert(index); }
  // Records that the node may have lost the endpoints of its peers.
  void forget_links(int index);

  // Runs the swarm until every possible path is up, and direct where that is possible.
  std::string await_convergence(Duration limit);
  // Runs the swarm until both nodes of each pair reach each other, on whatever path.
  std::string await_paths(const std::set<Pair>& pairs, Duration limit);
  // Runs the swarm for `duration` while each pair exchanges four packets a second.
  std::string watch(const std::set<Pair>& pairs, Duration duration, int max_lost_per_pair);
  // Checks that the workers of a large swarm without traffic keep only the managers, and send little.
  std::string check_idle_workers();

  // The next three describe the last convergence. Settled paths have no reason to change.
  const std::set<Pair>& links() const { return links_; }
  const std::set<Pair>& paths() const { return paths_; }
  const std::set<Pair>& settled_paths() const { return settled_paths_; }

 private:
  std::vector<Pair> live_pairs() const;
  std::set<Pair> expected_links() const;
  bool is_remembered(Pair pair) const;
  std::vector<int> common_managers(Pair pair, const std::set<Pair>& links) const;
  bool can_be_introduced(Pair pair, const std::set<Pair>& links) const;
  std::string check_pair(Pair pair, const std::set<Pair>& links);
  std::string check_report(int from, int to, int carrier);
  std::string check_device(int index);
  std::string check_once(const std::set<Pair>& links, const std::set<Pair>& paths);

  Swarm& swarm_;
  std::set<Pair> links_;
  std::set<Pair> paths_;
  std::set<Pair> settled_paths_;
  std::set<int> moved_;  // Since the last convergence.
};

}  // namespace panal::path_sim
