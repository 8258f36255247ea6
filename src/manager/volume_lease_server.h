// Grants the leases of volumes with automatic failover. A grant is sent only after a majority has confirmed
// this leader and every earlier write has been applied, so no failover can overlap with it. An extended lease
// is recorded in the store first, so that every later leader waits for it, too.
// docs/internals/volumes.md describes the protocol.
#pragma once
#include "manager/proposer.h"
#include "manager/volume_messages.h"

namespace panal {

class VolumeObservations;

class VolumeLeaseServer {
 public:
  struct Deps {
    Loop& loop;
    Transport& transport;
    RaftNode& raft;
    Proposer& proposer;
    VolumeObservations& observations;
    Event& wake_leader;
  };
  explicit VolumeLeaseServer(Deps deps) : deps_(deps) {}

  void start();
  Task<void> join();

  // Call this before the daemon of any manager stops for a restart. If the swarm would lose its quorum, the
  // leader extends the leases of all primaries. It returns within a few seconds.
  Task<void> extend_before_restart();

 private:
  // The extensions that the leader hands out while a manager prepares its restart.
  struct Handout {
    raft::Term term = 0;
    MonoTime until;
    uint64_t extension = 0;         // 0: not committed yet
    std::set<std::string> waiting;  // the volumes whose primary has not received it yet
  };

  struct TermRound;

  Task<Result<std::string>> on_term();
  Task<void> ask_term(std::shared_ptr<TermRound> round, raft::Id voter, std::string address);
  Task<bool> confirm_leadership(raft::Id excluded = 0);
  Task<Result<std::string>> on_renew(Peer peer, std::string bytes);
  Task<Result<std::string>> on_manager_restart(std::string raft_id);
  Task<Result<uint64_t>> commit_extension(std::set<std::string> volume_ids);
  Task<Result<>> confirm_state();
  const ClusterVolume* find_leased(const std::string& node_id, const LeaseClaim& claim) const;
  bool is_handing_out() const;
  LeaseGrant make_grant(const ClusterVolume& volume, uint64_t own_extension);

  Deps deps_;
  Handout handout_;
  Event granted_;
  Scope scope_;
};

}  // namespace panal
