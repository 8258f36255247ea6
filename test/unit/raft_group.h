// A Raft group for tests. It runs the real core on virtual time, with in-memory disks and a single message
// queue.
#pragma once
#include "raft/replica.h"

#include <algorithm>
#include <cstdlib>
#include <set>

#include "raft/codec.h"
#include "sys/raft/libraft_core.h"

#include "raft_memory.h"  // Last, because it replaces the CHECK macro.

namespace panal::raft::test {

// Returns the number of seeds for randomized tests. Set PANAL_SEEDS=2000 for a long run.
inline uint64_t fuzz_seed_count() {
  const char* configured = std::getenv("PANAL_SEEDS");
  return configured && *configured ? std::strtoull(configured, nullptr, 10) : 25;
}

inline std::string address(Id id) { return "192.0.2." + std::to_string(id) + ":2377"; }

struct Member {
  MemoryDisk disk;
  ListStateMachine machine;
  std::unique_ptr<Replica> replica;  // Null after a crash.
  std::shared_ptr<SnapshotDownload> download;
};

struct Group {
  std::map<Id, Member> servers;
  std::deque<Message> in_flight;
  std::set<Id> isolated;  // Servers that can neither send nor receive.
  std::set<Id> stalled;   // Servers whose disk writes do not complete.
  std::function<bool(const Message&)> should_drop = [](const Message&) { return false; };
  std::set<std::pair<Term, Id>> leaders;
  Retention retention;
  size_t chunks_downloaded = 0;
  uint64_t now = 1000;

  Member& at(Id id) { return servers[id]; }
  Replica& operator[](Id id) { return *servers.at(id).replica; }
  void boot(Id id, const Configuration& bootstrap = {}) {
    build(id);
    REQUIRE(at(id).replica->start(now, bootstrap).has_value());
  }
  void build(Id id) {
    auto& s = at(id);
    s.machine.commands.clear();
    s.replica = std::make_unique<Replica>(
        make_libraft_core({id, address(id), static_cast<uint32_t>(id * 77), 1000, 100}), id, s.disk,
        s.machine,
        [this, id](Message m) {
          if (m.from == 0) m.from = id;
          in_flight.push_back(std::move(m));
        },
        retention);
    s.replica->on_snapshot_offer = [&s](std::shared_ptr<SnapshotDownload> offered) {
      s.download = std::move(offered);
    };
  }
  void crash(Id id) {
    at(id).replica.reset();
    at(id).disk.pending.clear();
  }
  void bootstrap(Id count) {
    boot(1, {{1, address(1), Role::kVoter}});
    wait([&] { return (*this)[1].is_ready(); });
    for (Id id = 2; id <= count; ++id) {
      add(id, Role::kStandby);
      add(id, Role::kVoter);
    }
  }
  void add(Id id, Role role) {
    if (!at(id).replica) boot(id);
    std::optional<Result<Index>> done;
    wait([&] { return leader() && (*this)[leader()].is_ready(); });
    (*this)[leader()].change(now, {id, address(id), role}, false, [&](Result<Index> r) { done = r; });
    wait([&] { return done.has_value(); });
    REQUIRE_MESSAGE(done->has_value(), done->error().message);
    wait([&] { return (*this)[id].applied() == (*this)[leader()].applied(); });
  }

  bool deliver() {
    if (in_flight.empty()) return false;
    Message m = std::move(in_flight.front());
    in_flight.pop_front();
    // Round-trip through the wire format.
    auto decoded = decode_batch(encode_batch({m}));
    REQUIRE(decoded.has_value());
    Message in = decoded->at(0);
    in.address = address(in.from);
    if (isolated.contains(m.from) || isolated.contains(m.to) || should_drop(m)) return true;
    auto it = servers.find(m.to);
    if (it == servers.end() || !it->second.replica) return true;
    it->second.replica->receive(now, in);
    return true;
  }
  // Downloads one chunk if the sender is reachable.
  void download_chunk(Id id, Member& s) {
    if (!s.replica || !s.download || s.replica->download() != s.download || s.download->complete) return;
    const auto& from = at(s.download->from).replica;
    if (!from || isolated.contains(id) || isolated.contains(s.download->from)) return;
    const auto state = from->snapshot_file_at(s.download->snapshot.index);
    if (!state) return s.replica->cancel_download();
    if (s.download->next_chunk < state->chunk_count()) {
      CHECK(s.download->add_chunk(*state->read(s.download->next_chunk)).has_value());
      ++chunks_downloaded;
    } else {
      CHECK(s.download->finish().has_value());
      s.download->complete = true;
    }
  }
  void step() {
    for (auto& [id, s] : servers) download_chunk(id, s);
    for (auto& [id, s] : servers) {
      while (s.replica && !s.disk.pending.empty() && !stalled.contains(id)) {
        auto write = std::move(s.disk.pending.front());
        s.disk.pending.pop_front();
        write();
      }
    }
    for (int i = 0; i < 2000 && deliver(); ++i) {
    }
    for (auto& [id, s] : servers) {
      if (!s.replica) continue;
      REQUIRE_MESSAGE(!s.replica->has_failed(), s.replica->failure());
      if (s.replica->is_leader()) leaders.insert({s.replica->term(), id});
    }
    std::set<Term> terms;
    for (const auto& [term, id] : leaders)
      CHECK_MESSAGE(terms.insert(term).second, "two leaders in term " << term);
  }
  void tick() {
    const uint64_t before = std::exchange(now, now + 10);
    for (auto& [id, s] : servers)
      if (s.replica && s.replica->next_tick_ms(before) <= now) s.replica->tick(now);
    step();
  }
  void wait(const std::function<bool()>& until, int ticks = 3000) {
    step();
    for (int i = 0; i < ticks; ++i) {
      if (until()) return;
      tick();
    }
    FAIL("timed out waiting for the condition");
  }
  Id leader() {
    Id found = 0;
    Term best = 0;
    for (auto& [id, s] : servers)
      if (s.replica && !isolated.contains(id) && s.replica->is_leader() && s.replica->term() > best) {
        found = id;
        best = s.replica->term();
      }
    return found;
  }
  void wait_for_leader() {
    wait([&] { return leader() && (*this)[leader()].is_ready(); });
  }
  Result<Index> write(const std::string& command) {
    for (int i = 0; i < 20; ++i) {
      wait_for_leader();
      std::optional<Result<Index>> done;
      (*this)[leader()].propose(now, command, [&](Result<Index> r) { done = r; });
      wait([&] { return done.has_value(); });
      if (*done || command == "no") return *done;
    }
    return fail(Code::kTimeout, "no leader took the write");
  }
  void wait_for_agreement(const std::set<Id>& ids) {
    wait_for_leader();
    wait([&] {
      return leader() && std::ranges::all_of(ids, [&](Id id) {
               return (*this)[id].applied() == (*this)[leader()].last_index();
             });
    });
    for (const Id id : ids) CHECK(at(id).machine.commands == at(*ids.begin()).machine.commands);
  }
};

}  // namespace panal::raft::test
