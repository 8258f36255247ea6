#include "engine/images/ingest_blob.h"

namespace panal {

Task<Result<>> ingest_blob(LayerStore& layers, Source data, std::string digest, std::string sender) {
  const std::string dir = layers.new_ingest_dir();
  const auto saved = co_await layers.save_blob(std::move(data), dir + "/blob");
  Result<> result;
  if (!saved)
    result = fail(saved.error());
  else if (saved->digest != digest)
    result = fail(Code::kInvalid, "digest mismatch in a blob from " + sender + ": expected " + digest +
                                      ", got " + saved->digest);
  else
    result = layers.adopt_blob(saved->file, digest);
  co_await layers.remove_ingest_dir(dir);
  co_return result;
}

}  // namespace panal
