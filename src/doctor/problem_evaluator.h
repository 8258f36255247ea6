// Runs the checks on this node's view of the swarm, the leader's reports and the results of probes. It keeps
// no state: the daemon's ProblemMonitor collects and caches its inputs, and so does the simulator.
#pragma once
#include "base/task.h"
#include "doctor/image_checks.h"
#include "doctor/swarm_checks.h"
#include "model/ingress_report.h"
#include "model/swarm_paths.h"
#include "swarm/verdict/findings.h"
#include "swarm/volumes/summary.h"

namespace panal {

class Crypto;
class Loop;
class Manager;
class SwarmNode;

// What only the leader knows about the other nodes.
struct LeaderReports {
  SwarmPaths paths;
  std::vector<VolumeSummary> volumes;
  IngressReport ingress;
  std::vector<ImageShortage> images;
  WorkloadFindings findings;  // without this node's own containers
  size_t size() const;
};

struct ProbeResults {
  std::map<std::string, NodeSurvey> nodes;       // on a manager, by node ID
  std::vector<Problem> own_problems, own_hints;  // of a node that is not among `nodes`
};

class ProblemEvaluator {
 public:
  // `node_name` must outlive it.
  ProblemEvaluator(Loop& loop, SwarmNode& swarm, Crypto& crypto, const std::string& node_name)
      : loop_(loop), swarm_(swarm), crypto_(crypto), node_name_(node_name) {}

  // In these two, only a follower sends requests. The second sets `images` and `findings`.
  Task<WorkloadFindings> fetch_findings(FindingQuery query);
  Task<void> fetch_manager_reports(LeaderReports& reports);

  // Returns null if this node has not observed its workloads yet.
  const NodeFacts* own_facts() const;
  WorkloadFindings with_own_containers(WorkloadFindings findings) const;

  // Without `has_leader`, a manager goes by whether it knows a leader.
  DoctorReport evaluate(const LeaderReports& reports, const ProbeResults& probes,
                        std::optional<bool> has_leader = {}) const;

 private:
  SwarmFacts swarm_facts(const Manager& manager, const ProbeResults& probes, bool has_leader) const;

  Loop& loop_;
  SwarmNode& swarm_;
  Crypto& crypto_;
  const std::string& node_name_;
};

}  // namespace panal
