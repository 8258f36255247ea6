// Renders the parts of a response that describe a multi-platform image. As in Docker's classic image store, a
// single-platform image has neither a descriptor nor manifests.
#pragma once
#include "api/api.h"

namespace panal {

Json platform_json(const ImagePlatform& platform);
// The OCI descriptors of the index, and of the selected variant's manifest. `image.multi` must be set.
Json index_descriptor_json(const NamedImage& image);
Json variant_descriptor_json(const NamedImage& image);
// The Manifests field: every platform of the index, also those that this node lacks, and the attestations.
JsonArray manifests_json(ApiDeps& deps, const NamedImage& image);

int64_t count_containers(ApiDeps& deps, const NamedImage& image);

}  // namespace panal
