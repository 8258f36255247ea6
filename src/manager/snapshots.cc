// The swarm's state on its way to a manager that lags too far: it asks for one piece after the other, so that
// a broken connection costs one of them, and no write waits behind more than one.
#include "base/log.h"
#include "base/text.h"
#include "manager/manager.h"

namespace panal {

Task<Result<std::string>> Manager::on_state(std::string wish) {
  const auto words = split(wish, ' ');
  const auto index = parse_int(words[0]), piece = parse_int(words.size() == 2 ? words[1] : "");
  if (!index || !piece || *piece < 0)
    co_return fail(Code::kInvalid, "malformed request for a snapshot chunk");
  const auto state = replica_->state_at(static_cast<raft::Index>(*index));
  if (!state) co_return fail(Code::kNotFound, "the requested snapshot is no longer available");
  const auto number = static_cast<size_t>(*piece);
  if (number >= state->pieces()) co_return std::string();
  co_return co_await blocking(parts_.loop, [state, number] { return state->read(number); }, Lane::kLong);
}

Task<void> Manager::fetch_state(std::shared_ptr<raft::Incoming> incoming) {
  const auto wanted = [&] { return !stopping_ && replica_->incoming() == incoming; };
  const std::string index = std::to_string(incoming->snapshot.index);
  log::info("msg=\"downloading the Raft snapshot\" from={} index={}", incoming->address, index);
  while (wanted()) {
    auto piece = co_await parts_.transport.call(incoming->address, kStateMethod,
                                                index + " " + std::to_string(incoming->next), 10s);
    if (!wanted()) co_return;
    if (!piece && piece.error().code == Code::kNotFound) break;
    if (!piece) {
      co_await parts_.loop.sleep(200ms);
      continue;
    }
    const auto take = [incoming, piece = std::move(*piece)] {
      return piece.empty() ? incoming->finish() : incoming->add(piece);
    };
    const auto taken = co_await blocking(parts_.loop, take, Lane::kLong);
    if (!taken) {
      log::warn("msg=\"failed to install the Raft snapshot\" error=\"{}\"", taken.error().message);
      co_await parts_.loop.sleep(5s);
      break;
    }
    if (incoming->snapshot.state) {
      incoming->complete = true;
      co_return;
    }
  }
  if (wanted()) replica_->drop_incoming();
}

raft::Retention Manager::wished(raft::Retention usual) const {
  const ClusterSettings& c = store_.cluster;
  return {c.snapshot_every ? c.snapshot_every : usual.snapshot_every,
          c.trailing ? c.trailing : usual.trailing};
}

void Manager::exchange(Built& built) {
  static_cast<BuiltTables&>(built).exchange(store_);
  if (on_command) on_command(store_, nullptr);
  if (on_applied) on_applied(store_);
}

}  // namespace panal
