// Restores an image on this node, under the digest to which a service is pinned.
#pragma once
#include "recovery/node/engine.h"

namespace panal {

// Returns the options of an image's item: the registry's manifests by image ID, and its index. An archive may
// have others, but a node accepts an image from a peer only with the documents that its digest names.
std::map<std::string, std::string> pinned_documents(const BackupEngine& engine, const std::string& reference);

Task<Result<>> download_image(const BackupEngine& engine, BackupItem item, Repository& repository);

}  // namespace panal
