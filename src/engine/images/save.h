// Implements `docker save`. The archive is valid both in Docker's format and as an OCI layout. Its blobs are
// pinned while it is written, so the images may be removed meanwhile.
#pragma once
#include "engine/images/images.h"

namespace panal {

struct ImageArchiveEntry {
  std::vector<std::string> ids;                          // several IDs make a multi-platform image
  std::set<std::string> tags;                            // the names in the archive
  std::map<std::string, std::string> index_annotations;  // used with several `ids`
};

// Returns one entry for each distinct image, with those of `names` that are its tags.
Result<std::vector<ImageArchiveEntry>> archive_entries_for(const Images& images,
                                                           const std::vector<std::string>& names);
Task<Result<>> save_image_archive(Images& images, LayerStore& layers, std::vector<ImageArchiveEntry> entries,
                                  Sink sink);

}  // namespace panal
