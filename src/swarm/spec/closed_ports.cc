#include "swarm/spec/closed_ports.h"

#include "swarm/spec/feature_gates.h"

namespace panal {

bool wants_closed_ports(const Node& node) {
  const auto label = node.spec.labels.find(kPublishLabel);
  return label != node.spec.labels.end() && label->second != "yes";
}

Result<> check_ports_can_close(const Store& store, const Node& node) {
  const std::string feature = std::string("the label ") + kPublishLabel;
  if (is_older(node, kRelease9))
    return fail(Code::kUnsupported, node.description.hostname + " runs Panal " +
                                        node.description.engine_version + ", which does not support " +
                                        feature + ": upgrade it first");
  return check_managers_support(store, feature, kRelease9);
}

Result<> check_publish_label(const Store& store, const Node& node, const Labels& labels) {
  const auto label = labels.find(kPublishLabel), before = node.spec.labels.find(kPublishLabel);
  if (label == labels.end() || label->second == "yes") return {};
  if (before != node.spec.labels.end() && before->second == label->second) return {};
  if (label->second != "no")
    return fail(Code::kInvalid, "the node label " + label->first + " must be yes or no");
  return check_ports_can_close(store, node);
}

}  // namespace panal
