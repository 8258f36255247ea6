// Compresses a stream of bytes into one zstd frame with a checksum, and passes it on in chunks.
#pragma once
#include <zstd.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"

namespace panal {

class ZstdWriter {
 public:
  using Output = std::function<Result<>(std::string_view)>;
  ZstdWriter(int level, Output output);

  Result<> write(std::string_view bytes) { return compress(bytes, ZSTD_e_continue); }
  // Lets the reader decompress everything that has been written.
  Result<> flush() { return compress({}, ZSTD_e_flush); }
  Result<> finish() { return compress({}, ZSTD_e_end); }

 private:
  Result<> compress(std::string_view bytes, ZSTD_EndDirective directive);

  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context_{ZSTD_createCCtx(), ZSTD_freeCCtx};
  Output output_;
  std::string buffer_ = std::string(ZSTD_CStreamOutSize(), '\0');
};

}  // namespace panal
