#include "swarm/spec/feature_gates.h"

#include <doctest/doctest.h>

#include "base/version.h"
#include "model/release.h"
#include "swarm/control/http_routes.h"
#include "swarm/control/nodes.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {

static void set_release(test::Cluster& c, const std::string& id, const std::string& release) {
  Node node = c.store.node(id) ? *c.store.node(id) : c.add_node(id);
  node.description.engine_version = release;
  c.put(Kind::kNode, node);
}

TEST_CASE("upgrades: a new feature is refused until all nodes are current") {
  test::Cluster c;
  set_release(c, "a", kVersion);
  set_release(c, "joining", "");
  set_release(c, "pi", "0.22.1");
  CHECK(check_nodes_are_current(c.store, "moves").error().message ==
        "pi runs Panal 0.22.1, which does not support moves: upgrade it first");

  const Release own = parse_release(kVersion);
  set_release(c, "pi", fmt::format("{}.{}.0", own[0], own[1]));
  CHECK(check_nodes_are_current(c.store, "moves").has_value());
}

TEST_CASE("upgrades: a route skips the verification of its authentication server only on current nodes") {
  test::Cluster c;
  ServiceSpec spec;
  spec.name = "sso";
  spec.labels["panal.ingress"] = "a.org port=80 forward-auth=https+insecure://sso";
  spec.task.joins_http_network = true;
  set_release(c, "pi", "0.22.1");
  CHECK(control::check_service_routes(c.store, spec, nullptr).error().code == Code::kUnsupported);
  set_release(c, "pi", kVersion);
  CHECK(control::check_service_routes(c.store, spec, nullptr).has_value());
}

TEST_CASE("upgrades: no node that joins takes the swarm back") {
  test::Cluster c;
  set_release(c, "a", "0.23.1");
  set_release(c, "b", "0.22.1");
  CHECK(check_joining_release(c.store, "0.22.0").has_value());
  CHECK(check_joining_release(c.store, "0.21.0").error().message ==
        "this node runs Panal 0.21.0, but 0.22.0 or later is required: upgrade it");
  CHECK(!check_joining_release(c.store, ""));

  set_release(c, "b", "0.23.1");
  CHECK(check_joining_release(c.store, "0.22.1").error().message ==
        "this node runs Panal 0.22.1, but the swarm runs 0.23.1: upgrade it");
  CHECK(check_joining_release(c.store, "0.23.0").has_value());
  CHECK(check_joining_release(c.store, "1.0.0").has_value());
}

TEST_CASE("upgrades: a node before 0.22.0 cannot become a manager") {
  test::Cluster c;
  const auto promote = [&c](const std::string& release) {
    set_release(c, "pi", release);
    NodeSpec spec = c.store.node("pi")->spec;
    spec.role = NodeRole::kManager;
    const control::Context context{.store = c.store, .entropy = c.random, .now = c.now};
    return control::update_node(context, "pi", c.store.node("pi")->meta.version, spec);
  };
  CHECK(promote("0.21.0").error().code == Code::kUnsupported);
  CHECK(promote("0.22.0").has_value());
}

}  // namespace panal
