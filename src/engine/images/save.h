// Implements `docker save`. The archive is valid both in Docker's format and as an OCI layout. Its blobs are
// pinned while it is written, so the images may be removed meanwhile.
#pragma once
#include "engine/images/images.h"

namespace panal {

// One single-platform or multi-platform image of an archive. It is a copy of the store's records.
struct ImageArchiveEntry {
  std::vector<Image> images;   // one for each platform
  std::set<std::string> tags;  // the names in the archive
  std::string index;           // lists the manifests of `images`; "" for a single-platform image
  std::vector<ImageAttestation> attestations;
  // The one of `images` that an engine without multi-platform images loads. If it is unset in any entry, the
  // archive is only an OCI layout.
  std::optional<size_t> fallback = 0;
};

// Returns one entry for each distinct image, with those of `names` that are its tags. If `platforms` is not
// empty, each image must have one of them, and each of them must be in some image.
Result<std::vector<ImageArchiveEntry>> archive_entries_for(const Images& images, const LayerStore& layers,
                                                           const std::vector<std::string>& names,
                                                           const std::vector<ImagePlatform>& platforms);
Task<Result<>> save_image_archive(Images& images, LayerStore& layers, std::vector<ImageArchiveEntry> entries,
                                  Sink sink);

}  // namespace panal
