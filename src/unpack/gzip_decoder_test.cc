#include "unpack/gzip_decoder.h"

#include <doctest/doctest.h>
#include <zlib.h>

#include <array>
#include <string>

#ifdef __x86_64__  // ISA-L is not used on other architectures.

namespace panal {
namespace {

// Returns one gzip member whose header has every optional field.
std::string gzip_member(std::string plain, int level = Z_DEFAULT_COMPRESSION) {
  static constexpr int kGzipWindowBits = MAX_WBITS + 16;
  z_stream stream{};
  REQUIRE(::deflateInit2(&stream, level, Z_DEFLATED, kGzipWindowBits, 8, Z_DEFAULT_STRATEGY) == Z_OK);
  std::array<Bytef, 6> text{'l', 'a', 'y', 'e', 'r', 0};
  gz_header header{
      .extra = text.data(), .extra_len = text.size(), .name = text.data(), .comment = text.data(), .hcrc = 1};
  REQUIRE(::deflateSetHeader(&stream, &header) == Z_OK);
  std::string member(::deflateBound(&stream, plain.size()) + 64, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(plain.data());
  stream.avail_in = static_cast<uInt>(plain.size());
  stream.next_out = reinterpret_cast<Bytef*>(member.data());
  stream.avail_out = static_cast<uInt>(member.size());
  REQUIRE(::deflate(&stream, Z_FINISH) == Z_STREAM_END);
  member.resize(stream.total_out);
  ::deflateEnd(&stream);
  return member;
}

Result<std::string> decode_gzip(std::string_view input, size_t chunk_bytes) {
  GzipDecoder decoder([&]() -> Result<std::string_view> {
    const std::string_view chunk = input.substr(0, chunk_bytes);
    input.remove_prefix(chunk.size());
    return chunk;
  });
  std::string plain;
  for (;;) {
    TRY(const std::string_view data, decoder.read());
    if (data.empty()) return plain;
    plain += data;
  }
}

std::string numbered_lines(int count) {
  std::string text;
  for (int i = 0; i < count; ++i) text += std::to_string(i * 7919 % 10007) + "\n";
  return text;
}

}  // namespace

TEST_CASE("gzip members are concatenated, however the input is split") {
  REQUIRE(GzipDecoder::load_library());
  const std::string text = numbered_lines(60'000);
  const std::string zeros(1 << 20, '\0');
  const std::string input =
      gzip_member(text) + gzip_member("") + gzip_member("stored", Z_NO_COMPRESSION) + gzip_member(zeros);
  const std::string expected = text + "stored" + zeros;
  for (const size_t chunk_bytes : {1, 2, 3, 7, 11, 4096, 1 << 20}) {
    CAPTURE(chunk_bytes);
    const bool matches = decode_gzip(input, chunk_bytes).value_or("") == expected;
    CHECK(matches);
  }
}

TEST_CASE("bytes after the last gzip member are ignored") {
  REQUIRE(GzipDecoder::load_library());
  for (const size_t padding_bytes : {1, 9, 10, 512})
    CHECK(decode_gzip(gzip_member("data") + std::string(padding_bytes, '\0'), 5).value_or("") == "data");
}

TEST_CASE("a truncated gzip member is rejected") {
  REQUIRE(GzipDecoder::load_library());
  const std::string member = gzip_member(numbered_lines(100));
  for (size_t size = 0; size < member.size(); ++size) {
    CAPTURE(size);
    CHECK(!decode_gzip(std::string_view(member).substr(0, size), 64));
  }
}

TEST_CASE("a gzip member with a corrupted byte is rejected") {
  REQUIRE(GzipDecoder::load_library());
  const std::string member = gzip_member(numbered_lines(100));
  for (size_t position = 0; position < member.size(); ++position) {
    CAPTURE(position);
    std::string corrupted = member;
    corrupted[position] = static_cast<char>(~corrupted[position]);
    CHECK(!decode_gzip(corrupted, 64));
  }
}

}  // namespace panal

#endif
