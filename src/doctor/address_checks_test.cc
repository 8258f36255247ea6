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
        "hint: The floating address 192.168.7.240 is on a, so it does not serve the sites and published "
        "ports of these "
        "standalone containers: wiki on b.");

  store.nodes["a"].state = NodeState::kDown;
  CHECK(problems({{"b", kStandby}}).empty());  // The node that is down still serves the address.
  CHECK(judge_floating_address(store, {}).down == std::vector<std::string>{"a"});
  store.nodes["b"].spec.availability = Availability::kDrain;
  CHECK(problems({}) == "The floating address 192.168.7.240 has no holder: a is down, b is drained.");
  store.cluster.restore_holds[kRehearsalHold];
  CHECK(problems({}).empty());
}

TEST_CASE("doctor: the hint about the floating address names the published ports on other nodes") {
  Store store;
  store.cluster.floating_address = FloatingAddress{"192.168.7.240", "192.168.7.0/24", 240};
  ReportedFacts facts;
  for (const std::string id : {"a", "b"}) {
    Node& node = store.nodes[id];
    node.meta.id = node.description.hostname = id;
    node.state = NodeState::kReady;
    NodeFacts reported;
    reported.floating_address =
        AddressFacts{"192.168.7.240", id == "a" ? AddressRole::kHolder : AddressRole::kStandby};
    for (const char* name : {"db", "plex", "vpn"}) {
      ContainerFacts& container = reported.containers.emplace_back();
      container.id = container.name = name;
      container.status = ContainerStatus::kRunning;
    }
    reported.containers[1].published_ports = {80, 443};
    reported.containers[2].publishes_other_protocols = true;
    facts.record(id, reported);
  }
  const ServedPorts served;
  DoctorReport report;
  check_floating_address(store, collect_findings(store, {facts, served}, {}, {}), report);
  REQUIRE(report.hints.size() == 1);
  CHECK(report.hints[0].message.ends_with(
      "containers: plex (publishes its 80/tcp, 443/tcp) on b, vpn (publishes its UDP or SCTP ports) on b."));
}

}  // namespace panal
