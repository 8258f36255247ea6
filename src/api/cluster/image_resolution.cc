#include "api/cluster/image_resolution.h"

#include <algorithm>

#include "engine/images/images.h"
#include "node/swarm_node.h"
#include "swarm/spec/image_platforms.h"

namespace panal {

DistributionInfo describe_cluster_image(ApiDeps& deps, const ImagePeers::Location& found) {
  const std::string& document = found.top_manifest();
  return {deps.layers.sha256(document), manifest_media_type(document), document.size(), found.platforms};
}

// Whether a user gave this name to an image on this node. It is then no copy of what a registry once had.
static bool is_named_by_user(ApiDeps& deps, const ImageRef& ref) {
  const auto local = deps.images.resolve(ref.familiar());
  const auto is_of_repository = [&ref](const std::string& repo_digest) {
    const auto pulled = parse_reference(repo_digest);
    return pulled && pulled->familiar_name() == ref.familiar_name();
  };
  return local && !local->is_from_peer() && std::ranges::none_of(local->repo_digests(), is_of_repository);
}

enum class WorkerImages { kIgnore, kAccept };

static Task<Result<DistributionInfo>> look_up(ApiDeps& deps, ImageRef ref, RegistryAuth auth,
                                              WorkerImages workers, std::shared_ptr<CancelToken> cancel) {
  ImagePeers& peers = deps.swarm.images();
  auto on_node = co_await peers.find(ref.familiar(), ImagePeers::PeerScope::kManagers);
  if (on_node && !on_node->from_registry) co_return describe_cluster_image(deps, *on_node);
  auto in_registry = co_await deps.image_pull.describe(ref, auth, cancel);
  if (in_registry || cancel->is_cancelled()) co_return in_registry;

  if (!on_node && workers == WorkerImages::kAccept)
    on_node = co_await peers.find(ref.familiar(), ImagePeers::PeerScope::kWorkers);
  if (!on_node) co_return in_registry;
  // Only a tag can have moved since a node pulled it.
  const bool is_only_here = in_registry.error().code == Code::kNotFound && is_named_by_user(deps, ref);
  if (on_node->from_registry && ref.digest.empty() && !is_only_here) co_return in_registry;
  co_return describe_cluster_image(deps, *on_node);
}

Task<Result<DistributionInfo>> describe_image(ApiDeps& deps, ImageRef ref, RegistryAuth auth,
                                              std::shared_ptr<CancelToken> cancel) {
  CO_TRY(DistributionInfo info, co_await look_up(deps, ref, auth, WorkerImages::kAccept, cancel));
  deps.swarm.images().resolved_platforms().put(info.digest, info.platforms);
  co_return info;
}

Task<Result<ResolvedImage>> resolve_tracked_digest(ApiDeps& deps, std::string image, std::string auth_header,
                                                   std::shared_ptr<CancelToken> cancel) {
  CO_TRY(const ImageRef ref, parse_tagged_reference(image));
  CO_TRY(const RegistryAuth auth, parse_registry_auth(auth_header));
  // No client receives a warning here. An image that was built on a worker and never pushed has no registry
  // in its name.
  const auto workers = ref.domain == "docker.io" ? WorkerImages::kAccept : WorkerImages::kIgnore;
  CO_TRY(const DistributionInfo info, co_await look_up(deps, ref, auth, workers, cancel));
  co_return ResolvedImage{info.digest, platform_names(info.platforms)};
}

}  // namespace panal
