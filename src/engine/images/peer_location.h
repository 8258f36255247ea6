// Describes a local image to other nodes, and reads their descriptions. A description covers one variant, so
// that a node downloads only its own. It carries the whole index, whose digest names the image in the swarm.
#pragma once
#include "engine/images/peers.h"

namespace panal {

// Returns the documents and platforms of a local image. `reference` is the name by which it was found. The
// result has no address.
ImagePeers::Location locate(const NamedImage& named, const std::string& reference, const LayerStore& layers);

std::string encode_location(const ImagePeers::Location& location);
Result<ImagePeers::Location> decode_location(const std::string& response, const LayerStore& layers);

// Whether the image does not run on this machine, although its index lists a variant that does.
bool lacks_host_platform_variant(const ImagePeers::Location& location);

// The request of /panal.Images/FindVariant.
struct FindVariantRequest {
  std::string reference, platform;
};
std::string encode_request(const FindVariantRequest& request);
Result<FindVariantRequest> decode_find_variant_request(const std::string& text);

}  // namespace panal
