// Serves what only the leader has in memory, such as the nodes' reports, to the other managers. They ask when
// a user needs it, so it causes no Raft writes.
#pragma once
#include "manager/raft_node.h"

namespace panal {

class LeaderQueries {
 public:
  using Responder = std::function<Result<std::string>(const std::string& request)>;
  LeaderQueries(Transport& transport, const RaftNode& raft) : transport_(transport), raft_(raft) {}

  // Call it before start(). `respond` runs only on the leader.
  void add(std::string method, Responder respond) { responders_[std::move(method)] = std::move(respond); }
  void start();
  Task<void> join();

  // Fails within a second if there is no leader, or if its release lacks the method.
  Task<Result<std::string>> ask_leader(std::string method, std::string request);

 private:
  Task<Result<std::string>> on_request(std::string method, Peer, std::string request);

  Transport& transport_;
  const RaftNode& raft_;
  std::map<std::string, Responder> responders_;  // By method.
};

}  // namespace panal
