// Parses image references of the form [domain/]path[:tag][@digest]. The grammar and the familiar forms are
// those of distribution/reference.
#pragma once
#include <optional>
#include <string_view>

#include "base/result.h"
#include "model/image.h"

namespace panal {

// Expands "alpine" to docker.io/library/alpine. A missing tag or digest stays empty. The errors are Docker's.
Result<ImageRef> parse_reference(std::string_view text);
// Like parse_reference(), with the tag "latest" if there is neither a tag nor a digest.
Result<ImageRef> parse_tagged_reference(std::string_view text);
bool is_valid_digest(std::string_view digest);
// Returns whether the text is a full or shortened image ID: hex digits with an optional "sha256:".
bool looks_like_id(std::string_view text);

}  // namespace panal
