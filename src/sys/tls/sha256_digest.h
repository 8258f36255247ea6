// Computes the SHA-256 digest of a stream, for the daemon, panal-unpack and the client.
#pragma once
#include <openssl/sha.h>

#include <array>
#include <string>
#include <string_view>

#include "base/text.h"

namespace panal {

// Uses OpenSSL's low-level functions instead of EVP. They need no providers, so no other part of OpenSSL is
// linked or loaded. Call only one of the finish methods, and only once.
class Sha256Digest {
 public:
  Sha256Digest() { ::SHA256_Init(&context_); }

  void add(std::string_view data) { ::SHA256_Update(&context_, data.data(), data.size()); }
  // Returns "sha256:<hex>".
  std::string finish() { return "sha256:" + finish_hex(); }
  std::string finish_hex() {
    const auto digest = finish_bytes();
    return hex({digest.data(), digest.size()});
  }
  std::array<char, SHA256_DIGEST_LENGTH> finish_bytes() {
    std::array<char, SHA256_DIGEST_LENGTH> digest;
    ::SHA256_Final(reinterpret_cast<unsigned char*>(digest.data()), &context_);
    return digest;
  }

 private:
  SHA256_CTX context_;
};

inline std::string sha256_hex(std::string_view data) {
  Sha256Digest digest;
  digest.add(data);
  return digest.finish_hex();
}

}  // namespace panal
