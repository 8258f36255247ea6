// Sends Raft messages to the other managers. The messages of one event form a batch, and several batches can
// be in flight. A large batch is sent alone, because later batches would overtake it and be rejected. Only
// heartbeats bypass it, so that a slow link does not cause an election. If a call fails, the queued messages
// are dropped.
#include "manager/manager.h"
#include "raft/codec.h"

namespace panal {

static constexpr size_t kLargeBatchBytes = 8 << 10, kMaxCallsInFlight = 4;
static constexpr size_t kMaxLogErrorBytes = 1024;

bool Manager::can_send(const Outbox& box) {
  return box.calls_in_flight < kMaxCallsInFlight && !box.large_batch_in_flight;
}

// Returns true for a heartbeat that refers only to entries that the peer already has.
bool Manager::can_bypass_queue(const raft::Message& m) const {
  return m.type == raft::MessageType::kAppend && m.entries.empty() &&
         replica_->match_index(m.to).value_or(0) >= m.prev_index;
}

Task<void> Manager::send_out_of_band(raft::Message message) {
  Outbox& box = outbox_[message.to];
  ++box.calls_in_flight;
  (void)co_await deps_.transport.call(box.address, kRaftMethod, raft::encode_batch({message}), 5s);
  --box.calls_in_flight;
}

void Manager::send(raft::Message message) {
  Outbox& box = outbox_[message.to];
  if (!message.address.empty()) box.address = message.address;
  if (stopping_) return;
  if (box.large_batch_in_flight && box.calls_in_flight < kMaxCallsInFlight && can_bypass_queue(message))
    return scope_.spawn(send_out_of_band(std::move(message)));
  if (box.messages.size() >= 256) box.messages.erase(box.messages.begin(), box.messages.begin() + 128);
  const raft::Id to = message.to;
  box.messages.push_back(std::move(message));
  if (!can_send(box) || box.flush_scheduled) return;
  box.flush_scheduled = true;
  scope_.spawn(send_loop(to));
}

Task<void> Manager::send_loop(raft::Id to) {
  co_await deps_.loop.yield();
  Outbox& box = outbox_[to];
  box.flush_scheduled = false;
  while (!stopping_ && can_send(box) && !box.messages.empty()) {
    const std::string batch = raft::encode_batch(std::exchange(box.messages, {}));
    const bool is_large = batch.size() > kLargeBatchBytes;
    box.large_batch_in_flight |= is_large;
    ++box.calls_in_flight;
    const auto sent = co_await deps_.transport.call(box.address, kRaftMethod, batch, 5s);
    box.log_error = sent ? sent->substr(0, kMaxLogErrorBytes) : "";
    if (!sent) {
      box.messages.clear();
      co_await deps_.loop.sleep(50ms);
    }
    --box.calls_in_flight;
    if (is_large) box.large_batch_in_flight = false;
  }
}

}  // namespace panal
