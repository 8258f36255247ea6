#include "api/cluster/image_platforms.h"

#include <algorithm>

#include "image/reference.h"
#include "node/swarm_node.h"
#include "swarm/spec/image_platforms.h"
#include "swarm/transport.h"

namespace panal {

static constexpr size_t kMaxNodesAsked = 32;

// Returns true if this node is a manager and another node has a different CPU architecture.
static bool has_mixed_platforms(ApiDeps& deps) {
  const ManagerPtr manager = deps.swarm->manager();
  return manager && std::ranges::any_of(manager->store().nodes, [&deps](const auto& entry) {
           const std::string& architecture = entry.second.description.architecture;
           return !architecture.empty() && architecture != deps.system_info.architecture;
         });
}

// Returns the addresses of up to kMaxNodesAsked other ready nodes that cannot run an image for `platforms`.
static std::vector<std::string> unsupported_nodes(ApiDeps& deps, const std::vector<std::string>& platforms) {
  std::vector<std::string> addresses;
  const ManagerPtr manager = deps.swarm->manager();
  if (!manager) return addresses;
  for (const auto& [id, node] : manager->store().nodes)
    if (addresses.size() < kMaxNodesAsked && id != deps.swarm->node_id() && node.state == NodeState::kReady &&
        !runs_on(platforms, node.description))
      addresses.push_back(peer_address(manager->store().cluster.transport, node));
  return addresses;
}

// Extends `platforms` with those for which other nodes or the registry have the tag. Each node resolves a tag
// without a digest by itself, so a node that cannot run the manager's image may have its own build, or may
// find its platform in the registry.
static Task<std::vector<ImagePlatform>> with_other_sources(ApiDeps& deps, ImageRef ref,
                                                           std::string registry_auth, RegistryLookup lookup,
                                                           std::vector<ImagePlatform> platforms) {
  const std::vector<std::string> addresses = unsupported_nodes(deps, platform_names(platforms));
  if (addresses.empty()) co_return platforms;

  const auto ask_node = [&](std::string address) -> Task<void> {
    const auto found = co_await deps.swarm->images().ask_peer(std::move(address), ref.familiar());
    if (found) std::ranges::copy(found->platforms, std::back_inserter(platforms));
  };
  Scope lookups;
  for (const std::string& address : addresses) lookups.spawn(ask_node(address));

  if (lookup == RegistryLookup::kAllow) {
    constexpr Duration kRegistryTimeout = 5s;
    const auto cancel = std::make_shared<CancelToken>();
    const TimerId timer = deps.loop.call_after(kRegistryTimeout, [cancel] { cancel->cancel(); });
    const RegistryAuth auth = parse_registry_auth(registry_auth).value_or(RegistryAuth{});
    const auto in_registry = co_await deps.image_pull.describe(ref, auth, cancel);
    if (!cancel->is_cancelled()) deps.loop.cancel(timer);
    if (in_registry) std::ranges::copy(in_registry->platforms, std::back_inserter(platforms));
  }
  co_await lookups.join();
  co_return platforms;
}

Task<std::vector<std::string>> find_image_platforms(ApiDeps& deps, std::string image,
                                                    std::string registry_auth, RegistryLookup lookup) {
  ImagePeers& peers = deps.swarm->images();
  const auto ref = parse_tagged_reference(image);
  if (!deps.images.find_content(image)) {
    // The manager remembers the platforms of the digests that it has resolved for clients.
    const auto resolved = ref ? peers.resolved_platforms().find(ref->digest) : std::vector<ImagePlatform>{};
    // A request to a manager that is down takes seconds, so the other managers are queried only in a swarm
    // with several architectures.
    if (!resolved.empty() || !has_mixed_platforms(deps)) co_return platform_names(resolved);
  }
  const auto found = co_await peers.find(image, ImagePeers::PeerScope::kManagers);
  if (!found) co_return std::vector<std::string>{};
  // A digest or an image ID names fixed content, so no other source can add a platform.
  if (!ref || !ref->digest.empty() || image.starts_with("sha256:"))
    co_return platform_names(found->platforms);
  // A registry may add platforms to a tag at any time, so those of a pulled image are reported as unknown.
  if (found->from_registry) co_return std::vector<std::string>{};
  // The tag names an image that was not pulled from a registry, such as a local build.
  co_return platform_names(
      co_await with_other_sources(deps, *ref, std::move(registry_auth), lookup, found->platforms));
}

}  // namespace panal
