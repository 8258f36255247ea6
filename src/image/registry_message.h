// Extracts the message from an error response that does not have the registry API's format. Token services,
// blob stores and reverse proxies each have their own.
#pragma once
#include <string>
#include <string_view>

namespace panal {

// Understands JSON, the XML of object stores, HTML and plain text. Returns "" if there is no message.
std::string foreign_error_text(std::string_view body);
// Makes a server's text safe to print: one line of valid UTF-8 and of limited length.
std::string printable_message(std::string_view text);

}  // namespace panal
