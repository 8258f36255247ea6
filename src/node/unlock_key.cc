#include "node/unlock_key.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

static constexpr std::string_view kPrefix = "SWMKEY-1-";
static constexpr size_t kBytes = 32, kDigits = 43;

static std::string write_key(std::string_view bytes) {
  return std::string(kPrefix) + base64(bytes).substr(0, kDigits);  // without the "=" at its end
}

std::string make_unlock_key(Entropy& entropy) { return write_key(entropy.bytes(kBytes)); }

Result<std::string> read_unlock_key(const std::string& given) {
  const auto invalid = [] { return fail(Code::kInvalid, "invalid key string"); };
  std::string text;
  for (const char c : given)
    if (c > ' ' && c < 127) text += c;
  if (text.size() < kPrefix.size() || lower(text.substr(0, kPrefix.size())) != lower(kPrefix))
    return invalid();
  text.erase(0, kPrefix.size());
  while (text.ends_with('=')) text.pop_back();
  const auto bytes = unbase64(text);
  if (text.size() != kDigits || !bytes || bytes->size() != kBytes) return invalid();
  return write_key(*bytes);
}

}  // namespace panal
