// Computes the SHA-256 digest of a stream.
#pragma once
#include <openssl/sha.h>

#include <string>
#include <string_view>

namespace panal {

// Uses OpenSSL's low-level functions instead of EVP. They need no providers, so no other part of OpenSSL is
// linked or loaded.
class Sha256Digest {
 public:
  Sha256Digest() { ::SHA256_Init(&context_); }
  void add(std::string_view data) { ::SHA256_Update(&context_, data.data(), data.size()); }
  // Returns "sha256:<hex>". Call it only once.
  std::string finish();

 private:
  SHA256_CTX context_;
};

}  // namespace panal
