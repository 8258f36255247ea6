// Reports where an image came from: its Identity (API 1.53 and 1.54) and its attestations (API 1.55). Panal
// does not verify signatures, so an identity never has any.
//
// An attestation is a manifest about one variant, whose layers are in-toto statements such as an SBOM.
#pragma once
#include "api/api.h"
#include "base/json.h"

namespace panal {

// Adds "Identity" to `object` if the image was pulled, pushed or built with BuildKit.
void add_identity(const NamedImage& image, JsonObject& object);
// Adds the identity of each stored variant to its entry in the result of manifests_json().
void add_manifest_identities(ApiDeps& deps, const NamedImage& image, JsonArray& manifests);

// Handles GET /images/{name}/attestations.
Task<Result<>> list_attestations(ApiDeps& deps, Call& call);

}  // namespace panal
