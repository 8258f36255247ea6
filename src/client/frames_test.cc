#include "client/frames.h"

#include <doctest/doctest.h>

namespace panal::client {

static std::string encode_frame(StreamId stream, const std::string& payload) {
  const size_t size = payload.size();
  return std::string{static_cast<char>(stream), 0, 0, 0, 0, 0, static_cast<char>(size >> 8),
                     static_cast<char>(size)} +
         payload;
}

TEST_CASE("frames: the result does not depend on where the input is split") {
  const std::string long_payload(456, 'x');
  const std::string encoded = encode_frame(StreamId::kStdout, "out") +
                              encode_frame(StreamId::kStderr, long_payload) +
                              encode_frame(StreamId::kStdout, "");
  for (size_t step = 1; step <= encoded.size(); ++step) {
    FrameReader reader;
    std::string decoded;
    for (size_t offset = 0; offset < encoded.size(); offset += step) {
      std::string_view input = std::string_view(encoded).substr(offset, step);
      while (const auto frame = reader.next_frame(input))
        decoded += std::to_string(static_cast<int>(frame->stream)) + ":" + frame->payload + ";";
    }
    CHECK(decoded == "1:out;2:" + long_payload + ";1:;");
  }
}

TEST_CASE("frames: a chunk is available before its frame is complete") {
  const std::string encoded = encode_frame(StreamId::kSystemError, "failed");
  FrameReader reader;
  std::string_view input = std::string_view(encoded).substr(0, 10);
  const auto first = reader.next_chunk(input);
  REQUIRE(first.has_value());
  CHECK(std::string(first->payload) == "fa");
  CHECK(!first->ends_frame);
  CHECK(!reader.next_chunk(input).has_value());

  input = std::string_view(encoded).substr(10);
  const auto second = reader.next_chunk(input);
  REQUIRE(second.has_value());
  CHECK((second->stream == StreamId::kSystemError));
  CHECK(std::string(second->payload) == "iled");
  CHECK(second->ends_frame);
}

}  // namespace panal::client
