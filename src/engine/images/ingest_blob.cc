#include "engine/images/ingest_blob.h"

namespace panal {

Task<Result<>> take_blob(Layers& layers, Source data, std::string digest, std::string from) {
  const std::string dir = layers.new_ingest_dir();
  const auto saved = co_await layers.save_blob(std::move(data), dir + "/blob");
  Result<> done;
  if (!saved)
    done = fail(saved.error());
  else if (saved->digest != digest)
    done = fail(Code::kInvalid,
                "digest mismatch in a blob from " + from + ": expected " + digest + ", got " + saved->digest);
  else
    done = layers.adopt_blob(saved->file, digest);
  co_await layers.drop_ingest(dir);
  co_return done;
}

}  // namespace panal
