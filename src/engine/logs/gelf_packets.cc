#include "engine/logs/gelf_packets.h"

#include <zlib.h>

#include "base/check.h"

namespace panal {

std::string compress_gelf(const std::string& entry, const GelfOptions& options) {
  if (options.compression == GelfOptions::Compression::kNone) return entry;
  constexpr int kWindowBits = 15, kGzipHeaderBits = 16;
  z_stream stream{};
  const int window =
      options.compression == GelfOptions::Compression::kGzip ? kWindowBits + kGzipHeaderBits : kWindowBits;
  // The argument 8 is zlib's default memory level.
  CHECK(::deflateInit2(&stream, options.level, Z_DEFLATED, window, 8, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string out(::deflateBound(&stream, entry.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(entry.data()));
  stream.avail_in = static_cast<uInt>(entry.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  CHECK(::deflate(&stream, Z_FINISH) == Z_STREAM_END);
  out.resize(stream.total_out);
  ::deflateEnd(&stream);
  return out;
}

std::vector<std::string> split_gelf_message(const std::string& compressed, uint64_t id) {
  // A datagram of this size fits an Ethernet frame. GELF sets the other two limits.
  constexpr size_t kMaxDatagramBytes = 1420, kChunkHeaderBytes = 12, kMaxChunks = 128;
  if (compressed.size() <= kMaxDatagramBytes) return {compressed};
  constexpr size_t kChunkBytes = kMaxDatagramBytes - kChunkHeaderBytes;
  const size_t count = (compressed.size() + kChunkBytes - 1) / kChunkBytes;
  if (count > kMaxChunks) return {};
  std::vector<std::string> out;
  for (size_t i = 0; i < count; ++i) {
    // A chunk's header has two magic bytes, the 8-byte message ID, the chunk's index and the number of
    // chunks.
    std::string header = "\x1e\x0f";
    for (int shift = 56; shift >= 0; shift -= 8) header += static_cast<char>(id >> shift);
    header += static_cast<char>(i);
    header += static_cast<char>(count);
    out.push_back(header + compressed.substr(i * kChunkBytes, kChunkBytes));
  }
  return out;
}

}  // namespace panal
