// Keeps the path reports that agents send to the leader, in memory and for as long as their sessions last.
#pragma once
#include "manager/leader_queries.h"
#include "swarm/path_summary.h"

namespace panal {

class PathCollector {
 public:
  PathCollector(Loop& loop, LeaderQueries& queries, const RaftNode& raft);

  void record(const std::string& node_id, PathReport report);
  void forget(const std::string& node_id) { reports_.erase(node_id); }

  // Works on any manager. Fails quickly if there is no leader, or if it runs a release without path reports.
  Task<Result<SwarmPaths>> summarize(PathQuery query);
  // Only the leader has reports.
  SwarmPaths summarize_reports(const PathQuery& query) const;

 private:
  Task<Result<SwarmPaths>> request_summary(PathQuery query);

  Loop& loop_;
  LeaderQueries& queries_;
  const RaftNode& raft_;
  PathReports reports_;
  SwarmPaths cached_;  // The last summary without paths.
  MonoTime cache_expires_at_;
};

}  // namespace panal
