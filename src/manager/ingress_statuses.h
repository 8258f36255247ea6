// Keeps the statuses of the nodes' HTTP ingress proxies, which agents send to the leader, in memory and for
// as long as their sessions last. The other managers request them from the leader when a user needs them, so
// they cause no Raft writes.
#pragma once
#include "manager/raft_node.h"
#include "model/ingress_status.h"

namespace panal {

class IngressStatuses {
 public:
  enum class Select { kAll, kWithProblems };

  IngressStatuses(Transport& transport, RaftNode& raft) : transport_(transport), raft_(raft) {}

  void start();
  Task<void> join();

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
  Task<Result<std::string>> on_request(std::string request);

  Transport& transport_;
  RaftNode& raft_;
  IngressStatusMap reports_;
};

}  // namespace panal
