#include "doctor/address_checks.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("doctor: the floating address needs exactly one holder") {
  using enum AddressRole;
  Store store;
  store.cluster.floating_address = FloatingAddress{"192.168.7.240", "192.168.7.0/24", 240};
  for (const std::string id : {"a", "b"}) {
    Node& node = store.nodes[id];
    node.meta.id = node.description.hostname = id;
    node.description.routes = {"192.168.7.0/24"};
    node.state = NodeState::kReady;
  }
  std::map<std::string, std::vector<std::string>> sites;
  std::string priority_fault;
  const auto problems = [&](const std::map<std::string, AddressRole>& roles) {
    WorkloadFindings findings;
    findings.standalone_sites = sites;
    findings.source = WorkloadFindings::Source::kLeader;
    for (const auto& [id, role] : roles)
      findings.floating_address[id] = {"192.168.7.240", role, role == kFailed ? "it broke" : "",
                                       priority_fault};
    DoctorReport report;
    check_floating_address(store, findings, report);
    std::string text;
    for (const Problem& problem : report.problems) text += problem.message;
    for (const Problem& hint : report.hints) text += "hint: " + hint.message;
    return text;
  };

  CHECK(problems({{"a", kHolder}, {"b", kStandby}}).empty());
  CHECK(problems({{"a", kHolder}, {"b", kOffSubnet}}).empty());
  CHECK(problems({{"b", kStandby}}).empty());  // The holder has not reported to a new leader yet.
  CHECK(problems({{"a", kStandby}, {"b", kStandby}}).contains("another machine advertises"));
  CHECK(problems({{"a", kHolder}, {"b", kHolder}}).contains("is on several nodes"));
  CHECK(problems({{"a", kHolder}, {"b", kFailed}}) ==
        "The node b cannot hold the floating address 192.168.7.240: it broke.");
  CHECK(judge_floating_address(store, {}).state == WorkloadState::kUnknown);

  priority_fault = "it is wrong";
  CHECK(problems({{"a", kHolder}, {"b", kStandby}}) ==
        "The floating address 192.168.7.240 is on a, but may not move when it should, because it is wrong.");
  priority_fault.clear();

  sites["a"] = {"blog"};
  CHECK(problems({{"a", kHolder}, {"b", kStandby}}).empty());
  sites["b"] = {"wiki"};
  CHECK(problems({{"a", kHolder}, {"b", kStandby}}) ==
        "hint: The floating address 192.168.7.240 is on a, so it does not serve the sites of these "
        "standalone containers: wiki on b.");

  store.nodes["a"].state = NodeState::kDown;
  CHECK(problems({{"b", kStandby}}).empty());  // The node that is down still serves the address.
  CHECK(judge_floating_address(store, {}).down == std::vector<std::string>{"a"});
  store.nodes["b"].spec.availability = Availability::kDrain;
  CHECK(problems({}) == "The floating address 192.168.7.240 has no holder: a is down, b is drained.");
  store.cluster.restore_holds[kRehearsalHold];
  CHECK(problems({}).empty());
}

}  // namespace panal
