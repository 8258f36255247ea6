#include "swarm/spec/feature_gates.h"

#include <fmt/core.h>

#include "base/version.h"
#include "model/release.h"

namespace panal {

static Release feature_release(const std::string& version) {
  const Release release = parse_release(version);
  return {release[0], release[1], 0};
}

// A node that has not connected yet has no version, and has passed check_joining_release().
static const NodeDescription* find_oldest_node(const Store& store) {
  const NodeDescription* oldest = nullptr;
  for (const auto& [id, node] : store.nodes) {
    const std::string& version = node.description.engine_version;
    if (!version.empty() && (!oldest || parse_release(version) < parse_release(oldest->engine_version)))
      oldest = &node.description;
  }
  return oldest;
}

Result<> check_nodes_are_current(const Store& store, std::string_view feature) {
  const NodeDescription* oldest = find_oldest_node(store);
  if (!oldest || feature_release(oldest->engine_version) >= feature_release(kVersion)) return {};
  return fail(Code::kUnsupported, fmt::format("{} runs Panal {}, which does not support {}: upgrade it first",
                                              oldest->hostname, oldest->engine_version, feature));
}

Result<> check_joining_release(const Store& store, const std::string& version) {
  // The earliest releases do not send their version.
  TRYV(check_peer_release("this node", version.empty() ? "0.4.0" : version));
  const NodeDescription* oldest = find_oldest_node(store);
  if (!oldest || feature_release(version) >= feature_release(oldest->engine_version)) return {};
  return fail(Code::kUnsupported, fmt::format("this node runs Panal {}, but the swarm runs {}: upgrade it",
                                              version, oldest->engine_version));
}

}  // namespace panal
