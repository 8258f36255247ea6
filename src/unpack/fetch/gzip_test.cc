#include "unpack/fetch/gzip.h"

#include <doctest/doctest.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/fd.h"

namespace panal {

static Fd memory_file(const std::string& content) {
  Fd fd(::memfd_create("test", MFD_CLOEXEC));
  REQUIRE(write_all(fd.get(), content));
  return fd;
}

static std::string digest_of(const std::string& content) {
  Sha256Digest digest;
  digest.add(content);
  return digest.finish();
}

static Result<std::string> read_compressed(GzipCompressor& reader, size_t capacity) {
  std::string out, chunk(capacity, '\0');
  for (;;) {
    TRY(const size_t size, reader.read(chunk.data(), chunk.size()));
    if (size == 0) return out;
    out.append(chunk, 0, size);
  }
}

TEST_CASE("compression is deterministic, regardless of the stored compression") {
  std::string plain;
  for (int i = 0; i < 200'000; ++i) plain += std::to_string(i * 7919 % 1000) + " ";
  const Fd file = memory_file(plain);
  GzipCompressor reader(file.get(), digest_of(plain));
  REQUIRE(reader.open());
  const auto once = read_compressed(reader, 1 << 16);
  REQUIRE(once);
  CHECK(once->starts_with("\x1f\x8b"));
  CHECK(once->size() < plain.size() / 2);
  CHECK(reader.at_end());
  CHECK(reader.input_bytes() == static_cast<int64_t>(plain.size()));
  CHECK(reader.compressed_bytes() == static_cast<int64_t>(once->size()));
  CHECK(reader.digest() == digest_of(*once));
  REQUIRE(reader.open());
  CHECK(read_compressed(reader, 777).value() == *once);
  const Fd compressed = memory_file(*once);
  GzipCompressor again(compressed.get(), digest_of(plain));
  REQUIRE(again.open());
  CHECK(read_compressed(again, 1 << 16).value() == *once);
}

TEST_CASE("a corrupted layer is not uploaded") {
  const Fd file = memory_file("something else");
  GzipCompressor reader(file.get(), digest_of("a layer"));
  REQUIRE(reader.open());
  CHECK(read_compressed(reader, 1 << 16).error().message.find("is damaged") != std::string::npos);
}

TEST_CASE("an empty layer") {
  const Fd file = memory_file("");
  GzipCompressor reader(file.get(), digest_of(""));
  REQUIRE(reader.open());
  CHECK(read_compressed(reader, 1 << 16)->size() == 20);
}

}  // namespace panal
