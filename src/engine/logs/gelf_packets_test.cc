#include "engine/logs/gelf_packets.h"

#include <zlib.h>

#include <doctest/doctest.h>

namespace panal {
namespace {

std::string decompress(const std::string& compressed) {
  z_stream stream{};
  REQUIRE(::inflateInit2(&stream, 15 + 32) == Z_OK);  // gzip or zlib
  std::string out(1 << 20, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(compressed.data()));
  stream.avail_in = static_cast<uInt>(compressed.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  CHECK(::inflate(&stream, Z_FINISH) == Z_STREAM_END);
  out.resize(stream.total_out);
  ::inflateEnd(&stream);
  return out;
}

}  // namespace

TEST_CASE("gelf: messages are compressed as configured") {
  const std::string entry(5000, 'x');
  const auto compressed = [&](GelfOptions::Compression compression) {
    return compress_gelf(entry, {compression, 1, true});
  };
  CHECK(compressed(GelfOptions::Compression::kNone) == entry);
  CHECK(compressed(GelfOptions::Compression::kGzip).starts_with("\x1f\x8b"));
  CHECK(compressed(GelfOptions::Compression::kZlib).starts_with("\x78"));
  for (const auto compression : {GelfOptions::Compression::kGzip, GelfOptions::Compression::kZlib})
    CHECK(decompress(compressed(compression)) == entry);
}

TEST_CASE("gelf: a long message is split into chunks") {
  CHECK(split_gelf_message("short", 1) == std::vector<std::string>{"short"});
  std::string entry;
  for (int i = 0; i < 1000; ++i) entry += std::to_string(i);
  const auto chunks = split_gelf_message(entry, 0x0102030405060708);
  REQUIRE(chunks.size() == 3);
  std::string joined;
  for (size_t i = 0; i < chunks.size(); ++i) {
    CHECK(chunks[i].size() <= 1420);
    CHECK(chunks[i].substr(0, 10) == "\x1e\x0f\x01\x02\x03\x04\x05\x06\x07\x08");
    CHECK(chunks[i][10] == static_cast<char>(i));
    CHECK(chunks[i][11] == 3);
    joined += chunks[i].substr(12);
  }
  CHECK(joined == entry);
  CHECK(split_gelf_message(std::string(200'000, 'x'), 1).empty());
}

}  // namespace panal
