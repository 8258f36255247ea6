// Finds the digest that an image's name stands for. For an image that came from a registry, only the registry
// can say that: a node's cached image may be older than what a service runs.
#pragma once
#include "api/api.h"
#include "engine/images/peers.h"
#include "image/reference.h"
#include "swarm/policy/tag_follower.h"

namespace panal {

// Looks a name up on this node, on the managers, in the registry and finally on the workers. Workers come
// last because anyone who controls one can tag any image with that name. An image that was built or loaded in
// the swarm is not looked up in a registry, where the same name may belong to another owner. It remembers the
// platforms for the service that follows, because a client's list has no variants.
Task<Result<DistributionInfo>> describe_image(ApiDeps& deps, ImageRef ref, RegistryAuth auth,
                                              std::shared_ptr<CancelToken> cancel);

// Describes an image that a node of the swarm holds.
DistributionInfo describe_cluster_image(ApiDeps& deps, const ImagePeers::Location& found);

// Returns the digest to which the leader updates a service that follows a tag.
Task<Result<ResolvedImage>> resolve_tracked_digest(ApiDeps& deps, std::string image, std::string auth_header,
                                                   std::shared_ptr<CancelToken> cancel);

}  // namespace panal
