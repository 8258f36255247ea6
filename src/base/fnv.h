// The 64-bit FNV-1a hash, whose result differs whenever a single byte does. It does not resist an attacker.
#pragma once
#include <cstdint>
#include <string_view>

namespace panal {

inline constexpr uint64_t kFnvOffsetBasis = 0xcbf29ce484222325;

// `hash` is that of the preceding bytes.
constexpr uint64_t fnv1a(std::string_view bytes, uint64_t hash = kFnvOffsetBasis) {
  for (const char c : bytes) hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  return hash;
}

}  // namespace panal
