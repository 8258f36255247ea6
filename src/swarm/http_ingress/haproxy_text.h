// Writes text from labels so that HAProxy reads it as text. This code does no I/O.
#pragma once
#include <string>
#include <string_view>

namespace panal {

// Escapes text so that HAProxy reads it as one word, without quotes, comments or environment variables.
std::string haproxy_word(std::string_view text);
// Like haproxy_word(), for the arguments in which "%" starts an expression.
std::string haproxy_format_word(std::string_view text);

// The frontend sets the variable that this condition reads.
constexpr std::string_view kIsHttps = "{ var(txn.scheme) -m str https }";

// A converter that reduces an entry of X-Forwarded-For to its address, without brackets and port, and any
// other text to an empty string. HAProxy's own conversion would ignore whatever follows an IPv4 address.
constexpr std::string_view kAddressOfEntry =
    R"re(regsub("^(?:((?:(?:0|[1-9][0-9]*)[.]){3}(?:0|[1-9][0-9]*))(?::[0-9]+)?)re"
    R"re(|\[([0-9a-f]*:[0-9a-f:.]+)\](?::[0-9]+)?|([0-9a-f]*:[0-9a-f:.]+)|.*)$","\1\2\3",i))re";

// Collects the indented lines of a section.
class HaproxyLines {
 public:
  void add(std::string_view line) { text_.append("  ").append(line).append("\n"); }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

}  // namespace panal
