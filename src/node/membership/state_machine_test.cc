#include "node/membership/state_machine.h"

#include <doctest/doctest.h>

#include <random>

namespace panal::membership {
namespace {

Membership manager_membership() {
  Membership membership;
  membership.address = "10.0.0.1";
  membership.node_id = "self";
  membership.role = NodeRole::kManager;
  membership.raft_id = 7;
  membership.managers = {{"self", "10.0.0.1:2377"}, {"other", "10.0.0.2:2377"}};
  return membership;
}

State active_manager() { return next(State{}, Loaded{manager_membership()}); }

std::string refusal(const State& state, Request request) {
  const Result<State> result = next(state, request);
  REQUIRE(!result);
  return result.error().message;
}

}  // namespace

TEST_CASE("membership: a node leaves the swarm that it has entered after a failed background join") {
  for (const Request request : {Request::kInit, Request::kRestore}) {
    State state = next(*next(State{}, Request::kJoin), JoinFailed{"invalid join token"});
    CHECK(state.join_error == "invalid join token");

    state = next(next(*next(state, request), IdentityAssigned{manager_membership()}), Finished{});
    CHECK(state == active_manager());
    CHECK(next(state, Request::kForceLeave)->phase == Phase::kLeaving);
  }
}

TEST_CASE("membership: leaving cancels a pending join, whose admission then has no effect") {
  const State cancelled = *next(*next(State{}, Request::kJoin), Request::kLeave);
  CHECK(cancelled == State{});
  CHECK(next(cancelled, Admitted{}) == State{});
}

TEST_CASE("membership: a locked node only unlocks or leaves by force") {
  const State locked = next(State{}, Loaded{manager_membership(), /*is_locked=*/true});
  CHECK(refusal(locked, Request::kLeave).contains("--force"));
  CHECK(refusal(locked, Request::kRecover) == swarm_locked_error().message);
  CHECK(refusal(locked, Request::kChangeAddresses) == swarm_locked_error().message);
  CHECK(refusal(locked, Request::kInit).contains("already part of a swarm"));
  CHECK(next(locked, Request::kForceLeave)->phase == Phase::kLeaving);

  const State unlocking = *next(locked, Request::kUnlock);
  CHECK(next(unlocking, UnlockFailed{}) == locked);
  CHECK(next(unlocking, Finished{}) == active_manager());
}

TEST_CASE("membership: after an interrupted role change, the node starts as a worker") {
  const State demoted = next(active_manager(), CertificateLoaded{.is_for_manager = false});
  CHECK(demoted.membership.role == NodeRole::kWorker);
  CHECK(demoted.membership.raft_id == 0);
  CHECK(next(demoted, CertificateLoaded{.is_for_manager = true}) == demoted);
}

TEST_CASE("membership: a leave during a role change names that as the cause") {
  const State changing = next(active_manager(), Request::kChangeRole).value();
  CHECK(refusal(changing, Request::kLeave).contains("changing its role"));
}

TEST_CASE("membership: a manager that moves updates its own entry, and remembers the move") {
  NodeAddresses addresses = manager_membership();
  addresses.data_address = "10.9.0.1";
  CHECK(!next(active_manager(), AddressesChanged{addresses}).membership.has_moved);

  addresses.address = "10.0.0.9";
  const Membership moved = next(active_manager(), AddressesChanged{addresses}).membership;
  CHECK(moved.has_moved);
  CHECK(*moved.address_of_manager("self") == "10.0.0.9:2377");
  CHECK(*moved.address_of_manager("other") == "10.0.0.2:2377");
}

TEST_CASE("membership: a list from before a manager's move does not bring back its old address") {
  NodeAddresses addresses = manager_membership();
  addresses.address = "10.0.0.9";
  const State moved = next(active_manager(), AddressesChanged{addresses});
  const State listed = next(moved, ManagersListed{manager_membership().managers});
  CHECK(*listed.membership.address_of_manager("self") == "10.0.0.9:2377");
}

TEST_CASE("membership: the newest eight join hosts are kept, each once") {
  State state = active_manager();
  for (const char host : std::string("abcdefghic")) state = next(state, JoinHostAdded{{host}});
  CHECK(state.membership.join_hosts == std::vector<std::string>{"c", "i", "h", "g", "f", "e", "d", "b"});
}

TEST_CASE("membership: no sequence of inputs overlaps operations or leaves state outside a swarm") {
  const std::vector<Observation> observations = {Loaded{manager_membership(), true},
                                                 CertificateLoaded{},
                                                 JoinFailed{"error"},
                                                 JoinFailed{},
                                                 Admitted{},
                                                 IdentityAssigned{manager_membership()},
                                                 RaftIdChanged{9},
                                                 RoleChanged{NodeRole::kManager},
                                                 AddressesChanged{manager_membership()},
                                                 ManagersListed{manager_membership().managers},
                                                 ManagerFound{"third", "10.0.0.3:2377"},
                                                 JoinHostAdded{"host:2377"},
                                                 UnlockFailed{},
                                                 Erased{},
                                                 Finished{}};
  std::mt19937 random(1);  // NOLINT(cert-msc51-cpp): the test must be reproducible.
  std::set<Phase> phases;
  State state;
  for (int step = 0; step < 20'000; ++step) {
    const auto request = static_cast<Request>(random() % (std::to_underlying(Request::kChangeRole) + 1));
    if (random() % 2 == 0) {
      state = next(state, observations[random() % observations.size()]);
    } else if (const Result<State> accepted = next(state, request)) {
      REQUIRE(!state.is_changing_membership());
      REQUIRE((!state.is_changing_certificate() || request == Request::kChangeAddresses));
      state = *accepted;
    }
    phases.insert(state.phase);
    REQUIRE(state.join_error.empty() == (state.phase != Phase::kJoinFailed));
    REQUIRE((state.is_member() || state.membership == Membership{}));
    if (state.phase != Phase::kEntering && state.phase != Phase::kLeaving)
      REQUIRE(state.is_member() == (state.phase > Phase::kEntering));
  }
  CHECK(phases.size() == std::to_underlying(Phase::kLeaving) + 1);
}

}  // namespace panal::membership
