#include "client/sha256.h"

#include "base/text.h"
#include "client/openssl_loader.h"

namespace panal::client {

Sha256::Sha256() : context_(LATE(EVP_MD_CTX_new)(), LATE(EVP_MD_CTX_free)) {
  LATE(EVP_DigestInit_ex)(context_.get(), LATE(EVP_sha256)(), nullptr);
}

void Sha256::update(std::string_view data) {
  LATE(EVP_DigestUpdate)(context_.get(), data.data(), data.size());
}

std::string Sha256::finish() {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  LATE(EVP_DigestFinal_ex)(context_.get(), digest, &size);
  return hex({reinterpret_cast<const char*>(digest), size});
}

std::string sha256(std::string_view text) {
  Sha256 hash;
  hash.update(text);
  return hash.finish();
}

}  // namespace panal::client
