// Commits commands and serves up-to-date reads on any manager. A follower forwards each write to the leader,
// and the leader checks its references before it appends it. A write is retried only if it certainly did not
// reach the log, so no command is applied twice.
#pragma once
#include <list>

#include "manager/raft_node.h"
#include "store/references.h"
#include "store/user_objects.h"

namespace panal {

class Proposer {
 public:
  Proposer(Loop& loop, Transport& transport, RaftNode& raft)
      : loop_(loop), transport_(transport), raft_(raft) {}

  void start();
  // Call this after RaftNode::stop().
  Task<void> join();

  // Returns once this manager has applied the command. An empty command succeeds at once. After a timeout, a
  // lost connection or a change of leader, a failed command may still take effect.
  Task<Result<>> propose(Command command);
  // Waits until this manager has applied every write that was acknowledged before the call. Fails if there is
  // no leader.
  Task<Result<>> catch_up();

  // Any other write invalidates a plan of the leader. pause_writes() therefore holds new writes back and
  // waits for those in flight; the leader then plans, and appends the plan with commit(). Neither the leader
  // nor a held write waits longer than kPauseTimeout, in case the disk or the followers are slow.
  Task<void> pause_writes();
  // Ends the pause. The waiting writes continue from the event loop, so a commit() that follows at once still
  // comes first.
  void resume_writes();
  // Checks the command's references and appends it, even while writes are paused. Leader only.
  Task<Result<>> commit(Command command);
  // Fails if commit() would deny the command to its author.
  Result<> authorize(Command& command);

 private:
  Task<void> wait_while_paused();
  // Sends the encoded command to the leader, and waits until this manager has applied it. Returns nullopt if
  // the leader has certainly not written the command, so that it can be retried.
  Task<std::optional<Result<>>> forward(std::string leader, std::string bytes, MonoTime deadline);
  Task<bool> wait_for_index(std::string index, MonoTime deadline);
  Task<Result<std::string>> on_propose(std::string bytes);
  // Returns the leader's store index, which a follower's catch_up() then waits for.
  Task<Result<std::string>> on_index();

  Loop& loop_;
  Transport& transport_;
  RaftNode& raft_;
  UserCache users_;
  bool paused_ = false;
  Event resumed_;
  std::list<References> in_flight_;  // Of the writes that are proposed but not applied yet.
};

}  // namespace panal
