// Reads and rewrites the entries of an image index that parse_index() does not cover. An index is rewritten
// only if an entry changes, because its bytes determine its digest.
#pragma once
#include <map>

#include "image/index.h"

namespace panal {

struct AttestationEntry {
  std::string digest;
  int64_t size_bytes = 0;
  std::string subject;  // the digest of the manifest that it describes
};
// Returns nothing if the text is not a valid index.
std::vector<AttestationEntry> list_attestations(std::string_view index);
// Returns the image entries, or nothing if the text is not a valid index.
std::vector<IndexEntry> list_images(std::string_view index);

// Keeps only the entries whose digest is a key of `kept`, and points each to the manifest that the key maps
// to. An attestation is dropped if its subject is dropped or replaced. Push and save use it to describe only
// what they export.
Result<std::string> rewrite_index(const std::string& index, const std::map<std::string, IndexEntry>& kept);

}  // namespace panal
