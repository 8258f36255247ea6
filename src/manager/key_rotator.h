// Rotates the IPsec keys of encrypted overlay networks. It runs on every manager, but acts only on the
// leader. The time of the last rotation is in the store, so an election does not delay the next one.
#pragma once
#include "io/entropy.h"
#include "manager/proposer.h"

namespace panal {

class KeyRotator {
 public:
  KeyRotator(Loop& loop, Entropy& entropy, const RaftNode& raft, Proposer& proposer)
      : loop_(loop), entropy_(entropy), raft_(raft), proposer_(proposer) {}

  void start() { scope_.spawn(run()); }
  void stop();
  Task<void> join() { co_await scope_.join(); }

 private:
  Task<void> run();

  Loop& loop_;
  Entropy& entropy_;
  const RaftNode& raft_;
  Proposer& proposer_;
  bool stopping_ = false;
  Event stopped_;
  Scope scope_;
};

}  // namespace panal
