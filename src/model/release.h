// The number of a release, in a form that can be compared.
#pragma once
#include <array>

#include "base/text.h"

namespace panal {

using Release = std::array<int64_t, 3>;
constexpr Release kRelease4 = {0, 4, 0}, kRelease5 = {0, 5, 0}, kRelease6 = {0, 6, 0}, kRelease7 = {0, 7, 0},
                  kRelease8 = {0, 8, 0}, kRelease9 = {0, 9, 0}, kRelease10 = {0, 10, 0},
                  kRelease11 = {0, 11, 0}, kRelease12 = {0, 12, 0}, kRelease13 = {0, 13, 0},
                  kRelease14 = {0, 14, 0}, kRelease15 = {0, 15, 0}, kRelease16 = {0, 16, 0},
                  kRelease17 = {0, 17, 0}, kRelease18 = {0, 18, 0}, kRelease19 = {0, 19, 0},
                  kRelease21 = {0, 21, 0};

// A component that is missing or not a number counts as 0.
inline Release parse_release(const std::string& version) {
  Release number{};
  const auto components = split(version, '.');
  for (size_t i = 0; i < number.size() && i < components.size(); ++i)
    number[i] = parse_int(components[i]).value_or(0);
  return number;
}

}  // namespace panal
