#include "engine/logs/gelf_packets.h"

#include <zlib.h>

#include "base/check.h"

namespace panal {

std::string gelf_packed(const std::string& entry, const GelfStyle& style) {
  if (style.packing == GelfStyle::Packing::kNone) return entry;
  constexpr int kWindow = 15, kWithGzipHead = 16;
  z_stream zip{};
  const int window = style.packing == GelfStyle::Packing::kGzip ? kWindow + kWithGzipHead : kWindow;
  CHECK(::deflateInit2(&zip, style.level, Z_DEFLATED, window, 8, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string out(::deflateBound(&zip, entry.size()), '\0');
  zip.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(entry.data()));
  zip.avail_in = static_cast<uInt>(entry.size());
  zip.next_out = reinterpret_cast<Bytef*>(out.data());
  zip.avail_out = static_cast<uInt>(out.size());
  CHECK(::deflate(&zip, Z_FINISH) == Z_STREAM_END);
  out.resize(zip.total_out);
  ::deflateEnd(&zip);
  return out;
}

std::vector<std::string> gelf_packets(const std::string& packed, uint64_t id) {
  constexpr size_t kDatagram = 1420, kHead = 12, kMostPieces = 128;  // fits an Ethernet frame
  if (packed.size() <= kDatagram) return {packed};
  constexpr size_t kPiece = kDatagram - kHead;
  const size_t count = (packed.size() + kPiece - 1) / kPiece;
  if (count > kMostPieces) return {};
  std::vector<std::string> out;
  for (size_t i = 0; i < count; ++i) {
    std::string head = "\x1e\x0f";
    for (int shift = 56; shift >= 0; shift -= 8) head += static_cast<char>(id >> shift);
    head += static_cast<char>(i);
    head += static_cast<char>(count);
    out.push_back(head + packed.substr(i * kPiece, kPiece));
  }
  return out;
}

}  // namespace panal
