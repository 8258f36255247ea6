// Prepares UTF-8 text for output to a terminal.
#pragma once
#include <string>
#include <string_view>

namespace panal {

// Escapes all control characters except newline and tab, so that untrusted text cannot move the cursor or
// hide other output.
std::string escape_control_characters(std::string_view text);
// Returns the number of terminal columns that the text occupies.
size_t display_width(std::string_view text);

}  // namespace panal
