#include "swarm/local_ports.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("local ports: a node closes them by its label or its battery, and learns that from its tables") {
  struct Case {
    Labels labels;
    bool has_battery, if_plain, if_tunnel;
  };
  const Case cases[] = {{{}, false, false, false},
                        {{}, true, false, true},
                        {{{kRoamingLabel, "yes"}}, false, true, true},
                        {{{kRoamingLabel, "yes"}, {kPublishLabel, "yes"}}, true, false, false},
                        {{{kFloatingAddressLabel, "yes"}}, true, false, false}};
  for (const Case& c : cases) {
    Assignments sent;
    Node& node = sent.mesh_nodes.emplace_back();
    node.meta.id = "laptop";
    node.spec.labels = c.labels;
    node.description.has_battery = c.has_battery;
    // The node encodes its tables again to save them.
    Assignments saved = decode_assignments(encode(decode_assignments(encode(sent)).value())).value();
    CHECK(has_local_ports(saved, "laptop") == c.if_plain);
    saved.transport.phase = TransportPhase::kWireGuard;
    CHECK(has_local_ports(saved, "laptop") == c.if_tunnel);
    CHECK(!has_local_ports(saved, "server"));
  }
}

}  // namespace panal
