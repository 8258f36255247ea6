// Text files as editors of other systems save them.
#pragma once
#include <string>
#include <string_view>

#include "base/result.h"

namespace panal {

/// Without a byte order mark, and in UTF-8 what a mark says is UTF-16. UTF-16 without one is refused by name;
/// other bytes stay as they are.
Result<std::string> decode_text_file(std::string_view bytes);
/// Where the first byte is that is no UTF-8: "line 3, column 14: byte 0xe4"; empty: nowhere.
std::string locate_invalid_utf8(std::string_view text);

}  // namespace panal
