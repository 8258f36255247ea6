// Keeps the statuses of the nodes' HTTP ingress proxies, which agents send to the leader, in memory and for
// as long as their sessions last.
#pragma once
#include "manager/leader_queries.h"
#include "model/ingress_status.h"

namespace panal {

class IngressStatuses {
 public:
  enum class Select { kAll, kWithProblems };

  IngressStatuses(LeaderQueries& queries, const RaftNode& raft);

  // Truncates the status, so that a node cannot exhaust the leader's memory.
  void record(const std::string& node_id, IngressStatus status);
  void forget(const std::string& node_id) { reports_.erase(node_id); }

  // Works on any manager. Fails quickly if there is no leader, or if it runs a release without ingress.
  Task<Result<IngressStatusMap>> list(Select select);
  // Only the leader has reports. An ACME order reads them to wait for the proxies before an HTTP-01
  // challenge.
  const IngressStatusMap& reports() const { return reports_; }
  // Called when a node reports a serving proxy, and had none before.
  std::function<void()> on_proxy_started = [] {};

 private:
  IngressStatusMap selected(Select select) const;

  LeaderQueries& queries_;
  const RaftNode& raft_;
  IngressStatusMap reports_;
};

}  // namespace panal
