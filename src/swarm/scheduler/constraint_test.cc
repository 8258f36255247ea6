#include "swarm/scheduler/constraint.h"

#include <doctest/doctest.h>

namespace panal {

static Node sample_node() {
  Node node;
  node.meta.id = "id1";
  node.description.hostname = "Host-1";
  node.spec.role = NodeRole::kManager;
  node.description.architecture = "x86_64";
  node.address = "192.0.2.7";
  node.spec.labels = {{"zone", "A"}, {"Case", "x"}};
  node.description.engine_labels = {{"disk", "ssd"}};
  return node;
}
static bool is_satisfied(const char* text) {
  const auto constraint = parse_constraints({text});
  return constraint && matches(constraint->at(0), sample_node());
}

TEST_CASE("constraints match on every supported key") {
  for (const auto* text :
       {"node.id==id1", "node.hostname == host-1", "node.role==manager", "node.role!=worker",
        "node.platform.arch==amd64", "node.platform.arch==x86_64", "node.platform.os==linux",
        "node.ip==192.0.2.7", "node.ip==192.0.2.0/24", "node.ip!=198.51.100.0/24", "node.ip!=192.0.2.70",
        "node.labels.zone==a", "node.labels.Case==x", "node.labels.none!=x", "engine.labels.disk==ssd",
        "NODE.ROLE==manager", "node.hostname!=other"})
    CHECK_MESSAGE(is_satisfied(text), std::string(text));
  for (const auto* text : {"node.id==id2", "node.role==worker", "node.ip==198.51.100.0/24",
                           "node.ip==2001:db8::/32", "node.ip!=192.0.2.7/32", "node.labels.none==x",
                           "node.labels.case==x", "engine.labels.disk!=ssd", "node.platform.arch==arm64"})
    CHECK_MESSAGE(!is_satisfied(text), std::string(text));
}

TEST_CASE("invalid constraints get Docker's error messages") {
  CHECK(parse_constraints({"node.role=manager"}).error().message ==
        "rpc error: code = InvalidArgument desc = constraint expected one operator from ==, !=");
  CHECK(parse_constraints({"node.color==red"}).error().message ==
        "rpc error: code = InvalidArgument desc = key 'node.color' is invalid");
  CHECK(parse_constraints({"node.role== "}).error().message ==
        "rpc error: code = InvalidArgument desc = value '' is invalid");
  CHECK(!parse_constraints({"==x"}).has_value());
  CHECK(!parse_constraints({""}).has_value());
  CHECK(parse_constraints({})->empty());
}

TEST_CASE("the first operator splits the key from the value") {
  const auto constraint = parse_constraints({"node.labels.a!=b==c"});
  REQUIRE(constraint.has_value());
  CHECK(!constraint->at(0).equal);
  CHECK(constraint->at(0).value == "b==c");
}

}  // namespace panal
