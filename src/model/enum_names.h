// Looks up an enumerator in a table that lists the names in the order of the enumerators.
#pragma once
#include <array>
#include <string_view>

namespace panal {

template <class E, size_t N>
bool find_enum(const std::array<std::string_view, N>& names, std::string_view name, E& out) {
  for (size_t i = 0; i < N; ++i)
    if (names[i] == name) {
      out = static_cast<E>(i);
      return true;
    }
  return false;
}

}  // namespace panal
