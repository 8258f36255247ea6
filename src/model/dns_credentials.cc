#include "model/dns_credentials.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>

#include "base/text.h"
#include "base/text_encoding.h"

namespace panal {
namespace {

constexpr size_t kMaxDnsIdentifierBytes = 64;
// A shorter value, such as a port, would match all over the output.
constexpr size_t kMinRedactedValueBytes = 4;
constexpr size_t kMinKeyLikeWordBytes = 20;
constexpr std::string_view kRedactedDnsText = "[redacted]";

bool is_dns_identifier(std::string_view name) {
  return !name.empty() && name.size() <= kMaxDnsIdentifierBytes && name.front() != '_' &&
         std::ranges::all_of(name, [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; });
}

// Removes the quotes and a comment. Returns nullopt if a quote is not closed.
std::optional<std::string_view> parse_dns_value(std::string_view text) {
  const std::string_view value = trim(text);
  if (!value.starts_with('"') && !value.starts_with('\''))
    return trim(text.substr(0, std::min(text.find(" #"), text.find("\t#"))));
  for (size_t end = value.find(value[0], 1); end != value.npos; end = value.find(value[0], end + 1)) {
    const std::string_view rest = value.substr(end + 1);
    if (rest.empty() || (rest[0] != '#' && trim(rest).starts_with('#'))) return value.substr(1, end - 1);
  }
  return std::nullopt;
}

void replace_in_dns_text(std::string& text, std::string_view from, std::string_view to) {
  for (size_t at = text.find(from); at != text.npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
}

// Covers session tokens, signatures and encoded credentials.
std::string redact_key_like_words(std::string_view text) {
  const auto is_in_word = [](char c) {
    return std::isalnum(c) != 0 || std::string_view("+/=_-%").contains(c);
  };
  std::string out;
  while (!text.empty()) {
    const std::string_view word(text.begin(), std::ranges::find_if_not(text, is_in_word));
    const size_t size = std::max<size_t>(word.size(), 1);
    const bool is_key_like = size >= kMinKeyLikeWordBytes && word.find_first_of("0123456789") != word.npos;
    out += is_key_like || word.contains('%') ? kRedactedDnsText : text.substr(0, size);
    text.remove_prefix(size);
  }
  return out;
}

}  // namespace

Result<std::map<std::string, std::string>> parse_dns_credentials(std::string_view file) {
  if (file.size() > kMaxDnsCredentialsBytes) return fail(Code::kInvalid, kDnsCredentialsTooLarge);
  TRY(std::string text, decode_text_file(file));
  replace_in_dns_text(text, "\r\n", "\n");
  replace_in_dns_text(text, "\r", "\n");
  replace_in_dns_text(text, "\xc2\xa0", " ");  // a no-break space, as copied from a web page

  std::map<std::string, std::string> variables;
  int number = 0;
  const auto invalid = [&number](const char* problem) {
    return fail(Code::kInvalid, fmt::format("line {} of the DNS credentials {}", number, problem));
  };
  for (const std::string& raw : split(text, '\n')) {
    ++number;
    std::string_view line = trim(raw);
    if (line.empty() || line[0] == '#') continue;
    if (line.starts_with("export ")) line.remove_prefix(7);
    const size_t equals = line.find('=');
    const std::string_view name = trim(line.substr(0, equals));
    // A bare key in base64 must not pass for a name, which later errors may quote.
    if (equals == line.npos || !is_dns_identifier(name) || line.substr(equals) == "==")
      return invalid("must have the form NAME=VALUE");
    const auto value = parse_dns_value(line.substr(equals + 1));
    if (!value) return invalid("lacks a closing quote");
    if (to_utf8(*value) != *value) return invalid("is not UTF-8");
    if (!value->empty() && !variables.emplace(name, *value).second) return invalid("repeats a variable");
  }
  return variables;
}

Result<> check_dns_credentials(const DnsCredentials& credentials) {
  if (!is_dns_identifier(credentials.provider))
    return fail(Code::kInvalid, "invalid DNS provider: it must be a name such as cloudflare or rfc2136");
  if (credentials.variables.empty())
    return fail(Code::kInvalid, "a DNS provider needs --dns-credentials with a file of NAME=VALUE lines");
  size_t size_bytes = 0;
  for (const auto& [name, value] : credentials.variables) {
    if (!is_dns_identifier(name))
      return fail(Code::kInvalid,
                  "invalid DNS credentials: a name has up to 64 letters, digits and underscores");
    if (std::ranges::any_of(value, [](unsigned char c) { return std::iscntrl(c) != 0; }))
      return fail(Code::kInvalid, "invalid DNS credentials: a value has a control character");
    size_bytes += name.size() + value.size();
  }
  if (size_bytes > kMaxDnsCredentialsBytes) return fail(Code::kInvalid, kDnsCredentialsTooLarge);
  return {};
}

std::string redact_dns_output(std::string output, const DnsCredentials& credentials) {
  std::vector<std::string_view> values;
  for (const auto& [name, value] : credentials.variables)
    if (value.size() >= kMinRedactedValueBytes) values.push_back(value);
  // A password may contain the user's name.
  std::ranges::sort(values, std::greater{}, [](std::string_view value) { return value.size(); });
  std::ranges::replace(output, '\0', ' ');
  constexpr std::string_view kMarker("\0", 1);  // No value matches it.
  for (const std::string_view value : values) replace_in_dns_text(output, value, kMarker);
  replace_in_dns_text(output, kMarker, kRedactedDnsText);
  std::erase_if(output, [](unsigned char c) { return c != '\n' && (c < ' ' || c > '~'); });
  return redact_key_like_words(trim(output));
}

}  // namespace panal
