#include "engine/logs/gelf_packets.h"

#include <zlib.h>

#undef CHECK
#include <doctest/doctest.h>

namespace panal {
namespace {

std::string unpacked(const std::string& packed) {
  z_stream zip{};
  REQUIRE(::inflateInit2(&zip, 15 + 32) == Z_OK);  // gzip or zlib
  std::string out(1 << 20, '\0');
  zip.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
  zip.avail_in = static_cast<uInt>(packed.size());
  zip.next_out = reinterpret_cast<Bytef*>(out.data());
  zip.avail_out = static_cast<uInt>(out.size());
  CHECK(::inflate(&zip, Z_FINISH) == Z_STREAM_END);
  out.resize(zip.total_out);
  ::inflateEnd(&zip);
  return out;
}

}  // namespace

TEST_CASE("gelf: packed as asked for") {
  const std::string entry(5000, 'x');
  const auto packed = [&](GelfStyle::Packing packing) { return gelf_packed(entry, {packing, 1, true}); };
  CHECK(packed(GelfStyle::Packing::kNone) == entry);
  CHECK(packed(GelfStyle::Packing::kGzip).starts_with("\x1f\x8b"));
  CHECK(packed(GelfStyle::Packing::kZlib).starts_with("\x78"));
  for (const auto packing : {GelfStyle::Packing::kGzip, GelfStyle::Packing::kZlib})
    CHECK(unpacked(packed(packing)) == entry);
}

TEST_CASE("gelf: what one datagram does not hold comes in pieces") {
  CHECK(gelf_packets("short", 1) == std::vector<std::string>{"short"});
  std::string entry;
  for (int i = 0; i < 1000; ++i) entry += std::to_string(i);
  const auto pieces = gelf_packets(entry, 0x0102030405060708);
  REQUIRE(pieces.size() == 3);
  std::string joined;
  for (size_t i = 0; i < pieces.size(); ++i) {
    CHECK(pieces[i].size() <= 1420);
    CHECK(pieces[i].substr(0, 10) == "\x1e\x0f\x01\x02\x03\x04\x05\x06\x07\x08");
    CHECK(pieces[i][10] == static_cast<char>(i));
    CHECK(pieces[i][11] == 3);
    joined += pieces[i].substr(12);
  }
  CHECK(joined == entry);
  CHECK(gelf_packets(std::string(200'000, 'x'), 1).empty());
}

}  // namespace panal
