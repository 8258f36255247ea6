// COMPAT
#pragma once
#include "sys/tls/sha256_digest.h"

namespace panal::client {
inline std::string sha256(std::string_view text) { return sha256_hex(text); }
}  // namespace panal::client
namespace panal::cli {
using client::sha256;
}
