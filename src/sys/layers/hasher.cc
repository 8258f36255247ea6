// Computes and verifies the SHA-256 digests of blobs with OpenSSL.
#include <fcntl.h>
#include <openssl/evp.h>

#include <array>

#include "base/check.h"
#include "base/fd.h"
#include "base/text.h"
#include "sys/layers/disk_layer_store.h"

namespace panal {

namespace {

class Sha256 final : public Hasher {
 public:
  Sha256() { CHECK(::EVP_DigestInit_ex(context_.get(), ::EVP_sha256(), nullptr) == 1); }
  void update(std::string_view data) override {
    CHECK(::EVP_DigestUpdate(context_.get(), data.data(), data.size()) == 1);
  }
  std::string finish() override {
    std::array<unsigned char, EVP_MAX_MD_SIZE> digest;
    unsigned size = 0;
    CHECK(::EVP_DigestFinal_ex(context_.get(), digest.data(), &size) == 1);
    return "sha256:" + hex({reinterpret_cast<const char*>(digest.data()), size});
  }

 private:
  std::unique_ptr<EVP_MD_CTX, decltype(&::EVP_MD_CTX_free)> context_{::EVP_MD_CTX_new(), ::EVP_MD_CTX_free};
};

}  // namespace

std::unique_ptr<Hasher> DiskLayerStore::hasher() const { return std::make_unique<Sha256>(); }

Task<bool> DiskLayerStore::verify_blob(std::string digest) {
  auto work = [file = blob_path(digest), digest] {
    const Fd fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    Sha256 hasher;
    std::string chunk(1 << 18, '\0');
    ssize_t n = -1;
    while (fd && (n = ::read(fd.get(), chunk.data(), chunk.size())) > 0)
      hasher.update({chunk.data(), static_cast<size_t>(n)});
    return n == 0 && hasher.finish() == digest;
  };
  co_return co_await blocking(loop_, work);
}

}  // namespace panal
