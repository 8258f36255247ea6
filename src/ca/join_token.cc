#include "ca/join_token.h"

#include <algorithm>
#include <vector>

#include "base/text.h"

namespace panal {

// Converts a number of any length between two bases by long division, and pads it to `width` digits.
static std::string convert_base(const std::string& digits, int from, int to, size_t width) {
  static constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuvwxyz";
  std::vector<int> number;
  for (const char c : digits) number.push_back(static_cast<int>(kDigits.find(c)));
  std::string out;
  while (!number.empty()) {
    std::vector<int> quotient;
    int remainder = 0;
    for (const int digit : number) {
      const int value = remainder * from + digit;
      if (!quotient.empty() || value / to != 0) quotient.push_back(value / to);
      remainder = value % to;
    }
    out.insert(out.begin(), kDigits[static_cast<size_t>(remainder)]);
    number = std::move(quotient);
  }
  if (out.size() < width) out.insert(0, width - out.size(), '0');
  return out;
}

std::string make_join_token(const std::string& fingerprint, const std::string& secret) {
  return "SWMTKN-1-" + convert_base(fingerprint, 16, 36, 50) + "-" + secret;
}

Error join_token_required_error() {
  return {
      .code = Code::kInvalid,
      .message =
          "rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster"};
}

Result<JoinToken> parse_join_token(const std::string& text) {
  if (text.empty()) return fail(join_token_required_error());
  const auto fields = split(text, '-');
  const auto is_base36 = [](const std::string& s) {
    return std::ranges::all_of(s, [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z'); });
  };
  // The fields are the prefix, the format version, the root CA's digest and the secret.
  if (fields.size() != 4 || fields[0] != "SWMTKN" || fields[1] != "1" || fields[2].size() != 50 ||
      fields[3].size() != 25 || !is_base36(fields[2]) || !is_base36(fields[3]))
    return fail(Code::kInvalid, "invalid join token");
  const std::string fingerprint = convert_base(fields[2], 36, 16, 64);
  // Fifty digits in base 36 can exceed 256 bits, which are 64 hex digits.
  if (fingerprint.size() != 64) return fail(Code::kInvalid, "invalid join token");
  return JoinToken{fingerprint, fields[3]};
}

}  // namespace panal
