// Serves the requests with which nodes attach standalone containers to attachable overlay networks. It stores
// each attachment as a task and responds once the leader loop has allocated its address.
#pragma once
#include "manager/raft_node.h"

namespace panal {

class AttachmentServer {
 public:
  AttachmentServer(Loop& loop, Transport& transport, RaftNode& raft, Event& wake_leader)
      : loop_(loop), transport_(transport), raft_(raft), wake_leader_(wake_leader) {}

  void start();
  // Call this after RaftNode::stop().
  Task<void> join();

 private:
  Task<Result<std::string>> on_attach(Peer peer, std::string bytes);

  Loop& loop_;
  Transport& transport_;
  RaftNode& raft_;
  Event& wake_leader_;
};

}  // namespace panal
