#include "model/release.h"

#include <fmt/core.h>

namespace panal {

Result<> check_peer_release(std::string_view peer, const std::string& version) {
  if (version.empty() || parse_release(version) >= Release{0, 22, 0}) return {};
  return fail(Code::kUnsupported,
              fmt::format("{} runs Panal {}, but 0.22.0 or later is required: upgrade it", peer, version));
}

}  // namespace panal
