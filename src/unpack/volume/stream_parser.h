// Turns the compressed bytes of a replication stream into messages. It does no I/O, accepts any input, and
// holds at most one record and one zstd window, however far the input expands.
#pragma once
#include <zstd.h>

#include <memory>
#include <optional>

#include "unpack/volume/messages.h"

namespace panal::replication {

class StreamParser {
 public:
  StreamParser();
  // Call it only after next() has returned nullopt.
  void feed(std::string_view compressed);
  // Returns nullopt if it needs more input.
  Result<std::optional<Message>> next();

 private:
  std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context_{ZSTD_createDCtx(), ZSTD_freeDCtx};
  std::string input_;
  size_t input_offset_ = 0;
  std::string output_ = std::string(ZSTD_DStreamOutSize(), '\0');
  bool may_have_output_ = false;  // The decompressor has filled the buffer, and may hold more.
  RecordParser records_;
};

}  // namespace panal::replication
