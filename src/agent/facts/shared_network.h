// Finds out whether a container is still in the network namespace that it has joined with
// `--network container:NAME`. This code does no I/O.
#pragma once
#include <functional>

#include "model/container.h"
#include "model/node_facts.h"

namespace panal {

struct SharedNetwork {
  NetworkLoss loss = NetworkLoss::kNone;
  std::string owner_name =
      {};  // With kRemoved, it is the name or the short ID by which the owner was joined.
};

// Returns null if no container has that name or ID.
using ContainerLookup = std::function<const Container*(const std::string& reference)>;

// For a container that is not up, only a removal is a loss, because its next start joins the current
// namespace.
SharedNetwork inspect_shared_network(const Container& container, const ContainerLookup& find);

}  // namespace panal
