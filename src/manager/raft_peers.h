// Sends Raft messages to the other managers, and remembers when each was last seen, how far away it is and
// whether it can write its log. Delivery is best effort: if a call fails, the queued messages are dropped and
// Raft repeats them.
//
// The messages of one event form a batch, and several batches can be in flight. A large batch is sent alone,
// because later batches would overtake it and be rejected. Only heartbeats bypass it, so that a slow link
// does not cause an election.
#pragma once
#include <map>

#include "io/loop.h"
#include "io/rpc/transport.h"
#include "manager/raft_timing.h"

namespace panal {

// The request is a batch of messages. The response says why the receiver cannot write its log, or is empty.
constexpr const char* kRaftMethod = "/panal.Raft/Send";

class RaftPeers {
 public:
  RaftPeers(Loop& loop, Transport& transport, const CancelToken& stop)
      : loop_(loop), transport_(transport), stop_(stop) {}

  Task<void> join() { co_await scope_.join(); }

  // Queues a message for the peer `message.to`. `match_index` is the last entry that this peer is known to
  // have.
  void send(raft::Message message, raft::Index match_index);
  void record_contact(raft::Id id) { last_seen_[id] = loop_.now(); }

  // Returns the epoch for a peer that has never sent a message. The leader derives Node::reachable from this
  // time.
  MonoTime last_seen(raft::Id id) const;
  // Returns true if a Raft message from the peer has arrived within kPeerTimeout.
  bool is_responsive(raft::Id id) const;
  // Returns why the peer cannot write its Raft log. Empty if it can, or if it is not responsive.
  std::string log_error(raft::Id id) const;
  // Returns the address of the last message to the peer, or an empty string.
  std::string address(raft::Id id) const;
  RaftTimeouts timeouts() const { return timing_.timeouts(); }

  // The Raft configuration can record a new address only while there is a quorum, and reaching a quorum may
  // need that address. The address that a peer has reported therefore takes precedence until it expires.
  void learn_address(raft::Id id, const std::string& address);
  // Returns null unless the peer has recently reported an address.
  const std::string* reported_address(raft::Id id) const;

 private:
  struct Outbox {
    std::vector<raft::Message> messages;
    std::string address;
    size_t calls_in_flight = 0;
    bool large_batch_in_flight = false;
    bool flush_scheduled = false;
    std::string log_error;  // From the last response.

    bool can_send() const;
  };

  struct ReportedAddress {
    std::string address;
    MonoTime expires;
  };

  Task<void> flush(raft::Id to);
  Task<void> abort_calls(std::string ip);
  Task<void> send_out_of_band(raft::Message message);

  Loop& loop_;
  Transport& transport_;
  const CancelToken& stop_;
  std::map<raft::Id, Outbox> outboxes_;  // Never erased, so references stay valid across a suspension.
  std::map<raft::Id, MonoTime> last_seen_;
  std::map<raft::Id, ReportedAddress> reported_;
  RaftTiming timing_;
  Scope scope_;
};

}  // namespace panal
