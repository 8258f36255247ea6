#include "api/cluster/service_image.h"

#include <algorithm>

#include "image/config.h"
#include "image/reference.h"
#include "image/registry_auth.h"
#include "io/timer.h"
#include "model/cluster_json.h"
#include "node/swarm_node.h"
#include "swarm/control/context.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/spec/image_platforms.h"
#include "swarm/spec/policies.h"
#include "swarm/transport.h"

namespace panal {

// ---- Platforms

static constexpr size_t kMaxNodesAsked = 32;

// Returns true if this node is a manager and another node has a different CPU architecture.
static bool has_mixed_platforms(ApiDeps& deps) {
  const ManagerPtr manager = deps.swarm.manager();
  return manager && std::ranges::any_of(manager->store().nodes, [&deps](const auto& entry) {
           const std::string& architecture = entry.second.description.architecture;
           return !architecture.empty() && architecture != deps.system_info.architecture;
         });
}

// Returns the addresses of the other ready nodes that `is_selected` accepts, or none on a worker.
static std::vector<std::string> other_ready_nodes(ApiDeps& deps,
                                                  const std::function<bool(const Node&)>& is_selected) {
  std::vector<std::string> addresses;
  const ManagerPtr manager = deps.swarm.manager();
  if (!manager) return addresses;
  for (const auto& [id, node] : manager->store().nodes)
    if (id != deps.swarm.node_id() && node.state == NodeState::kReady && is_selected(node))
      addresses.push_back(peer_address(manager->store().cluster.transport, node));
  return addresses;
}

// Extends `platforms` with those for which other nodes or the registry have the tag. Each node resolves a tag
// without a digest by itself, so a node that cannot run the manager's image may have its own build, or may
// find its platform in the registry.
static Task<std::vector<ImagePlatform>> with_other_sources(ApiDeps& deps, ImageRef ref,
                                                           std::string registry_auth, RegistryLookup lookup,
                                                           std::vector<ImagePlatform> platforms) {
  const std::vector<std::string> names = platform_names(platforms);
  auto addresses =
      other_ready_nodes(deps, [&](const Node& node) { return !runs_on(names, node.description); });
  addresses.resize(std::min(addresses.size(), kMaxNodesAsked));
  if (addresses.empty()) co_return platforms;

  const auto ask_node = [&](std::string address) -> Task<void> {
    const auto found = co_await deps.swarm.images().ask_peer(std::move(address), ref.familiar());
    if (found) std::ranges::copy(found->platforms, std::back_inserter(platforms));
  };
  Scope lookups;
  for (const std::string& address : addresses) lookups.spawn(ask_node(address));

  if (lookup == RegistryLookup::kAllow) {
    constexpr Duration kRegistryTimeout = 5s;
    const auto cancel = std::make_shared<CancelToken>();
    Timer timeout(deps.loop, *cancel);
    timeout.start(kRegistryTimeout, [cancel] { cancel->cancel(); });
    const RegistryAuth auth = parse_registry_auth(registry_auth).value_or(RegistryAuth{});
    const auto in_registry = co_await deps.image_pull.describe(ref, auth, cancel);
    if (in_registry) std::ranges::copy(in_registry->platforms, std::back_inserter(platforms));
  }
  co_await lookups.join();
  co_return platforms;
}

Task<std::vector<std::string>> find_image_platforms(ApiDeps& deps, std::string image,
                                                    std::string registry_auth, RegistryLookup lookup) {
  ImagePeers& peers = deps.swarm.images();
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

// ---- Images that no registry has

using Found = ImagePeers::Location;
using PeerScope = ImagePeers::PeerScope;

// Returns true if none of the service's tasks survives the update to `next`. Only such an update may pin a
// new digest, because a new digest replaces every task.
static bool replaces_all_tasks(const Service& service, const ServiceSpec& next) {
  const ServiceSpec& before = service.spec;
  // Every update runs such a job again. A service that is scaled up from zero has no task to keep.
  if (is_job(next.mode) && !has_schedule(next)) return true;
  if (next.mode == ServiceMode::kReplicated && desired_replicas(service) == 0 && next.replicas > 0)
    return true;
  TaskSpec task = next.task;
  // The placement is left out of the comparison, because tasks that still satisfy it keep running.
  task.placement = before.task.placement;
  return !produce_same_tasks(before.task, before.ports, task, next.ports);
}

WallTime tag_time(ApiDeps& deps, const Found& found) {
  const std::string id = deps.layers.sha256(found.config);
  const auto image = image_from_config(found.config, id, deps.layers);
  const WallTime built = image ? parse_rfc3339(image->created).value_or(WallTime{}) : WallTime{};
  return std::max(built, found.tagged_at);
}

// A build for more platforms has a new index, although this node's variant may be the same.
static bool is_same_image(const Found& a, const Found& b) {
  return a.config == b.config && a.index == b.index;
}

// Returns true if the image that `tag` names is older than the one that the service is pinned to. If the
// pinned image was built on another node, this node's tag may be left over from an earlier build.
static Task<bool> is_outdated(ApiDeps& deps, std::string tag, Found tagged, Found pinned) {
  // A user tagged the pinned image on this node (a copy has no tag time), so the tag has moved on since.
  if (pinned.address.empty() && pinned.tagged_at != WallTime{}) co_return false;
  const WallTime time = tag_time(deps, tagged);
  if (time < tag_time(deps, pinned)) co_return true;
  // A build that reverts a change tags an old image again, which only the manager that built it knows.
  const auto is_manager = [](const Node& node) { return node.spec.role == NodeRole::kManager; };
  for (const std::string& address : other_ready_nodes(deps, is_manager)) {
    const auto there = co_await deps.swarm.images().ask_peer(address, tag);
    if (there && is_same_image(*there, pinned) && time < there->tagged_at) co_return true;
  }
  co_return false;
}

// Also returns false if the registry is unreachable or rejects the credentials.
static Task<bool> is_in_registry(ApiDeps& deps, ImageRef ref, std::string auth_header) {
  const auto auth = parse_registry_auth(auth_header);
  const auto described = co_await deps.image_pull.describe(std::move(ref), auth.value_or(RegistryAuth{}),
                                                           std::make_shared<CancelToken>());
  co_return described.has_value();
}

// Returns the requested reference, pinned to a new digest if its tag now names a newer image in the swarm.
// Only an update that keeps a NAME:TAG@DIGEST reference and replaces all tasks gets a new digest. The tag is
// never looked up in a registry, where the same name may belong to another owner.
static Task<std::string> current_local_image(ApiDeps& deps, Service service, ServiceSpec next) {
  const std::string requested = next.task.container.image;
  const auto ref = parse_tagged_reference(requested);
  if (!ref || ref->tag.empty() || ref->digest.empty()) co_return requested;
  if (requested != service.spec.task.container.image) co_return requested;
  if (!replaces_all_tasks(service, next)) co_return requested;

  ImagePeers& peers = deps.swarm.images();
  const auto pinned = co_await peers.find(requested, PeerScope::kAll);
  // An image from a registry keeps its digest, as in Docker.
  if (pinned && pinned->from_registry) co_return requested;

  ImageRef moved = *ref;
  moved.digest.clear();
  auto tagged = co_await peers.find(moved.familiar(), PeerScope::kManagers);
  // Workers are less trusted than managers, so they are asked last, and only if the pinned image is in the
  // swarm.
  if (!tagged && pinned) tagged = co_await peers.find(moved.familiar(), PeerScope::kWorkers);
  if (!tagged) co_return requested;

  if (pinned) {
    if (is_same_image(*pinned, *tagged)) co_return requested;
    if (co_await is_outdated(deps, moved.familiar(), *tagged, *pinned)) co_return requested;
  } else {
    // Either the earlier build was pruned, or the image is in a registry and no node has pulled it yet.
    if (tagged->from_registry) co_return requested;
    if (co_await is_in_registry(deps, *ref, service.registry_auth)) co_return requested;
  }
  moved.digest = deps.layers.sha256(tagged->top_manifest());
  const auto is_moved = [&moved](const std::string& image) { return image.ends_with(moved.digest); };
  if (std::ranges::any_of(service.rejected_images, is_moved)) co_return requested;
  peers.resolved_platforms().put(moved.digest, tagged->platforms);
  co_return moved.familiar();
}

// Whether the update repeats the service's spec, as a second deployment after a push does.
static bool is_redeployment(const Service& service, ServiceSpec next) {
  // The daemon derives the image's platforms, so they are left out of the comparison.
  next.task.placement.image_platforms = service.spec.task.placement.image_platforms;
  return encode_json(next) == encode_json(service.spec);
}

Task<TaskSpec> with_current_image(ApiDeps& deps, Service service, ServiceSpec next,
                                  std::string registry_auth) {
  const TaskSpec& before = service.spec.task;
  const std::vector<std::string>& known = before.placement.image_platforms;
  TaskSpec task = next.task;
  const bool is_same_reference = task.container.image == before.container.image;
  if (is_same_reference) task.placement.image_platforms = known;
  const bool is_pinned = task.container.image.contains('@');
  const bool keeps_tasks = is_same_reference && !replaces_all_tasks(service, next);
  // While the tasks stay, a lookup can only extend the known platforms of a tag without a digest.
  if (keeps_tasks && (is_pinned || known.empty())) co_return task;

  std::string image = co_await current_local_image(deps, service, next);
  // An update such as scaling must not wait for a registry that may be unreachable.
  const RegistryLookup lookup =
      keeps_tasks && !is_redeployment(service, next) ? RegistryLookup::kSkip : RegistryLookup::kAllow;
  std::vector<std::string> platforms =
      co_await find_image_platforms(deps, image, std::move(registry_auth), lookup);
  if (lookup == RegistryLookup::kSkip) {
    // The known platforms may have come from the registry.
    std::vector<std::string> merged;
    std::ranges::set_union(platforms, known, std::back_inserter(merged));
    platforms = std::move(merged);
  }
  if (image != task.container.image) {
    change_image(task, std::move(image), std::move(platforms));
    co_return task;
  }
  // The new list may drop a platform only if the update replaces the tasks and the digest may have changed.
  // If the tasks are meant to stay, dropping a platform would stop those that run on it.
  const bool may_lose_platforms = !keeps_tasks && !(is_same_reference && is_pinned);
  if (may_lose_platforms || std::ranges::includes(platforms, known))
    task.placement.image_platforms = std::move(platforms);
  co_return task;
}

Task<Result<>> check_image_exists(ApiDeps& deps, std::string service, std::string image,
                                  std::string registry_auth) {
  const auto ref = parse_tagged_reference(image);
  if (!ref || co_await deps.swarm.images().find(image, PeerScope::kAll)) co_return Result<>{};
  if (co_await is_in_registry(deps, *ref, std::move(registry_auth))) co_return Result<>{};
  co_return control::failed_precondition(
      "cannot roll back service " + service + ": no node has the image " + image +
      ", and its registry did not supply it; load or push the image first");
}

Task<Result<>> check_rollback_image(ApiDeps& deps, const Store& store, Service service) {
  if (!service.previous || count_replicas(store, service).running == 0) co_return Result<>{};
  const std::string& image = service.previous->task.container.image;
  if (image == service.spec.task.container.image) co_return Result<>{};
  co_return co_await check_image_exists(deps, service.spec.name, image, service.previous_auth);
}

}  // namespace panal
