// Finds the images in a `docker save` archive or an OCI layout.
#pragma once
#include "image/config.h"

namespace panal {

// The files that make up one image in an archive.
struct ArchiveImage {
  ArchiveFile config;
  std::vector<ArchiveFile> layers;
  std::vector<std::string> tags;
  std::string manifest;  // as stored in the archive; "" if it has none
};
// Reads the manifest.json of `docker save` or the index.json of an OCI layout. `platform` selects from a
// nested index; the default is the host's platform or the only entry.
Result<std::vector<ArchiveImage>> images_in_archive(
    const std::vector<ArchiveFile>& files, const std::optional<ImagePlatform>& platform = std::nullopt);

}  // namespace panal
