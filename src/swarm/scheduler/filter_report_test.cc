#include "swarm/scheduler/filter_report.h"

#include <doctest/doctest.h>

namespace panal {

static std::string unfit(const char* constraint) {
  Node n;
  n.spec.labels = {{"zone", "b"}};
  n.description.hostname = "node1";
  n.description.architecture = "x86_64";
  return why_unfit(*parse_constraints({constraint}), n);
}

TEST_CASE("no node: what most lack comes first, and Docker's words follow") {
  Refusals none;
  CHECK(none.text() == "no suitable node");
  Refusals some;
  some.add(kAvailability, "are drained");
  some.add(kConstraints, "lack label zone=a");
  some.add(kConstraints, "lack label zone=a");
  CHECK(some.text() ==
        "no suitable node: 2 nodes lack label zone=a, 1 node is drained (scheduling constraints not "
        "satisfied on 2 "
        "nodes; 1 node not available for new tasks)");
}

TEST_CASE("no node: a constraint is told as what the node has or lacks") {
  CHECK(unfit("node.labels.zone==a") == "lack label zone=a");
  CHECK(unfit("node.labels.zone != b") == "have label zone=b");
  CHECK(unfit("engine.labels.disk==ssd") == "lack engine label disk=ssd");
  CHECK(unfit("node.role==manager") == "do not have role manager");
  CHECK(unfit("node.hostname!=node1") == "have hostname node1");
  CHECK(unfit("node.platform.arch==arm64") == "do not have platform.arch arm64");
}

TEST_CASE("no node: what is too little there") {
  Node n;
  n.description.nano_cpus = 4'000'000'000;
  n.description.memory_bytes = 8ll << 30;
  n.description.generic_resources = {{"gpu", "", 1}};
  Needs taken;
  taken.nano_cpus = 3'000'000'000;
  taken.host_ports = {{"tcp", 8080}};
  ResourceLimits want;
  want.generic = {{"gpu", "", 2}};
  CHECK(why_too_full(want, n, taken) == "lack 2 free gpu");
  want.memory_bytes = 9ll << 30;
  CHECK(why_too_full(want, n, taken) == "lack 9 GiB of free memory");
  want.nano_cpus = 1'500'000'000;
  CHECK(why_too_full(want, n, taken) == "lack 1.5 free CPUs");
  CHECK(why_port({{.mode = "host", .target = 80, .published = 8080}}, taken) == "have port 8080/tcp in use");
}

}  // namespace panal
