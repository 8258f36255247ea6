// The flag --node, which runs a container command against another node of the swarm.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

inline constexpr Flag kContainerNodeFlags[] = {
    {"node", 0, FlagType::kString,
     "Find the container on this node of the swarm, by hostname or ID (needs a manager)"}};

// Points the session's client at the node of --node, if the flag is given.
inline Result<> apply_node_flag(Session& session) {
  if (!session.args.has("node")) return {};
  const std::string node = session.args.get("node");
  // An unset variable in a script must not select a local container.
  if (node.empty() || node.contains('/'))
    return invalid_flag_value("--node", node, "expected the hostname or ID of a node");
  client::Address address = session.client.address();
  address.node = node;
  session.client = {std::move(address), session.config.headers(), client::get_env("DOCKER_API_VERSION")};
  return {};
}

template <Result<int> (*Handler)(Session&)>
Result<int> with_node_flag(Session& session) {
  TRYV(apply_node_flag(session));
  return Handler(session);
}

}  // namespace panal::cli
