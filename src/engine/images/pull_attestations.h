// Downloads the attestations of a multi-platform image, so that a later push or save has the whole index.
//
// An attestation is a manifest in the image's index that describes one variant (platform), its subject. Its
// layers are statements, such as the build provenance or an SBOM.
#pragma once
#include "engine/images/images.h"
#include "engine/images/registry/client.h"

namespace panal {

// Fetches the missing attestations of the variants that the image `id` has. The image runs without them, so a
// failure is only logged.
Task<void> pull_attestations(RegistryClient& client, RegistrySession& session, Images& images,
                             LayerStore& layers, std::string id);

}  // namespace panal
