#include "raft/replica.h"

#include <algorithm>

#include "base/check.h"
#include "base/log.h"

namespace panal::raft {

static constexpr uint64_t kLeaderTickMs = 100, kLoneTickMs = 2000, kTryMs = 500, kSilentMs = 1000;
static constexpr size_t kMostAtOnceBytes = 4 << 20;

Replica::Replica(std::unique_ptr<Core> core, Id id, Disk& disk, StateMachine& machine,
                 std::function<void(Message)> send, Retention retention)
    : core_(std::move(core)),
      id_(id),
      disk_(disk),
      machine_(machine),
      send_(std::move(send)),
      usual_(retention) {}

void Replica::fail_stop(std::string why) {
  if (failed_) return;
  failed_ = true;
  failure_ = std::move(why);
  log::error("msg=\"the Raft log stopped after an unrecoverable error\" error=\"{}\"", failure_);
  lose_pending();
}

void Replica::stop() {
  taking_.reset();
  incoming_.reset();
  if (std::exchange(failed_, true)) return;
  failure_ = "this manager is shutting down";
  lose_pending();
}

Result<> Replica::start(uint64_t now_ms, const Configuration& bootstrap) {
  TRY(Persistent p, disk_.load());
  if (p.term == 0 && p.entries.empty() && !p.snapshot && !bootstrap.empty()) {
    p.term = 1;
    p.entries.push_back({1, EntryType::kChange, core_->encode(bootstrap)});
    TRYV(disk_.save_vote(1, 0));
    disk_.append(1, p.entries, Disk::When::kNow, [this](Result<> done) {
      if (!done) fail_stop(done.error().message);
    });
  }
  // A log that does not reach back to the snapshot is what a crash in the middle of an install leaves.
  if (p.snapshot) {
    const Index end = p.log_start + p.entries.size();
    const bool joins = p.snapshot->index + 1 >= p.log_start && p.snapshot->index < end &&
                       (p.snapshot->index < p.log_start ||
                        p.entries[p.snapshot->index - p.log_start].term == p.snapshot->term);
    const bool follows = p.log_start == p.snapshot->index + 1;
    if (!joins && !follows) {
      TRYV(disk_.save_snapshot(*p.snapshot, true));
      p.entries.clear();
      p.log_start = p.snapshot->index + 1;
    }
    const auto built = machine_.build();
    for (size_t i = 0; i < p.snapshot->state->pieces(); ++i) {
      TRY(const std::string piece, p.snapshot->state->read(i));
      TRYV(built->add(piece));
    }
    machine_.exchange(*built);
    applied_ = p.snapshot->index;
    configuration_ = p.snapshot->configuration, configuration_index_ = p.snapshot->configuration_index;
    snapshot_ = p.snapshot;
  }
  log_start_ = p.log_start;
  log_.assign(p.entries.begin(), p.entries.end());
  durable_ = log_start_ + log_.size() - 1;
  // A lone voter elects itself without a new term, so two leaders could share one: give it a term of its own.
  Configuration last = configuration_;
  for (const auto& e : log_)
    if (e.type == EntryType::kChange) {
      TRY(last, core_->decode(e.data));
    }
  const auto voters = std::ranges::count_if(last, [](const Server& s) { return s.role == Role::kVoter; });
  const bool alone = voters == 1 && std::ranges::any_of(last, [&](const Server& s) {
                       return s.id == id_ && s.role == Role::kVoter;
                     });
  if (alone) {
    ++p.term;
    p.vote = id_;
    TRYV(disk_.save_vote(p.term, p.vote));
  }
  const std::vector<Entry> entries(log_.begin(), log_.end());
  Result<> started;
  run(now_ms, [&](Effects& out) {
    started =
        core_->start(now_ms, p.term, p.vote, snapshot_ ? &*snapshot_ : nullptr, log_start_, entries, out);
    return started;
  });
  return started;
}

Result<> Replica::start_alone(uint64_t now_ms, const std::string& address) {
  TRY(Persistent p, disk_.load());
  if (p.entries.empty() && !p.snapshot)
    return fail(Code::kInvalid, "this node has no saved swarm state to start from");
  Entry change{p.term + 1, EntryType::kChange, core_->encode({{id_, address, Role::kVoter}})};
  TRYV(disk_.save_vote(p.term + 1, id_));
  Result<> written;
  disk_.append(p.log_start + p.entries.size(), {change}, Disk::When::kNow, [&](Result<> r) { written = r; });
  TRYV(written);
  return start(now_ms, {});
}

void Replica::run(uint64_t now_ms, const std::function<Result<>(Effects&)>& event) {
  if (failed_) return;
  now_ms_ = std::max(now_ms_, now_ms);
  queue_.push_back(event);
  if (busy_) return;
  busy_ = true;
  while (!queue_.empty() && !failed_ && let_go(now_ms_)) {
    auto next = std::move(queue_.front());
    queue_.pop_front();
    Effects effects;
    auto done = next(effects);
    if (!done && done.error().code == Code::kInternal) {
      fail_stop(done.error().message);
      break;
    }
    consume(now_ms_, effects);
    apply_committed(now_ms_);
    tell_commit(Tell::kNews);
  }
  busy_ = false;
  if (failed_) return;
  if (!leader()) {
    lose_pending();
  } else if (barrier_term_ != core_->term()) {
    barrier_term_ = core_->term();
    const Term term = barrier_term_;
    barrier(now_ms_, [this, term](Result<Index> done) {
      if (done) ready_term_ = term;
    });
  }
  if (on_progress) on_progress();
}

void Replica::hold(Effects effects, const Error& why) {
  if (failed_) return;
  if (next_try_ms_ == 0)
    log::error("msg=\"failed to write the Raft log to disk; retrying\" error=\"{}\"", why.message);
  held_ = std::move(effects);
  trouble_ = why.message;
  next_try_ms_ = now_ms_ + kTryMs;
}

bool Replica::let_go(uint64_t now_ms) {
  if (!held_) return true;
  if (now_ms < next_try_ms_) return false;
  Effects effects = std::move(*held_);
  held_.reset();
  consume(now_ms, effects);
  if (held_) return false;
  next_try_ms_ = 0;
  return true;
}

const Entry* Replica::entry(Index index) const {
  return index >= log_start_ && index < log_start_ + log_.size() ? &log_[index - log_start_] : nullptr;
}

void Replica::consume(uint64_t now_ms, Effects& effects) {
  if (effects.term_or_vote)
    if (auto saved = disk_.save_vote(core_->term(), core_->vote()); !saved)
      return hold(std::move(effects), saved.error());
  effects.term_or_vote = false;
  if (effects.truncate_from) {
    const Index from = *effects.truncate_from;
    CHECK(from >= log_start_ && from <= log_start_ + log_.size());
    log_.resize(from - log_start_);
    durable_ = std::min(durable_, from - 1);
    for (const auto& e : effects.append) log_.push_back(e);
    const Index last = log_start_ + log_.size() - 1;
    const Term last_term = log_.empty() ? 0 : log_.back().term;
    const uint64_t epoch = epoch_;
    disk_.append(from, std::move(effects.append), Disk::When::kLater,
                 [this, last, last_term, epoch](Result<> done) {
                   if (!done) return fail_stop(done.error().message);
                   // Only what is still in the log counts, and nothing while an install replaced it.
                   const Entry* e = entry(last);
                   if (epoch != epoch_ || !e || e->term != last_term || last <= durable_) return;
                   run(now_ms_, [this, last](Effects& out) -> Result<> {
                     if (last <= durable_ || !entry(last)) return {};
                     durable_ = last;
                     return core_->persisted(now_ms_, last, out);
                   });
                 });
  }
  effects.truncate_from.reset();
  if (effects.install)
    if (auto installed = install(now_ms, *effects.install); !installed)
      return hold(std::move(effects), installed.error());
  size_t counted = 0;
  for (size_t i = 0; i < effects.messages.size(); ++i) {
    uint32_t count = 0;
    if (counted < effects.append_counts.size() && effects.append_counts[counted].first == i)
      count = effects.append_counts[counted++].second;
    Message& m = effects.messages[i];
    if (m.type == MessageType::kAppend) {
      send_append(std::move(m), count);
    } else if (m.type == MessageType::kInstall) {
      offer_snapshot(std::move(m));
    } else {
      send_(std::move(m));
    }
  }
}

// Messages are bounded in bytes: a large batch goes out as several, each carrying on where the last one
// ended. libraft counts entries, not bytes, and repeats them with each heartbeat to who does not answer. So
// who is silent gets heartbeats only, and nobody gets more than some messages at once: what is missing it
// will refuse to go on from, and get.
void Replica::send_append(Message message, uint32_t count) {
  const auto heard = heard_ms_.find(message.to);
  if (heard == heard_ms_.end() || now_ms_ > heard->second + kSilentMs) count = 0;
  Message part = message;
  size_t bytes = 0, sent = 0;
  for (Index index = message.prev_index + 1; index <= message.prev_index + count; ++index) {
    const Entry* e = entry(index);
    if (!e) return;  // snapshotted meanwhile: the core will ask for an install
    if (bytes > 0 && bytes + e->data.size() > kMaxMessageBytes) {
      Message next = message;
      next.prev_index = index - 1, next.prev_term = part.entries.back().term;
      send_(std::move(part));
      part = std::move(next);
      sent += std::exchange(bytes, 0);
      if (sent >= kMostAtOnceBytes) return;
    }
    part.entries.push_back(*e);
    bytes += e->data.size() + 32;
  }
  send_(std::move(part));
}

// Who writes through a follower waits until it has applied the write. libraft tells commits with what it
// sends anyway, which may be the next tick; so each follower is told at once, of as much as it has.
// libraft's signs of life follow on the last entry that it has sent. Who still reads a long one hears by this
// that there is a leader: kAll tells it again.
void Replica::tell_commit(Tell what) {
  if (!leader()) return;
  if (std::exchange(told_term_, core_->term()) != core_->term()) told_.clear();
  for (const auto& server : configuration_) {
    const auto match = server.id == id_ ? std::nullopt : core_->match_index(server.id);
    const Index known = std::min(match.value_or(0), core_->commit_index());
    const Entry* e = entry(known);
    const bool reads = what == Tell::kAll && match.value_or(0) < last_index();
    if (!e || (known <= told_[server.id] && !reads)) continue;
    told_[server.id] = known;
    Message m;
    m.from = id_;
    m.to = server.id;
    m.address = server.address;
    m.term = core_->term();
    m.prev_index = known;
    m.prev_term = e->term;
    m.commit = known;
    send_(std::move(m));
  }
}

Configuration Replica::newest_configuration() const {
  for (Index at = last_index(); at > applied_; --at) {
    const Entry* e = entry(at);
    if (!e || e->type != EntryType::kChange) continue;
    if (auto next = core_->decode(e->data)) return std::move(*next);
  }
  return configuration_;
}

void Replica::receive(uint64_t now_ms, const Message& message) {
  if (held_) return;
  if (message.fetches)
    fetchers_.insert(message.from);
  else
    fetchers_.erase(message.from);
  heard_ms_[message.from] = now_ms;
  if (message.type == MessageType::kInstall && message.snapshot.apart) return take_offer(now_ms, message);
  if (message.type != MessageType::kAppend || message.entries.empty()) {
    run(now_ms, [this, message](Effects& out) { return core_->receive(now_ms_, message, out); });
    return;
  }
  // libraft 0.22.1 records a membership change under the first index of its batch: cut batches before each
  // change.
  Message part = message;
  part.entries.clear();
  bool later = false;
  for (size_t i = 0; i <= message.entries.size(); ++i) {
    const bool cut = i == message.entries.size() ||
                     (message.entries[i].type == EntryType::kChange && !part.entries.empty());
    if (cut) {
      run(now_ms, [this, part, later](Effects& out) -> Result<> {
        // Later parts only follow on what the earlier ones achieved; the first must be answered, also when it
        // is refused.
        if (later && part.prev_index > core_->last_index()) return {};
        return core_->receive(now_ms_, part, out);
      });
      later = true;
      if (i == message.entries.size()) break;
      part.prev_index += part.entries.size(), part.prev_term = part.entries.back().term;
      part.entries.clear();
    }
    part.entries.push_back(message.entries[i]);
  }
}

void Replica::tick(uint64_t now_ms) {
  if (held_) return run(now_ms, [](Effects&) { return Result<>(); });
  if (leader()) last_leader_tick_ms_ = now_ms;
  run(now_ms, [this](Effects& out) { return core_->timeout(now_ms_, out); });
  tell_commit(Tell::kAll);
}

// As leader every tick demotes followers not heard from since the last one: tick at a fixed, slow pace. A
// leader without any has hardly a reason to.
uint64_t Replica::next_tick_ms(uint64_t now_ms) const {
  const bool alone = configuration_.size() == 1 && newest_configuration().size() == 1;
  const uint64_t pause = alone ? kLoneTickMs : kLeaderTickMs;
  const uint64_t due = held_      ? next_try_ms_
                       : leader() ? last_leader_tick_ms_ + pause
                                  : core_->next_timeout_ms();
  return std::max(due, now_ms + 1);
}

void Replica::propose(uint64_t now_ms, std::string command, Done done) {
  if (failed_)
    return done(fail(Code::kUnavailable, "the Raft log stopped after an unrecoverable error: " + failure_));
  if (held_) return done(fail(Code::kUnavailable, "the Raft log cannot be written to disk: " + trouble_));
  if (pending_.size() >= kMaxPending)
    return done(fail(Code::kUnavailable, "too many swarm updates are pending: try again later"));
  run(now_ms, [this, command = std::move(command), done = std::move(done)](Effects& out) -> Result<> {
    const Index index = core_->last_index() + 1;
    auto submitted = core_->submit(now_ms_, {core_->term(), EntryType::kCommand, command}, out);
    if (!submitted) {
      done(std::unexpected(submitted.error()));
      return {};
    }
    pending_[index] = {core_->term(), done};
    return {};
  });
}

void Replica::barrier(uint64_t now_ms, Done done) {
  if (held_) return done(fail(Code::kUnavailable, "the Raft log cannot be written to disk: " + trouble_));
  run(now_ms, [this, done = std::move(done)](Effects& out) -> Result<> {
    const Index index = core_->last_index() + 1;
    auto submitted = core_->submit(now_ms_, {core_->term(), EntryType::kBarrier, std::string(8, '\0')}, out);
    if (!submitted) {
      done(std::unexpected(submitted.error()));
      return {};
    }
    pending_[index] = {core_->term(), done};
    return {};
  });
}

void Replica::change(uint64_t now_ms, Server server, bool remove, Done done) {
  if (!ready()) return done(fail(Code::kUnavailable, "raft: not the leader"));
  // Exactly one server differs, order is kept, new ones go last: the core relies on it.
  Configuration next = configuration_;
  auto it = std::ranges::find(next, server.id, &Server::id);
  if (remove) {
    if (it == next.end()) return done(Index{0});
    next.erase(it);
  } else if (it == next.end()) {
    next.push_back(server);
  } else {
    if (it->role == Role::kVoter) server.role = Role::kVoter;  // who votes goes on voting
    if (*it == server) return done(Index{0});
    *it = server;
  }
  run(now_ms, [this, next, done = std::move(done)](Effects& out) -> Result<> {
    const Index index = core_->last_index() + 1;
    auto submitted = core_->submit(now_ms_, {core_->term(), EntryType::kChange, core_->encode(next)}, out);
    if (!submitted) {
      done(std::unexpected(submitted.error()));
      return {};
    }
    pending_[index] = {core_->term(), done};
    return {};
  });
}

void Replica::transfer(uint64_t now_ms, Id to) {
  if (held_) return;
  run(now_ms, [this, to](Effects& out) -> Result<> {
    (void)core_->transfer(now_ms_, to, out);
    return {};
  });
}

void Replica::finish(Index index, Term term, Result<> result) {
  auto it = pending_.find(index);
  if (it == pending_.end()) return;
  Pending pending = std::move(it->second);
  pending_.erase(it);
  if (pending.term != term)
    pending.done(
        fail(Code::kUnavailable, "raft: the write was dropped because the leader changed: try again"));
  else if (!result)
    pending.done(std::unexpected(result.error()));
  else
    pending.done(index);
}

void Replica::lose_pending() {
  for (auto& [index, pending] : std::exchange(pending_, {}))
    pending.done(fail(Code::kUnavailable, kLostWrite));
}

void Replica::apply_committed(uint64_t now_ms) {
  while (!failed_ && applied_ < core_->commit_index()) {
    const Index index = applied_ + 1;
    const Entry* e = entry(index);
    if (!e) return;  // an install is on its way
    const Entry now = *e;
    applied_ = index;
    Result<> result;
    grown_bytes_ += now.data.size();
    if (now.type == EntryType::kCommand) {
      result = machine_.apply(index, now.data);
    } else if (now.type == EntryType::kChange) {
      auto configuration = core_->decode(now.data);
      if (!configuration) return fail_stop(configuration.error().message);
      configuration_ = *configuration, configuration_index_ = index;
      Effects effects;
      if (auto told = core_->configuration_committed(now_ms, index, configuration_, effects); !told)
        return fail_stop(told.error().message);
      consume(now_ms, effects);
    }
    finish(index, now.term, result);
  }
  consider_snapshot();
}

}  // namespace panal::raft
