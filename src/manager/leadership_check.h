// Confirms with a majority of the managers that no newer leader exists, without writing to the Raft log. Each
// voter responds with its term. A voter that is still in this leader's term has not elected another one.
#pragma once
#include "manager/raft_node.h"

namespace panal {

class LeadershipCheck {
 public:
  LeadershipCheck(Loop& loop, Transport& transport, RaftNode& raft)
      : loop_(loop), transport_(transport), raft_(raft) {}

  void start();
  Task<void> join();

  // Returns true if this manager is the leader, and no other one was elected before the call. The response of
  // the member `excluded` does not count, even if that is this manager. VolumeLeaseServer calls this before
  // it grants leases, and with `excluded` to test whether the quorum survives a manager's restart.
  Task<bool> confirm(raft::Id excluded = 0);

 private:
  struct Round;
  Task<void> ask(std::shared_ptr<Round> round, raft::Id voter, std::string address);
  Task<Result<std::string>> on_request();

  Loop& loop_;
  Transport& transport_;
  RaftNode& raft_;
  Scope scope_;
};

}  // namespace panal
