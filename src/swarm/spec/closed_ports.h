// The node label panal.publish=no, for machines on networks that must not reach the swarm's services. Such a
// node serves neither the ports of the routing mesh nor the HTTP routes of services, while its tasks still
// receive connections through the other nodes. The node learns of the label from its entry in the node list,
// which it saves for the next start.
#pragma once
#include "store/store.h"

namespace panal {

constexpr const char* kPublishLabel = "panal.publish";

// Returns true if the node has the label with any other value than "yes".
bool wants_closed_ports(const Node& node);
// Fails if `labels` add or change the label of `node`, and its value is invalid.
Result<> check_publish_label(const Node& node, const Labels& labels);

}  // namespace panal
