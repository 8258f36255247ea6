#include "raft/replica.h"

#include <algorithm>

#include "base/check.h"
#include "base/log.h"

namespace panal::raft {

static constexpr uint64_t kLeaderTickMs = 100, kSingleLeaderTickMs = 2000, kRetryMs = 500,
                          kUnresponsiveMs = 1000;
static constexpr size_t kMaxBurstBytes = 4 << 20;

Replica::Replica(std::unique_ptr<Core> core, Id id, Disk& disk, StateMachine& machine,
                 std::function<void(Message)> send, Retention retention)
    : core_(std::move(core)),
      id_(id),
      disk_(disk),
      machine_(machine),
      send_(std::move(send)),
      default_retention_(retention),
      snapshot_taker_(disk, machine,
                      [this](Result<Snapshot> written) { commit_snapshot(std::move(written)); }),
      snapshot_sender_(
          {.core = *core_, .log = log_, .last_seen_ms = last_seen_ms_, .send = [this](Message message) {
             send_(std::move(message));
           }}) {}

// Stops the replica permanently after an unrecoverable error, and fails all pending proposals.
void Replica::fail_stop(std::string reason) {
  if (failed_) return;
  failed_ = true;
  failure_ = std::move(reason);
  snapshot_taker_.cancel();
  log::error("the Raft log stopped after an unrecoverable error", {{"error", failure_}});
  fail_pending();
}

void Replica::stop() {
  snapshot_taker_.cancel();
  download_.reset();
  if (std::exchange(failed_, true)) return;
  failure_ = "this manager is shutting down";
  fail_pending();
}

Result<> Replica::start(uint64_t now_ms, const Configuration& bootstrap) {
  TRY(PersistentState stored, disk_.load());
  // A new cluster starts in term 1 without a vote, and its first entry is the configuration.
  if (stored.term == 0 && stored.entries.empty() && !stored.snapshot && !bootstrap.empty()) {
    stored.term = 1;
    stored.entries.push_back({1, EntryType::kChange, core_->encode(bootstrap)});
    TRYV(disk_.save_vote(/*term=*/1, /*vote=*/0));
    disk_.append(1, stored.entries, Disk::WriteMode::kSync, [this](Result<> done) {
      if (!done) fail_stop(done.error().message);
    });
  }
  // A crash during a snapshot install can leave a log that does not connect to the snapshot.
  if (stored.snapshot) {
    // The log connects if it has the snapshot's last entry with the same term, or starts directly after it.
    const Index end = stored.log_start + stored.entries.size();
    const bool overlaps =
        stored.snapshot->index + 1 >= stored.log_start && stored.snapshot->index < end &&
        (stored.snapshot->index < stored.log_start ||
         stored.entries[stored.snapshot->index - stored.log_start].term == stored.snapshot->term);
    const bool is_adjacent = stored.log_start == stored.snapshot->index + 1;
    if (!overlaps && !is_adjacent) {
      TRYV(disk_.save_snapshot(*stored.snapshot, /*reset=*/true));
      stored.entries.clear();
      stored.log_start = stored.snapshot->index + 1;
    }
    // The state machine starts from the snapshot. Later entries are applied once they are known as committed.
    const auto builder = machine_.make_snapshot_builder();
    for (size_t i = 0; i < stored.snapshot->file->chunk_count(); ++i) {
      TRY(const std::string chunk, stored.snapshot->file->read(i));
      TRYV(builder->add_chunk(chunk));
    }
    machine_.install_snapshot(*builder);
    applied_ = stored.snapshot->index;
    configuration_ = stored.snapshot->configuration;
    configuration_index_ = stored.snapshot->configuration_index;
    snapshot_ = stored.snapshot;
  }
  log_.start = stored.log_start;
  log_.entries.assign(stored.entries.begin(), stored.entries.end());
  durable_ = log_.end() - 1;
  // A single voter elects itself without starting a new term. Start one here, so that two leaders never share
  // a term.
  Configuration last = configuration_;
  for (const auto& e : log_.entries)
    if (e.type == EntryType::kChange) {
      TRY(last, core_->decode(e.data));
    }
  const auto voters = std::ranges::count_if(last, [](const Server& s) { return s.role == Role::kVoter; });
  const bool is_only_voter = voters == 1 && std::ranges::any_of(last, [&](const Server& s) {
                               return s.id == id_ && s.role == Role::kVoter;
                             });
  if (is_only_voter) {
    ++stored.term;
    stored.vote = id_;
    TRYV(disk_.save_vote(stored.term, stored.vote));
  }
  const std::vector<Entry> entries(log_.entries.begin(), log_.entries.end());
  Result<> started;
  run(now_ms, [&](Effects& out) {
    started = core_->start(now_ms, stored.term, stored.vote, snapshot_ ? &*snapshot_ : nullptr, log_.start,
                           entries, out);
    return started;
  });
  return started;
}

Result<> Replica::start_alone(uint64_t now_ms, const std::string& address) {
  TRY(PersistentState stored, disk_.load());
  if (stored.entries.empty() && !stored.snapshot)
    return fail(Code::kInvalid, "this node has no saved swarm state to start from");
  // The latest configuration in the log takes effect without being committed, so appending this one is enough
  // to drop the other members.
  Entry change{stored.term + 1, EntryType::kChange, core_->encode({{id_, address, Role::kVoter}})};
  TRYV(disk_.save_vote(stored.term + 1, id_));
  Result<> written;
  disk_.append(stored.log_start + stored.entries.size(), {change}, Disk::WriteMode::kSync,
               [&](Result<> r) { written = r; });
  TRYV(written);
  return start(now_ms, /*bootstrap=*/{});
}

// Passes an event to the core, carries out its effects and applies the newly committed entries. An event that
// arrives during another one, or while effects are deferred, waits in the queue.
void Replica::run(uint64_t now_ms, const std::function<Result<>(Effects&)>& event) {
  if (failed_) return;
  now_ms_ = std::max(now_ms_, now_ms);
  queue_.push_back(event);
  if (busy_) return;
  busy_ = true;
  while (!queue_.empty() && !failed_ && retry_deferred(now_ms_)) {
    auto next = std::move(queue_.front());
    queue_.pop_front();
    Effects effects;
    auto done = next(effects);
    // Only an internal error stops the replica. Any other error concerns just this event.
    if (!done && done.error().code == Code::kInternal) {
      fail_stop(done.error().message);
      break;
    }
    apply_effects(now_ms_, effects);
    apply_committed(now_ms_);
    notify_commit(NotifyMode::kIfAdvanced);
  }
  busy_ = false;
  if (failed_) return;
  if (!is_leader()) {
    fail_pending();
  } else if (barrier_term_ != core_->term()) {
    // A new leader is ready once its barrier is applied, because all entries of earlier terms precede it.
    barrier_term_ = core_->term();
    const Term term = barrier_term_;
    barrier(now_ms_, [this, term](Result<Index> done) {
      if (done) ready_term_ = term;
    });
  }
  if (on_progress) on_progress();
}

// Keeps effects that the disk has rejected for a retry. No other event runs until that has succeeded.
void Replica::defer_effects(Effects effects, const Error& reason) {
  if (failed_) return;
  // Only the first failure of a series is logged.
  if (next_retry_ms_ == 0)
    log::error("failed to write the Raft log to disk; retrying", {{"error", reason.message}});
  deferred_ = std::move(effects);
  write_error_ = reason.message;
  next_retry_ms_ = now_ms_ + kRetryMs;
}

// Retries the deferred effects if that is due. Returns true if none remain.
bool Replica::retry_deferred(uint64_t now_ms) {
  if (!deferred_) return true;
  if (now_ms < next_retry_ms_) return false;
  Effects effects = std::move(*deferred_);
  deferred_.reset();
  apply_effects(now_ms, effects);
  if (deferred_) return false;
  next_retry_ms_ = 0;
  return true;
}

// Carries out the core's effects in order: it saves the term and vote, appends to the log, installs a
// snapshot, and sends the messages. Each completed step is cleared in `effects`, so that a retry after a
// failed disk write does not repeat it.
void Replica::apply_effects(uint64_t now_ms, Effects& effects) {
  if (effects.term_or_vote)
    if (auto saved = disk_.save_vote(core_->term(), core_->vote()); !saved)
      return defer_effects(std::move(effects), saved.error());
  effects.term_or_vote = false;
  // This also handles a plain append, for which `truncate_from` is the end of the log.
  if (effects.truncate_from) {
    const Index from = *effects.truncate_from;
    CHECK(from >= log_.start && from <= log_.end());
    log_.entries.resize(from - log_.start);
    durable_ = std::min(durable_, from - 1);
    for (const auto& e : effects.append) log_.entries.push_back(e);
    const Index last = log_.end() - 1;
    const Term last_term = log_.entries.empty() ? 0 : log_.entries.back().term;
    const uint64_t epoch = epoch_;
    disk_.append(from, std::move(effects.append), Disk::WriteMode::kAsync,
                 [this, last, last_term, epoch](Result<> done) {
                   if (!done) return fail_stop(done.error().message);
                   // Ignore the completion if the entries have since been truncated or replaced by a
                   // snapshot.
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
      return defer_effects(std::move(effects), installed.error());
  // The core's messages have no payload. It gives only the number of entries for each append, and the replica
  // adds the entries or the snapshot.
  size_t counted = 0;
  for (size_t i = 0; i < effects.messages.size(); ++i) {
    uint32_t count = 0;
    if (counted < effects.append_counts.size() && effects.append_counts[counted].first == i)
      count = effects.append_counts[counted++].second;
    Message& m = effects.messages[i];
    if (m.type == MessageType::kAppend) {
      send_append(std::move(m), count);
    } else if (m.type == MessageType::kInstall) {
      if (snapshot_) snapshot_sender_.offer(std::move(m), *snapshot_);
    } else {
      send_(std::move(m));
    }
  }
}

// Adds the `count` entries after `message.prev_index` to an append message of the core, and sends it. libraft
// limits a batch by its number of entries, and repeats it with every heartbeat until the follower responds.
// This function limits bytes instead: it splits a large batch into consecutive messages, caps the total, and
// sends only heartbeats to an unresponsive follower. A follower that misses entries rejects the next append
// and then receives them.
void Replica::send_append(Message message, uint32_t count) {
  const auto last_seen = last_seen_ms_.find(message.to);
  if (last_seen == last_seen_ms_.end() || now_ms_ > last_seen->second + kUnresponsiveMs) count = 0;
  Message part = message;
  size_t bytes = 0, sent = 0;
  for (Index index = message.prev_index + 1; index <= message.prev_index + count; ++index) {
    const Entry* e = entry(index);
    if (!e) return;  // The log was compacted, so the core will send a snapshot.
    // The message is full, so it is sent, and the next one continues after its last entry.
    if (bytes > 0 && bytes + e->data.size() > kMaxMessageBytes) {
      Message next = message;
      next.prev_index = index - 1;
      next.prev_term = part.entries.back().term;
      send_(std::move(part));
      part = std::move(next);
      sent += std::exchange(bytes, 0);
      if (sent >= kMaxBurstBytes) return;
    }
    part.entries.push_back(*e);
    // The 32 bytes are an allowance for the entry's term, type and encoding.
    bytes += e->data.size() + 32;
  }
  send_(std::move(part));
}

// Sends each follower the commit index, up to its match index, in an append without entries. A write through
// a follower returns only when that follower has applied it, and libraft may delay the commit index until its
// next tick. libraft's heartbeats queue behind the entries already sent, so kAlsoLagging repeats this message
// as a heartbeat for a follower that is still receiving a large entry.
void Replica::notify_commit(NotifyMode mode) {
  if (!is_leader()) return;
  if (std::exchange(notified_term_, core_->term()) != core_->term()) notified_commit_.clear();
  for (const auto& server : configuration_) {
    const auto match = server.id == id_ ? std::nullopt : core_->match_index(server.id);
    const Index commit = std::min(match.value_or(0), core_->commit_index());
    const Entry* e = entry(commit);
    const bool is_lagging = mode == NotifyMode::kAlsoLagging && match.value_or(0) < last_index();
    // This replica itself and a follower without a match have the index 0, for which there is no entry.
    if (!e || (commit <= notified_commit_[server.id] && !is_lagging)) continue;
    notified_commit_[server.id] = commit;
    Message m;
    m.from = id_;
    m.to = server.id;
    m.address = server.address;
    m.term = core_->term();
    m.prev_index = commit;
    m.prev_term = e->term;
    m.commit = commit;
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
  // While the disk rejects writes, the replica drops messages as if it were partitioned.
  if (deferred_) return;
  last_seen_ms_[message.from] = now_ms;
  if (message.type == MessageType::kInstall && message.snapshot.is_chunked)
    return handle_snapshot_offer(now_ms, message);
  if (message.type != MessageType::kAppend || message.entries.empty()) {
    run(now_ms, [this, message](Effects& out) { return core_->receive(now_ms_, message, out); });
    return;
  }
  // libraft 0.22.1 records a membership change under the first index of its batch, so each change must start
  // a batch.
  Message part = message;
  part.entries.clear();
  bool is_continuation = false;
  for (size_t i = 0; i <= message.entries.size(); ++i) {
    const bool cut = i == message.entries.size() ||
                     (message.entries[i].type == EntryType::kChange && !part.entries.empty());
    if (cut) {
      run(now_ms, [this, part, is_continuation](Effects& out) -> Result<> {
        // Skip a part whose predecessor was rejected. The first part always gets a response.
        if (is_continuation && part.prev_index > core_->last_index()) return {};
        return core_->receive(now_ms_, part, out);
      });
      is_continuation = true;
      if (i == message.entries.size()) break;
      part.prev_index += part.entries.size();
      part.prev_term = part.entries.back().term;
      part.entries.clear();
    }
    part.entries.push_back(message.entries[i]);
  }
}

void Replica::tick(uint64_t now_ms) {
  // An empty event makes run() retry the deferred effects.
  if (deferred_) return run(now_ms, [](Effects&) { return Result<>(); });
  if (is_leader()) last_leader_tick_ms_ = now_ms;
  run(now_ms, [this](Effects& out) { return core_->timeout(now_ms_, out); });
  notify_commit(NotifyMode::kAlsoLagging);
}

// On the leader, each tick counts the followers that have not responded since the previous tick as lost, so
// ticks come at a fixed, slow rate. A leader without followers ticks even less often.
uint64_t Replica::next_tick_ms(uint64_t now_ms) const {
  const bool is_only_member = configuration_.size() == 1 && newest_configuration().size() == 1;
  const uint64_t interval = is_only_member ? kSingleLeaderTickMs : kLeaderTickMs;
  const uint64_t due = deferred_     ? next_retry_ms_
                       : is_leader() ? last_leader_tick_ms_ + interval
                                     : core_->next_timeout_ms();
  return std::max(due, now_ms + 1);
}

// Appends an entry of any type, and registers `done` for its result. The entry gets its term and index only
// when the event runs, because other events may be queued before it.
void Replica::submit(uint64_t now_ms, EntryType type, std::string data, Done done) {
  run(now_ms, [this, type, data = std::move(data), done = std::move(done)](Effects& out) -> Result<> {
    const Index index = core_->last_index() + 1;
    if (const auto submitted = core_->submit(now_ms_, {core_->term(), type, data}, out); !submitted)
      done(std::unexpected(submitted.error()));
    else
      pending_[index] = {core_->term(), done};
    return {};
  });
}

void Replica::propose(uint64_t now_ms, std::string command, Done done) {
  if (failed_)
    return done(fail(Code::kUnavailable, "the Raft log stopped after an unrecoverable error: " + failure_));
  if (deferred_)
    return done(fail(Code::kUnavailable, "the Raft log cannot be written to disk: " + write_error_));
  if (pending_.size() >= kMaxPending)
    return done(fail(Code::kUnavailable, "too many swarm updates are pending: try again later"));
  submit(now_ms, EntryType::kCommand, std::move(command), std::move(done));
}

void Replica::barrier(uint64_t now_ms, Done done) {
  if (deferred_)
    return done(fail(Code::kUnavailable, "the Raft log cannot be written to disk: " + write_error_));
  // A barrier is an entry without a command. Its 8 bytes are a placeholder that is never applied.
  submit(now_ms, EntryType::kBarrier, std::string(8, '\0'), std::move(done));
}

void Replica::change(uint64_t now_ms, Server server, bool remove, Done done) {
  if (!is_ready()) return done(fail(Code::kUnavailable, "raft: not the leader"));
  // The core requires that exactly one server changes, that the order is kept, and that a new server is last.
  Configuration next = configuration_;
  auto it = std::ranges::find(next, server.id, &Server::id);
  if (remove) {
    if (it == next.end()) return done(Index{0});
    next.erase(it);
  } else if (it == next.end()) {
    next.push_back(server);
  } else {
    if (it->role == Role::kVoter) server.role = Role::kVoter;  // Never demote a voter.
    if (*it == server) return done(Index{0});
    *it = server;
  }
  // The core also requires unique addresses. A member whose address now belongs to another one has moved, so
  // it gets a placeholder until its new address is known.
  for (Server& other : next)
    if (!remove && other.id != server.id && other.address == server.address)
      other.address = "moved-" + std::to_string(other.id);
  submit(now_ms, EntryType::kChange, core_->encode(next), std::move(done));
}

void Replica::transfer(uint64_t now_ms, Id to) {
  if (deferred_) return;
  run(now_ms, [this, to](Effects& out) -> Result<> {
    (void)core_->transfer(now_ms_, to, out);  // After a failure, this replica remains the leader.
    return {};
  });
}

// Reports the result of the applied entry to its proposer, if that is this replica. If the entry has another
// term than the proposal, a later leader has overwritten the proposal.
void Replica::complete_proposal(Index index, Term term, Result<> result) {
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

void Replica::fail_pending() {
  for (auto& [index, pending] : std::exchange(pending_, {}))
    pending.done(fail(Code::kUnavailable, kLeadershipLost,
                      "the leader of the swarm changed: the request may or may not have taken effect"));
}

// Applies the newly committed entries in order, and completes their proposals. A command goes to the state
// machine, and a membership change replaces the configuration.
void Replica::apply_committed(uint64_t now_ms) {
  while (!failed_ && applied_ < core_->commit_index()) {
    const Index index = applied_ + 1;
    const Entry* e = entry(index);
    if (!e) return;  // A snapshot install is pending.
    const Entry current = *e;
    applied_ = index;
    Result<> result;
    snapshot_taker_.add_applied_bytes(current.data.size());
    if (current.type == EntryType::kCommand) {
      result = machine_.apply(index, current.data);
    } else if (current.type == EntryType::kChange) {
      auto configuration = core_->decode(current.data);
      if (!configuration) return fail_stop(configuration.error().message);
      configuration_ = *configuration;
      configuration_index_ = index;
      Effects effects;
      if (auto committed = core_->configuration_committed(now_ms, index, configuration_, effects); !committed)
        return fail_stop(committed.error().message);
      apply_effects(now_ms, effects);
    }
    complete_proposal(index, current.term, result);
  }
  maybe_start_snapshot();
}

}  // namespace panal::raft
