// Decodes Docker's multiplexed stream, which carries the output of a container without a TTY. Each frame has
// an 8-byte header: the stream number, three zero bytes, and the payload's size as a 32-bit big-endian
// integer. The input may be split anywhere.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace panal::client {

// kSystemError carries the message of an error that ends the response.
enum class StreamId : uint8_t { kStdin, kStdout, kStderr, kSystemError };

// Both methods consume the front of `input`, and return nullopt once it is used up. Use only one of them on
// each reader.
class FrameReader {
 public:
  struct Chunk {
    StreamId stream;
    std::string_view payload;  // A part of `input`.
    bool ends_frame;
  };
  // Returns as much of the current frame as has arrived.
  std::optional<Chunk> next_chunk(std::string_view& input);

  struct Frame {
    StreamId stream;
    std::string payload;
  };
  // Returns the next complete frame, and buffers an incomplete one.
  std::optional<Frame> next_frame(std::string_view& input);

 private:
  std::string header_;          // Of the current frame. It may be incomplete.
  size_t remaining_bytes_ = 0;  // Of the current frame's payload.
  std::string partial_payload_;
};

}  // namespace panal::client
