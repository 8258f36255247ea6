// Describes JSON syntax errors with the messages of Go's decoder, which Docker's clients and tests expect.
#pragma once
#include <string>
#include <string_view>

namespace panal {

// Returns the error in the first value of `text`, or "" if that value is valid or is only nested too deeply.
std::string json_syntax_error(std::string_view text);
// Returns the offset of that error, or else of whatever follows the first value.
size_t json_syntax_error_offset(std::string_view text);

}  // namespace panal
