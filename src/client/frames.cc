#include "client/frames.h"

#include <utility>

namespace panal::client {

static constexpr size_t kFrameHeaderBytes = 8, kFrameSizeOffset = 4;

static std::string_view take_front(std::string_view& input, size_t max_bytes) {
  const std::string_view front = input.substr(0, max_bytes);
  input.remove_prefix(front.size());
  return front;
}

std::optional<FrameReader::Chunk> FrameReader::next_chunk(std::string_view& input) {
  if (header_.size() < kFrameHeaderBytes) {
    header_ += take_front(input, kFrameHeaderBytes - header_.size());
    if (header_.size() < kFrameHeaderBytes) return std::nullopt;
    for (size_t i = kFrameSizeOffset; i < kFrameHeaderBytes; ++i)
      remaining_bytes_ = remaining_bytes_ << 8 | static_cast<uint8_t>(header_[i]);
  }
  if (input.empty() && remaining_bytes_ > 0) return std::nullopt;

  const std::string_view payload = take_front(input, remaining_bytes_);
  remaining_bytes_ -= payload.size();
  const Chunk chunk{static_cast<StreamId>(header_[0]), payload, remaining_bytes_ == 0};
  if (chunk.ends_frame) header_.clear();
  return chunk;
}

std::optional<FrameReader::Frame> FrameReader::next_frame(std::string_view& input) {
  while (const auto chunk = next_chunk(input)) {
    partial_payload_ += chunk->payload;
    if (chunk->ends_frame) return Frame{chunk->stream, std::exchange(partial_payload_, {})};
  }
  return std::nullopt;
}

}  // namespace panal::client
