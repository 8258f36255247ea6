// Gives every manager the findings about the workloads, which only the leader can extract from the nodes'
// facts.
#pragma once
#include "manager/leader_queries.h"
#include "swarm/verdict/findings.h"

namespace panal {

class FindingServer {
 public:
  FindingServer(Loop& loop, LeaderQueries& queries, const RaftNode& raft, LeaderFacts facts);

  // Returns within a second. If the leader does not respond, the result is empty, and its source says why.
  Task<WorkloadFindings> find(FindingQuery query);

 private:
  WorkloadFindings collect(const FindingQuery& query) const;

  Loop& loop_;
  LeaderQueries& queries_;
  const RaftNode& raft_;
  const LeaderFacts facts_;
};

}  // namespace panal
