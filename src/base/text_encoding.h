// Decodes text files that were saved with a byte order mark or as UTF-16, as Windows editors often do.
#pragma once
#include <string>
#include <string_view>

#include "base/result.h"

namespace panal {

// Removes a byte order mark, and converts UTF-16 to UTF-8. UTF-16 without a mark is an error. Other input is
// returned unchanged.
Result<std::string> decode_text_file(std::string_view bytes);
// Describes the first byte that is not valid UTF-8, as in "line 3, column 14: byte 0xe4". Returns "" for
// valid text.
std::string locate_invalid_utf8(std::string_view text);

}  // namespace panal
