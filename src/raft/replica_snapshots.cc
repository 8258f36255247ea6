// A replica's snapshots. They are written aside, piece by piece, while the log goes on. Who lags too far is
// offered the last one and fetches it, again piece by piece; until it has it the log stays from there on.
// libraft knows nothing of pieces: it learns of a snapshot when all of it is there.
#include <algorithm>

#include "base/log.h"
#include "raft/replica.h"

namespace panal::raft {

// How much of the log waits for who is fetching, and what a message can carry to managers that cannot fetch.
static constexpr size_t kMostKeptBytes = 256 << 20, kMostWholeBytes = 60 << 20;
static constexpr uint64_t kOfferMs = 60'000;
static constexpr uint64_t kBigStateBytes = 16 << 20;  // takes a disk tenths of a second

// ---- taking one

// With a big state managers take turns, each a quarter of the distance behind the one before. While one is
// busy with it, a majority has its disks for the log alone, and writes do not wait.
uint64_t Replica::turn() const {
  const uint64_t state_bytes = std::max(grown_bytes_, snapshot_ ? snapshot_->state->bytes() : 0);
  if (state_bytes < kBigStateBytes) return 0;
  const auto own = std::ranges::find(configuration_, id_, &Server::id);
  return own == configuration_.end() ? 0 : static_cast<uint64_t>(own - configuration_.begin());
}

void Replica::consider_snapshot() {
  const Index last = snapshot_ ? snapshot_->index : 0;
  if (failed_ || taking_ || applied_ > durable_) return;
  const uint64_t quarters = 4 + turn();
  if (applied_ < std::max(last + retention().snapshot_every * quarters / 4, no_snapshot_before_)) return;
  if (snapshot_ && grown_bytes_ < snapshot_->state->bytes() / 16 * quarters) return;
  const Entry* e = entry(applied_);
  if (!e) return;
  taking_ = std::make_shared<Taking>();
  taking_->snapshot = {applied_, e->term, configuration_, configuration_index_};
  taking_->state = machine_.freeze();
  taking_->file = disk_.write_state(taking_->snapshot);
  write_piece();
}

void Replica::write_piece() {
  struct Work {
    std::function<std::string()> make;
    std::shared_ptr<StateWriter> file;
    Result<std::shared_ptr<const StoredState>> done;
  };
  const auto work = std::make_shared<Work>(taking_->state->next(), taking_->file);
  disk_.aside(
      [work] {
        if (!work->make)
          work->done = work->file->finish();
        else if (auto added = work->file->add(work->make()); !added)
          work->done = std::unexpected(added.error());
      },
      [this, here = std::weak_ptr<Taking>(taking_), work] {
        if (here.expired() || failed_) return;
        if (!work->done) return give_up_snapshot(work->done.error());
        if (work->make) return write_piece();
        Snapshot taken = std::move(taking_->snapshot);
        taken.state = *work->done;
        taking_.reset();
        keep_snapshot(std::move(taken));
      });
}

void Replica::give_up_snapshot(const Error& why) {
  log::warn("msg=\"failed to create a Raft snapshot\" error=\"{}\"", why.message);
  taking_.reset();
  no_snapshot_before_ = applied_ + retention().snapshot_every / 8 + 1;
}

void Replica::keep_snapshot(Snapshot taken) {
  if (auto saved = disk_.save_snapshot(taken, false); !saved) return give_up_snapshot(saved.error());
  run(now_ms_, [this, taken = std::move(taken)](Effects& out) -> Result<> {
    if (snapshot_ && snapshot_->index >= taken.index) return {};  // one was installed meanwhile
    const uint32_t trailing = trailing_of(taken.index);
    TRYV(core_->snapshot_taken(now_ms_, taken, trailing, out));
    grown_bytes_ = 0;
    for (Index i = taken.index + 1; i <= applied_; ++i) grown_bytes_ += entry(i)->data.size();
    // To forget hundreds of megabytes takes long, too.
    struct Past {
      std::optional<Snapshot> snapshot;
      std::vector<Entry> entries;
    };
    const auto past = std::make_shared<Past>();
    past->snapshot = std::exchange(snapshot_, taken);
    if (taken.index > trailing && taken.index - trailing >= log_start_) {
      const Index drop = taken.index - trailing;
      const auto end = log_.begin() + static_cast<long>(drop - log_start_ + 1);
      past->entries.assign(std::move_iterator(log_.begin()), std::move_iterator(end));
      log_.erase(log_.begin(), end);
      log_start_ = drop + 1;
      disk_.drop_prefix(drop);
    }
    disk_.aside([past] { *past = {}; }, [] {});
    return {};
  });
}

// How many entries before the snapshot stay: some for who lags a little, and those that follow on a snapshot
// that somebody is fetching.
uint32_t Replica::trailing_of(Index snapshot) {
  Index first = snapshot - std::min<Index>(snapshot, retention().trailing);
  std::erase_if(offers_, [&](const auto& offered) {
    const auto& [id, given] = offered;
    const auto match = core_->match_index(id);
    if (!match || *match >= given.index || now_ms_ > heard_ms_[id] + kOfferMs) return true;
    size_t bytes = 0;
    for (Index i = std::max(given.index, log_start_); i <= last_index(); ++i) bytes += entry(i)->data.size();
    if (bytes > kMostKeptBytes) return true;
    first = std::min(first, given.index - 1);
    return false;
  });
  return static_cast<uint32_t>(snapshot - first);
}

// ---- handing one over

std::shared_ptr<const StoredState> Replica::state_at(Index index) const {
  if (snapshot_ && snapshot_->index == index) return snapshot_->state;
  for (const auto& [id, given] : offers_)
    if (given.index == index) return given.state;
  return nullptr;
}

// libraft repeats this with each heartbeat until the other one has the snapshot.
void Replica::offer_snapshot(Message message) {
  if (!snapshot_) return;
  if (!fetchers_.contains(message.to)) return send_whole(std::move(message));
  Snapshot& given = offers_.try_emplace(message.to, *snapshot_).first->second;
  // What it has, or could not go on from, is no longer offered.
  if (core_->match_index(message.to).value_or(0) >= given.index || !entry(given.index)) given = *snapshot_;
  message.snapshot = given;
  message.snapshot.apart = true;
  send_(std::move(message));
}

// To a manager up to 0.3.0. It is on its way for a while, and each time costs both of them all of it.
void Replica::send_whole(Message message) {
  const auto state = snapshot_->state;
  if (now_ms_ < next_whole_[message.to]) return;
  next_whole_[message.to] = now_ms_ + 1000 + state->bytes() / 10'000;
  if (state->bytes() > kMostWholeBytes) {
    log::warn(
        "msg=\"the Raft snapshot is too large for a manager that runs an older release; upgrade that "
        "manager\" address={} bytes={}",
        message.address, state->bytes());
    return;
  }
  message.snapshot = *snapshot_;
  message.snapshot.state.reset();
  struct Work {
    std::shared_ptr<StateMachine::Built> built;
    Message message;
    bool made = false;
  };
  const auto work = std::make_shared<Work>(machine_.build(), std::move(message));
  disk_.aside(
      [work, state] {
        for (size_t i = 0; i < state->pieces(); ++i)
          if (auto piece = state->read(i); !piece || !work->built->add(*piece)) return;
        work->message.snapshot.data = work->built->whole();
        work->made = true;
      },
      [this, here = std::weak_ptr<char>(here_), work] {
        if (!here.expired() && work->made && leader() && core_->term() == work->message.term)
          send_(std::move(work->message));
      });
}

// ---- getting one

Result<> Incoming::add(const std::string& piece) {
  TRYV(built->add(piece));
  TRYV(file->add(piece));
  ++next;
  return {};
}
Result<> Incoming::finish() {
  TRY(snapshot.state, file->finish());
  return {};
}

void Replica::take_offer(uint64_t now_ms, const Message& message) {
  const Snapshot& offered = message.snapshot;
  if (failed_ || message.term < core_->term()) return;
  const Entry* e = entry(offered.index);
  Message told = message;
  if ((snapshot_ && snapshot_->index >= offered.index) || (e && e->term == offered.term)) {
    told.snapshot.apart = false;  // nothing is missing, which the core will say
  } else if (applied_ >= offered.index) {
    return;
  } else if (!incoming_ || incoming_->from != message.from || incoming_->snapshot.index != offered.index) {
    incoming_ = std::make_shared<Incoming>();
    incoming_->snapshot = offered;
    incoming_->snapshot.apart = false;
    incoming_->from = message.from;
    incoming_->address = message.address;
    incoming_->file = disk_.write_state(offered);
    incoming_->built = machine_.build();
    if (on_offer) on_offer(incoming_);
    return;
  } else if (!incoming_->complete) {
    return;
  } else {
    told.snapshot = incoming_->snapshot;
  }
  run(now_ms, [this, told = std::move(told)](Effects& out) { return core_->receive(now_ms_, told, out); });
}

// An error: the disk does not take it now. Nothing has changed then.
Result<> Replica::install(uint64_t now_ms, Snapshot s) {
  const bool fetched = incoming_ && s.state && incoming_->snapshot.state == s.state;
  auto built = fetched ? incoming_->built : machine_.build();
  if (!s.state)
    if (auto added = built->add(s.data); !added) {
      fail_stop(added.error().message);
      return added;
    }
  ++epoch_;
  taking_.reset();
  TRY(s.state, disk_.save_snapshot(s, true));
  s.data.clear();
  if (incoming_) incoming_->built.reset();
  incoming_.reset();
  machine_.exchange(*built);
  // Forgotten aside, as above.
  const auto old = std::make_shared<std::shared_ptr<StateMachine::Built>>(std::move(built));
  disk_.aside([old] { old->reset(); }, [] {});
  log_.clear();
  log_start_ = s.index + 1;
  applied_ = s.index;
  durable_ = s.index;
  configuration_ = s.configuration;
  configuration_index_ = s.configuration_index;
  snapshot_ = s;
  grown_bytes_ = 0;
  Effects effects;
  if (auto told = core_->snapshot_installed(now_ms, s, effects); !told)
    fail_stop(told.error().message);
  else
    consume(now_ms, effects);
  return {};
}

}  // namespace panal::raft
