// Messages to other managers. What one event brings goes together, and need not wait for the answer to a
// heartbeat before it. What is long would be overtaken, and what follows on it be refused: so it goes alone,
// and only signs of life pass it, or a slow line would cost the leader its followers. What gathers meanwhile
// goes together, too; a peer that does not answer loses it.
#include "manager/manager.h"
#include "raft/codec.h"

namespace panal {

static constexpr size_t kLongBytes = 8 << 10, kCallsAtOnce = 4;
static constexpr size_t kMaxLogError = 1024;

bool Manager::is_free(const Outbox& box) { return box.calls < kCallsAtOnce && !box.has_long; }

// It says nothing that follows on what the other manager does not have yet.
bool Manager::may_overtake(const raft::Message& m) const {
  return m.type == raft::MessageType::kAppend && m.entries.empty() &&
         replica_->match_index(m.to).value_or(0) >= m.prev_index;
}

Task<void> Manager::send_beside(raft::Message message) {
  Outbox& box = outbox_[message.to];
  ++box.calls;
  (void)co_await parts_.transport.call(box.address, kRaftMethod, raft::encode_batch({message}), 5s);
  --box.calls;
}

void Manager::send(raft::Message message) {
  Outbox& box = outbox_[message.to];
  if (!message.address.empty()) box.address = message.address;
  if (stopping_) return;
  if (box.has_long && box.calls < kCallsAtOnce && may_overtake(message))
    return scope_.spawn(send_beside(std::move(message)));
  if (box.messages.size() >= 256) box.messages.erase(box.messages.begin(), box.messages.begin() + 128);
  const raft::Id to = message.to;
  box.messages.push_back(std::move(message));
  if (!is_free(box) || box.gathers) return;
  box.gathers = true;
  scope_.spawn(send_loop(to));
}

Task<void> Manager::send_loop(raft::Id to) {
  co_await parts_.loop.yield();
  Outbox& box = outbox_[to];
  box.gathers = false;
  while (!stopping_ && is_free(box) && !box.messages.empty()) {
    const std::string batch = raft::encode_batch(std::exchange(box.messages, {}));
    const bool is_long = batch.size() > kLongBytes;
    box.has_long |= is_long;
    ++box.calls;
    const auto sent = co_await parts_.transport.call(box.address, kRaftMethod, batch, 5s);
    box.log_error = sent ? sent->substr(0, kMaxLogError) : "";
    if (!sent) {
      box.messages.clear();
      co_await parts_.loop.sleep(50ms);
    }
    --box.calls;
    if (is_long) box.has_long = false;
  }
}

}  // namespace panal
