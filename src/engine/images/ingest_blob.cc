#include "engine/images/ingest_blob.h"

namespace panal {

static Result<BlobVerification> adopt_if_matching(LayerStore& layers, const ArchiveFile& saved,
                                                  const std::string& digest, const std::string& sender) {
  if (saved.digest != digest)
    return fail(Code::kInvalid, "digest mismatch in a blob from " + sender + ": expected " + digest +
                                    ", got " + saved.digest);
  const bool is_new = !layers.has_blob(digest);
  TRYV(layers.adopt_blob(saved.file, digest));
  return is_new ? BlobVerification::kSkip : BlobVerification::kVerify;
}

Task<Result<BlobVerification>> ingest_blob(LayerStore& layers, Source data, std::string digest,
                                           std::string sender) {
  const std::string dir = layers.new_ingest_dir();
  const auto saved = co_await layers.save_blob(std::move(data), dir + "/blob");
  const auto result = saved ? adopt_if_matching(layers, *saved, digest, sender) : fail(saved.error());
  co_await layers.remove_ingest_dir(dir);
  co_return result;
}

}  // namespace panal
