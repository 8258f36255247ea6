// What nodes of an earlier release do not know. A swarm is upgraded one node after the other; until then no
// older node may get what it would refuse for ever or run otherwise than it was asked. Pure.
#pragma once
#include <array>

#include "store/store.h"

namespace panal {

using Release = std::array<int64_t, 3>;
constexpr Release kRelease4 = {0, 4, 0}, kRelease5 = {0, 5, 0}, kRelease6 = {0, 6, 0};

/// Whether `version` is that of a later release than this one.
bool is_newer_release(const std::string& version);
/// Whether the node can run the task as its spec says.
bool supports_task(const Node& node, const ClusterTask& task);

/// Managers replicate specs: one that does not know a field would lose it, or stop. Refused by name until all
/// are new. `since`: the first release that knows it.
Result<> check_managers_support(const Store& store, const ServiceSpec& spec);
Result<> check_managers_support(const Store& store, const std::string& feature,
                                const Release& since = kRelease4);
/// The same of what every node has to do.
Result<> check_nodes_support(const Store& store, const std::string& feature, const Release& since);

/// Whether a node of this release may manage the swarm: it must know all that the swarm has.
Result<> check_manager_release(const Store& store, const std::string& hostname, const std::string& version);

}  // namespace panal
