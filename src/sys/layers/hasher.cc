// Computes and verifies the SHA-256 digests of blobs.
#include <fcntl.h>

#include "base/fd.h"
#include "sys/layers/disk_layer_store.h"
#include "sys/tls/sha256_digest.h"

namespace panal {

namespace {

class Sha256Hasher final : public Hasher {
 public:
  void update(std::string_view data) override { digest_.add(data); }
  std::string finish() override { return digest_.finish(); }

 private:
  Sha256Digest digest_;
};

}  // namespace

std::unique_ptr<Hasher> DiskLayerStore::hasher() const { return std::make_unique<Sha256Hasher>(); }

Task<bool> DiskLayerStore::verify_blob(std::string digest) {
  auto work = [file = blob_path(digest), digest] {
    const Fd fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    Sha256Digest hasher;
    std::string chunk(1 << 18, '\0');
    ssize_t n = -1;
    while (fd && (n = ::read(fd.get(), chunk.data(), chunk.size())) > 0)
      hasher.add({chunk.data(), static_cast<size_t>(n)});
    return n == 0 && hasher.finish() == digest;
  };
  co_return co_await blocking(loop_, work);
}

}  // namespace panal
