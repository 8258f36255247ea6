// Decompresses a gzip stream with ISA-L, which is about twice as fast as the zlib that libarchive uses. The
// library is optional and loaded on demand. Without it, callers leave gzip to libarchive.
#pragma once
#include <functional>
#include <memory>
#include <string_view>

#include "base/result.h"

namespace panal {

class GzipDecoder {
 public:
  // Returns the next compressed bytes, or nothing at the end. They must stay valid until the next call.
  using ReadInput = std::function<Result<std::string_view>()>;

  static constexpr std::string_view kMagic = "\x1f\x8b\x08";

  // Returns whether the library is available. The first call must precede entering the sandbox.
  static bool load_library();

  // Requires that load_library() has succeeded.
  explicit GzipDecoder(ReadInput read_input);
  ~GzipDecoder();

  // Returns the next decompressed bytes, or nothing at the end. They stay valid until the next call. The
  // stream may have several members, and the checksum of each is verified. As in libarchive, the stream ends
  // at the first bytes after a member that are not a gzip header.
  Result<std::string_view> read();

 private:
  enum class Phase { kFirstHeader, kData, kNextHeader, kEnd };
  struct State;

  Result<bool> refill();
  Result<> read_header();
  Result<std::string_view> read_data();

  ReadInput read_input_;
  std::unique_ptr<State> state_;
  Phase phase_ = Phase::kFirstHeader;
};

}  // namespace panal
