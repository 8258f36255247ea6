// Keeps images from referring to a blob that does not hold their layer. Such a blob goes unnoticed on a node
// that has the layer unpacked already, but makes every copy of the image useless. Buildpacks, for example,
// load archives with an empty file in place of each layer that the daemon has.
//
// An image gets the blob of the unpacked layer instead. It keeps its manifest, whose digest services may be
// pinned to, and stored_content() derives the manifest that leaves the node.
#pragma once
#include "engine/images/images.h"

namespace panal {

// LayerTable::unpack() fails with this reason if the layer exists, but the image's blob has other content.
inline constexpr ErrorReason kWrongLayerBlob{"wrong layer blob"};

// Whether a stored image has the same blob for the layer at `index`, which was checked when it was added.
bool is_checked_blob(const Images& images, const Image& image, size_t index);

// Repairs the images that releases before 0.9.0 stored with a placeholder for a layer. If no blob of the
// layer is left, the image refers to the missing blob of its diff ID, so that it runs but cannot be exported.
void repair_layer_blobs(Images& images, const LayerStore& files);

}  // namespace panal
