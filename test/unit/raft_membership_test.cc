// Tests elections and crashes during membership changes, with the real Raft core.
#include <random>

#include "raft_group.h"

namespace panal::raft {
using namespace test;

static Message vote_request(Id from, Id to, Term term, Index last, Term last_term, bool pre_vote = false) {
  Message m{.type = MessageType::kVote,
            .from = from,
            .to = to,
            .address = address(from),
            .term = term,
            .prev_index = last,
            .prev_term = last_term};
  m.pre_vote = pre_vote;
  return m;
}

// Returns a server's response to one message.
static Message response_to(Group& g, const Message& m) {
  g.in_flight.clear();
  g[m.to].receive(g.now, m);
  REQUIRE(g.in_flight.size() == 1);
  return std::exchange(g.in_flight, {}).front();
}

TEST_CASE("the server with the longest log is elected although it has the lowest term") {
  Group g;
  g.bootstrap(3);
  REQUIRE(g.leader() == 1);
  g.isolated = {3};
  REQUIRE(g.write("a").has_value());
  g.isolated = {2, 3};
  g[1].propose(g.now, "b", [](Result<Index>) {});
  g.step();
  for (const Id id : {1, 2, 3}) g.crash(id);
  g.at(2).disk.stable.term += 10;
  g.at(3).disk.stable.term += 20;
  g.isolated.clear();
  for (const Id id : {1, 2, 3}) g.boot(id);
  CHECK(g.write("c").has_value());
  g.wait_for_agreement({1, 2, 3});
}

TEST_CASE("a leader that crashes while promoting the second manager is elected again") {
  for (const bool has_empty_log : {false, true}) {
    CAPTURE(has_empty_log);
    Group g;
    g.bootstrap(1);
    (void)g.write("a");
    if (has_empty_log) {
      g.boot(2);
      g.isolated.insert(2);
    }
    std::optional<Result<Index>> done;
    g[1].change(g.now, {2, address(2), Role::kStandby}, false, [&](Result<Index> r) { done = r; });
    g.wait([&] { return done.has_value(); });
    if (!has_empty_log) {
      g.boot(2);
      g.wait_for_agreement({1, 2});
      g.isolated.insert(2);
    }
    g[1].change(g.now, {2, address(2), Role::kVoter}, false, [](Result<Index>) {});
    g.step();
    g.crash(1);
    g.isolated.clear();
    g.boot(1);
    REQUIRE(!g[1].is_leader());  // An election now needs two votes.
    CHECK(g.write("b").has_value());
    g.wait_for_agreement({1, 2});
    CHECK(g[2].configuration() ==
          Configuration{{1, address(1), Role::kVoter}, {2, address(2), Role::kVoter}});
    g.crash(1);
    g.crash(2);
    g.boot(2);
    g.boot(1);
    CHECK(g.write("c").has_value());
  }
}

TEST_CASE(
    "a non-voter grants votes by the usual rules: once per term, also across a restart, and not against "
    "its log or its leader") {
  for (const Id voter : {Id{2}, Id{3}}) {  // A standby, and a server outside the configuration.
    CAPTURE(voter);
    Group g;
    g.bootstrap(1);
    (void)g.write("a");
    (void)g.write("b");
    g.add(2, Role::kStandby);
    g.wait_for_agreement({1, 2});
    if (voter == 3) g.boot(3);
    const Term term = g[1].term();
    const Index last = g[voter].last_index();
    if (voter == 2) {
      CHECK(!response_to(g, vote_request(9, 2, term + 5, last + 9, term)).granted);  // It still has a leader.
      CHECK(g[2].term() == term);
    }
    g.crash(1);
    for (int i = 0; i < 300; ++i) g.tick();
    CHECK(g[voter].leader_id() == 0);
    if (voter == 2) {
      CHECK(!response_to(g, vote_request(9, 2, term + 5, last - 1, term, true)).granted);
      CHECK(!response_to(g, vote_request(9, 2, term + 5, last - 1, term)).granted);
      CHECK(!response_to(g, vote_request(9, 2, term + 5, last + 9, term - 1)).granted);
    }
    CHECK(response_to(g, vote_request(9, voter, term + 6, last, term, true)).granted);
    // A pre-vote is not binding.
    CHECK(response_to(g, vote_request(8, voter, term + 6, last, term, true)).granted);
    CHECK(response_to(g, vote_request(9, voter, term + 6, last, term)).granted);
    CHECK(g.at(voter).disk.stable.term == term + 6);
    CHECK(g.at(voter).disk.stable.vote == 9);
    CHECK(!response_to(g, vote_request(8, voter, term + 6, last + 9, term + 1)).granted);
    g.crash(voter);
    g.boot(voter);
    CHECK(!response_to(g, vote_request(8, voter, term + 6, last + 9, term + 1)).granted);
    CHECK(response_to(g, vote_request(9, voter, term + 6, last, term)).granted);
    CHECK(!response_to(g, vote_request(8, voter, term + 5, last + 9, term + 5)).granted);
    CHECK(response_to(g, vote_request(8, voter, term + 7, last, term)).granted);
    g.crash(voter);
    g.build(voter);
    CHECK(g[voter].start_alone(g.now, address(voter)).has_value() ==
          (voter == 2));  // A vote alone is not a saved state.
  }
}

TEST_CASE("a standby that has voted and is then promoted does not vote again in that term") {
  Group g;
  g.bootstrap(1);
  g.add(2, Role::kStandby);
  g.add(3, Role::kStandby);
  g.isolated = {2, 3};
  g[1].change(g.now, {2, address(2), Role::kVoter}, false, [](Result<Index>) {});
  g.step();
  g.crash(1);
  g.isolated = {3};
  g.boot(1);
  g.wait_for_leader();
  CHECK(g.at(2).disk.stable.vote == 1);
  const Term term = g[1].term();
  CHECK(g.at(2).disk.stable.term == term);
  g.isolated.clear();
  g.wait_for_agreement({1, 2, 3});
  g.crash(1);
  g.crash(2);
  g.boot(2);
  CHECK(!response_to(g, vote_request(3, 2, term, g[2].last_index() + 9, term)).granted);
  g.boot(1);
  CHECK(g.write("b").has_value());
}

// Otherwise its log would be ahead, so it would not vote, and as a non-voter it would not campaign either.
TEST_CASE("a manager does not receive its removal before the removal is durable") {
  Group g;
  g.bootstrap(2);
  (void)g.write("a");
  g.wait_for_agreement({1, 2});
  const Id leader = g.leader(), other = 3 - leader;
  g.stalled.insert(leader);
  g[leader].change(g.now, {other, "", Role::kVoter}, true, [](Result<Index>) {});
  g[leader].propose(g.now, "lost", [](Result<Index>) {});
  for (int i = 0; i < 30; ++i) g.tick();
  CHECK(g.leader() == leader);  // Heartbeats continue.
  g.crash(leader);
  g.stalled.clear();
  g.boot(leader);
  CHECK(g.write("b").has_value());
  g.wait_for_agreement({1, 2});
  CHECK(g.at(1).machine.commands == std::vector<std::string>{"a", "b"});
  CHECK(g[1].configuration().size() == 2);
}

TEST_CASE(
    "under random faults and membership changes, the group elects a leader and keeps acknowledged writes") {
  for (uint64_t seed = 1; seed <= fuzz_seed_count(); ++seed) {
    CAPTURE(seed);
    std::mt19937_64 rng(seed);
    Group g;
    g.bootstrap(1 + rng() % 3);
    Id newest = g.servers.rbegin()->first;
    std::set<Id> removed;  // Removed permanently, with their disks.
    std::vector<std::string> acknowledged;
    g.should_drop = [&](const Message&) { return rng() % 10 == 0; };
    const auto any = [&] {
      return std::next(g.servers.begin(), static_cast<long>(rng() % g.servers.size()))->first;
    };
    for (int round = 0; round < 150; ++round) {
      const Id id = any();
      switch (rng() % 10) {
        case 0:
          if (g.at(id).replica) g.crash(id);
          break;
        case 1:
        case 2:
        case 3:
          if (!g.at(id).replica && !removed.contains(id)) g.boot(id);
          break;
        case 4:
          g.isolated.insert(id);
          break;
        case 5:
          g.isolated.clear();
          break;
        case 6:
          g.stalled.insert(id);
          break;
        case 7:
          g.stalled.clear();
          break;
        default:
          break;
      }
      const std::string command = std::to_string(round);
      for (auto& [server_id, s] : g.servers) {
        if (!s.replica || !s.replica->is_leader()) continue;
        s.replica->propose(g.now, command + "@" + std::to_string(server_id),
                           [&acknowledged, command, server_id](Result<Index> r) {
                             if (r) acknowledged.push_back(command + "@" + std::to_string(server_id));
                           });
        const auto configuration = s.replica->configuration();
        const Server& picked = configuration[rng() % configuration.size()];
        if (rng() % 3 == 0 && picked.id != server_id) {
          const bool remove = picked.role == Role::kVoter;
          s.replica->change(g.now, {picked.id, picked.address, Role::kVoter}, remove,
                            [&removed, remove, id = picked.id](Result<Index> r) {
                              if (r && remove) removed.insert(id);
                            });
        } else if (rng() % 3 == 0 && configuration.size() < 5) {
          s.replica->change(g.now, {newest + 1, address(newest + 1), Role::kStandby}, false,
                            [](Result<Index>) {});
          g.boot(++newest);
          break;  // boot() has changed the map.
        }
      }
      for (const Id id : removed) g.crash(id);
      for (uint64_t i = rng() % 40; i > 0; --i) g.tick();
    }
    g.should_drop = [](const Message&) { return false; };
    g.isolated.clear();
    g.stalled.clear();
    for (const Id id : removed) g.crash(id);
    for (auto& [id, s] : g.servers)
      if (!s.replica && !removed.contains(id)) g.boot(id);
    (void)g.write("end");
    std::set<Id> members;
    for (const auto& s : g[g.leader()].configuration()) members.insert(s.id);
    g.wait_for_agreement(members);
    const auto& commands = g.at(*members.begin()).machine.commands;
    const std::set<std::string> applied(commands.begin(), commands.end());
    for (const auto& w : acknowledged) CHECK_MESSAGE(applied.contains(w), w);
    for (auto& [id, s] : g.servers) s.replica.reset();
  }
}

}  // namespace panal::raft
