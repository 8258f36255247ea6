#include "swarm/http_ingress/haproxy_text.h"

#include "base/text.h"
#include "swarm/http_ingress/values.h"

namespace panal {

// Applies `escape` to each byte that is neither a letter, a digit, nor in `plain`.
template <class Escape>
static std::string escape_bytes(std::string_view text, std::string_view plain, const Escape& escape) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const std::string byte(text.substr(i, 1));
    out += is_alphanumeric_or(byte, plain) ? byte : escape(byte);
  }
  return out;
}

std::string haproxy_word(std::string_view text) {
  if (text.empty()) return "''";
  return escape_bytes(text, "._-/:@+=*^()|?%", [](const std::string& byte) { return "\\x" + hex(byte); });
}

std::string haproxy_format_word(std::string_view text) {
  const auto double_percent = [](const std::string& byte) { return byte == "%" ? "%%" : byte; };
  return haproxy_word(escape_bytes(text, "", double_percent));
}

}  // namespace panal
