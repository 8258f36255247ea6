// Finds the images in a `docker save` archive or an OCI layout.
#pragma once
#include "image/config.h"
#include "image/multi_platform_record.h"

namespace panal {

struct ArchiveAttestation {
  ImageAttestation record;
  std::vector<ArchiveFile> blobs;
};

// The files that make up one single-platform image, or one variant of a multi-platform image.
struct ArchiveImage {
  ArchiveFile config;
  std::vector<ArchiveFile> layers;  // one that manifest.json lists but the archive omits has only its path
  std::vector<std::string> tags;
  std::string manifest;  // as stored in the archive; "" if it has none
  std::string index;     // the multi-platform index that lists the manifest, or ""
  std::vector<ArchiveAttestation> attestations;
};
// Reads the manifest.json of `docker save` or the index.json of an OCI layout. A multi-platform image yields
// consecutive results: the best variant for each of `platforms`, or by default all that the archive contains.
Result<std::vector<ArchiveImage>> images_in_archive(const std::vector<ArchiveFile>& files,
                                                    const std::vector<ImagePlatform>& platforms = {});

}  // namespace panal
