#include "swarm/scheduler/pending_message.h"

#include <doctest/doctest.h>

namespace panal {

static std::string explain(const char* constraint) {
  Node node;
  node.spec.labels = {{"zone", "b"}};
  node.description.hostname = "node1";
  node.description.architecture = "x86_64";
  return explain_constraints(*parse_constraints({constraint}), node);
}

TEST_CASE("filter report: the most frequent reason comes first, and Docker's wording follows") {
  PendingMessageBuilder empty_report;
  CHECK(empty_report.message() == "no suitable node");
  PendingMessageBuilder report;
  report.add(SchedulingFilter::kAvailability, "are drained");
  report.add(SchedulingFilter::kConstraints, "lack label zone=a");
  report.add(SchedulingFilter::kConstraints, "lack label zone=a");
  CHECK(report.message() ==
        "no suitable node: 2 nodes lack label zone=a, 1 node is drained (scheduling constraints not "
        "satisfied on 2 "
        "nodes; 1 node not available for new tasks)");
}

TEST_CASE("filter report: a constraint is described by what the node has or lacks") {
  CHECK(explain("node.labels.zone==a") == "lack label zone=a");
  CHECK(explain("node.labels.zone != b") == "have label zone=b");
  CHECK(explain("engine.labels.disk==ssd") == "lack engine label disk=ssd");
  CHECK(explain("node.role==manager") == "do not have role manager");
  CHECK(explain("node.hostname!=node1") == "have hostname node1");
  CHECK(explain("node.platform.arch==arm64") == "do not have platform.arch arm64");
}

TEST_CASE("filter report: it names the missing resource") {
  Node node;
  node.description.nano_cpus = 4'000'000'000;
  node.description.memory_bytes = 8LL << 30;
  node.description.generic_resources = {{"gpu", "", 1}};
  Reservations reserved;
  reserved.nano_cpus = 3'000'000'000;
  reserved.host_ports = {{"tcp", 8080}};
  ResourceLimits requested;
  requested.generic = {{"gpu", "", 2}};
  CHECK(explain_resources(requested, node, reserved) == "lack 2 free gpu");
  requested.memory_bytes = 9LL << 30;
  CHECK(explain_resources(requested, node, reserved) == "lack 9 GiB of free memory");
  requested.nano_cpus = 1'500'000'000;
  CHECK(explain_resources(requested, node, reserved) == "lack 1.5 free CPUs");
  CHECK(explain_ports({{.mode = PublishMode::kHost, .target = 80, .published = 8080}}, reserved) ==
        "have port 8080/tcp in use");
}

}  // namespace panal
