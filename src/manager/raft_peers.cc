#include "manager/raft_peers.h"

#include "base/host_port.h"
#include "base/text.h"
#include "raft/codec.h"

namespace panal {

static constexpr size_t kLargeBatchBytes = 8 << 10;
static constexpr size_t kMaxCallsInFlight = 4;
static constexpr size_t kMaxQueuedMessages = 256;  // A full queue drops its older half.
static constexpr size_t kMaxLogErrorBytes = 1024;
static constexpr Duration kRaftCallTimeout = 5s;
static constexpr Duration kRaftRetryDelay = 50ms;
static constexpr Duration kPeerTimeout = 3s;
// A peer that is in contact renews its address with every message.
static constexpr Duration kReportedAddressLifetime = 10s;

// Returns true for a heartbeat that refers only to entries that the peer already has.
static bool can_bypass_queue(const raft::Message& message, raft::Index match_index) {
  return message.type == raft::MessageType::kAppend && message.entries.empty() &&
         match_index >= message.prev_index;
}

bool RaftPeers::Outbox::can_send() const {
  return calls_in_flight < kMaxCallsInFlight && !large_batch_in_flight;
}

void RaftPeers::send(raft::Message message, raft::Index match_index) {
  const raft::Id to = message.to;
  Outbox& box = outboxes_[to];
  if (stop_.is_cancelled()) return;
  if (!message.address.empty() && message.address != box.address) {
    const auto previous = parse_host_port(std::exchange(box.address, message.address), 0);
    // Calls to the previous address would occupy the outbox until they time out.
    if (previous && !box.can_send()) scope_.spawn(abort_calls(previous->host));
  }

  // A heartbeat does not wait for a large batch, because the peer would otherwise start an election.
  if (box.large_batch_in_flight && box.calls_in_flight < kMaxCallsInFlight &&
      can_bypass_queue(message, match_index)) {
    scope_.spawn(send_out_of_band(std::move(message)));
    return;
  }

  // Raft tolerates lost messages, so the queue of a slow peer can drop its oldest ones.
  if (box.messages.size() >= kMaxQueuedMessages)
    box.messages.erase(box.messages.begin(), box.messages.begin() + kMaxQueuedMessages / 2);
  box.messages.push_back(std::move(message));
  if (!box.can_send() || box.flush_scheduled) return;
  box.flush_scheduled = true;
  scope_.spawn(flush(to));
}

// Ends the calls in flight to `ip` by disconnecting from it. This yields first: closing a connection resumes
// its callers, which must not happen inside an event of the replica.
Task<void> RaftPeers::abort_calls(std::string ip) {
  co_await loop_.yield();
  transport_.disconnect(ip);
}

// Sends a heartbeat in a call of its own, so that it does not wait behind a large batch.
Task<void> RaftPeers::send_out_of_band(raft::Message message) {
  Outbox& box = outboxes_[message.to];
  ++box.calls_in_flight;
  // The next tick replaces a lost heartbeat.
  (void)co_await transport_.call(box.address, kRaftMethod, raft::encode_batch({message}), kRaftCallTimeout);
  --box.calls_in_flight;
}

// Sends the queued messages for one peer in batches, until none is left or the limits in can_send() are
// reached.
Task<void> RaftPeers::flush(raft::Id to) {
  co_await loop_.yield();  // Collect the remaining messages of the current event.
  Outbox& box = outboxes_[to];
  box.flush_scheduled = false;

  while (!stop_.is_cancelled() && box.can_send() && !box.messages.empty()) {
    const std::string batch = raft::encode_batch(std::exchange(box.messages, {}));
    const bool is_large = batch.size() > kLargeBatchBytes;
    box.large_batch_in_flight |= is_large;
    ++box.calls_in_flight;

    const MonoTime start_time = loop_.now();
    const auto response = co_await transport_.call(box.address, kRaftMethod, batch, kRaftCallTimeout);
    // The duration of a large call measures the bandwidth rather than the round-trip time.
    if (response && !is_large) timing_.record_round_trip(to, loop_.now() - start_time, loop_.now());
    box.log_error = response ? response->substr(0, kMaxLogErrorBytes) : "";
    // Raft repeats the dropped messages. The call still counts as in flight during the delay, which limits
    // the rate of retries.
    if (!response) {
      box.messages.clear();
      co_await loop_.sleep(kRaftRetryDelay);
    }

    --box.calls_in_flight;
    if (is_large) box.large_batch_in_flight = false;
  }
}

MonoTime RaftPeers::last_seen(raft::Id id) const {
  const auto it = last_seen_.find(id);
  return it == last_seen_.end() ? MonoTime{} : it->second;
}

bool RaftPeers::is_responsive(raft::Id id) const {
  const auto it = last_seen_.find(id);
  return it != last_seen_.end() && loop_.now() - it->second < kPeerTimeout;
}

std::string RaftPeers::log_error(raft::Id id) const {
  const auto box = outboxes_.find(id);
  return box != outboxes_.end() && is_responsive(id) ? to_utf8(box->second.log_error) : "";
}

std::string RaftPeers::address(raft::Id id) const {
  const auto box = outboxes_.find(id);
  return box == outboxes_.end() ? "" : box->second.address;
}

void RaftPeers::learn_address(raft::Id id, const std::string& address) {
  reported_[id] = {address, loop_.now() + kReportedAddressLifetime};
}

const std::string* RaftPeers::reported_address(raft::Id id) const {
  const auto it = reported_.find(id);
  return it != reported_.end() && loop_.now() < it->second.expires ? &it->second.address : nullptr;
}

}  // namespace panal
