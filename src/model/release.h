// The number of a release, in a form that can be compared.
#pragma once
#include <array>

#include "base/result.h"
#include "base/text.h"

namespace panal {

using Release = std::array<int64_t, 3>;

// A component that is missing or not a number counts as 0.
inline Release parse_release(const std::string& version) {
  Release number{};
  const auto components = split(version, '.');
  for (size_t i = 0; i < number.size() && i < components.size(); ++i)
    number[i] = parse_int(components[i]).value_or(0);
  return number;
}

// Fails with kUnsupported if a node or a daemon runs a release before 0.22.0. This release works with no
// earlier one, although it opens the data of all. An empty version is unknown, and passes.
Result<> check_peer_release(std::string_view peer, const std::string& version);

}  // namespace panal
