#include "swarm/spec/closed_ports.h"

namespace panal {

bool wants_closed_ports(const Node& node) {
  const auto label = node.spec.labels.find(kPublishLabel);
  return label != node.spec.labels.end() && label->second != "yes";
}

Result<> check_publish_label(const Node& node, const Labels& labels) {
  const auto label = labels.find(kPublishLabel), before = node.spec.labels.find(kPublishLabel);
  if (label == labels.end() || label->second == "yes") return {};
  if (before != node.spec.labels.end() && before->second == label->second) return {};
  if (label->second != "no")
    return fail(Code::kInvalid, "the node label " + label->first + " must be yes or no");
  return {};
}

}  // namespace panal
